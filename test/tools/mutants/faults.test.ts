import { stripTypeScriptTypes } from "node:module";
import { compileFunction } from "node:vm";
import { describe, expect, it } from "vitest";
import { faultsOf, instrument, withFault } from "./faults.ts";

const SOURCE = `const LIMIT = 1 + 2; // größer: 😀
const isOdd = (n: number): boolean => n % 2 === 1;
function subject(a: number, b: number, log: number[]): unknown {
  assert(a + b < 100);
  if (a > LIMIT) throw new Error("large");
  if (!isOdd(b)) log.push(a /* a - b */ - b);
  else log.push(0);
  if (a === 0 || b === 0 || (a < b && isOdd(a))) return true;
  return isOdd(a) ? { sum: a + b + 1 } : false;
}`;
const FAULTS = faultsOf("x.ts", SOURCE);
const INPUTS = [0, 1, 2, 3, 4].flatMap((a) => [0, 1, 2, 3].map((b) => [a, b] as const));

/** Returns the behaviour of `subject` for each input, and the probes that it has hit. */
function run(source: string): { behaviour: unknown; hits: number[] }[] {
  let hits: number[] = [];
  const global = { strongroomProbes: () => ({ seen: [], loaded() {}, hit: (probe: number) => hits.push(probe) }) };
  const subject = compileFunction(`${stripTypeScriptTypes(source)}; return subject`, ["globalThis", "assert"])(
    global,
    () => {},
  );
  return INPUTS.map(([a, b]) => {
    const log: number[] = [];
    hits = [];
    try {
      return { behaviour: [subject(a, b, log), log], hits };
    } catch (error) {
      return { behaviour: String(error), hits };
    }
  });
}
const behaviourOf = (source: string): unknown[] => run(source).map(({ behaviour }) => behaviour);

describe("faultsOf", () => {
  it("finds faults in functions and outside assertions, each at a place of its own", () => {
    expect(
      FAULTS.filter(({ line }) => line < 7).map(({ line, column, change }) => `${line}:${column} ${change}`),
    ).toEqual([
      "2:45 n % 2 === 1  ->  n % 2 !== 1",
      '5:3 removed: if (a > LIMIT) throw new Error("large");',
      "5:9 a > LIMIT  ->  a >= LIMIT",
      "6:7 !isOdd(b)  ->  isOdd(b)",
      "6:18 removed: log.push(a /* a - b */ - b);",
      "6:41 a /* a - b */ - b  ->  a /* a - b */ + b",
    ]);
    expect(new Set(FAULTS.map(({ line, column }) => `${line}:${column}`)).size).toBe(FAULTS.length);
  });
});

describe("instrument", () => {
  const probed = instrument("x.ts", SOURCE, []);

  it("changes neither behaviour nor line numbers without an active fault", () => {
    expect(behaviourOf(probed)).toEqual(behaviourOf(SOURCE));
    expect(probed.split("\n")).toHaveLength(SOURCE.split("\n").length);
  });

  it.each(FAULTS)("behaves like the changed text, and unlike the source only where it is hit: $change", (fault) => {
    const wrong = behaviourOf(instrument("x.ts", SOURCE, [fault.probe]));
    expect(wrong).toEqual(behaviourOf(withFault(SOURCE, fault)));
    for (const [input, { behaviour, hits }] of run(probed).entries()) {
      if (!hits.includes(fault.probe)) expect(wrong[input]).toEqual(behaviour);
    }
  });

  it("reaches a guard only when it applies", () => {
    const probe = FAULTS.find(({ kind }) => kind === "guard")?.probe ?? 0;
    expect(run(probed).map(({ hits }) => hits.includes(probe))).toEqual(INPUTS.map(([a]) => a > 3));
  });
});
