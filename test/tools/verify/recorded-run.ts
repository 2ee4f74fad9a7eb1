/** Runs quick tests with probes, and records each file that passes. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { relative } from "node:path";
import { createVitest, type Reporter } from "vitest/node";
import type { Coverage } from "../coverage/coverage.ts";
import { hitsOf } from "../coverage/measured.ts";
import { timesOf } from "../coverage/times.ts";
import { FAULTS_VARIABLE } from "../mutants/mutant.ts";
import { ROOT } from "../repository.ts";

/** Returns the test files that have not passed. */
export async function runRecorded(tests: readonly string[], coverage: Coverage): Promise<string[]> {
  using journals = mkdtempDisposableSync(`${tmpdir()}/verify-`);
  const failed = new Set(tests);
  const recorder: Reporter = {
    onTestModuleEnd(module) {
      const test = module.relativeModuleId;
      if (module.state() === "failed") process.stdout.write(`\nFAILED: ${test}\n`);
      if (module.state() !== "passed") return;
      failed.delete(test);
      coverage.add(test, { ...timesOf(module), hits: hitsOf(journals.path, test) });
    },
    onTestRunEnd(_modules, errors) {
      for (const { VITEST_TEST_PATH: path } of errors) {
        for (const test of typeof path === "string" ? [relative(ROOT, path)] : tests) {
          failed.add(test);
          coverage.remove(test);
        }
      }
    },
  };
  const vitest = await createVitest({
    config: `${ROOT}/test/tools/mutants/vitest.config.ts`,
    watch: false,
    reporters: ["dot", recorder],
    env: { TEST_SUITE: "quick", STRONGROOM_JOURNALS: journals.path, [FAULTS_VARIABLE]: "[]" },
  });
  try {
    await vitest.start(tests.map((test) => `${ROOT}/${test}`));
  } finally {
    await vitest.close();
  }
  return [...failed];
}
