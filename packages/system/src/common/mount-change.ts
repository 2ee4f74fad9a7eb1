/** Checks and applies changes of the mount table: valid paths, and no mount above, below or on another. */

import { namespaceOf } from "@strongroom/core/common";
import { AUTH_PREFIX, isAuthMount, type MountEntry, type MountTableState, TOKEN_MOUNT } from "@strongroom/core/mounts";
import type { NamespaceStore } from "@strongroom/core/namespaces";
import {
  type Change,
  invalid,
  isMountPath,
  LogicalError,
  type Operation,
  refused,
  type Touch,
  type TouchContext,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export type MountCategory = "secret" | "auth";

export const SEND_THERE = ": send the request to that namespace, without its name in this path";
const RESERVED = ["sys/", "audit/", "cubbyhole/", "identity/"];
/** Lease ids with an older path than these can no longer be resolved. */
const FORMER_PATHS = 16;

/** The full path with a trailing slash; `raw` is relative to `auth/` for an auth method. Throws `LogicalError`. */
export function mountPathOf(category: MountCategory, raw: string | undefined): string {
  const trimmed = (raw ?? "").replace(/\/$/, "");
  if (!isMountPath(trimmed)) {
    throw new LogicalError(
      "invalid_path",
      "a mount path consists of letters, digits and _ . ~ + @ : = , -, and has no segment that is empty, +, . or ..",
    );
  }
  return `${category === "auth" ? AUTH_PREFIX : ""}${trimmed}/`;
}

/** An auth method is served below both `sys/auth/` and `sys/mounts/auth/`. Returns the request to the other one. */
export function otherSpelling(
  category: MountCategory,
  raw: string | undefined,
  operation: Operation,
  suffix = "",
): readonly Touch[] {
  const path = (raw ?? "").replace(/\/$/, "") + suffix;
  // Only reads and tuning work there.
  if (category === "auth" && suffix === "" && operation !== "read") return [];
  if (category === "auth") return [{ operation, path: `sys/mounts/${AUTH_PREFIX}${path}` }];
  return path.startsWith(AUTH_PREFIX) ? [{ operation, path: `sys/${path}` }] : [];
}

/** Throws `LogicalError` if `what` is not allowed at this path. */
export function checkReserved(category: MountCategory, at: string, what: "mount" | "unmount" | "remount"): void {
  if (at === TOKEN_MOUNT.path) {
    if (what === "mount") checkFree([], at);
    throw invalid(`token credential backend cannot be ${UNDOING[what]}`);
  }
  const strange = isAuthMount({ path: at }) ? category !== "auth" : RESERVED.some((name) => at.startsWith(name));
  if (strange) throw invalid(`cannot ${what} "${at}"`);
}

/** Throws `LogicalError` if the path leads into a child namespace. A new child raises the mount table's epoch. */
export function checkOutsideChildren(namespaces: NamespaceStore, tx: Transaction, at: string, advice = ""): void {
  const { path } = namespaces.tree(tx, "read").resolve(namespaceOf(tx), at);
  if (path === at) return;
  const child = at.slice(0, at.indexOf("/") + 1);
  throw refused(`path is already in use by the namespace ${child}${advice}`);
}

const UNDOING = { mount: "mounted", unmount: "disabled", remount: "moved" } as const;

/** Throws `LogicalError` for paths that are not ordinary mounts: the server's own and the tokens' cubbyholes. */
export function checkTunable(at: string): void {
  if (RESERVED.some((name) => at.startsWith(name))) throw invalid(`cannot tune "${at}"`);
}

/** Returns the table with a new mount. Throws `LogicalError` if there is a mount at, above or below the path. */
export function withMount(state: MountTableState, entry: MountEntry): MountTableState {
  checkFree(state.mounts, entry.path);
  return { ...state, mounts: [...state.mounts, entry] };
}

/** Moves the mount at `at`, if there is one, to the closing ones. `rows` says what becomes of its data. */
export function withoutMount(
  state: MountTableState,
  at: string,
  rows: "erased" | "trashed" = "erased",
): MountTableState {
  const gone = state.mounts.filter(({ path }) => path === at);
  return {
    ...state,
    mounts: state.mounts.filter(({ path }) => path !== at),
    closing: [...state.closing, ...gone],
    trashed: rows === "trashed" ? [...state.trashed, ...gone] : state.trashed,
  };
}

/** Moves a mount to another path. Throws `LogicalError` if it does not exist or the new path is taken. */
export function withMountMoved(state: MountTableState, from: string, to: string): MountTableState {
  const moved = state.mounts.find(({ path }) => path === from);
  if (moved === undefined) {
    throw refused(`no matching mount at "${from}"`);
  }
  const others = state.mounts.filter((entry) => entry !== moved);
  checkFree(others, to);
  return { ...state, mounts: [...others, movedTo(moved, to)] };
}

export function movedTo(entry: MountEntry, to: string): MountEntry {
  const formerPaths = [entry.path, ...entry.formerPaths.filter((path) => path !== entry.path && path !== to)];
  return { ...entry, path: to, formerPaths: formerPaths.slice(0, FORMER_PATHS) };
}

/** Replaces the settings of the mount with the entry's UUID, built-in or not. */
export function withMountTuned(state: MountTableState, entry: MountEntry): MountTableState {
  if (state.mounts.some(({ uuid }) => uuid === entry.uuid)) {
    return { ...state, mounts: state.mounts.map((other) => (other.uuid === entry.uuid ? entry : other)) };
  }
  return { ...state, tuned: [...state.tuned.filter(({ uuid }) => uuid !== entry.uuid), entry] };
}

/** Returns the mount at, above or below a path. */
export function findConflict(mounts: readonly MountEntry[], at: string): MountEntry | undefined {
  return [...mounts, TOKEN_MOUNT].find(({ path }) => path.startsWith(at) || at.startsWith(path));
}

function checkFree(mounts: readonly MountEntry[], at: string): void {
  const conflict = findConflict(mounts, at);
  if (conflict !== undefined) {
    const shown = isAuthMount(conflict) ? conflict.path.slice(AUTH_PREFIX.length) : conflict.path;
    throw refused(`path is already in use at ${shown}`);
  }
}

/** Declares that a request takes the secrets of a mount away from its path, with their protections. */
export function endOfMount({ mountAt }: TouchContext, path: string): readonly Change[] {
  return mountAt(path)?.path === path ? [{ name: path, ends: "all" }] : [];
}
