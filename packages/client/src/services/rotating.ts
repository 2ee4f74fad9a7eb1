/** A database credential that stays valid, whether it is a leased user or a static role. */
import type { CallOptions, DatabaseCredentials, Lease } from "../types.ts";
import { type PgModule, rotatingPool } from "./pg-pool.ts";

/** One credential of a `Rotating`. */
export interface RotatedCredentials extends DatabaseCredentials {
  /** The lease as it was issued. A static role has none. */
  readonly lease?: Lease;
}

/** `deadlineMs` limits each request for a credential. `signal` aborts only the wait for the first one. */
export interface RotatingOptions extends CallOptions {
  /** The time that running queries get to finish with the previous credential. Default: 60,000. */
  readonly overlapMs?: number | undefined;
  /**
   * Receives the first credential and each later one, before it becomes `current`. If it throws, the previous one stays,
   * and the client tries again.
   */
  readonly onRotate?: ((next: RotatedCredentials) => unknown) | undefined;
}

/** @internal */
export interface Rotation {
  current(): RotatedCredentials;
  rotate(options: CallOptions): Promise<void>;
  /** Replaces the credential if it has ended. `options` limit the wait to learn that. */
  check(options: CallOptions): Promise<void>;
  close(options: CallOptions): Promise<void>;
}

const PATIENCE_MS = 1000;

/** A database credential that the client keeps valid. `onRotate` must not await its methods, which wait for it. */
export class Rotating {
  readonly #rotation: Rotation;
  readonly #report: (error: Error) => void;

  /** @internal */
  constructor(rotation: Rotation, report: (error: Error) => void) {
    this.#rotation = rotation;
    this.#report = report;
  }

  /** The newest credential. It is the same object until the next rotation. */
  get current(): RotatedCredentials {
    return this.#rotation.current();
  }

  /**
   * Returns a `pg.Pool` whose connections log in with the current user and password. After a rotation, it drops each old
   * connection instead of handing it out. Errors of connections go to `onError`, unless the application listens.
   *
   * ```ts
   * const pool = rotating.pgPool(pg, { host: "db.internal", database: "shop" });
   * ```
   */
  pgPool<Pool, Config>(pg: PgModule<Pool, Config>, config?: Config): Pool {
    return rotatingPool(pg, config, { logins: this, report: this.#report });
  }

  /**
   * Returns the credential for a new connection. It first asks the cluster whether the current one is still valid, and
   * replaces it if not. If the cluster does not answer within a second, it returns the current one.
   */
  async checked(): Promise<RotatedCredentials> {
    // The attempts in the background report a replacement that fails here.
    await this.#rotation.check({ deadlineMs: PATIENCE_MS }).catch(() => undefined);
    return this.current;
  }

  /** Creates the next user now. For a static role, it reads the credential again. */
  rotate(options: CallOptions = {}): Promise<void> {
    return this.#rotation.rotate(options);
  }

  /** Stops the rotation and revokes its leases. End the pool before it, and the client after it. Idempotent. */
  close(options: CallOptions = {}): Promise<void> {
    return this.#rotation.close(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
