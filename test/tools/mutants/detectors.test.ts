import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ROOT } from "../repository.ts";
import { detectorsOf } from "./detectors.ts";
import { MUTANT_VARIABLE } from "./mutant.ts";
import { MUTANTS } from "./mutants.ts";

const LOAD_HOOK = fileURLToPath(new URL("load-hook.ts", import.meta.url));

describe("the mutants", () => {
  it("affect a process only through the hook, and only the one that is named", () => {
    const program = `
      import { majorityCommittedIndex } from "@strongroom/raft/testing";
      process.stdout.write(String(majorityCommittedIndex([1, 2], (id) => id * 10)));
    `;
    const run = (mutant?: string): string =>
      execFileSync(
        process.execPath,
        ["--conditions=source", "--import", LOAD_HOOK, "--input-type=module", "--eval", program],
        {
          cwd: `${ROOT}/test`,
          encoding: "utf8",
          stdio: "pipe",
          env: mutant === undefined ? {} : { [MUTANT_VARIABLE]: mutant },
        },
      );
    expect(run()).toBe("10");
    expect(run("quorum-of-half")).toBe("20");
    expect(() => run("no-such-mutant")).toThrow("there is no mutant no-such-mutant");
  });
});

describe("the detectors", () => {
  const LIMIT_MS = 300_000;

  it.each([
    ["transcripts", "read-without-quorum", /^read_index/],
    ["tests", "half-quarantines", /because of half of the voters/],
    ["simulation", "vote-given-to-all", /^seed \d+: /],
  ] as const)(
    "of the kind %s notice a mutant",
    async (kind, name, what) => {
      const mutant = MUTANTS.find((one) => one.name === name);
      const detector = mutant === undefined ? undefined : detectorsOf(mutant).find((one) => one.kind === kind);
      expect(await detector?.run(mutant, LIMIT_MS)).toEqual({
        noticed: true,
        timedOut: false,
        what: expect.stringMatching(what),
      });
    },
    LIMIT_MS,
  );

  it(
    "pass without a mutant, and have noticed nothing when their time is up",
    async () => {
      const mutant = MUTANTS.find(({ name }) => name === "half-quarantines");
      const [tests] = mutant === undefined ? [] : detectorsOf(mutant);
      expect(await tests?.run(undefined, LIMIT_MS)).toMatchObject({ noticed: false, timedOut: false });
      expect(await tests?.run(mutant, 1)).toMatchObject({ noticed: false, timedOut: true });
    },
    LIMIT_MS,
  );
});
