import { present, utf8 } from "@strongroom/runtime";
import { nodeClock as clock, nodeTimers as timers } from "@strongroom/runtime/node";
import { describe, expect, it } from "vitest";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { segmentFile } from "../stream/names.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { testSalt } from "../testing/salt.ts";
import {
  type ClusterTailEvent,
  clusterTail,
  parseClusterCursor,
  type TailedMember,
  tailBatch,
} from "./cluster-tail.ts";

const ALL = { path: "", types: [], operations: [], client: "", errors: false };
let lastMs = 0;

/** A member with one stream, whose records are older than any client. */
class Member implements TailedMember {
  readonly nodeId: number;
  readonly name: string;
  /** Questions wait for it. */
  reachable: Promise<boolean> = Promise.resolve(true);
  readonly #disk = new MemoryAuditDisk();
  readonly #stream: string;
  #seq = 0;

  constructor(nodeId: number, name: string) {
    this.nodeId = nodeId;
    this.name = name;
    this.#stream = `000001-${name.repeat(8)}`;
    this.#disk.create(segmentFile(this.#stream, 1));
  }

  write(): void {
    const open = JSON.stringify({ time: new Date(++lastMs), type: "response" }).slice(0, -1);
    const line = closeLine(open, { seq: ++this.#seq, stream: this.#stream, prev: NO_RECORD });
    this.#disk.open(segmentFile(this.#stream, 1)).append(utf8(`${line}\n`));
  }

  readonly tail: TailedMember["tail"] = async (question) =>
    (await this.reachable)
      ? tailBatch(question, { disk: this.#disk, salt: testSalt().salt, clock, timers })
      : { node: this.name, kind: "unreachable", message: "" };
}

function tail(members: readonly Member[], start: string | number, follow = false) {
  const from = typeof start === "number" ? start : present(parseClusterCursor(start), "it is a cursor");
  const options = { from, follow, filter: ALL, signal: new AbortController().signal };
  const events = clusterTail(options, { members: async () => members, clock, timers });
  /** Reads up to the first bookmark that follows other events. */
  return async (): Promise<{ readonly seen: readonly string[]; readonly cursor: string }> => {
    const seen: string[] = [];
    for (;;) {
      const event = present((await events.next()).value ?? undefined, "a bookmark comes last");
      if (event.type !== "bookmark") seen.push(described(event));
      else if (seen.length > 0) return { seen, cursor: event.cursor };
    }
  };
}

function described(event: Exclude<ClusterTailEvent, { readonly type: "bookmark" }>): string {
  if (event.type === "record") return `${event.node}${JSON.parse(event.json).seq}`;
  return event.type === "resync" ? event.reason : `${event.node} ${event.type}`;
}

describe("clusterTail", { timeout: 60_000 }, () => {
  it("merges the last records of all members by time, and continues at a bookmark", async () => {
    const [a, b] = [new Member(1, "a"), new Member(Number.MAX_SAFE_INTEGER, "b")];
    for (const member of [a, b, b, a]) member.write();
    const { seen, cursor } = await tail([a, b], 3)();
    expect(seen).toEqual(["b1", "b2", "a2"]);
    for (const member of [b, a]) member.write();
    expect((await tail([a, b], cursor)()).seen).toEqual(["b3", "a3"]);
  });

  it("follows the others while a member hangs, and loses none of its records", async () => {
    const [a, b] = [new Member(1, "a"), new Member(2, "b")];
    for (const member of [a, b]) member.write();
    const round = tail([a, b], 2, true);
    await round();
    const hanging = Promise.withResolvers<boolean>();
    b.reachable = hanging.promise;
    for (const member of [b, a]) member.write();
    expect((await round()).seen).toEqual(["a2"]);
    b.reachable = Promise.resolve(true);
    hanging.resolve(false);
    expect((await round()).seen).toEqual(["b unavailable"]);
    expect((await round()).seen).toEqual(["b available", "b2"]);
  });

  it("says so if the cursor lacks a member that has records", async () => {
    const [a, b] = [new Member(1, "a"), new Member(2, "b")];
    for (const member of [a, b]) member.write();
    const { cursor } = await tail([a], 1)();
    expect((await tail([a, b], cursor)()).seen).toEqual([expect.stringContaining("b: the cursor lacks it")]);
  });
});
