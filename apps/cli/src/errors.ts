/** Errors of commands, with the exit codes of Vault's tool. */
import { LocalError, RemoteError } from "@strongroom/client/commands";
import { asError } from "@strongroom/runtime";

export { LocalError, RemoteError } from "@strongroom/client/commands";

/** 0: success; 1: a mistake in the command or on this machine; 2: the server refused, failed or is sealed; 3: the request waits for approval. */
export const EXIT = { ok: 0, local: 1, remote: 2, held: 3 } as const;

/** A response has arrived, but cannot be printed as requested. */
export class UndeliveredError extends LocalError {
  /** A function, so that a dump of the error shows no secret. */
  readonly response: () => string;

  constructor(message: string, body: object) {
    super(message);
    this.response = () => `${JSON.stringify(body, undefined, 2)}\n`;
  }
}

/** True if the same request may succeed later. */
export function isTemporary(error: unknown): error is RemoteError {
  return error instanceof RemoteError && (error.status === 0 || error.status === 429 || error.status >= 500);
}

/** Runs synchronous work on this machine. If it fails, throws a `LocalError` such as "Cannot read FILE: REASON", followed by `ending`. */
export function attempt<T>(failure: string, work: () => T, ending = ""): T {
  try {
    return work();
  } catch (cause) {
    throw new LocalError(`${failure}: ${asError(cause).message}${ending}`, { cause });
  }
}
