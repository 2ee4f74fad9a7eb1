/** Finds and revokes the logins of a user, except the one behind the request's token. */

import { folderPages } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { Mount } from "@strongroom/core/mounts";
import { type Commands, recordSubject } from "@strongroom/core/token";
import { equalBytes } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "leases" | "tokens">;
type Caller = Pick<SystemContext, "bearer" | "identity" | "nowMs">;

interface User {
  readonly name: string;
  readonly mount: Mount;
}

interface Logins {
  readonly hashes: readonly Uint8Array[];
  /** The IDs of the records of batch tokens. One stands for all alike, so it may include the caller's. */
  readonly records: readonly string[];
}

const PAGE = 128;

/**
 * Includes a token that is logged out, since its children and leases are still valid. `unrevoked` also includes those that
 * a new password has ended.
 */
export async function otherLogins(
  services: Services,
  tx: Transaction,
  caller: Caller,
  user: User,
  state: "live" | "unrevoked",
): Promise<Logins> {
  const { store, batchLogins } = services.tokens;
  const { rows } = services.leases;
  const mountUuid = user.mount.entry.uuid;
  const own = await loginBehind(services, tx, caller);
  const hashes: Uint8Array[] = [];
  for await (const page of folderPages(rows.view(tx, mountUuid), `login/${user.name}/`, PAGE)) {
    for (const { path } of page) {
      const hash = rows.get(tx, { mountUuid, path })?.tokenHash;
      if (hash && !equalBytes(hash, own) && store[state](tx, hash, "read", caller.nowMs)) hashes.push(hash);
      await tx.pacer.step();
    }
  }
  const records: string[] = [];
  const { id, mergedIds = [] } = caller.identity.entity ?? {};
  for await (const { record, entityId, loginMountUuid, path } of batchLogins[state](tx, caller.nowMs)) {
    const isOwn = loginMountUuid === mountUuid && (entityId === id || mergedIds.includes(entityId));
    if (record && isOwn && !path.startsWith("auth/token/")) records.push(record.id);
  }
  return { hashes, records };
}

export async function revokeOtherLogins(
  services: Services,
  commands: Commands,
  caller: Caller,
  user: User,
): Promise<void> {
  const { store, revoker, cutoffs } = services.tokens;
  const { hashes, records } = await commands.read((tx) => otherLogins(services, tx, caller, user, "unrevoked"));
  for (let at = 0; at < hashes.length; at += PAGE) {
    await commands.write((tx) => {
      for (const hash of hashes.slice(at, at + PAGE)) {
        const entry = store.lookup(tx, hash, "write");
        if (entry !== undefined) revoker.begin(tx, hash, entry, "tree", caller.nowMs);
      }
    });
  }
  await revoker.markDescendants(commands, hashes);
  if (records.length === 0) return;
  await commands.write((tx) => cutoffs.set(tx, records.map(recordSubject), caller.nowMs));
}

/** Returns the hash of the token's first ancestor. */
async function loginBehind({ tokens }: Services, tx: Transaction, { bearer }: Caller): Promise<Uint8Array> {
  let [hash, parent] = [bearer.hash, bearer.entry.parentHash];
  while (parent !== undefined) {
    hash = parent;
    parent = tokens.store.lookup(tx, hash, "read")?.parentHash;
    await tx.pacer.step();
  }
  return hash;
}
