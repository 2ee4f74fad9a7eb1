/**
 * Converts between lease ids, which begin with the path of a mount, and the locations of lease rows, which are under
 * the mount's UUID. An id from before its mount moved stays valid, because each mount records its former paths.
 */
import { type Namespace, type Owned, ROOT_NAMESPACE } from "../common/namespace.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { MountTable } from "../mounts/mount-table.ts";
import type { LeaseRef } from "./lease-rows.ts";

/** The part of one mount that a prefix of lease ids covers. */
export interface LeasePrefix {
  readonly mount: MountEntry;
  /** A directory below the mount, with a trailing slash, or "" for all of it. */
  readonly prefix: string;
}

/**
 * The locations that `leaseId` can refer to, the most likely first: current mount paths, former ones, closing mounts.
 */
export function refsOf(table: MountTable, leaseId: string): readonly LeaseRef[] {
  const refs: LeaseRef[] = [];
  for (const { entry, path } of placesOf(table)) {
    if (leaseId.length > path.length && leaseId.startsWith(path)) {
      refs.push({ mountUuid: entry.uuid, path: leaseId.slice(path.length) });
    }
  }
  return refs;
}

/** A lease's current id. */
export function leaseIdOf(table: MountTable, ref: LeaseRef): string {
  const place = placesOf(table).find(({ entry }) => entry.uuid === ref.mountUuid);
  return `${place?.path ?? ""}${ref.path}`;
}

/** The mounts, or parts of them, that `prefix` covers, closing mounts included; `prefix` is "" or ends with a slash. */
export function prefixesOf(table: MountTable, prefix: string): readonly LeasePrefix[] {
  const covered = new Map<string, LeasePrefix>();
  for (const { entry, path } of placesOf(table)) {
    const below = path.startsWith(prefix) ? "" : prefix.startsWith(path) ? prefix.slice(path.length) : undefined;
    if (below === undefined || covered.has(entry.uuid)) continue;
    // After a move from `db/` to `db/prod/`, a prefix can begin with both paths.
    covered.set(entry.uuid + below, { mount: entry, prefix: below });
  }
  return [...covered.values()];
}

/** The end of the ids of a namespace's leases. */
export function leaseSuffix(namespace: Namespace): string {
  return namespace === ROOT_NAMESPACE ? "" : `.${namespace.id}`;
}

/** The namespace that the end of a lease's id or path names. */
export function leaseOwner(leaseId: string): Owned {
  return leaseId.at(-SUFFIX_LENGTH) === "." ? { namespaceId: leaseId.slice(1 - SUFFIX_LENGTH) } : {};
}

/** A dot and a namespace's id. The last segment of a lease id has no other dot. */
const SUFFIX_LENGTH = 9;

interface Place {
  readonly entry: MountEntry;
  readonly path: string;
}

/** A table is one object until it changes. */
const remembered = new WeakMap<MountTable, readonly Place[]>();

/** Every current and former path of every mount, closing ones included. */
function placesOf(table: MountTable): readonly Place[] {
  return remembered.getOrInsertComputed(table, () => {
    const { mounts, closing } = table.state;
    const now = [...mounts, table.token.entry].map((entry) => ({ entry, path: entry.path }));
    const before = mounts.flatMap((entry) => entry.formerPaths.map((path) => ({ entry, path })));
    const gone = closing.flatMap((entry) => [entry.path, ...entry.formerPaths].map((path) => ({ entry, path })));
    return [...now, ...before, ...gone].filter(({ path }) => path !== "");
  });
}
