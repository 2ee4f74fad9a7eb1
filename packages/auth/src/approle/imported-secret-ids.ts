/**
 * The secret IDs that a complete move brings. Vault stores only their HMACs, under a key of each role. So their rows keep
 * those names, and the role keeps that key.
 */
import { createHmac } from "node:crypto";
import {
  type CredentialHandle,
  type ImportedSecretIdHooks,
  type LogicalStorage,
  type RehearsalHooks,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { unmarkDestroyed } from "./destroyed-row.ts";
import { ROLES, type RoleRow } from "./role-row.ts";
import {
  deleteSecretId,
  findByAccessor,
  hashSecretId,
  isAccessor,
  listAccessors,
  readSecretId,
  type SecretIdRow,
  writeSecretId,
} from "./secret-id-row.ts";
import { isSettled, settle } from "./settled-row.ts";

type Handle = { readonly role: string; readonly number: string; readonly accessor: string };

export const IMPORTED_SECRET_IDS: ImportedSecretIdHooks = {
  put(storage, { role: given, key, hmac, ...secretId }, move) {
    const name = given.toLowerCase();
    const role = ROLES.require(storage, name);
    const { accessor, creationMs, lastUpdatedMs, expirationMs, ttlSeconds, numUses, metadata } = secretId;
    const { cidrList, tokenBoundCidrs } = secretId;
    if (key === "" || !/^[0-9a-f]{64}$/.test(hmac) || !isAccessor(accessor)) {
      throw refused("its key, its HMAC or its accessor is none that Vault makes");
    }
    if (Networks.parse([...cidrList, ...tokenBoundCidrs]) === undefined) throw refused("its networks are invalid");
    const handle: Handle = { role: name, number: role.number, accessor };
    const found = findByAccessor(storage, role, accessor);
    // The bridge has learned it.
    if (found !== undefined && found.hash !== hmac) return handle;
    if (found === undefined && isSettled(storage, role, accessor)) return undefined;
    if (found === undefined && readSecretId(storage, role, hmac) !== undefined) {
      throw refused("the same secret ID has another accessor here");
    }
    if (role.oldKey !== key) ROLES.write(storage, name, { ...role, oldKey: key });
    const times = { creationMs, lastUpdatedMs, expirationMs, ttlSeconds };
    const row = { accessor, ...times, numUses, metadata, cidrList, tokenBoundCidrs, origin: found?.row.origin, move };
    writeSecretId(storage, role, hmac, row);
    unmarkDestroyed(storage, role, accessor);
    return handle;
  },
  exists: (storage, handle) => find(storage, handle) !== undefined,
  remove(storage, handle) {
    const found = find(storage, handle);
    if (found !== undefined) deleteSecretId(storage, found.role, found.hash, found.row);
  },
};

export const REHEARSED_SECRET_IDS: RehearsalHooks = {
  issued: {
    noun: "secret IDs",
    async *list(storage, sinceMs) {
      for (const [name, role] of await ROLES.all(storage)) {
        for (const accessor of await listAccessors(storage, role)) {
          const row = findByAccessor(storage, role, accessor)?.row;
          // One without an origin comes from the old server.
          if (row?.origin !== undefined && row.move === undefined && row.creationMs > sinceMs)
            yield { role: name, number: role.number, accessor } satisfies Handle;
          await storage.pacer.step();
        }
        await storage.pacer.step();
      }
    },
    discard: ({ storage }, handle) => IMPORTED_SECRET_IDS.remove(storage, handle),
  },
};

/** Finds a secret ID, whether it was made here or has moved. Without a `row`, the hash is the one that a new one gets. */
export function locateSecretId(
  storage: Pick<LogicalStorage, "decoded" | "get">,
  role: RoleRow,
  secretId: string,
): { readonly hash: string; readonly row: SecretIdRow | undefined } {
  const hash = hashSecretId(storage, role, secretId);
  const own = { hash, row: readSecretId(storage, role, hash) };
  if (own.row !== undefined || role.oldKey === undefined) return own;
  const hmac = createHmac("sha256", role.oldKey).update(secretId).digest("hex");
  const row = readSecretId(storage, role, hmac);
  // It was destroyed or used up here before it moved.
  return row === undefined || isSettled(storage, role, hash) ? own : { hash: hmac, row };
}

/**
 * Deletes a secret ID that is destroyed or used up. The old server still has a moved one, so a bridge must not ask for it.
 * In a rehearsal, the next import brings it again.
 */
export function endSecretId(context: RequestContext, role: RoleRow, hash: string, row: SecretIdRow): void {
  deleteSecretId(context.storage, role, hash, row);
  if (row.move !== undefined && !context.isRehearsal?.())
    settle(context.storage, role, row.accessor, { accessor: row.accessor });
}

function find(storage: LogicalStorage, handle: CredentialHandle) {
  const { role: name, number, accessor } = handle as Handle;
  const role = ROLES.read(storage, name);
  const found = role?.number === number ? findByAccessor(storage, role, accessor) : undefined;
  return role && found && { role, ...found };
}
