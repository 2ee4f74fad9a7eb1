/**
 * Finds out whether clients have changed the source since its snapshot. What it has written or revoked since then is missing
 * here, so only an import during which nothing changed can be the last one.
 */
import { nodeClock } from "@strongroom/runtime/node";
import type { PacedApi } from "../paced-api.ts";
import { tryRow } from "../snapshot/errors.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";
import { newArchive, type SnapshotSaver } from "../snapshot/source-snapshot.ts";
import { TimedChanges } from "./timed-changes.ts";

/** The rows that a server writes by itself, and its indexes, by the type of mount. */
const UNWATCHED: Readonly<Record<string, RegExp>> = {
  system: /^(?:counters|billing|token|expire\/token)\//,
  "auth/token": /^(?:accessor|parent)\//,
  "auth/approle": /^accessor\//,
  // The lists of revocations follow from the rows below `revoked/`.
  pki: /^(?:config\/auto-tidy-last-run|crls\/|delta-wal\/)/,
};

/** The rows below `core/` that list the mounts and the namespaces. */
const TABLES = /^(?:(?:local-)?(?:mounts|auth)|namespaces)(?:\/|$)/;

interface Compared extends SnapshotSaver {
  readonly snapshot: Snapshot;
  /** The Raft index up to which the source is known to be as the snapshot has it. */
  readonly index: number;
  /** The mounts whose changes count. */
  readonly mounts: readonly SnapshotMount[];
}

export interface LaterChanges {
  /** The Raft index of the state that was compared. */
  readonly index: number;
  /** The number of rows that clients have changed, by mount. */
  readonly counts: ReadonlyMap<string, number>;
  /** The paths of the static roles that the source has rotated on schedule. */
  readonly rotated: ReadonlySet<string>;
}

/** Returns undefined if the source saves no snapshot to compare with. */
export async function laterChanges(
  source: PacedApi,
  { snapshot, index, mounts, download, progress }: Compared,
): Promise<LaterChanges | undefined> {
  if (await isAtIndex(source, index)) return { index, counts: new Map(), rotated: new Set() };
  const archive = await newArchive({ download, progress });
  if (archive === undefined) return undefined;
  const { store } = archive;
  try {
    const timed = new TimedChanges(snapshot.mounts, store, nodeClock.wallMs());
    const counts = new Map<string, number>();
    for (const mount of mounts) {
      const count = (): void => void counts.set(mount.path, 1 + (counts.get(mount.path) ?? 0));
      for (const change of mount.rows.changesIn(store)) {
        if (!UNWATCHED[mount.type]?.test(change.row.path) && !tryRow(() => timed.explains(mount, change))) count();
      }
      if (mount.type !== "system") continue;
      for (const { row } of mount.namespace.rows.folder("core/").changesIn(store)) if (TABLES.test(row.path)) count();
    }
    return { index: archive.index, counts, rotated: timed.rotated };
  } finally {
    store.close();
  }
}

/** True if the source has committed nothing after this Raft index. */
export async function isAtIndex(source: PacedApi, index: number): Promise<boolean> {
  const leader = (await source.call({ method: "GET", path: "sys/leader", inRoot: true })).json;
  // A standby may lag behind.
  return leader?.["is_self"] === true && leader["raft_committed_index"] === index;
}
