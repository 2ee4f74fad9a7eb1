/** A failure of a database. The message names the connection and never contains a password, a URL or a statement. */
import { type FailedOutcome, LogicalError } from "@strongroom/logical";

export interface Progress {
  /** Whether the database certainly has not changed anything. */
  unchanged: boolean;
}

interface DatabaseErrorOptions extends Progress {
  readonly loginRefused?: boolean;
  /** The error of a plugin. */
  readonly cause?: LogicalError;
}

export class DatabaseError extends LogicalError {
  /** The message without the name of the connection. */
  readonly reason: string;
  readonly outcome: FailedOutcome;
  /** Whether the database refused the username or password of the connection. */
  readonly loginRefused: boolean;

  constructor(connection: string, reason: string, options: DatabaseErrorOptions) {
    const { cause } = options;
    const retry = cause?.retryAfterMs !== undefined && { retryAfterMs: cause.retryAfterMs };
    super("external_error", `database connection "${connection}": ${reason}`, { cause, ...retry });
    this.reason = reason;
    this.outcome = options.unchanged ? "not-done" : "unknown";
    this.loginRefused = options.loginRefused ?? false;
  }
}

export function isLoginRefused(error: unknown): boolean {
  return error instanceof DatabaseError && error.loginRefused;
}
