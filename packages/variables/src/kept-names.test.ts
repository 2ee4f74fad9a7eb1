import { describe, expect, it } from "vitest";
import { describeVanished, keepVanished, type LayerOptions, type Supplied, suppliedBy } from "./kept-names.ts";

type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** Returns what a program has after it has got each state of the folders `common/` and `prod/`. A kept value ends in `!`. */
function after(states: readonly Secrets[], options: LayerOptions = {}): object {
  let held = new Map<string, Supplied>();
  for (const state of states) {
    const all = Object.entries(state).map(([path, data]) => ({ path, data }));
    const layers = ["common/", "prod/"].map((folder) => ({
      secrets: all.filter(({ path }) => path.startsWith(folder)),
      isFolder: true,
    }));
    held = keepVanished(held, suppliedBy(layers, options));
  }
  return Object.fromEntries(Array.from(held, ([name, { value, isKept }]) => [name, isKept ? `${value}!` : value]));
}

describe("keepVanished", () => {
  it("keeps the last value of a name until it returns, while others change", () => {
    const states = [{ "prod/a": { A: "1", B: "1" } }, { "prod/a": { B: "2" } }, {}, { "prod/b": { A: "3" } }];
    expect([2, 3, 4].map((count) => after(states.slice(0, count)))).toEqual([
      { A: "1!", B: "2" },
      { A: "1!", B: "2!" },
      { A: "3", B: "2!" },
    ]);
  });

  it("never falls back to an earlier folder with override, and follows a move without it", () => {
    const states = [{ "prod/db": { URL: "prod" } }, {}, { "common/db": { URL: "common" } }];
    expect([after(states, { override: true }), after(states)]).toEqual([{ URL: "prod!" }, { URL: "common" }]);
    expect(after(states.toReversed(), { override: true })).toEqual({ URL: "prod" });
  });

  it("does not replace a key by the default of another secret, but by that of its own", () => {
    const noted = { "prod/PORT": { value: "2", note: "n" } };
    expect(after([{ ...noted, "prod/env": { PORT: "1" } }, noted])).toMatchObject({ PORT: "1!" });
    expect(after([{ "prod/PORT": { value: "1" } }, noted])).toMatchObject({ PORT: "2" });
  });
});

it("refuses a name in two folders without override", () => {
  expect(() => after([{ "common/a": { A: "1" }, "prod/a": { A: "2" } }])).toThrow("common/a and prod/a both set A");
});

it("describes the vanished names by their secrets", () => {
  const vanished = [
    { name: "A", path: "s/a" },
    { name: "C", path: "s/c" },
    { name: "B", path: "s/a" },
  ];
  expect(describeVanished(vanished)).toBe("A and B are gone from s/a; C is gone from s/c");
});
