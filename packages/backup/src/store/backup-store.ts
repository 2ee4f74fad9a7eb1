import { StrongroomError } from "@strongroom/runtime";

export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
}

/**
 * The files directly in one folder, on a disk or in a bucket. A name contains no slash. Every method throws
 * `BackupStoreError` for a failure of the store, and passes on the errors of the stream that it was given. A listing is whole and in
 * the order of the names, or it fails.
 */
export interface BackupStore {
  /** The address of a file, for operators. It contains no credential. */
  url(name: string): string;
  /** The store of a folder in this one. Contacts nothing: the folder appears with its first file. */
  folder(name: string): BackupStore;
  /** Stores a new file in bounded memory, and returns its size. The file appears whole or not at all. */
  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number>;
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Lists the complete files whose names start with `prefix`, ascending. */
  list(prefix: string, signal: AbortSignal): Promise<StoredFile[]>;
  /** Lists the names of the complete files that sort after `after`, ascending and in bounded memory. */
  namesAfter(after: string, signal: AbortSignal): AsyncIterable<string>;
  /** Succeeds if the file does not exist. */
  remove(name: string, signal: AbortSignal): Promise<void>;
  /** Removes the remains of interrupted writes, for the names that `isOurs` accepts. */
  removeUnfinished(isOurs: (name: string) => boolean, signal: AbortSignal): Promise<void>;
}

/** The message says what failed and where, and never contains a credential. */
export class BackupStoreError extends StrongroomError {
  readonly code = "external_error";
}
