/**
 * Finds out whether clients have changed the source since its snapshot. What it has written or revoked since then is missing
 * here, so only an import during which nothing changed can be the last one.
 */
import { isDeepStrictEqual } from "node:util";
import { nodeClock } from "@strongroom/runtime/node";
import type { PacedApi } from "../paced-api.ts";
import { tryRow } from "../snapshot/errors.ts";
import type { RowChange } from "../snapshot/folder.ts";
import type { RowStore } from "../snapshot/row-store.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";
import { newArchive, type SnapshotSaver } from "../snapshot/source-snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";

/** The rows that a server writes by itself, and its indexes, by the type of mount. */
const UNWATCHED: Readonly<Record<string, RegExp>> = {
  system: /^(?:counters|billing|token|expire\/token)\//,
  "auth/token": /^(?:accessor|parent)\//,
  "auth/approle": /^accessor\//,
  pki: /^config\/auto-tidy-last-run/,
};

/** The rows below `core/` that list the mounts and the namespaces. */
const TABLES = /^(?:(?:local-)?(?:mounts|auth)|namespaces)(?:\/|$)/;

interface Compared extends SnapshotSaver {
  readonly snapshot: Snapshot;
  /** The mounts whose changes count. */
  readonly mounts: readonly SnapshotMount[];
}

/** Returns the number of changed rows by mount, or undefined if the source saves no snapshot to compare with. */
export async function laterChanges(
  source: PacedApi,
  { snapshot, mounts, download, progress }: Compared,
): Promise<ReadonlyMap<string, number> | undefined> {
  const leader = (await source.call({ method: "GET", path: "sys/leader", inRoot: true })).json;
  // A standby may lag behind.
  if (leader?.["is_self"] === true && leader["raft_committed_index"] === snapshot.index) return new Map();
  const store = (await newArchive({ download, progress }))?.store;
  if (store === undefined) return undefined;
  try {
    const expiry = new Expiry(snapshot.mounts, store);
    const counts = new Map<string, number>();
    for (const mount of mounts) {
      const count = (): void => void counts.set(mount.path, 1 + (counts.get(mount.path) ?? 0));
      for (const change of mount.rows.changesIn(store)) {
        if (!UNWATCHED[mount.type]?.test(change.row.path) && !tryRow(() => expiry.explains(mount, change))) count();
      }
      if (mount.type !== "system") continue;
      for (const { row } of mount.namespace.rows.folder("core/").changesIn(store)) if (TABLES.test(row.path)) count();
    }
    return counts;
  } finally {
    store.close();
  }
}

/** Tells expiry from the work of clients. What has expired at the source has expired here too. */
class Expiry {
  readonly #nowMs = nodeClock.wallMs();
  readonly #expiredTokens = new Set<string>();
  readonly #parents = new Map<string, string>();

  constructor(mounts: readonly SnapshotMount[], later: RowStore) {
    for (const mount of mounts.filter(({ type }) => type === "system")) {
      for (const { row } of mount.rows.folder("expire/id/").changesIn(later)) {
        const isExpiredToken = tryRow(() => row.json().has("auth") && this.#hasExpired(row.json()));
        if (isExpiredToken) tryRow(() => this.#expiredTokens.add(row.json().text("client_token")));
      }
      for (const { row } of mount.rows.folder("token/id/").changesIn(later))
        tryRow(() => this.#parents.set(row.json().text("id"), row.json().text("parent")));
    }
  }

  /** Throws `RowError`. */
  explains({ type, rows }: SnapshotMount, { kind, row }: RowChange): boolean {
    if (kind === "added") return false;
    // A cubbyhole goes with its token, which is judged itself.
    if (type === "cubbyhole") return kind === "removed";
    const entry = row.json();
    if (type === "auth/token") return this.#hasEnded(entry.text("id"));
    // The first read of a role, which may be the import's own, stores the default of this member.
    if (type === "auth/approle" && kind === "changed" && row.path.startsWith("role/"))
      return isDeepStrictEqual({ ...rows.get(row.path)?.json().body, secret_id_prefix: "secret_id/" }, entry.body);
    if (type === "auth/approle")
      return this.#hasExpired(entry, "expiration_time") && entry.seconds("secret_id_ttl") > 0;
    return type === "system" && (this.#hasExpired(entry) || this.#hasEnded(entry.text("client_token")));
  }

  #hasExpired(row: StoredJson, name = "expire_time"): boolean {
    return (row.timeMs(name) ?? Number.POSITIVE_INFINITY) <= this.#nowMs;
  }

  /** True if the token or one of its ancestors has expired. */
  #hasEnded(token: string): boolean {
    const seen = new Set<string>();
    for (let id = token; id !== "" && !seen.has(id); id = this.#parents.get(id) ?? "") {
      if (this.#expiredTokens.has(id)) return true;
      seen.add(id);
    }
    return false;
  }
}
