/** A result is withdrawn when it stops being true. */
import { useState } from "react";

/**
 * Returns `result` until `holds` is false for a `state` that was read after it, and undefined from then on. The state is the
 * data of a query. The one that the page has when the result appears is older than the action, so it proves nothing.
 */
export function useWhileTrue<Result, State>(
  result: Result | undefined,
  state: State | undefined,
  holds: (state: State, result: Result) => boolean,
): Result | undefined {
  const [watched, setWatched] = useState({ result, earlier: state, isWithdrawn: false });
  if (watched.result !== result) {
    setWatched({ result, earlier: state, isWithdrawn: false });
    return result;
  }
  if (result === undefined || watched.isWithdrawn) return undefined;
  if (state === undefined || state === watched.earlier || holds(state, result)) return result;
  setWatched({ ...watched, isWithdrawn: true });
  return undefined;
}
