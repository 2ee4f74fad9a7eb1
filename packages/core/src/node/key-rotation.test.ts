import { VirtualTime } from "@strongroom/runtime/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { bodyOf, TestNode, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const DAY_MS = 86_400_000;

let time: VirtualTime;
let node: TestNode;
beforeEach(async () => {
  time = new VirtualTime();
  node = new TestNode([], { store: new MemoryStore({ clock: time, timers: time }) });
  await node.initialize();
});

const read = async (path: string) => bodyOf(await node.call("read", path)) as Record<string, unknown>;
const term = async () => (await read("sys/key-status"))["term"];

async function pass(ms: number): Promise<void> {
  time.jumpWall(ms);
  await node.core.background.run("key-rotation");
}

describe("the encryption key", () => {
  it("is rotated at the age that an operator sets, and not before", async () => {
    await pass(100 * DAY_MS);
    expect(await term()).toBe(1);
    await node.call("update", "sys/rotate/config", { body: { interval: "720h" } });
    await pass(0);
    expect(await term()).toBe(2);
    await pass(29 * DAY_MS);
    expect(await term()).toBe(2);
    await pass(DAY_MS);
    expect(await term()).toBe(3);
    await node.call("update", "sys/rotate/config", { body: { enabled: false } });
    await pass(60 * DAY_MS);
    expect(await term()).toBe(3);
  });

  it("has Vault's settings, with Vault's limits", async () => {
    const config = "sys/rotate/config";
    expect(await read(config)).toEqual({ enabled: true, interval: 0, max_operations: 3_865_470_566 });
    await node.call("update", config, { body: { interval: 60, max_operations: 2_000_000 } });
    expect(await read(config)).toEqual({ enabled: true, interval: 86_400, max_operations: 2_000_000 });
    for (const max of [999_999, 3_865_470_567]) {
      const code = await wireCode(node.call("update", config, { body: { max_operations: max } }));
      expect(code).toMatch(/^invalid_request/);
    }
  });

  it("counts the commands since it was installed", async () => {
    const before = Number((await read("sys/key-status"))["encryptions"]);
    await node.call("update", "sys/custodians", { body: { custodians: ["a", "b", "c"] } });
    expect((await read("sys/key-status"))["encryptions"]).toBe(before + 1);
    await node.call("update", "sys/rotate");
    expect((await read("sys/key-status"))["encryptions"]).toBe(0);
  });
});
