/**
 * The base of every error that an operator or client can meet. `code` is stable, in lower snake case; one table in
 * `@strongroom/api` maps it to HTTP and gRPC. The message says what happened and what to do next, and never holds a
 * secret.
 */
export abstract class StrongroomError extends Error {
  abstract readonly code: string;

  constructor(message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.name = new.target.name;
  }
}

/** Converts any thrown value to an `Error`. */
export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** Returns the result of `work`, or undefined if it throws. It does not catch the rejection of a promise. */
export function orUndefined<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
