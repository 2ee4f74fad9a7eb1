/** `npm run long -- mutants`: shows whether the tests notice wrong lines, chosen ones or ones drawn at random. */

import { randomInt } from "node:crypto";
import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { ROOT, RunError, UsageError } from "../repository.ts";
import { chosenMutants, tryMutants } from "./chosen.ts";
import { faultsAt, faultsIn, shuffled } from "./draw.ts";
import { tryFaults } from "./drawn.ts";
import { MutantMismatch } from "./mutant.ts";

/** An unnoticed fault then costs about two minutes of CPU. Hundreds of test files import some sources. */
const DEFAULT_FILES = "12";

const USAGE = `usage: npm run long -- mutants [--only NAME|PATH]...
       npm run long -- mutants --random N [--seed S] [--since COMMIT] [--files N|all] [FOLDER...]
       npm run long -- mutants --only FILE:LINE[:COLUMN]... [--files N|all]

Without options, tries all the chosen mutants of test/tools/mutants. No source changes on disk.

  --only NAME|PATH  Tries the chosen mutant with this name, or those in this file or folder.
  --only FILE:LINE  Tries the faults that a draw can make in this line. With :COLUMN, tries one of them.
  --random N        Draws N faults that compile, and runs the quick tests that reach them.
  --seed S          The same seed and sources give the same draw (default: a random one).
  --since COMMIT    Draws from the lines that have changed since this commit, uncommitted ones too.
  --files N|all     Tries a fault with at most its N nearest test files (default ${DEFAULT_FILES}).
  FOLDER            Draws from this folder or file (default: all packages and apps).

Exits with 0 if the tests noticed every fault, with 1 if not, and with 2 for a wrong command line.`;

async function main(): Promise<boolean> {
  const { values, positionals } = parsed();
  const { only = [], random, seed = String(randomInt(1_000_000_000)), since } = values;
  if (values.help) {
    print(USAGE);
    return true;
  }
  const maxFiles = fileLimit(values.files ?? DEFAULT_FILES);
  if (random === undefined) {
    if (positionals.length > 0 || since !== undefined || values.seed !== undefined) {
      throw new UsageError("folders, --seed and --since need --random N");
    }
    const places = only.filter((given) => given.includes(":"));
    if (places.length === 0 && values.files !== undefined) throw new UsageError("--files needs --random N or a line");
    if (places.length === 0) return tryMutants(chosenMutants(only), print);
    if (places.length < only.length) throw new UsageError("give --only either chosen mutants or lines, not both");
    const faults = places.flatMap((place) => faultsAt(place.replace(/^[^:]*/, fromRoot)));
    const distinct = [...new Map(faults.map((fault) => [`${fault.file} ${fault.probe}`, fault])).values()];
    return tryFaults(distinct, { count: distinct.length, maxFiles }, print);
  }
  if (only.length > 0) throw new UsageError("give either --random or --only");
  if (!/^[1-9]\d{0,2}$/.test(random)) throw new UsageError("--random takes a whole number from 1 to 999");
  if (!/^\d{1,9}$/.test(seed)) throw new UsageError("--seed takes a whole number of at most nine digits");
  const faults = faultsIn(positionals.map(fromRoot), since);
  print(`drawing up to ${random} of ${faults.length} possible faults with --seed ${seed}`);
  return tryFaults(shuffled(faults, Number(seed)), { count: Number(random), maxFiles }, print);
}

function fileLimit(text: string): number {
  if (!/^(?:[1-9]\d{0,3}|all)$/.test(text)) throw new UsageError('--files takes "all" or a number from 1 to 9999');
  return text === "all" ? Number.POSITIVE_INFINITY : Number(text);
}

function parsed() {
  const text = { type: "string" } as const;
  const help = { type: "boolean", short: "h" } as const;
  const options = {
    only: { ...text, multiple: true },
    random: text,
    seed: text,
    since: text,
    files: text,
    help,
  } as const;
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (cause) {
    throw new UsageError((cause as Error).message, { cause });
  }
}

/** Takes a path from the directory in which npm was called, or else from the root. */
function fromRoot(path: string): string {
  const found = [process.env["INIT_CWD"] ?? ".", ROOT].map((base) => resolve(base, path)).find(existsSync);
  if (path === "" || found === undefined) throw new UsageError(`there is no file or folder "${path}"`);
  return relative(ROOT, found);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError || error instanceof RunError || error instanceof MutantMismatch)) throw error;
  const isUsage = error instanceof UsageError;
  process.stderr.write(`${error.message}\n${isUsage ? "npm run long -- mutants --help describes the options.\n" : ""}`);
  process.exitCode = isUsage ? 2 : 1;
}
