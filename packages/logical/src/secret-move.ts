/** The plan of a move of secrets, and the access to the trash that a move needs (ADR 137). */
import type { Captures, DeletedRows } from "./deleted-rows.ts";

/** One thing that belongs to the secrets of a move, or that uses their paths. */
export interface MoveFinding {
  /** A noun, such as `rotation` or `program`. */
  readonly kind: string;
  /** `in_use` needs `force`. `denied` and `refused` prevent the move. `unseen` is something that the token may not look at. */
  readonly outcome: "moves" | "stays" | "ends" | "in_use" | "denied" | "refused" | "unseen";
  /** A sentence that names only what the client may see. */
  readonly text: string;
}

export interface MoveQuestion {
  /** The secret or the folder below the mount, without a slash at its end. */
  readonly source: string;
  /** The new path with its mount. */
  readonly destination: string;
  readonly isFolder: boolean;
  readonly skipsExisting: boolean;
}

export interface MovePlan {
  readonly counts: { readonly secrets: number; readonly versions: number; readonly skipped: number };
  /** False if the versions exceed one transaction. */
  readonly fits: boolean;
  readonly findings: readonly MoveFinding[];
}

/** The deleted objects of the request's mount that can still be restored. */
export interface MountTrash {
  /** Lists them by the paths below the mount that were deleted. It guards nothing. */
  list(): Promise<readonly { readonly id: string; readonly path: string }[]>;
  idsAt(path: string): readonly string[];
  /** Returns undefined if the object was restored or purged. */
  open(id: string): DeletedRows | undefined;
  /** Makes an entry that of another path. It keeps its ID, its times and the client that has deleted it. */
  move(id: string, to: MovedEntry): void;
  /** True if a whole mount lies in the trash. */
  hasMount(uuid: string): boolean;
}

export interface MovedEntry {
  readonly mountUuid: string;
  readonly pattern: string;
  readonly captures: Captures;
  readonly path: string;
  readonly rows: ReadonlyMap<string, { readonly value: Uint8Array; readonly isRemoved: boolean }>;
}
