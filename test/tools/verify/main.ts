/** `npm run verify`: the checks and the tests that a change concerns. */

import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";
import { CHECKS, runChecks, succeeds } from "../check/checks.ts";
import { Coverage } from "../coverage/coverage.ts";
import { ROOT, testsOf, UsageError } from "../repository.ts";
import { type Change, changeOf } from "./change.ts";
import { runRecorded } from "./recorded-run.ts";
import { concernedBy } from "./service-tests.ts";

const USAGE = `Usage: npm run verify [-- [OPTION...] [COMMIT]]

Checks what has changed since COMMIT: generated files, format, types, lint, and the quick tests that use the changed code.
The default is main's upstream, or else the last commit. If nothing has changed since then, it checks that commit.
The first run in a clone runs all quick tests, and records what each one uses.

  --since COMMIT   the same as COMMIT
  --services       also run the tests with services that concern the change
  --list           name the tests, and run nothing
`;

interface Options {
  readonly change: Change;
  readonly services?: boolean;
  readonly list?: boolean;
}

const print = (line: string): unknown => process.stdout.write(`${line}\n`);
const indented = (lines: readonly string[]): string => lines.map((line) => `\n  ${line}`).join("");

/** Returns the commands that repeat the failures. */
async function verify({ change: { base, files }, services, list }: Options): Promise<string[]> {
  print(`Files changed since ${base.slice(0, 8)}: ${files.length}`);
  const failed = runChecks(
    CHECKS.filter(({ isSlow }) => !isSlow && !list),
    files,
  );

  const coverage = new Coverage();
  const [quick, withServices] = [testsOf("quick"), testsOf("services")];
  const open = quick.filter((test) => !coverage.isCurrent(test));
  const chosen = open.filter((test) => coverage.mayUse(test, files));
  const seconds = Math.round(chosen.reduce((sum, test) => sum + coverage.seconds(test), 0));
  print(
    `Quick test files to run: ${chosen.length} of ${quick.length}${seconds > 0 ? `, which last took ${seconds} s` : ""}${list ? indented(chosen) : ""}`,
  );
  if (!list && chosen.length > 0)
    failed.push(...(await runRecorded(chosen, coverage)).map((test) => `npx vitest run ${test}`));

  const concerned = concernedBy(files, withServices);
  if (concerned.length > 0)
    print(`Tests with services that seem to concern the change (--services runs them):${indented(concerned)}`);
  const started = services && !list ? concerned : [];
  const command = ["npm", "run", "test:services", "--", ...started];
  if (started.length > 0 && !succeeds(command)) failed.push(command.join(" "));

  const leftOut = [
    `${quick.length - open.length} quick test files that have passed with the same code`,
    `${open.length - chosen.length} quick test files that neither import nor read a changed file`,
    `${withServices.length - started.length} test files with services, which include the tests and linters of Go and Python`,
    ...CHECKS.filter(({ isSlow }) => isSlow).map(({ name, summary }) => `npm run check ${name}: ${summary}`),
  ];
  print(`Left out:${indented(leftOut)}`);
  return failed;
}

function readOptions(): Options {
  try {
    const flag = { type: "boolean" } as const;
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { since: { type: "string" }, services: flag, list: flag },
    });
    const [since, other] = positionals.concat(values.since ?? []);
    if (other !== undefined) throw new UsageError("Give one commit");
    return { ...values, change: changeOf(ROOT, since) };
  } catch (error) {
    process.stderr.write(`${asError(error).message}\n\n${USAGE}`);
    return process.exit(2);
  }
}

if (process.argv.includes("--help")) {
  process.stdout.write(USAGE);
} else {
  const options = readOptions();
  const failed = await verify(options);
  const seconds = Math.round(process.uptime());
  if (failed.length > 0) print(`FAILED after ${seconds} s. To repeat:${indented(failed)}`);
  else if (!options.list) print(`Passed in ${seconds} s.`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}
