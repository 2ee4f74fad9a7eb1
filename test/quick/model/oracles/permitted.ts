/** A value that leaves is the one of its path, and the model permits its recipient to have it. */

import { refusalOf } from "../rules/access.ts";
import type { State } from "../rules/state.ts";
import type { Exit } from "../ways.ts";

/** Returns what is wrong with the exit, if anything. */
export function notPermitted(state: State, exit: Exit): string | undefined {
  const { path, marker, recipient } = exit;
  if (state.values.get(path)?.includes(marker) !== true) return "that path has never held this value";
  if ((state.cubbyholes.get(marker) ?? recipient) !== recipient) return "the value is in another token's cubbyhole";
  return refusalOf(state, exit);
}
