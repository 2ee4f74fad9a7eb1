/**
 * The number of leases that count against a quota, changed in the command that creates or deletes the lease. A single
 * counter would make all logins conflict. Instead, new leases are added to one of several rows, each of which may take
 * its share of the limit. Deleted leases are added to one more row, the credit, which raises all shares. A new lease
 * guards only its own row: an outdated credit is too low, so the limit still holds.
 */
import { type Entropy, fromHex, fromUtf8, present, utf8 } from "@strongroom/runtime";
import { KEY_KIND, makeKey, type Row, type Transaction } from "@strongroom/storage";

const INDEX = Uint8Array.of(0xa1);
const SHARDS = 32;
/** The row after the shards. It exists as long as the quota does. */
const CREDIT = SHARDS;

export function createLeaseCount(tx: Transaction, quotaId: string): void {
  write(tx, keyOf(quotaId, CREDIT), 0);
}

export function deleteLeaseCount(tx: Transaction, quotaId: string): void {
  for (let row = 0; row <= CREDIT; row++) tx.delete(keyOf(quotaId, row));
}

/** Not guarded. */
export function leaseCount(tx: Transaction, quotaId: string): number {
  return countsOf(tx, quotaId).leases;
}

/** Counts a new lease. False if the quota has `maxLeases` already. */
export function countLease(
  tx: Transaction,
  { id, maxLeases }: { readonly id: string; readonly maxLeases: number },
  entropy: Entropy,
): boolean {
  const { shards, credit, leases } = countsOf(tx, id);
  if (leases >= maxLeases) return false;
  const shareOf = (shard: number): number => Math.ceil((maxLeases + credit - shard) / SHARDS);
  const open = shards.flatMap((count, shard) => (count < shareOf(shard) ? [shard] : []));
  const [random = 0] = entropy.bytes(1);
  const key = keyOf(id, present(open[random % open.length], "the shares add up to the limit"));
  write(tx, key, read(tx.get(key)) + 1);
  return true;
}

/** Adds an existing lease whatever the limit, or subtracts one. Does nothing for a deleted quota. */
export function adjustLeaseCount(tx: Transaction, quotaId: string | undefined, change: 1 | -1): void {
  if (quotaId === undefined) return;
  const key = keyOf(quotaId, CREDIT);
  const row = tx.get(key);
  if (row !== undefined) write(tx, key, read(row) - change);
}

function countsOf(tx: Transaction, quotaId: string): { shards: readonly number[]; credit: number; leases: number } {
  const shards = Array.from({ length: SHARDS }, (_, shard) => read(tx.peek(keyOf(quotaId, shard))));
  const credit = read(tx.peek(keyOf(quotaId, CREDIT)));
  return { shards, credit, leases: shards.reduce((sum, count) => sum + count, 0) - credit };
}

function keyOf(quotaId: string, row: number): Uint8Array {
  return makeKey(KEY_KIND.index, INDEX, fromHex(quotaId), Uint8Array.of(row));
}

function read(row: Row | undefined): number {
  return row === undefined ? 0 : Number(fromUtf8(row.value));
}

/** Not encrypted: the number of a mount's leases is visible from their rows anyway. */
function write(tx: Transaction, key: Uint8Array, count: number): void {
  tx.put(key, 0, utf8(String(count)));
}
