import { utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { StateCache } from "./state-cache.ts";

const at = (appliedIndex: number) => ({ appliedIndex, readSet: undefined });

const readAt = (appliedIndex: number) => ({ appliedIndex, seesUncommitted: false });

describe("StateCache", () => {
  it("evicts as much as a heavy value weighs, and frees that weight with it", () => {
    const cache = new StateCache<number>("row", 4);
    const kept = () =>
      "abcdef"
        .split("")
        .filter((key) => cache.get(at(0), key) !== undefined)
        .join("");
    for (const key of "abc") cache.fill(key, readAt(0), 1);
    cache.fill("d", readAt(0), 1, 3);
    expect(kept()).toBe("cd");
    cache.drop("d", 0);
    for (const key of "ef") cache.fill(key, readAt(0), 1);
    expect(kept()).toBe("cef");
  });

  it("never returns a value that the transaction's snapshot does not contain", () => {
    // One row whose value is the index of its last write; a reader reads any snapshot that was reached.
    const step = fc.oneof(
      fc.record({ type: fc.constant("write" as const), all: fc.boolean() }),
      fc.record({ type: fc.constant("read" as const), lag: fc.nat({ max: 6 }), slow: fc.nat({ max: 3 }) }),
    );
    fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const cache = new StateCache<number>("row", 4);
        const writes = [0];
        let index = 0;
        const pending: { at: number; due: number; value: number }[] = [];
        const valueAt = (snapshot: number): number => writes.findLast((written) => written <= snapshot) ?? 0;
        steps.forEach((action, now) => {
          for (const fill of pending.filter(({ due }) => due === now)) cache.fill("k", readAt(fill.at), fill.value);
          if (action.type === "write") {
            index++;
            writes.push(index);
            if (action.all) cache.clear(index);
            else cache.invalidate(utf8("k"), index);
            return;
          }
          const snapshot = Math.max(0, index - action.lag);
          const cached = cache.get(at(snapshot), "k");
          if (cached !== undefined) expect(cached).toBe(valueAt(snapshot));
          else pending.push({ at: snapshot, due: now + 1 + action.slow, value: valueAt(snapshot) });
        });
      }),
    );
  });

  it("stays within its size", () => {
    const cache = new StateCache<number>("row", 2);
    for (const [i, key] of ["a", "b", "c"].entries()) cache.fill(key, readAt(1), i);
    expect(["a", "b", "c"].map((key) => cache.get(at(1), key))).toEqual([undefined, 1, 2]);
  });

  it("distinguishes rows with equal key endings that were replaced, evicted or changed", () => {
    const cache = new StateCache<number>("row", 2);
    const get = (): unknown[] => ["1-row", "2-row", "3-row"].map((key) => cache.get(at(9), key));
    cache.fill("1-row", readAt(1), 1);
    cache.fill("1-row", readAt(2), 1);
    cache.fill("2-row", readAt(2), 2);
    cache.invalidate(utf8("3-row"), 3);
    expect(get()).toEqual([1, 2, undefined]);
    cache.fill("3-row", readAt(3), 3);
    cache.invalidate(utf8("1-row"), 4);
    cache.invalidate(utf8("3-row"), 4);
    expect(get()).toEqual([undefined, 2, undefined]);
    cache.invalidate(utf8("2-row"), 5);
    expect(get()).toEqual([undefined, undefined, undefined]);
  });
});
