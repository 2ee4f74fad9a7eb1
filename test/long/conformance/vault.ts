/**
 * `npm run long -- hvac [AREA…]`: runs the integration tests of hvac, Vault's client for Python, against real
 * servers, and prints a line for each area. The tests run in a network namespace, because some name hosts outside.
 */
import { isSandboxed, raiseLoopback, runSandboxed } from "../chaos/sandbox.ts";
import { AREAS, KNOWN_FAILURES } from "./areas.ts";
import { HvacSuite, installHvac } from "./hvac-suite.ts";

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !Object.hasOwn(AREAS, name));
  if (unknown !== undefined) {
    process.stderr.write(`unknown area ${unknown}; there are ${Object.keys(AREAS).join(", ")}\n`);
    return 2;
  }
  if (!isSandboxed()) {
    installHvac();
    const code = await runSandboxed(names);
    if (code === undefined)
      process.stderr.write("a network namespace is needed: run as root, or allow user namespaces\n");
    return code ?? 2;
  }
  raiseLoopback();
  const suite = new HvacSuite();
  try {
    const failed = (names.length > 0 ? names : Object.keys(AREAS)).filter((area) => !runArea(suite, area));
    return failed.length === 0 ? 0 : 1;
  } finally {
    suite.close();
  }
}

/** True if tests have passed, and none has failed for an unknown reason. */
function runArea(suite: HvacSuite, area: string): boolean {
  const { passed, skipped, failures, logFile } = suite.run(area, AREAS[area] ?? []);
  const reasons = failures.map(
    ({ test, error }) =>
      KNOWN_FAILURES.find((known) => test.endsWith(`::${known.test}`) && error.includes(known.error))?.reason,
  );
  const isGood = passed > 0 && !reasons.includes(undefined);
  process.stdout.write(
    `${isGood ? "ok  " : "FAIL"} ${area} (${passed} passed, ${failures.length} failed, ${skipped} skipped by hvac)\n`,
  );
  for (const [i, { test, error }] of failures.entries()) {
    process.stdout.write(`       ${test}: ${reasons[i] === undefined ? error : `known: ${reasons[i]}`}\n`);
  }
  if (!isGood) process.stdout.write(`       see ${logFile}\n`);
  return isGood;
}

process.exitCode = await main(process.argv.slice(2));
