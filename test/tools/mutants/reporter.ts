/** Reports from vitest to `test-run.ts`, which has started it, and ends vitest with its workers if that process dies. */

import { relative } from "node:path";
import type { Reporter, TestCase, TestModule, Vitest } from "vitest/node";
import { timesOf } from "../coverage/times.ts";
import { ROOT } from "../repository.ts";

/** Reports after the first failure mean nothing. */
export type Report =
  | { readonly type: "alive" }
  | { readonly type: "passed"; readonly file: string; readonly seconds: number; readonly longestSeconds: number }
  | { readonly type: "failed"; readonly file: string | undefined; readonly what: string; readonly isTest: boolean };

export default class ParentReporter implements Reporter {
  #vitest: Vitest | undefined;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
    const endGroup = (): unknown => process.kill(0, "SIGKILL");
    if (!process.connected) endGroup();
    process.on("disconnect", endGroup);
    process.channel?.unref();
  }

  onTestModuleCollected(): void {
    send({ type: "alive" });
  }

  onTestCaseResult(test: TestCase): void {
    if (test.result().state !== "failed") send({ type: "alive" });
    else send({ type: "failed", file: test.module.relativeModuleId, what: test.fullName, isTest: true });
  }

  onTestModuleEnd(module: TestModule): void {
    const file = module.relativeModuleId;
    // The end of a file may be reported before the results of its last tests.
    for (const test of module.children.allTests("failed")) this.onTestCaseResult(test);
    if (module.state() === "failed") {
      send({ type: "failed", file, what: module.errors()[0]?.message ?? "a hook has failed", isTest: false });
    }
    this.#reportUnhandled();
    send({ type: "passed", file, ...timesOf(module) });
  }

  onTestRunEnd(): void {
    this.#reportUnhandled();
  }

  #reportUnhandled(): void {
    const [error] = (this.#vitest?.state.getUnhandledErrors() ?? []) as {
      message: string;
      VITEST_TEST_PATH?: string;
    }[];
    if (error === undefined) return;
    const file = error.VITEST_TEST_PATH && relative(ROOT, error.VITEST_TEST_PATH);
    send({ type: "failed", file, what: `unhandled: ${error.message}`, isTest: false });
  }
}

function send(report: Report): void {
  process.send?.(report);
}
