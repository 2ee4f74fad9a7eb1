/** Reads the tables of mounts of one namespace. Vault has one row for each table, and OpenBao one for each mount. */
import type { Folder } from "./folder.ts";
import type { SnapshotMount, SnapshotNamespace } from "./snapshot.ts";
import type { StoredJson } from "./stored-json.ts";

/** Throws `RowError`. */
export function mountsOf(namespace: SnapshotNamespace): readonly SnapshotMount[] {
  return (["mounts", "auth"] as const).flatMap((table) => {
    const entries = [table, `local-${table}`].flatMap((name) => entriesOf(namespace.rows, `core/${name}`));
    // A tainted mount is being removed or moved.
    return entries
      .filter((entry) => !entry.flag("tainted"))
      .map((entry) => mountOf(namespace, table === "auth", entry));
  });
}

export function entriesOf(rows: Folder, path: string): readonly StoredJson[] {
  const single = Array.from(rows.folder(`${path}/`).all(), (row) => row.json());
  return single.length > 0 ? single : (rows.get(path)?.json().objects("entries") ?? []);
}

function mountOf(namespace: SnapshotNamespace, isAuth: boolean, entry: StoredJson): SnapshotMount {
  const prefix = isAuth ? "auth/" : "";
  const name = entry.text("type").replace(/^ns_/, "");
  const type = prefix + (name === "generic" ? "kv" : name);
  const own = `${isAuth ? "auth" : "logical"}/${entry.text("uuid")}/`;
  const rows = namespace.rows.folder(type === "system" ? "sys/" : type === "auth/token" ? "sys/token/" : own);
  const path = namespace.path + prefix + entry.text("path");
  return { namespace, path, type, accessor: entry.text("accessor"), entry, rows };
}
