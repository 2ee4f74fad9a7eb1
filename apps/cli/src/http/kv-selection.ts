/** Finds the folder in which the secrets of a typed name, folder or pattern lie. */
import { fixedStart, readPath } from "@strongroom/runtime/typed-path";
import { LocalError } from "../errors.ts";

export interface KvSelection {
  /** A secret or a folder without wildcards, at or below which all selected secrets lie. */
  readonly root: string;
  /** Tests the name of a secret, such as `secret/shop/db`. */
  readonly selects: (name: string) => boolean;
}

/** Throws `LocalError` for a pattern that leaves the mount open. */
export function kvSelection(typed: string): KvSelection {
  const { path, matches } = readPath(typed);
  const start = fixedStart(path);
  if (start === path) return { root: path, selects: () => true };
  const root = start.slice(0, start.lastIndexOf("/") + 1);
  if (root === "") throw new LocalError(`Begin the pattern ${JSON.stringify(path)} with a mount, as in secret/+/prod.`);
  return { root, selects: matches };
}
