/** An opened snapshot of Vault's or OpenBao's Raft storage (docs/formats/vault-snapshot.md). */
import type { Archive } from "./archive.ts";
import type { Folder } from "./folder.ts";
import type { StoredJson } from "./stored-json.ts";

export interface Snapshot extends Pick<Archive, "index" | "savedMs" | "nodes" | "voters"> {
  /** The ID of the cluster, as `sys/seal-status` shows it. */
  readonly clusterId: string;
  /** All rows, by their whole paths, such as `core/index-header-hmac-key`. */
  readonly root: Folder;
  /** The namespace that is imported, and those below it. A parent comes before its children. */
  readonly namespaces: readonly SnapshotNamespace[];
  /** The mounts of these namespaces in the same order, including those that every server has. */
  readonly mounts: readonly SnapshotMount[];
  /** Wipes the keys, and removes the temporary file. Idempotent. */
  close(): void;
}

export interface SnapshotNamespace {
  /** Relative to the namespace of the command, at both ends: "", or a path with a slash at the end. */
  readonly path: string;
  /** `root`, or the suffix of the namespace's tokens and accessors. */
  readonly id: string;
  /** Has `core/`, `sys/`, `logical/` and `auth/`. */
  readonly rows: Folder;
}

export interface SnapshotMount {
  readonly namespace: SnapshotNamespace;
  /** The API's path at both ends, as `mount` of an `Item`: `team/pki/`, `auth/approle/`, `sys/`. */
  readonly path: string;
  /** The type without `ns_`, after `auth/` for an auth method: `pki`, `kv`, `auth/approle`, `auth/token`, `system`. */
  readonly type: string;
  /** The accessor at the source. */
  readonly accessor: string;
  /** The entry of the table of mounts, with `uuid`, `config` and `options`. */
  readonly entry: StoredJson;
  /** The mount's own rows. For `system` these are the rows below `sys/`, and for `auth/token` those below `sys/token/`. */
  readonly rows: Folder;
}
