/** The bounds on a transaction's size, memory, work and life. */
import { describe, expect, it } from "vitest";
import { commandBytes, decodeCommand, encodeCommand } from "./command-codec.ts";
import { decodeEntryBody } from "./entry-codec.ts";
import { TooLargeError } from "./errors.ts";
import { EPOCH_KEY, prefixRange } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import { STEPS_OF_A_ROW, UNPACED } from "./pacer.ts";
import { ABSENT_REVISION } from "./revision.ts";
import { decodeRow, encodeRow } from "./row.ts";
import { readSnapshot } from "./run-transaction.ts";
import { SharedDraft } from "./shared-draft.ts";
import { guardEpoch } from "./testing/guard-epoch.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import { Transaction } from "./transaction.ts";

const key = (n: number) => Uint8Array.of(0x20, n >> 8, n);
const ALL = prefixRange(Uint8Array.of(0x20));
const [SMALL, LARGE] = [Uint8Array.of(1), new Uint8Array(LIMITS.rowBytes)];

function storeOf(rows: number, value = SMALL): MemoryStore {
  const store = new MemoryStore();
  store.install(Array.from({ length: rows }, (_, n) => ({ key: key(n), term: 0, value })));
  return store;
}
const begin = (rows = 0, value = SMALL) => new Transaction(storeOf(rows, value).localSnapshot());

describe("a transaction", () => {
  it.each<[number, string, (tx: Transaction, n: number) => void]>([
    [LIMITS.mutations, "rows", (tx, n) => tx.put(key(n), 0, SMALL)],
    [8, "large rows", (tx, n) => tx.put(key(n), 0, LARGE)],
    [256, "rows of the feed", (tx) => tx.append(0, SMALL)],
  ])("has room for %i %s", (most, _, write) => {
    const tx = begin();
    const add = (n: number): void => {
      write(tx, n);
      tx.requireRoom();
    };
    for (let n = 0; n < most; n++) add(n);
    expect(() => add(most)).toThrow(TooLargeError);
  });

  it("fills a command to its last byte, with each kind of guard and write", () => {
    const tx = begin(1);
    for (const n of [0, 1]) tx.get(key(n));
    guardEpoch(tx);
    tx.guardRaftTerm(1);
    tx.delete(new Uint8Array(LIMITS.keyBytes).fill(0x20));
    expect(() => tx.delete(new Uint8Array(LIMITS.keyBytes + 1).fill(0x20))).toThrow("greatest length");
    for (let n = 0; n < 8; n++) tx.put(key(n), 0, n === 0 ? SMALL : LARGE);
    tx.put(key(0), 0, LARGE.subarray(0, 1 + LIMITS.commandBytes - commandBytes(tx.draft())));
    const head = {
      version: 1,
      proposer: { node: 1, incarnation: 1 },
      sequence: 1,
      floor: 1,
      proposerTimeMs: 0,
    } as const;
    const bytes = encodeCommand({ ...head, ...tx.draft(), keyId: 0, mac: new Uint8Array(0) });
    expect([bytes.length, "guards" in decodeCommand(bytes)]).toEqual([LIMITS.commandBytes, true]);
    expect(new SharedDraft().add(tx.draft())).toBe(true);
  });

  it("reads a row, or its absence, again only after 4 MiB of others", () => {
    const tx = begin(5, LARGE);
    let steps = 0;
    tx.pacer = {
      ...UNPACED,
      charge(count) {
        steps += count;
      },
    };
    tx.know(key(9), undefined);
    const reads = [9, 0, 1, 2, 3, 0, 4, 0, 4].map((n) => {
      tx.peek(key(n));
      return steps / STEPS_OF_A_ROW;
    });
    expect(reads).toEqual([1, 2, 3, 4, 5, 5, 6, 7, 7]);
  });

  it("pauses before its body, after each page and after each row", async () => {
    const [store, events] = [storeOf(2), [] as unknown[]];
    const pause = async (count = 1) => void events.push(await new Promise((resolve) => setImmediate(resolve, count)));
    const body = async (tx: Transaction) => {
      events.push("body");
      for await (const _ of tx.rows(ALL)) events.push("row");
      expect(tx.end()).toBeUndefined();
    };
    await readSnapshot(store.localSnapshot(), body, { ...UNPACED, step: pause, giveWay: pause });
    expect([events, store.openSnapshots]).toEqual([[1, "body", 2 * STEPS_OF_A_ROW, "row", 1, "row", 1], 1]);
  });

  it("shows its own write at the start of a range and none at the end, also after a seek", async () => {
    const tx = begin(5);
    for (const n of [0, 1, 4]) tx.put(key(n), 7, SMALL);
    const rows = tx.iterate({ gte: key(1), lt: key(4) });
    const terms = async (count: number) => (await rows.next(count)).map(({ row }) => row.term);
    expect([await terms(1), await terms(9), await terms(9)]).toEqual([[7], [0, 0], []]);
    tx.put(Uint8Array.of(...key(1), 0), 8, SMALL);
    for (let round = 0; round < 2; round++) {
      rows.seek(key(0));
      expect(await terms(2)).toEqual([7, 8]);
    }
  });

  it("guards again after unguarded reads, and knows the guards of its epochs", () => {
    const tx = begin(1);
    tx.unguarded(() => tx.get(key(0)));
    tx.get(key(1));
    tx.addGuard("epoch", tx.guardFor(EPOCH_KEY));
    expect(tx.draft().guards.map(({ kind }) => kind)).toEqual(["epoch", "absent"]);
    expect([tx.hasGuard("epoch"), tx.hasGuard("other")]).toEqual([true, false]);
  });

  it.each<(tx: Transaction) => unknown>([
    (tx) => tx.peek(key(0)),
    (tx) => tx.guard(key(0), ABSENT_REVISION),
    (tx) => guardEpoch(tx),
    (tx) => tx.guardRaftTerm(1),
    (tx) => tx.discardWrites(),
    (tx) => tx.iterate(ALL),
    (tx) => tx.delete(key(0)),
  ])("refuses %s after its end", async (use) => {
    const tx = begin();
    await tx.end();
    expect(() => use(tx)).toThrow("only while it runs");
  });
});

it("decodes no row and no entry beyond its limit", () => {
  const revision = { index: 2 ** 40, position: 1 };
  const row = encodeRow({ revision, term: 0, value: LARGE });
  expect(decodeRow(row).revision).toEqual(revision);
  expect(() => decodeRow(Buffer.concat([row, SMALL]))).toThrow("too long");
  const entries = [0, 1].map((more) => decodeEntryBody(new Uint8Array(LIMITS.entryBytes + more)));
  expect(entries).toMatchObject([
    { malformed: expect.stringContaining("version") },
    { malformed: expect.stringContaining("size") },
  ]);
});
