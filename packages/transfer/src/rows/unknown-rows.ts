/** Counts the rows that no importer knows, by kind. The format is no public interface, so any release may add some. */

import type { Folder } from "../snapshot/folder.ts";
import { CATALOG_ROWS } from "../snapshot/plugin-catalog.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { RowImporter } from "./row-importer.ts";
import { SETTINGS_ROWS } from "./settings-rows.ts";
import type { Tally } from "./tally.ts";

/** Further kinds of one mount are counted together. */
const KINDS_MAX = 20;

/** The rows below `sys/` that come through the API, that are the token store's, or that only count the source's use. */
const SYSTEM_ROWS = [
  "policy/",
  "audited-headers-config/",
  "password_policy/",
  "quotas/",
  "config/",
  "token/",
  "counters/",
  "billing/",
];
const UI_HEADERS = ["uiconfig", "uiconfig_plaintext"];

const TABLES = ["mounts", "auth", "audit"].flatMap((name) => [name, `${name}/`, `local-${name}`, `local-${name}/`]);
const SEAL_ROWS = ["seal-config", "recovery-config", "recovery-key", "hsm/", "shamir-kek", "unseal-keys-backup"];
const KEY_ROWS = ["keyring", "canary-keyring", "master", "root-key", "upgrade/", "wrapping/", "index-header-hmac-key"];
const CLUSTER_ROWS = ["cluster/", "raft/", "leader/", "lock", "initialize-lock", "versions/", "namespaces/"];
const TOP_FOLDERS = ["logical/", "sys/", "auth/", "core/", "audit/", "namespaces/"];
const LOCKOUTS = "login/lockedUsers/";
/** The rows below `core/` that describe the old server itself, or that come through its API. */
const CORE_ROWS = [...TABLES, ...SEAL_ROWS, ...KEY_ROWS, ...CLUSTER_ROWS, LOCKOUTS, CATALOG_ROWS];

/** Reports each unknown kind of row in the mount as a gap. */
export function countUnknownRows(mount: SnapshotMount, importers: readonly RowImporter[], tally: Tally): void {
  const known = [...ownRows(mount), ...importers.flatMap(({ understands }) => understands[mount.type] ?? [])];
  for (const kind of unknownKinds(mount.rows, known)) {
    tally.gap(`rows ${kind}`, mount.path + kind, "Strongroom does not know this kind of row");
  }
  if (mount.type !== "system") return;
  const core = mount.namespace.rows.folder("core/");
  const lockouts = core.folder(LOCKOUTS).count();
  tally.left("lockouts", "failed logins are counted anew here", lockouts);
  if (lockouts > 0) tally.notes.add("Lockouts do not move: a user whom the source has locked out can log in here.");
  for (const { path } of core.folder(CATALOG_ROWS).all())
    tally.left("registered plugins", `only an operator registers a plugin here, such as ${path}`);
  const reason = "Strongroom does not know this kind of row, which is of the old server and of no mount";
  for (const kind of unknownKinds(core, CORE_ROWS)) tally.left(`rows core/${kind}`, reason);
  for (const kind of unknownKinds(mount.namespace.rows, TOP_FOLDERS)) tally.left(`rows ${kind}`, reason);
}

/** The rows that the move itself reads. */
function ownRows({ type, entry }: SnapshotMount): readonly string[] {
  if (type === "system") return [...SYSTEM_ROWS, ...UI_HEADERS];
  if (type !== "kv") return SETTINGS_ROWS[type] ?? [];
  if (entry.object("options").text("version") !== "2") return [""];
  const rows = ["metadata/", "versions/", "salt", "config", "policy/", "archive/", "upgrading"];
  return rows.map((path) => `${entry.text("backend_aware_uuid")}/${path}`);
}

/** Yields the kind of each unknown row: the first part of its path, or two parts of a setting. */
function* unknownKinds(rows: Folder, known: readonly string[]): Generator<string, void> {
  if (known.includes("")) return;
  const kinds = new Set<string>();
  for (const { path } of rows.all()) {
    if (known.some((each) => (each.endsWith("/") ? path.startsWith(each) : path === each))) continue;
    const [kind = ""] = /^(?:config\/|[\da-f-]{36}\/)?[^/]{0,64}\/?/.exec(path) ?? [];
    if (kinds.size < KINDS_MAX) kinds.add(kind);
    yield kinds.has(kind) ? kind : "of further kinds";
  }
}
