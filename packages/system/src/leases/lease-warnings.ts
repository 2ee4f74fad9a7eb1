/** Warnings for requests that end leases whose credentials or sessions stay valid. */

import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { leaseOwner, tokenRange } from "@strongroom/core/lease";
import type { Transaction } from "@strongroom/storage";

const CHECKED_LEASES = 1000;
const NAMED_LEASES = 20;

/** Returns the warnings for the revocation of the token with this hash. */
export async function sealedLeaseWarnings(
  { namespaces, leases }: Pick<CoreServices, "leases" | "namespaces">,
  tx: Transaction,
  tokenHash: Uint8Array,
): Promise<string[]> {
  const tree = namespaces.tree(tx, "read");
  if (!tree.sealable.some(isBehindSeal)) return [];
  const iterator = tx.iterate(tokenRange(tokenHash));
  const page = await iterator.next(CHECKED_LEASES);
  await iterator.close();
  const owners = new Set(page.flatMap((row) => tree.ownerOf(leaseOwner(leases.rows.refOf(row).path)) ?? []));
  return [...owners]
    .filter(isBehindSeal)
    .map(({ path }) => `the token's credentials from the namespace "${path}" stay valid until it is unsealed`);
}

/** Returns the warnings for the deletion of a sealed namespace with its descendants. */
export async function droppedLeaseWarnings(
  { namespaces, mounts, leases }: Pick<CoreServices, "leases" | "mounts" | "namespaces">,
  tx: Transaction,
  namespace: Namespace,
): Promise<string[]> {
  const ids: string[] = [];
  for (const { id, path: prefix } of [namespace, ...namespaces.tree(tx, "read").descendants(namespace)]) {
    for (const { entry, backend } of mounts.all(tx, "read").of(id).byUuid.values()) {
      if (ids.length > NAMED_LEASES || (backend.revoke === undefined && backend.forget === undefined)) continue;
      const page = await leases.rows.view(tx, entry.uuid).walk("", { limit: NAMED_LEASES + 1 });
      ids.push(...page.map(({ path }) => prefix + entry.path + path));
    }
  }
  if (ids.length === 0) return [];
  const named = ids.slice(0, NAMED_LEASES).join(", ") + (ids.length > NAMED_LEASES ? " and more" : "");
  return [
    `leases are deleted without being revoked, so their credentials may stay valid; the log names each: ${named}`,
  ];
}
