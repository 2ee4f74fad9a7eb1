import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it, onTestFinished } from "vitest";
import { Coverage } from "../coverage/coverage.ts";
import { textOf } from "../repository.ts";
import { type Fault, faultsOf } from "./faults.ts";
import { type Failure, type Plan, runTests } from "./test-run.ts";
import { Trial } from "./trial.ts";
import { TypeCheck } from "./type-check.ts";

const SOURCE = "packages/barrier/src/path.ts";
const TEST = "packages/barrier/src/path.test.ts";
const FAULTS = faultsOf(SOURCE, textOf(SOURCE));
const faultWith = (text: string): Fault => FAULTS.find(({ change }) => change.includes(text)) ?? expect.unreachable();

/** A test file: the probes that it hits, and how it ends with some active ones. */
type Behaviour = readonly [hits: number[], fails?: (active: number[]) => Failure["kind"] | false];

/** Tries the faults with the probes 1 to `count` against described test files. */
async function verdictsOf(count: number, tests: Record<string, Behaviour>, maxFiles = 9) {
  const results: string[] = [];
  const runs: string[] = [];
  const left: string[] = [];
  const run = async ({ files, faults = [], onPassed }: Plan): Promise<Failure | undefined> => {
    for (const file of files) {
      runs.push(file);
      const [probes, fails] = tests[file] ?? expect.unreachable();
      const kind = fails?.(faults.map(({ probe }) => probe));
      const hits = probes.map((probe) => `${SOURCE} ${probe}`);
      if (kind) return { file, kind, what: "", hits };
      onPassed?.(file, { seconds: 1, longestSeconds: 1, hits: new Set(hits) });
    }
    return undefined;
  };
  await new Trial(FAULTS.slice(0, count), {
    tests: Object.keys(tests),
    maxFiles,
    coverage: { mayReach: () => true, longestSeconds: () => undefined, cost: () => 1, add() {} },
    run,
    onVerdict({ fault, result, beyond }) {
      left.push(...beyond);
      results[fault.probe - 1] = result;
    },
    onProgress() {},
  }).run();
  return { results, runs, left };
}

describe("a trial", () => {
  it("tells the verdicts apart", async () => {
    const { results } = await verdictsOf(5, {
      "test/a.test.ts": [[1, 2, 3], (active) => (active.includes(1) ? "test" : active.includes(2) && "hang")],
      "test/b.test.ts": [[3, 5], (active) => active.includes(5) && "error"],
    });
    expect(results).toEqual(["killed", "hangs", "survived", "not reached", "killed"]);
  });

  it("stops at the nearest test that fails", async () => {
    const fails: Behaviour = [[1], (active) => active.includes(1) && "test"];
    expect(await verdictsOf(1, { "a/far.test.ts": fails, [TEST]: fails })).toEqual({
      results: ["killed"],
      runs: [TEST, TEST],
      left: [],
    });
  });

  it("runs only the nearest files up to its limit, and calls no fault a survivor while others may reach it", async () => {
    const near = "packages/barrier/src/other.test.ts";
    expect(await verdictsOf(2, { "a/far.test.ts": [[1, 2]], [near]: [[1]] }, 1)).toEqual({
      results: ["undecided", "undecided"],
      runs: [near],
      left: ["a/far.test.ts", "a/far.test.ts"],
    });
  });

  it("runs a file once for all survivors", async () => {
    expect((await verdictsOf(3, { "test/a.test.ts": [[1, 2, 3]] })).runs).toHaveLength(1);
  });

  it("gives no credit to a test that fails without a fault", async () => {
    expect((await verdictsOf(1, { "test/a.test.ts": [[1], () => "test"] })).results).toEqual(["undecided"]);
  });

  it("blames neither of two faults that fail a test only together", async () => {
    const { results } = await verdictsOf(2, { "test/a.test.ts": [[1, 2], (active) => active.length === 2 && "test"] });
    expect(results).toEqual(["survived", "survived"]);
  });
});

describe("a fault in the real sources", () => {
  const guard = faultWith("removed: if (!path.isWellFormed())");

  it("fails its test, whose coverage is kept until it is out of date", async () => {
    const directory = mkdtempSync(`${tmpdir()}/coverage-`);
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const verdicts: unknown[] = [];
    await new Trial([guard], {
      tests: [TEST],
      maxFiles: 1,
      coverage: new Coverage(directory),
      run: runTests,
      onVerdict: (verdict) => verdicts.push(verdict),
      onProgress() {},
    }).run();
    expect(verdicts).toMatchObject([{ result: "killed", why: expect.stringContaining(`${TEST}: paths > refuse`) }]);

    const unreached = { ...guard, probe: FAULTS.length + 1 };
    const mayReach = (): boolean[] => [guard, unreached].map((fault) => new Coverage(directory).mayReach(TEST, fault));
    expect(mayReach()).toEqual([true, false]);
    const record = globSync(`${directory}/*/*.json`).join();
    writeFileSync(record, readFileSync(record, "utf8").replace('"digest":"', '"digest":"old'));
    expect(mayReach()).toEqual([true, true]);
  });

  it("is refused if it does not compile", () => {
    using types = new TypeCheck();
    expect(types.errorOf(guard)).toBeUndefined();
    expect(types.errorOf({ ...guard, replace: "missing();" })).toContain("TS2304");
  });
});
