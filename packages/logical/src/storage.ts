import type { Pacer } from "@strongroom/storage";
import type { SecretChange } from "./change.ts";
import type { ChangeLog } from "./change-log.ts";
import type { FindPlugin } from "./plugin.ts";

/**
 * An engine's view of storage: paths below its own mount, inside one transaction that may run again. A handler must be
 * a pure function of (storage, request, time, entropy) and have no other effect than its writes here.
 */
export interface LogicalStorage {
  /**
   * The pacer of the request or job, which is charged for each row that is read. A loop that reads a row in each round awaits
   * `pacer.step()`; tests fail if it reads too much without that. `list` pauses by itself.
   */
  readonly pacer: Pacer;
  /** True if reads can return writes that may never commit (ADR 111). No cache may keep their results. */
  readonly seesUncommitted?: boolean;
  /** The value at `path`, which the caller must not change. Includes the transaction's own writes. */
  get(path: string): Uint8Array | undefined;
  /**
   * The result of `decode` for the value, cached in memory until the row changes: for rows that many requests depend
   * on, such as settings and encryption keys, not for the secrets that clients store. The result must not be changed,
   * and `decode` must always be the same for a path.
   */
  decoded<T>(path: string, decode: (value: Uint8Array) => T): T | undefined;
  /**
   * Copies or encrypts `value` before it returns. `isNew` skips the look-up because the caller knows that the row is
   * absent.
   */
  put(path: string, value: Uint8Array, options?: { readonly isNew?: boolean }): void;
  /** Deleting an absent row is no error. */
  delete(path: string): void;
  /**
   * The children of `prefix` ("" or ending in "/") in ascending order; a directory ends in "/". `after` is exclusive.
   * Guards nothing: a transaction that writes must not depend on a listing.
   */
  list(prefix: string, options?: ListOptions): Promise<string[]>;
  /**
   * Notifies watchers if the transaction commits. Pass all changes of a transaction in one call. Absent unless the engine
   * is `watchable`.
   */
  announce?(changes: readonly SecretChange[], nowMs: number): void;
  /** Absent unless the engine declares `changeLog`, and the transaction may write. */
  readonly log?: ChangeLog | undefined;
  /** Absent unless the engine declares `pluginsInUse`. */
  readonly findPlugin?: FindPlugin | undefined;
  /**
   * Returns the reason why a plugin may not run now, as on hold, if there is one. `move` has brought the object that needs the
   * plugin. Absent as `findPlugin` is.
   */
  readonly pluginObstacle?: ((move: string | undefined) => string | undefined) | undefined;
}

/** The part of storage that reads single rows. */
export type RowReader = Pick<LogicalStorage, "get" | "decoded" | "findPlugin" | "pluginObstacle">;

export interface ListOptions {
  readonly after?: string;
  readonly limit?: number;
}
