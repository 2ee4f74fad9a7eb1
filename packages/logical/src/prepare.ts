/**
 * The work of an operation before its transaction that must not be repeated with it, such as hashing a password or a
 * call to another system. It reads a state that is at least as new as the request, and cannot write.
 */

import type { Entropy, Logger, Metrics } from "@strongroom/runtime";
import type { MountInfo, RequestContext } from "./request.ts";
import type { RevocationCheck } from "./revoked-certificate.ts";
import type { LogicalStorage } from "./storage.ts";
import type { Times } from "./times.ts";

export interface PrepareContext extends Times {
  readonly storage: Pick<LogicalStorage, "get" | "decoded" | "list" | "pacer" | "findPlugin" | "pluginObstacle">;
  readonly mount: MountInfo;
  readonly entropy: Entropy;
  readonly kdf: PasswordHasher;
  /** Takes what the operator must learn and the client must not. Renewals and revocations have none. */
  readonly logger?: Pick<Logger, "warn">;
  /** Renewals and revocations have none. */
  readonly metrics?: Pick<Metrics, "counter">;
  /** True if a login with this alias would be refused, because its entity is disabled. */
  readonly isDisabled?: (aliasName: string) => boolean;
  /** Logins and the renewals of their tokens have it. */
  readonly isAnyRevoked?: RevocationCheck;
  /** Renewals and revocations have none. */
  readonly mountTrash?: RequestContext["mountTrash"];
  /** Absolute, in the clock's monotonic milliseconds. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Hashes passwords slowly, off the request's thread and behind a bounded queue. */
export interface PasswordHasher {
  /** A new hash in text form, with salt and parameters. Throws a `StrongroomError` with code "overloaded". */
  hash(password: Uint8Array): Promise<string>;
  /** True if `password` matches. Takes as long for an invalid hash as for a valid one. Throws as `hash`. */
  verify(password: Uint8Array, hash: string): Promise<boolean>;
}
