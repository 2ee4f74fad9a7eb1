/** What one of the server's own endpoints declares so that its deletions can be undone. Engines have `TrashRule`. */
import type { LeaderStore } from "../background/leader-store.ts";
import type { SystemContext } from "./system-context.ts";

/** Access that returns with an object. */
export interface Gain {
  readonly who: string;
  readonly what: string;
}

export interface RestoreReport {
  /** The object's path below the mount, if it is not the one that was deleted. */
  readonly path?: string;
  readonly gains?: readonly Gain[];
  /** Says what cannot return. */
  readonly warnings?: readonly string[];
}

export interface TrashKind<T extends object = object> {
  readonly noun: string;
  /** Tells approvers what goes with the object. */
  readonly along?: string;
  /** A client with sudo may restore it at another path. */
  readonly isMovable?: true;
  /** Puts the object back. `to` is that other path. Throws `LogicalError`, such as `nameTaken`. */
  restore(context: SystemContext, value: T, to: string | undefined): RestoreReport | Promise<RestoreReport>;
  /** Deletes what the deletion has left in place. It may run again. Returns false if it must be tried later. */
  purge?(store: LeaderStore, value: T): Promise<boolean>;
}
