import { KubernetesError } from "@strongroom/cloud/kubernetes";
import { asError, StrongroomError } from "@strongroom/runtime";

/** A fault in an object or a setting that its author must correct. The message contains no secret's value. */
export class SetupError extends StrongroomError {
  readonly code = "invalid_setup";
}

/** Returns the HTTP status if the error is an answer of the API server. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof KubernetesError ? error.responseStatus : undefined;
}

/** Returns a handler for `catch` that turns these answers of the API server into undefined, and throws any other error again. */
export function ignoring(...statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!statuses.includes(statusOf(error) ?? 0)) throw error;
  };
}

/** Returns the result of `work`. If that throws, throws a `SetupError` whose message begins with `problem`. */
export function orFail<Result>(problem: string, work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    throw new SetupError(`${problem}: ${asError(cause).message}`, { cause });
  }
}
