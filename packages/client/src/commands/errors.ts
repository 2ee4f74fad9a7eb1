/** The errors of commands. Their messages are whole sentences for the user. */
import { StrongroomError } from "@strongroom/runtime";
import type { Refusal } from "../transport/http-refusal.ts";

/** The command was called wrongly, or something on this machine failed: exit code 1. */
export class LocalError extends StrongroomError {
  readonly code = "local";
}

/** The server responded with an error, or did not respond: exit code 2. */
export class RemoteError extends StrongroomError {
  readonly code = "remote";
  /** HTTP status; 0 without a response. */
  readonly status: number;
  /** The codes and texts of the response, if it was an error. */
  readonly refusal: Refusal | undefined;

  constructor(
    message: string,
    status: number,
    options?: { readonly cause?: unknown; readonly refusal?: Refusal | undefined },
  ) {
    super(message, options);
    this.status = status;
    this.refusal = options?.refusal;
  }
}
