/**
 * Tells what the source does when time passes from the work of its clients. This cluster does the same after the cut-over,
 * so no such change is lost.
 */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { without } from "../import/kind.ts";
import type { Folder, RowChange } from "../snapshot/folder.ts";
import type { RowStore } from "../snapshot/row-store.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { Expiry } from "./expiry.ts";

/** The rows of an engine that the end of one of its leases writes or removes, by the type of the mount. */
const REVOCATIONS: Readonly<Record<string, (lease: StoredJson, rows: Folder) => readonly string[]>> = {
  pki: (lease) => [`revoked/${lease.text("serial_number").replaceAll(":", "-")}`],
  ssh: (lease, rows) => {
    const salted = (rows.get("salt")?.text() ?? "") + lease.text("otp");
    return [`otp/${createHash("sha256").update(salted).digest("hex")}`];
  },
  ldap: checkIn,
  openldap: checkIn,
};

/** The members of a static role's account that a rotation changes. */
const ROTATED = ["password", "last_password", "private_key", "last_vault_rotation", "next_vault_rotation"];

export class TimedChanges {
  /** The paths of the static roles that the source has rotated on schedule, or has begun to. */
  readonly rotated: Set<string> = new Set();
  readonly #mounts: readonly SnapshotMount[];
  readonly #later: RowStore;
  readonly #nowMs: number;
  readonly #revoked = new Map<SnapshotMount, ReadonlySet<string>>();
  #expiry: Expiry | undefined;

  constructor(mounts: readonly SnapshotMount[], later: RowStore, nowMs: number) {
    this.#mounts = mounts;
    this.#later = later;
    this.#nowMs = nowMs;
  }

  /** Throws `RowError`. */
  explains(mount: SnapshotMount, change: RowChange): boolean {
    const [{ type, rows, namespace }, { kind, row }] = [mount, change];
    if (Object.hasOwn(REVOCATIONS, type) && this.#revokedRows(mount).has(row.path)) return true;
    if (["database", "ldap", "openldap"].includes(type)) return this.#isScheduledRotation(mount, change);
    if (kind === "added") return false;
    switch (type) {
      // A cubbyhole goes with its token, which is judged itself.
      case "cubbyhole":
        return kind === "removed";
      case "auth/token":
        // Vault marks a token as revoked, removes its lease, and then its row. A snapshot may fall between the last two.
        if (kind === "removed" && row.json().integer("num_uses") < 0) return true;
        return this.#ended().hasTokenEnded(row.json().text("id"));
      case "auth/approle":
        // The first read of a role, which may be the import's own, stores the default of this member.
        if (kind === "changed" && row.path.startsWith("role/"))
          return isDeepStrictEqual(
            { ...rows.get(row.path)?.json().body, secret_id_prefix: "secret_id/" },
            row.json().body,
          );
        return this.#isPast(row.json().timeMs("expiration_time")) && row.json().seconds("secret_id_ttl") > 0;
      case "system":
        return this.#ended().hasLeaseEnded(namespace.path + row.path.replace(/^expire\/id\//, ""));
      default:
        return false;
    }
  }

  #isScheduledRotation({ type, path, rows }: SnapshotMount, { kind, row }: RowChange): boolean {
    const isLog = row.path.startsWith("wal/");
    if (!isLog && !(kind === "changed" && row.path.startsWith("static-role/"))) return false;
    const name = isLog ? row.json().object("data").text("role_name") : row.path.slice("static-role/".length);
    const before = rows.get(`static-role/${name}`)?.json();
    if (before === undefined || !this.#isPast(before.object("static_account").timeMs("next_vault_rotation")))
      return false;
    if (!isLog && !isDeepStrictEqual(settingsOf(before), settingsOf(row.json()))) return false;
    this.rotated.add(`${path}${type === "database" ? "static-roles" : "static-role"}/${name}`);
    return true;
  }

  #revokedRows(mount: SnapshotMount): ReadonlySet<string> {
    const rowsOf = (lease: StoredJson): readonly string[] => REVOCATIONS[mount.type]?.(lease, mount.rows) ?? [];
    return this.#revoked.getOrInsertComputed(mount, () => new Set(this.#ended().endedLeasesOf(mount).flatMap(rowsOf)));
  }

  /** It reads every token and lease, so it waits for the first change that needs it. */
  #ended(): Expiry {
    this.#expiry ??= new Expiry(this.#mounts, this.#later, this.#nowMs);
    return this.#expiry;
  }

  #isPast(timeMs: number | undefined): boolean {
    return timeMs !== undefined && timeMs <= this.#nowMs;
  }
}

/** A client that borrows the account again takes a new lease, which counts as its change. */
function checkIn(lease: StoredJson): readonly string[] {
  return ["checkout/", "password/"].map((folder) => folder + lease.text("service_account_name"));
}

function settingsOf(role: StoredJson): object {
  return { ...role.body, static_account: without(role.object("static_account").body, ROTATED) };
}
