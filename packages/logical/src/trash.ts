/**
 * What a route declares so that its deletions can be undone (ADR 130). The core records the rows that the handler deletes or
 * changes, and keeps them in an entry of the trash. By default a restore puts the deleted rows back.
 */
import type { LogicalError } from "@strongroom/runtime";
import { refused } from "./errors.ts";
import type { RowReader } from "./job.ts";
import type { Operation } from "./operation.ts";
import type { ObjectKind } from "./operation-effect.ts";
import type { MountWith, RequestContext } from "./request.ts";
import type { LogicalStorage } from "./storage.ts";

/** The captures of the path that was deleted. */
export type Captures = Readonly<Record<string, string>>;

/** Reads the mount as it was before the deletion, as far as that has touched it. All other rows are the current ones. */
export interface DeletedRows extends RowReader {
  /** The paths of the rows that the deletion has removed. */
  readonly paths: readonly string[];
  /** Writes the removed rows again. Throws `LogicalError` if one of them exists. */
  putBack(only?: (path: string) => boolean): void;
}

export interface RestoreContext extends Pick<RequestContext, "storage" | "mount" | "nowMs" | "presentMs" | "entropy"> {
  readonly mountWith: MountWith;
}

export interface TrashRule {
  /** Names the object, on a route without `object`. */
  readonly noun?: string;
  /** Returns the paths below the mount that create such an object, if the deleted path does not. A restore needs one of them. */
  createdAt?(captures: Captures): readonly string[];
  /** Returns the object's other paths below the mount, by which a client may look for it. Runs before the deletion. */
  otherPaths?(storage: RowReader, captures: Captures): readonly string[];
  /** Folders whose rows the deletion removes although they are no part of the object. */
  readonly ignores?: readonly string[];
  /**
   * Puts the object back, if the deletion has changed a row that other objects share, or if the object needs checks. Returns
   * warnings. Throws `LogicalError`, such as `nameTaken`.
   */
  restore?(context: RestoreContext, deleted: DeletedRows, captures: Captures): Restored | Promise<Restored>;
  /** Deletes the rows that the deletion has left in place. */
  purge?(storage: LogicalStorage, deleted: DeletedRows, captures: Captures): void;
}

type Restored = readonly string[];

/** The part of a handler's context that is present only if its deletion goes to the trash. */
export interface Trashing {
  /** Adds a row that stays to the entry, because something else may remove it before a restore. */
  keep(path: string): void;
}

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
  return refused(`${what} is in use again, and a restore never overwrites: delete or rename the new object first`);
}
