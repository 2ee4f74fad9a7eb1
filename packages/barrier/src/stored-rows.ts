/**
 * Rows that reads have decrypted lately, such as the versions of secrets, in the encrypted form that the table has. They
 * spare a read the table and its checks, but not the key: each read decrypts the row again. The owner reports every change.
 */
import type { Row, Transaction } from "@strongroom/storage";

/** Indexed by `mapKey` of the storage key. */
export interface StoredRows {
  /** The row as the transaction's snapshot has it. Notes it in the transaction's read set. */
  get(tx: Transaction, key: string): Row | undefined;
  /** Caches `row` as the transaction's snapshot has it. */
  fill(key: string, tx: Transaction, row: Row, memoryBytes: number): void;
}

/** A larger row costs more to decrypt than to read, and would displace many others. */
const MAX_ROW_BYTES = 16 * 1024;
/** The memory of an entry's key and objects. */
const ENTRY_BYTES = 640;

/** Caches a row unless it is large. */
export function keepRow(cache: StoredRows, key: string, tx: Transaction, row: Row): void {
  if (row.value.length <= MAX_ROW_BYTES) cache.fill(key, tx, row, row.value.length + ENTRY_BYTES);
}
