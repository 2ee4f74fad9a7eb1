/** Names the request that has failed in its error. */
import { CallError } from "../errors.ts";

export interface Subject {
  readonly operation: string;
  readonly path: string;
}

/** Returns a `CallError` with its request before its message. Any other error, and one that names a request, stays. */
export function about<T>({ operation, path }: Subject, error: T): T | CallError {
  if (!(error instanceof CallError) || error.path !== undefined) return error;
  const ErrorClass = error.constructor as typeof CallError;
  const { code, subcode, retryAfterMs, address, grpcStatus, recordedAs, requestId, cause, retryable } = error;
  const failure = { code, subcode, retryAfterMs, address, grpcStatus, recordedAs, requestId, cause };
  return new ErrorClass(error.reason, { ...failure, isTemporary: retryable, operation, path });
}

/** Replaces each name in braces by that field of `request`. An empty field takes its slash along. */
export function filled(template: string, request: object): string {
  return template.replaceAll(/(\/?)\{(\w+)\}/g, (_, slash: string, name: string) => {
    const value = (request as Readonly<Record<string, string | undefined>>)[name];
    return value ? slash + value : "";
  });
}
