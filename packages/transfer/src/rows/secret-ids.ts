/** Imports the secret IDs of AppRole. The source has only their HMACs, which move with the key of each role. */
import { createHmac } from "node:crypto";
import type { Item } from "../import/kind.ts";
import type { Folder, Row } from "../snapshot/folder.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { count, digestOf, type Ledger, type Moved } from "./ledger.ts";
import type { RowContext } from "./row-importer.ts";
import { whyNotHere } from "./token-check.ts";
import type { CredentialContext } from "./token-decisions.ts";

const WHAT = "secret IDs";
const FOLDERS = ["secret_id/", "secret_id_local/"];

interface OldRole {
  readonly name: string;
  readonly path: string;
  readonly key: string;
  readonly roleId: string;
  readonly rows: Folder;
}

export async function copySecretIds(context: CredentialContext, ledger: Ledger): Promise<void> {
  for (const mount of context.snapshot.mounts.filter(({ type }) => type === "auth/approle")) {
    if (context.mounts.stateOf(mount) === "unselected") ledger.keepBelow(mount.path);
    else await context.tally(mount).attempt(WHAT, mount.path, () => copyMount(context, ledger, mount));
  }
}

async function copyMount(context: CredentialContext, ledger: Ledger, mount: SnapshotMount): Promise<void> {
  const { run, nowMs } = context;
  const tally = context.tally(mount);
  const allowed: OldRole[] = [];
  let unclaimed = FOLDERS.reduce((sum, folder) => sum + mount.rows.folder(folder).count(), 0);
  for (const row of mount.rows.folder("role/").all()) {
    const role = roleOf(mount, row);
    const item = run.from.items.get(role.path);
    const objection = item && (await objectionTo(context, role, item));
    const secretIds = role.rows.count();
    unclaimed -= secretIds;
    if (item === undefined) tally.left(WHAT, "the source has deleted their role since the snapshot", secretIds);
    else if (objection !== undefined) for (let at = 0; at < secretIds; at++) tally.gap(WHAT, role.path, objection);
    else allowed.push(role);
  }
  for (; unclaimed > 0; unclaimed--)
    tally.gap(WHAT, `${mount.path}secret-ids`, "they belong to no role of the snapshot");
  function* items(): Generator<Moved & { readonly role: string }> {
    for (const role of allowed) {
      for (const row of role.rows.all()) {
        const body = bodyOf(mount, role, row);
        const name = `${role.path}/${body.accessor}`;
        if (body.expiration_time !== 0 && body.expiration_time <= nowMs) tally.left(WHAT, "they have expired");
        else yield { role: role.path, name, namespace: mount.namespace.path, digest: digestOf(body), body: () => body };
      }
    }
  }
  const whole = new Set(allowed.map(({ path }) => path));
  await ledger.put(items(), ({ role }, outcome) => {
    count(tally, WHAT, role, outcome);
    if (typeof outcome !== "string") whole.delete(role);
  });
  for (const path of whole) run.gaps.mended.add(path);
}

function roleOf(mount: SnapshotMount, row: Row): OldRole {
  const role = row.roundedJson();
  const key = role.text("hmac_key");
  const folder = `${role.text("secret_id_prefix") || FOLDERS[0]}${createHmac("sha256", key).update(row.path).digest("hex")}/`;
  return {
    name: row.path,
    path: `${mount.path}role/${row.path}`,
    key,
    roleId: role.text("role_id"),
    rows: mount.rows.folder(folder),
  };
}

/** The role may be here from an earlier import although it is withheld now. */
async function objectionTo(context: RowContext, { roleId, path }: OldRole, item: Item): Promise<string | undefined> {
  if (item.body["role_id"] !== roleId) return `${path} has another role ID in the snapshot`;
  return whyNotHere(context, item) ?? context.accessCheck.objection(item);
}

function bodyOf(mount: SnapshotMount, { name, key }: OldRole, row: Row) {
  const entry = row.roundedJson();
  return {
    mount: mount.path.slice(mount.namespace.path.length),
    role: name,
    hmac_key: key,
    hmac: row.path,
    accessor: entry.text("secret_id_accessor"),
    creation_time: entry.timeMs("creation_time") ?? 0,
    last_updated_time: entry.timeMs("last_updated_time") ?? 0,
    expiration_time: entry.timeMs("expiration_time") ?? 0,
    ttl: entry.seconds("secret_id_ttl"),
    num_uses: entry.integer("secret_id_num_uses") || entry.integer("SecretIDNumUses"),
    metadata: entry.textMap("metadata"),
    cidr_list: entry.texts("cidr_list"),
    token_bound_cidrs: entry.texts("token_cidr_list"),
  };
}
