import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { RowStore } from "./row-store.ts";

describe("RowStore", () => {
  it("finds what a sorted list has, in memory and in its file", () => {
    const paths = fc.string({ unit: fc.constantFrom("a", "b", "/", "é", "\uFFFC", "😀"), minLength: 1, maxLength: 4 });
    const memory = fc.constantFrom(0, 20_000, 2 ** 30);
    fc.assert(
      fc.property(
        fc.uniqueArray(paths, { maxLength: 60, size: "max" }),
        paths,
        memory,
        (names, sought, memoryBytes) => {
          const sorted = names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
          const contentOf = (name: string) => name.padEnd(3000, "x");
          const store = new RowStore(memoryBytes);
          for (const name of sorted) store.add(Buffer.from(name), Buffer.from(contentOf(name)));
          store.flush();
          for (const name of [...names, sought]) {
            expect(store.get(name)?.toString()).toBe(names.includes(name) ? contentOf(name) : undefined);
          }
          for (const prefix of ["", "a", sought]) {
            expect(Array.from(store.rows(prefix), ({ path }) => path)).toEqual(
              sorted.filter((name) => name.startsWith(prefix)),
            );
          }
          store.close();
        },
      ),
    );
  });

  it("refuses rows that are out of order, which it could not find", () => {
    const store = new RowStore();
    store.add(Buffer.from("b"), Buffer.alloc(0));
    expect(() => store.add(Buffer.from("a"), Buffer.alloc(0))).toThrow("not sorted");
  });
});
