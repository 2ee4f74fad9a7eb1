import { EMPTY_CONF_STATE, EMPTY_HARD_STATE, type Entry, toIndex, toTerm } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import { ArchiveBuffer } from "./archive-buffer.ts";
import { entryCost, LogTail } from "./log-tail.ts";

const entry = (index: number): Entry => ({
  index: toIndex(index),
  term: toTerm(1),
  type: "EntryNormal",
  data: new Uint8Array(100),
});

/** Appends and applies `count` entries. Tail and buffer each have room for 64. */
function written(count: number, wantedAfter: number): { tail: LogTail; buffer: ArchiveBuffer } {
  const base = { index: toIndex(0), term: toTerm(0), confState: EMPTY_CONF_STATE };
  const start = { hardState: EMPTY_HARD_STATE, confState: EMPTY_CONF_STATE, base, entries: [] };
  const tail = new LogTail(start, { maxBytes: 64 * entryCost(entry(0)), maxEntries: 1e6 }, base);
  const buffer = new ArchiveBuffer(tail);
  buffer.keepAfter(wantedAfter);
  for (let index = 1; index <= count; index++) {
    tail.append([entry(index)]);
    buffer.add(tail.trimShared(toIndex(index)));
  }
  return { tail, buffer };
}

describe("ArchiveBuffer", () => {
  it("returns applied entries from itself and from the tail, as far as they fit", () => {
    const { buffer } = written(50, 10);
    const read = (index: number, upTo: number, maxBytes: number) =>
      buffer.read({ index, upTo }, maxBytes).map((each) => each.index);
    expect(read(10, 49, 1e6)).toEqual(Array.from({ length: 39 }, (_, at) => 11 + at));
    expect([read(10, 50, 250), read(49, 50, 1), read(10, 50, 0), read(9, 50, 1e6)]).toEqual([[11, 12], [50], [], []]);
  });

  it("holds back no entry of the log, and drops its oldest at its limit", () => {
    const [waiting, unused] = [written(1000, 0), written(1000, Number.POSITIVE_INFINITY)];
    expect(waiting.tail.firstIndex()).toBe(unused.tail.firstIndex());
    expect(unused.buffer.keptAfter - waiting.buffer.keptAfter).toBe(64);
    waiting.buffer.keepAfter(Number.POSITIVE_INFINITY);
    expect(waiting.buffer.keptAfter).toBe(waiting.tail.firstIndex() - 1);
  });
});
