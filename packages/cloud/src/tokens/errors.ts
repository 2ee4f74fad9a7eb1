import { StrongroomError } from "@strongroom/runtime";

/**
 * Why a key service did not serve: it did not answer, it rejected this node, its key does not exist, is disabled or did
 * not encrypt the bytes, or this node's configuration is incomplete.
 */
export type KeyServiceProblem = "unreachable" | "denied" | "wrong_key" | "misconfigured";

/** A key service did not encrypt or decrypt. The message names the service and its own reason, never a key. */
export class KeyServiceError extends StrongroomError {
  readonly code = "key_service";
  readonly problem: KeyServiceProblem;
  /** What a client without a token may learn of the reason, or "". By default it is that of the cause. */
  readonly summary: string;

  constructor(problem: KeyServiceProblem, message: string, options?: { cause?: unknown; summary?: string }) {
    super(message, options);
    this.problem = problem;
    this.summary = options?.summary ?? (options?.cause as { summary?: string } | undefined)?.summary ?? "";
  }
}

/** Returns the meaning of a failure's HTTP status, which is 0 without an answer. */
export function problemOf(status: number): KeyServiceProblem {
  if (status === 401 || status === 403) return "denied";
  return status === 0 || status === 408 || status === 429 || status >= 500 ? "unreachable" : "wrong_key";
}
