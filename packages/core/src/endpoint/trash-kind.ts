/** What one of the server's own endpoints declares so that its deletions can be undone. Engines have `TrashRule`. */
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { SystemContext } from "./system-context.ts";

/** A deleted object, as its handler gives it to the trash. */
export interface TrashedObject<T extends object = object> {
  /** Its paths below the mount. Lists show the first. */
  readonly paths: readonly string[];
  /** The paths below the mount that create such an object. A restore needs one of them. The default is `paths`. */
  readonly createdAt?: readonly string[];
  /** All that `restore` needs, as JSON. It is a stored format. */
  readonly value: T;
}

/** `tx` is the transaction that deletes the object, in the request's namespace. */
export type PutInTrash = (tx: Transaction, object: TrashedObject) => void;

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
  /** A client with sudo may restore it at another path. */
  readonly isMovable?: true;
  /** Puts the object back. `to` is that other path. Throws `LogicalError`, such as `nameTaken`. */
  restore(context: SystemContext, value: T, to: string | undefined): RestoreReport | Promise<RestoreReport>;
  /** Deletes what the deletion has left in place. It may run again. Returns false if it must be tried later. */
  purge?(store: LeaderStore, value: T): Promise<boolean>;
}
