/** Finds the sources whose new values cannot be used, so that each keeps its last ones and stops no other. */
import { asError } from "@strongroom/runtime/errors";

/**
 * Takes the new values one at a time, and returns the errors of those that do not fit. A value may fit only after another
 * one, as when a variable has moved between two folders, so each round that takes one is followed by another. `combine` tries
 * the last values of the sources in `kept` with the new ones of all others.
 */
export async function findFailures(
  keys: readonly string[],
  combine: (kept: ReadonlySet<string>) => Promise<unknown>,
): Promise<ReadonlyMap<string, Error>> {
  const kept = new Set(keys);
  for (;;) {
    const errors = new Map<string, Error>();
    const round = [...kept];
    for (const key of round) {
      kept.delete(key);
      await combine(kept).catch((error: unknown) => {
        kept.add(key);
        errors.set(key, asError(error));
      });
    }
    if (kept.size === round.length) return errors;
  }
}
