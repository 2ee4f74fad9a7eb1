import { VirtualTime } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { bodyOf, TestNode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { AuditHeadWriter } from "./audit-heads.ts";

async function open() {
  const time = new VirtualTime();
  const node = new TestNode([], { store: new MemoryStore({ clock: time, timers: time }) });
  await node.initialize();
  return { node, time, writer: new AuditHeadWriter({ id: 1, name: "n1" }, node, 3) };
}

describe("the heads of audit streams", () => {
  it("are limited to the streams that changed last, never move back, and need a policy to be read", async () => {
    const { node, time, writer } = await open();
    for (const [stream, seq] of [
      ["a", 1],
      ["b", 1],
      ["c", 1],
      ["a", 5],
      ["a", 2],
      ["d", 1],
    ] as const) {
      time.advance(10);
      await writer.commit([{ stream, head: { seq, hash: "h" } }], new AbortController().signal);
    }
    expect(bodyOf(await node.call("read", "sys/audit-heads"))).toMatchObject({
      streams: [{ stream: "a", node: "n1", head: { seq: 5 } }, { stream: "c" }, { stream: "d" }],
    });
    await expect(node.call("read", "sys/audit-heads", { token: null })).rejects.toThrow("permission denied");
  });
});
