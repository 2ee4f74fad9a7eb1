/**
 * The files of a log, as synchronous calls: the log's thread makes them one after the other, and the simulator provides
 * a disk that loses unsynced data. Every failure throws; the log treats it as fatal and never retries.
 */
export interface WalDisk {
  /** Names of all files, in no particular order. */
  list(): readonly string[];
  /** Returns the whole file, or what it has of `range`. */
  read(name: string, range?: ByteRange): Uint8Array;
  /** Creates the file if it is missing and grows it as needed. Writes all of `bytes` or throws. */
  write(name: string, offset: number, bytes: Uint8Array): void;
  /** Makes everything written to the file so far survive a power failure, its length included. */
  sync(name: string): void;
  /** Replaces `to`; durable on return. */
  rename(from: string, to: string): void;
  /** Durable on return. */
  remove(name: string): void;
  /** Closes what is open. */
  close(): void;
}

export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

export const WHOLE_FILE: ByteRange = { offset: 0, length: Number.POSITIVE_INFINITY };
