import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { segmentFile } from "../stream/names.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { testSalt } from "../testing/salt.ts";
import { AuditTail, type AuditTailEvent } from "./audit-tail.ts";
import { parseTailCursor } from "./tail-cursor.ts";

const [A, B, C] = ["000001-aaaaaaaa", "000002-bbbbbbbb", "000003-cccccccc"];
const RECORDS_PER_SEGMENT = 100;
const ALL = { path: "", types: [], operations: [], client: "", errors: false };

let disk: MemoryAuditDisk;
let nowMs = 0;
beforeEach(() => {
  disk = new MemoryAuditDisk();
});

function write(stream: string, seq: number, members: object = {}): void {
  const name = segmentFile(stream, Math.ceil(seq / RECORDS_PER_SEGMENT));
  const open = JSON.stringify({ time: new Date(++nowMs), type: "response", ...members }).slice(0, -1);
  const file = disk.stat(name) === undefined ? disk.create(name) : disk.open(name);
  file.append(utf8(`${closeLine(open, { seq, stream, prev: NO_RECORD })}\n`));
}

function tail(start: string | number, follow = false): AsyncGenerator<AuditTailEvent, void> {
  const from = typeof start === "number" ? start : present(parseTailCursor(start), "it is a cursor");
  const parts = { disk, salt: testSalt().salt, clock: nodeClock, timers: nodeTimers };
  return new AuditTail({ from, follow, filter: ALL, signal: new AbortController().signal }, parts).events();
}

/** Positions of records and reasons of resyncs, up to `count`. */
async function read(events: AsyncIterable<AuditTailEvent>, count = Number.POSITIVE_INFINITY): Promise<string[]> {
  const seen: string[] = [];
  for await (const event of events) {
    if (event.type === "resync") seen.push(event.reason);
    if (event.type === "record") {
      const { stream, seq } = JSON.parse(fromUtf8(event.json)) as { stream: string; seq: number };
      seen.push(`${stream}:${seq}`);
    }
    if (seen.length === count) break;
  }
  return seen;
}

describe("AuditTail", () => {
  it("continues after any record, and finds any number of last ones, across segments and long lines", async () => {
    const all = Array.from({ length: 220 }, (_, i) => `${A}:${i + 1}`);
    for (let seq = 1; seq <= 220; seq++) write(A, seq, { padding: "x".repeat(seq % 70 === 0 ? 150_000 : 1500) });
    const property = fc.asyncProperty(fc.nat(220), async (seq) => {
      expect(await read(tail(`${A}:${seq}`))).toEqual(all.slice(seq));
      expect(await read(tail(220 - seq))).toEqual(all.slice(seq));
    });
    await fc.assert(property, { seed: 17, numRuns: 15, examples: [[0], [100], [70], [220]] });
  }, 60_000);

  it("merges the last records of all workers by time, without a torn line", async () => {
    for (const seq of [1, 2]) for (const stream of [B, A]) write(stream, seq);
    disk.open(segmentFile(B, 1)).append(utf8('{"time":"19'));
    expect(await read(tail(3))).toEqual([`${A}:1`, `${B}:2`, `${A}:2`]);
  });

  it("follows new streams, with a cursor that leaves out ended ones", async () => {
    write(A, 1, { type: "stream", event: "end" });
    write(B, 1);
    const events = tail(0, true);
    expect((await events.next()).value).toEqual({ type: "bookmark", cursor: `${B}:1` });
    write(B, 2);
    write(C, 1);
    expect(await read(events, 2)).toEqual([`${B}:2`, `${C}:1`]);
    expect(await read(tail(`${B}:1`))).toEqual([`${B}:2`, `${C}:1`]);
  });

  it("names the records that it no longer has", async () => {
    write(B, 101);
    expect(await read(tail(`${A}:3,${B}:40`))).toEqual([
      `this node does not have record 3 of the stream ${A}`,
      `records 41 to 100 of the stream ${B} were deleted`,
      `${B}:101`,
    ]);
  });

  it("says when the last records are too large to send", async () => {
    write(A, 1);
    write(B, 1, { padding: "x".repeat(16 * 1024 * 1024) });
    write(B, 2);
    expect(await read(tail(3))).toEqual([expect.stringContaining("limit"), `${B}:1`, `${B}:2`]);
  }, 60_000);

  it("hides accessors that a device receives in clear text", async () => {
    write(A, 1, { auth: { accessor: "clear" } });
    const { value } = await tail(1).next();
    expect(value?.type === "record" && fromUtf8(value.json)).toContain('"accessor":"hmac-sha256:');
  });
});
