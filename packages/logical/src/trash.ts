/**
 * What a route declares so that its deletions can be undone (ADR 130). The core records the rows that the handler deletes or
 * changes, and keeps them in an entry of the trash. By default a restore puts the deleted rows back.
 */

import type { LogicalError } from "@strongroom/runtime";
import type { Captures, DeletedRows } from "./deleted-rows.ts";
import { refused } from "./errors.ts";
import type { Operation } from "./operation.ts";
import type { ObjectKind } from "./operation-effect.ts";
import type { PrepareContext } from "./prepare.ts";
import type { MountWith, OtherPaths, RequestContext } from "./request.ts";
import type { NeedResponse } from "./response.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";

export interface RestoreContext
  extends Pick<RequestContext, "storage" | "mount" | "nowMs" | "presentMs" | "entropy" | "client"> {
  readonly mountWith: MountWith;
  /** Asks the policies of the client that restores. */
  readonly others: OtherPaths;
  /** True if the secret that a path below a mount reads has moved since the deletion. Call it before the first write. */
  hasMoved(mountUuid: string, path: string): Promise<boolean>;
  /** The result of the rule's `prepare`, once `restore` has asked for it. */
  readonly prepared: unknown;
}

export interface TrashRule {
  /** Names the object, on a route without `object`. */
  readonly noun?: string;
  /** Says which deletions of the route are final nevertheless, because they change another system. */
  readonly except?: string;
  /** Returns the paths below the mount that create such an object, if the deleted path does not. A restore needs one of them. */
  createdAt?(captures: Captures): readonly string[];
  /** Returns the object's other paths below the mount, by which a client may look for it. Runs before the deletion. */
  otherPaths?(storage: RowReader, captures: Captures): readonly string[];
  /** Returns the rows that stay, but that `restore` needs as they were. Runs before the deletion. */
  keeps?(storage: RowReader): readonly string[];
  /** Folders whose rows the deletion removes although they are no part of the object. */
  readonly ignores?: readonly string[];
  /** Makes the checks that need a listing, if `restore` returns `NEEDS_PREPARE`. Throws `LogicalError`. */
  prepare?(storage: PrepareContext["storage"], deleted: RowReader, captures: Captures): Promise<unknown>;
  /**
   * Puts the object back, if the deletion has changed a row that other objects share, or if the object needs checks. Returns
   * warnings. Throws `LogicalError`, such as `nameTaken`.
   */
  restore?(context: RestoreContext, deleted: DeletedRows, captures: Captures): Restored | Promise<Restored>;
  /** Deletes the rows that the deletion has left in place. */
  purge?(storage: LogicalStorage, deleted: DeletedRows, captures: Captures): void;
}

export type Restored = readonly string[] | NeedResponse;

interface Route {
  readonly object?: ObjectKind;
  readonly trash?: TrashRule;
  readonly withoutTrash?: string;
}

const PUT_BACK: TrashRule = {};

/** Returns the rule of an engine's operation, or undefined if it puts nothing into the trash. */
export function trashRuleOf(route: Route, operation: Operation): TrashRule | undefined {
  if (operation !== "delete" || route.withoutTrash !== undefined) return undefined;
  return route.trash ?? (route.object && PUT_BACK);
}

/** The error of a restore that would overwrite something. */
export function nameTaken(what = "the name"): LogicalError {
  return refused(
    `${what} is in use again, and a restore never overwrites: delete or rename the new object first`,
    "cannot_return",
  );
}

/** Returns `current` with an item of `before` at its old place: after the items that preceded it, and before all others. */
export function reinserted<T>(
  item: T,
  lists: Record<"before" | "current", readonly T[]>,
  idOf: (item: T) => string,
): T[] {
  const ids = lists.before.map(idOf);
  const earlier = new Set(ids.slice(0, ids.indexOf(idOf(item))));
  return lists.current.toSpliced(lists.current.findLastIndex((each) => earlier.has(idOf(each))) + 1, 0, item);
}
