/** The items of a transfer that failed. A refused item does not stop the others; without the server nothing works. */
import { checkPath, LocalError, RemoteError } from "@strongroom/client/commands";

/** These refusals have the status of an unavailable server, but concern only one of its namespaces. */
const CLOSED_NAMESPACE: ReadonlySet<string> = new Set(["namespace_locked", "namespace_sealed"]);
/** Vault responds with 500 to many requests that concern only one object. */
const UNAVAILABLE = 502;

export function isClosedNamespace({ refusal }: RemoteError): boolean {
  return CLOSED_NAMESPACE.has(refusal?.code ?? "");
}

/** A server responded with an error. */
export class RefusedError extends RemoteError {
  /** One line for a list of failures. */
  readonly reason: string;

  constructor({ message, status, refusal }: RemoteError, reason: string) {
    super(message, status, { refusal });
    this.reason = reason;
  }
}

/** Returns why a server has refused a request. Throws any other error again, and one with a status of `unavailable` or more. */
export function refusalReason(error: unknown, unavailable: number = UNAVAILABLE): string {
  if (!(error instanceof RemoteError) || error.status === 0) throw error;
  if (error.status >= unavailable && !isClosedNamespace(error)) throw error;
  return error instanceof RefusedError ? error.reason : error.message;
}

export class Failures {
  /** The reason of each failure, by path. */
  readonly reasons: Map<string, string>;

  constructor(earlier: ReadonlyMap<string, string> = new Map()) {
    this.reasons = new Map(earlier);
  }

  /** Returns the result of `work`, or records its failure and returns undefined. Throws if the server is unavailable. */
  async attempt<T>(path: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      checkPath(path);
    } catch (error) {
      if (!(error instanceof LocalError)) throw error;
      this.reasons.set(path, "a request cannot name a path with an empty segment, . or ..");
      return undefined;
    }
    try {
      return await work();
    } catch (error) {
      this.reasons.set(path, refusalReason(error));
      return undefined;
    }
  }
}
