import { utf8 } from "@strongroom/runtime";
import { encodeRow, KEY_KIND, makeKey } from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { KeyFilter } from "./key-filter.ts";
import { REPLICA_STATE_KEY } from "./keys.ts";
import { RowDigest } from "./row-digest.ts";
import { RowStore } from "./row-store.ts";

const key = (i: number) => makeKey(KEY_KIND.barrier, utf8(`row ${i}`));

describe("KeyFilter", () => {
  it("never denies an existing key, through restarts and old, slow or abandoned scans", () => {
    const action = fc.constantFrom("toggle", "toggle", "toggle", "scan", "scan", "complete", "complete", "restart");
    fc.assert(
      fc.property(fc.array(fc.tuple(action, fc.nat(7)), { minLength: 100, maxLength: 200 }), (steps) => {
        const rows = new Set<number>();
        const history: number[][] = [[]];
        let filter = new KeyFilter(undefined);
        let scanned: number | undefined;
        for (const [step, n] of steps) {
          const index = history.length - 1;
          if (step === "toggle") {
            if (!rows.delete(n)) {
              rows.add(n);
              filter.created(key(n), index + 1);
            }
            history.push([...rows]);
          } else if (step === "scan") {
            scanned = Math.max(0, index - n);
            for (const row of history[scanned] ?? []) filter.found(key(row));
          } else {
            if (step === "restart") filter = new KeyFilter(index);
            else if (scanned !== undefined) filter.completed(scanned);
            scanned = undefined;
          }
          expect([...rows].filter((row) => filter.isAbsent(key(row)))).toEqual([]);
        }
      }),
    );
  });

  it("denies more than 99 % of absent keys among 300,000, and none of those", () => {
    const filter = new KeyFilter(undefined);
    const numbers = Array.from({ length: 300_000 }, (_, i) => i + 1);
    for (const i of numbers) filter.created(key(i), i);
    expect(numbers.filter((i) => filter.isAbsent(key(i)))).toEqual([]);
    expect(numbers.filter((i) => !filter.isAbsent(key(-i))).length).toBeLessThan(3000);
  });

  it("forgets a deleted key with the second scan", () => {
    const filter = new KeyFilter(undefined);
    filter.created(key(1), 1);
    filter.completed(2);
    filter.completed(2);
    expect(filter.isAbsent(key(1))).toBe(true);
  });

  it("leaves private rows to the table", () => {
    expect(new KeyFilter(undefined).isAbsent(REPLICA_STATE_KEY)).toBe(false);
  });
});

it("spares new rows the table, and finds them there after the cache has dropped them", () => {
  const table = new MemoryTable();
  const reads = vi.spyOn(table, "getSync");
  const rows = new RowStore(table, new KeyFilter(undefined), { digest: new RowDigest().bytes(), cacheRows: 2 });
  for (let index = 1; index <= 20; index++) {
    const revision = { index, position: 0 };
    rows.change({ type: "put", key: key(index), value: encodeRow({ revision, term: 1, value: utf8("x") }) }, revision);
    table.writeSync(rows.takeBatch());
    rows.written();
  }
  expect(reads).not.toHaveBeenCalled();
  expect(rows.get(key(1))?.revision.index).toBe(1);
  expect(reads).toHaveBeenCalledOnce();
});
