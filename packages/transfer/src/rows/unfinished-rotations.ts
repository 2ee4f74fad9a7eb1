/** The rotations that the source has begun and not finished. The other system may have either password. */
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";

const [ROOT, STATIC] = ["rotateRootWALKey", "staticRotationKey"];

/** Returns the password that would have replaced this one of a connection, or "". */
export function pendingRootPassword(
  mount: SnapshotMount,
  { name, password }: Record<"name" | "password", string>,
): string {
  const entries = entriesOf(mount, ROOT).filter((data) => data.text("ConnectionName") === name);
  // Vault 1.21.4 logs the new password as the old one too.
  const last = entries.findLast((data) => [password, data.text("NewPassword")].includes(data.text("OldPassword")));
  return last === undefined || last.text("NewPassword") === password ? "" : last.text("NewPassword");
}

/** Returns the pending password of each static role. An entry from before a role's last rotation is void. */
export function pendingStaticSecrets(mount: SnapshotMount): ReadonlyMap<string, string> {
  const pending = new Map<string, string>();
  for (const data of entriesOf(mount, STATIC)) {
    const name = data.text("role_name");
    const account = mount.rows.get(`static-role/${name}`)?.json().object("static_account");
    const secret = data.text("new_password");
    const isCurrent = (data.timeMs("last_vault_rotation") ?? 0) >= (account?.timeMs("last_vault_rotation") ?? 0);
    if (account !== undefined && isCurrent && secret !== "") pending.set(name, secret);
  }
  return pending;
}

/** Returns the paths of the entries of the mount's log that stand for something else. */
export function otherUnfinishedWork({ rows }: SnapshotMount): readonly string[] {
  const isKnown = (entry: StoredJson): boolean =>
    [ROOT, STATIC].includes(entry.text("type")) &&
    ["NewPassword", "new_password"].some((name) => entry.object("data").text(name) !== "");
  const others = [...rows.folder("wal/").all()].filter((row) => !isKnown(row.json()));
  return others.map(({ path }) => `wal/${path}`);
}

/** Returns the contents of the entries of one type, oldest first. */
function entriesOf({ rows }: SnapshotMount, type: string): readonly StoredJson[] {
  const entries = [...rows.folder("wal/").all()]
    .map((row) => row.json())
    .filter((entry) => entry.text("type") === type);
  return entries.sort((a, b) => a.integer("created_at") - b.integer("created_at")).map((entry) => entry.object("data"));
}
