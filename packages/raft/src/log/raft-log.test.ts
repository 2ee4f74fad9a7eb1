import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { EMPTY_CONF_STATE, type Entry, toIndex, toTerm } from "../entry.ts";
import { CompactedError, RaftInvariantError, SnapshotOutOfDateError, UnavailableError } from "../errors.ts";
import { ApplyQueue } from "./apply-queue.ts";
import { MemoryLogStorage } from "./memory-log-storage.ts";
import { RaftLog } from "./raft-log.ts";

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };
const ALL = Number.POSITIVE_INFINITY;

// Consecutive entries of these terms, from `from` on.
function entries(from: number, terms: readonly number[]): Entry[] {
  return terms.map((term, i) => {
    return { term: toTerm(term), index: toIndex(from + i), type: "EntryNormal", data: Uint8Array.of(term, i) };
  });
}

function idsOf(list: readonly Entry[]): string[] {
  return list.map(({ term, index }) => `${term}/${index}`);
}

describe("RaftLog", () => {
  it("appends a leader's entries like a plain list, whatever part of it is on disk", () => {
    const terms = fc.array(fc.integer({ min: 1, max: 4 }), { maxLength: 12 }).map((list) => list.sort((a, b) => a - b));
    const step = fc.record({ leader: terms, from: fc.nat(12), count: fc.nat(6), store: fc.boolean() });
    fc.assert(
      fc.property(terms, fc.array(step, { maxLength: 8 }), (own, steps) => {
        const storage = new MemoryLogStorage();
        const log = new RaftLog(storage, SILENT);
        log.append(entries(1, own));
        let model = [...own];
        for (const { leader, from, count, store } of steps) {
          const at = Math.min(from, leader.length);
          const previous = { index: toIndex(at), term: toTerm(at === 0 ? 0 : (leader[at - 1] as number)) };
          const sent = leader.slice(at, at + count);
          const matches = at === 0 || model[at - 1] === leader[at - 1];
          expect(log.matches(previous)).toBe(matches);
          if (matches) {
            log.merge(entries(at + 1, sent));
            const conflict = sent.findIndex((term, i) => model[at + i] !== term);
            if (conflict >= 0) model = [...model.slice(0, at + conflict), ...sent.slice(conflict)];
          }
          if (store) {
            storage.append(log.tail.takeUnsent().entries);
            log.tail.written(log.lastId());
          }
          expect(log.lastIndex()).toBe(model.length);
          expect(model.map((_, i) => log.term(toIndex(i + 1)))).toEqual(model);
          const wanted = model.map((term, i) => `${term}/${i + 1}`);
          expect(idsOf(log.read(toIndex(1), log.lastIndex(), ALL))).toEqual(wanted);
        }
      }),
    );
  });

  it("returns at least one entry, and no more than fit, across disk and memory", () => {
    const storage = new MemoryLogStorage();
    storage.append(entries(1, [1, 1]));
    const log = new RaftLog(storage, SILENT);
    log.append(entries(3, [1, 1]));
    // Each entry counts 16 bytes and its payload of two.
    const given = [0, 18, 35, 36, 54, 71, 72].map((bytes) => log.read(toIndex(1), toIndex(4), bytes).length);
    expect(given).toEqual([1, 1, 1, 2, 3, 3, 4]);
    expect(log.read(toIndex(5), toIndex(4), ALL)).toEqual([]);
  });

  it("finds by term up to where two logs can agree", () => {
    const terms = fc.array(fc.integer({ min: 1, max: 5 }), { maxLength: 12 }).map((list) => list.sort((a, b) => a - b));
    fc.assert(
      fc.property(terms, fc.nat(12), fc.nat(14), fc.nat(6), (own, compacted, index, term) => {
        const storage = new MemoryLogStorage();
        storage.append(entries(1, own));
        if (compacted > 0 && compacted <= own.length) storage.compact(toIndex(compacted));
        const log = new RaftLog(storage, SILENT);
        let at = index;
        while ((log.term(toIndex(at)) ?? 0) > term) at--;
        const found = log.lastPossiblyShared({ index: toIndex(index), term: toTerm(term) });
        expect(found).toEqual({ index: at, term: log.term(toIndex(at)) ?? 0 });
      }),
    );
  });

  it("never replaces committed entries", () => {
    const log = new RaftLog(new MemoryLogStorage(), SILENT);
    log.append(entries(1, [1, 1, 1]));
    log.commitTo(toIndex(2));
    expect(() => log.append(entries(2, [2]))).toThrow(RaftInvariantError);
    expect(() => log.merge(entries(2, [2]))).toThrow("conflicts with a committed entry");
    expect(() => log.commitTo(toIndex(4))).toThrow("beyond the last index");
    log.commitTo(toIndex(1));
    expect(log.committed).toBe(2);
  });
});

describe("MemoryLogStorage", () => {
  const snapshotAt = (index: number): Parameters<MemoryLogStorage["applySnapshot"]>[0] => {
    return {
      metadata: { index: toIndex(index), term: toTerm(2), confState: EMPTY_CONF_STATE },
      data: new Uint8Array(0),
    };
  };

  it("keeps the term of the entry before its first", () => {
    const storage = new MemoryLogStorage();
    storage.append(entries(1, [1, 1, 2]));
    storage.compact(toIndex(2));
    expect([storage.firstIndex(), storage.lastIndex()]).toEqual([3, 3]);
    expect(storage.term(toIndex(2))).toBe(1);
    expect(() => storage.term(toIndex(1))).toThrow(CompactedError);
    expect(() => storage.term(toIndex(4))).toThrow(UnavailableError);
    expect(() => storage.entries(toIndex(2), toIndex(3), ALL)).toThrow(CompactedError);
    expect(() => storage.compact(toIndex(2))).toThrow(CompactedError);
  });

  it("replaces entries from the first appended one on, and refuses a gap", () => {
    const storage = new MemoryLogStorage();
    storage.append(entries(1, [1, 1, 1]));
    storage.append(entries(2, [2]));
    expect(idsOf(storage.entries(toIndex(1), toIndex(3), ALL))).toEqual(["1/1", "2/2"]);
    expect(() => storage.append(entries(4, [2]))).toThrow("missing log entries");
  });

  it("continues above a snapshot, and refuses an older one", () => {
    const storage = new MemoryLogStorage();
    storage.append(entries(1, [1, 1]));
    storage.applySnapshot(snapshotAt(5));
    expect([storage.firstIndex(), storage.lastIndex(), storage.term(toIndex(5))]).toEqual([6, 5, 2]);
    expect(() => storage.applySnapshot(snapshotAt(5))).toThrow(SnapshotOutOfDateError);
    // A late append's entries below the compacted index are skipped.
    storage.append(entries(4, [2, 2, 2]));
    expect(idsOf(storage.entries(toIndex(6), toIndex(7), ALL))).toEqual(["2/6"]);
    expect(storage.createSnapshot(toIndex(6), EMPTY_CONF_STATE, new Uint8Array(0)).metadata.term).toBe(2);
    expect(() => storage.createSnapshot(toIndex(6), EMPTY_CONF_STATE, new Uint8Array(0))).toThrow(
      SnapshotOutOfDateError,
    );
  });
});

describe("ApplyQueue", () => {
  it("refuses to count an entry as applied before it is committed", () => {
    const log = new RaftLog(new MemoryLogStorage(), SILENT);
    log.append(entries(1, [1]));
    const queue = new ApplyQueue(log, { maxBytes: ALL, onlyDurable: false });
    expect(() => queue.done(toIndex(1), 0)).toThrow(RaftInvariantError);
    expect(queue.applied).toBe(0);
  });
});
