/**
 * Changes to another system, such as creating a database user. A transaction may run several times, so a handler does not
 * make them itself: it commits what it intends and returns a function that runs once, after the commit.
 */
import { type Entropy, type LogTimeMs, type PresentMs, StrongroomError, type Timers } from "@strongroom/runtime";
import type { Pacer } from "@strongroom/storage";
import type { HeldLease, Internal } from "./grant.ts";
import type { PrepareContext } from "./prepare.ts";
import type { MountInfo } from "./request.ts";
import type { DelegatedWork } from "./standing.ts";
import type { LogicalStorage } from "./storage.ts";

/** The longest time that an effect may take. It is the `longestMs` of most operations that call another system. */
export const OUTSIDE_LIMIT_MS = 30_000;

/** Transactions of an engine outside of a request's own. Each commits before its promise resolves. */
export interface EngineTransactions {
  readonly mount: MountInfo;
  readonly entropy: Entropy;
  readonly timers: Pick<Timers, "after">;
  /** The pacer of the request or job, for long work between its transactions. */
  readonly pacer: Pacer;
  /** Aborted at the deadline, and when the node is sealed or closed. */
  readonly signal: AbortSignal;
  /** The log time, for what expires or is due here. */
  nowMs(): LogTimeMs;
  /** The present, for dates that others write or read. */
  presentMs(): PresentMs;
  /** Logs a warning with the path of the mount. The text must not contain a secret. */
  warn(text: string): void;
  /** A new password by the policy of `sys/policies/password` with this name. Throws `LogicalError` if there is none. */
  generatePassword(policy: string): Promise<string>;
  /** Reads a state at least as new as this call. `body` may run several times. */
  read<T>(body: (storage: LogicalStorage) => Promise<T> | T): Promise<T>;
  /** `body` may run several times. Throws `LogicalError` if the mount was disabled in the meantime. */
  write<T>(body: (storage: LogicalStorage) => Promise<T> | T): Promise<T>;
}

export interface EffectContext extends EngineTransactions {
  /** The lease that was committed, with the expiry that the client will see. Undefined without a lease. */
  readonly lease: HeldLease | undefined;
  /**
   * Replaces the lease's `internal`, for the IDs that the other system has chosen. The core stores it when the effect ends,
   * before the client gets the credential. If the node dies earlier, the lease keeps the data that it was committed with.
   */
  amendLease(internal: Internal): void;
  /** For an effect that uses a link or a webhook. Absent where no core runs. */
  readonly delegated?: DelegatedWork;
}

/** `storage` is the state when the revocation began. Transactions work while the mount is being disabled, too. */
export interface RevokeContext extends PrepareContext, Pick<EngineTransactions, "read" | "write" | "timers" | "warn"> {}

/** The effect failed and left nothing behind: its lease is dropped without a call of `revoke`. */
export class NoEffectError extends StrongroomError {
  readonly code = "no_effect";
  /** The error for the client. */
  readonly reason: StrongroomError;

  constructor(reason: StrongroomError) {
    super(reason.message, { cause: reason });
    this.reason = reason;
  }
}
