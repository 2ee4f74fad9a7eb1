/** Chooses faults: by a seed from folders or changed lines, or by their place. */

import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { git, isProduct, isWithin, ROOT, textOf, UsageError } from "../repository.ts";
import { type Fault, faultsOf, nameOf } from "./faults.ts";

/** Returns the faults below `paths` (default: all), or only those in the lines that changed `since` a commit. */
export function faultsIn(paths: readonly string[], since?: string): Fault[] {
  const listed = git(ROOT, "ls-files", "--cached", "--others", "--exclude-standard").split("\n");
  const sources = [...new Set(listed)].filter((file) => isProduct(file) && existsSync(`${ROOT}/${file}`));
  const empty = paths.find((path) => !sources.some((file) => isWithin(file, path)));
  if (empty !== undefined) throw new UsageError(`${empty} holds no source of a package or an app`);
  const changed = since === undefined ? undefined : changedLines(ROOT, since);
  return sources
    .filter((file) => paths.length === 0 || paths.some((path) => isWithin(file, path)))
    .filter((file) => changed?.has(file) ?? true)
    .flatMap((file) => faultsOf(file, textOf(file)))
    .filter(({ file, line }) => changed?.get(file)?.some(([first, last]) => first <= line && line <= last) ?? true);
}

/** Returns the faults at `FILE:LINE` or `FILE:LINE:COLUMN`. */
export function faultsAt(place: string): Fault[] {
  const [file = ""] = place.split(":");
  const found = faultsIn([file]).filter((fault) => `${nameOf(fault)}:`.startsWith(`${place}:`));
  if (found.length === 0) throw new UsageError(`there is no fault at ${place}; has the line moved?`);
  return found;
}

/**
 * Returns the faults in the order of a seed. A fault's rank follows from its file and its change, so an edit elsewhere
 * leaves the order of the others as it was.
 */
export function shuffled(faults: readonly Fault[], seed: number): Fault[] {
  const repeats = new Map<string, number>();
  return faults
    .map((fault) => {
      const key = `${seed} ${fault.file} ${fault.change}`;
      repeats.set(key, (repeats.get(key) ?? 0) + 1);
      return { fault, rank: hash("sha256", `${key} ${repeats.get(key)}`) };
    })
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ fault }) => fault);
}

type Lines = readonly [first: number, last: number];

/** Returns the lines of the working tree that are new since a commit, whether they are committed, staged or neither. */
export function changedLines(root: string, since: string): Map<string, Lines[]> {
  let commit: string;
  try {
    commit = git(root, "rev-parse", "--verify", "--end-of-options", `${since}^{commit}`).trim();
  } catch (cause) {
    throw new UsageError(`--since takes a commit, and this repository has no "${since}"`, { cause });
  }
  const changed = new Map<string, Lines[]>();
  const diff = git(root, "diff", "--unified=0", "--find-renames", "--no-color", "--no-ext-diff", "--no-prefix", commit);
  let lines: Lines[] = [];
  for (const [, file, first, count = "1"] of diff.matchAll(/^(?:\+\+\+ ([^\t\n]+)|@@ \S+ \+(\d+)(?:,(\d+))? @@)/gm)) {
    if (file !== undefined) {
      lines = [];
      changed.set(file, lines);
    } else if (count !== "0") {
      lines.push([Number(first), Number(first) + Number(count) - 1]);
    }
  }
  for (const file of git(root, "ls-files", "--others", "--exclude-standard").split("\n")) {
    if (file !== "") changed.set(file, [[1, Number.POSITIVE_INFINITY]]);
  }
  return changed;
}
