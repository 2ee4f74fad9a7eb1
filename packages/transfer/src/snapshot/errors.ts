/** The errors of reading a snapshot. No message contains a share, a key or the value of a row. */
import { LocalError } from "@strongroom/client/commands";
import { StrongroomError } from "@strongroom/runtime";

/** One row does not have the form that this release knows. The other rows are still usable. */
export class RowError extends StrongroomError {
  readonly code = "unknown_row";
}

/** The snapshot as a whole cannot be used. It is opened before the first write, which the message says. */
export class SnapshotError extends LocalError {
  constructor(sentences: string, options?: ErrorOptions) {
    super(`${sentences} Nothing was changed.`, options);
  }
}

/** `detail` is a clause that says how the change shows. */
export function alteredError(detail: string, options?: ErrorOptions): SnapshotError {
  return new SnapshotError(`The snapshot was altered or damaged: ${detail}. Save a new one.`, options);
}

/** Returns the result of `read`. For a row of an unknown form, it returns that of `otherwise`, which gets a clause. */
export function tryRow<T, U = undefined>(read: () => T, otherwise?: (problem: string) => U): T | U | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof RowError)) throw error;
    return otherwise?.(`a row was not understood: ${error.message}`);
  }
}
