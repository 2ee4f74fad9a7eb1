/** The static checks, of all files or of a change. They run in the repository's root. */

import { spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { matchesGlob } from "node:path";
import { GENERATORS, type Generator } from "../../../packaging/src/generators.ts";

/** The changed files, including deleted ones. Undefined means all files. */
type Changed = readonly string[] | undefined;

export interface Check {
  readonly name: string;
  readonly summary: string;
  /** It cannot be limited to a change, and takes too long for `npm run verify`. */
  readonly isSlow?: true;
  passes(changed: Changed): boolean;
}

const NODE = [process.execPath, "--conditions=source"];

export const CHECKS: readonly Check[] = [
  {
    name: "generated",
    summary: "generated files are current; rewrites those that are not",
    passes: (changed) =>
      GENERATORS.filter(({ inputs, outputs }) => touches(changed, [...inputs, ...outputs]))
        .map(isCurrent)
        .every(Boolean),
  },
  {
    name: "format",
    summary: "Biome's format and rules; `npx biome check --write` mends most",
    passes: onFiles(
      ["biome", "ci", "--no-errors-on-unmatched"],
      /\.(?:[mc]?[jt]sx?|json|css|html|svg)$/,
      ".biome.json",
    ),
  },
  { name: "types", summary: "TypeScript", passes: () => succeeds(["tsc", "-b"]) },
  {
    name: "lint",
    summary: "oxlint's rules, with types",
    passes: onFiles(
      ["oxlint", "--type-aware", "--deny-warnings", "--no-error-on-unmatched-pattern"],
      /\.[mc]?[jt]sx?$/,
      ".oxlintrc.json",
    ),
  },
  {
    name: "regexp",
    summary: "regular expressions take linear time",
    passes: onFiles([...NODE, "test/tools/check/regular-expressions.ts"], /\.ts$/, "test/tools/check/regular-*"),
  },
  { name: "dead", summary: "no unused file, export or dependency", isSlow: true, passes: () => succeeds(["knip"]) },
  {
    name: "manual",
    summary: "the manual builds as a site without dead links",
    isSlow: true,
    passes: () => succeeds([...NODE, "packaging/src/check-manual.ts"]),
  },
];

/** Runs all of `checks`, and returns the commands that repeat the failed ones. */
export function runChecks(checks: readonly Check[], changed?: Changed): string[] {
  return checks.flatMap((check) => {
    const start = performance.now();
    const hasPassed = check.passes(changed);
    const seconds = Math.round((performance.now() - start) / 1000);
    process.stdout.write(`${check.name}: ${hasPassed ? "ok" : "FAILED"} (${seconds} s)\n`);
    return hasPassed ? [] : [`npm run check ${check.name}`];
  });
}

export function succeeds([program = "", ...args]: readonly string[], variables: NodeJS.ProcessEnv = {}): boolean {
  const { status, error } = spawnSync(program, args, { stdio: "inherit", env: { ...process.env, ...variables } });
  if (error !== undefined) process.stderr.write(`${error.message}\n`);
  return status === 0;
}

/** Gives the command the changed files of its kind. After a change of its `settings`, it checks all files. */
function onFiles(command: readonly string[], kind: RegExp, settings: string): Check["passes"] {
  return (changed) => {
    if (changed === undefined || touches(changed, [settings, "package.json"])) return succeeds(command);
    const files = changed.filter((file) => kind.test(file) && existsSync(file));
    return files.length === 0 || succeeds([...command, ...files]);
  };
}

function touches(changed: Changed, globs: readonly string[]): boolean {
  return changed?.some((file) => globs.some((glob) => matchesGlob(file, glob))) ?? true;
}

function isCurrent({ command, outputs }: Generator): boolean {
  const read = () => new Map(globSync([...outputs]).map((file) => [file, readFileSync(file, "utf8")]));
  const before = read();
  if (!succeeds(["sh", "-c", command])) return false;
  const after = read();
  const stale = [...new Set([...before.keys(), ...after.keys()])].filter(
    (file) => before.get(file) !== after.get(file),
  );
  for (const file of stale) process.stderr.write(`${file} was out of date, and has been generated again. Commit it.\n`);
  return stale.length === 0;
}
