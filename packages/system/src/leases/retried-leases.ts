/** Finds the leases whose revocation has failed, but not often enough to make them irrevocable. */
import type { CoreServices } from "@strongroom/core/endpoint";
import { visitRows } from "@strongroom/core/expiring";
import { DUE_LEASES, mountUuidOf, RETRY_WITHIN_MS } from "@strongroom/core/lease";
import type { KeyedRow, Transaction } from "@strongroom/storage";

/** Visits their rows in the index of due leases. Returns false if too many leases are due soon to examine all. */
export function visitRetried(
  { leases, mounts }: Pick<CoreServices, "leases" | "mounts">,
  { tx, nowMs }: { readonly tx: Transaction; readonly nowMs: number },
  visit: (row: KeyedRow) => void,
): Promise<boolean> {
  const all = mounts.all(tx, "read");
  const closing = new Set(all.entries.closing.map(({ uuid }) => uuid));
  return visitRows(tx, DUE_LEASES.until(nowMs + RETRY_WITHIN_MS), (row) => {
    // Most leases are those of tokens, which have nothing to undo. Their keys tell, so they need not be decrypted.
    const uuid = mountUuidOf(row.key);
    if (!closing.has(uuid) && all.enabled(uuid)?.backend.revoke === undefined) return;
    if (leases.rows.get(tx, leases.rows.refOf(row))?.error) visit(row);
  });
}
