/**
 * Decrypted and decoded rows that many requests depend on, such as a mount's settings, a secret's metadata or a key that
 * encrypts for clients. The owner reports every change, so that a snapshot never sees content that it does not hold. The
 * rows are in a worker's memory only, and sealing ends the worker.
 */
import type { Row, Transaction } from "@strongroom/storage";

export interface DecodedRow {
  /** The stored row, or undefined if there is none. */
  readonly row: Row | undefined;
  readonly value: unknown;
}

/** Indexed by `mapKey` of the storage key. */
export interface DecodedRows {
  /** The row as the transaction's snapshot has it. Notes it in the transaction's read set. */
  get(tx: Transaction, key: string): DecodedRow | undefined;
  /** Caches `row` as the transaction's snapshot has it. */
  fill(key: string, tx: Transaction, row: DecodedRow): void;
}

/**
 * Larger rows are decrypted each time: few requests need them, and they would fill the worker's memory. An RSA key of
 * 4,096 bits, with its public part, fits.
 */
export const MAX_DECODED_BYTES = 4096;
