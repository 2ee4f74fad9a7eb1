/** Errors of commands, with the exit codes of Vault's tool. */
import type { Refusal } from "@strongroom/client/api";
import { StrongroomError } from "@strongroom/runtime";

/** 0: success; 1: a mistake in the command or on this machine; 2: the server refused, failed or is sealed. */
export const EXIT = { ok: 0, local: 1, remote: 2 } as const;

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
