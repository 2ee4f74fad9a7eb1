/** The directory of the streams as an interface, for the real file system and for one in memory that can fail. */
import type { Cancel } from "@strongroom/runtime";
import type { DiskLevel } from "@strongroom/storage";

export interface AuditFile {
  /** Appends all of `bytes` by one write. Throws if the disk accepted less; part of it may then be in the file. */
  append(bytes: Uint8Array): void;
  /** Cuts the file to its first `bytes` bytes. */
  truncate(bytes: number): void;
  /** Resolves when everything appended before the call would survive a power failure, the file's name excepted. */
  sync(): Promise<void>;
  /** `sync`, blocking the caller's thread. */
  syncBlocking(): void;
  /** Not to be called while a `sync` runs. */
  close(): void;
}

export interface FileStat {
  /** The size of the content. */
  readonly bytes: number;
  /** The size on the disk, for a segment that is compressed. */
  readonly compressedBytes?: number;
  /** The time of the last write. A program can set it. */
  readonly changedMs: number;
  /** The time of the last change of any kind, which only the system sets. */
  readonly inodeChangedMs: number;
}

export interface AuditDisk {
  /** File names in no particular order. A compressed segment has its plain name, in all methods. */
  list(): readonly string[];
  /** The same off the caller's thread: listing a directory whose files are being renamed may take long. */
  listAside(): Promise<readonly string[]>;
  /** Creates a file for its owner only. Throws with `code` `EEXIST` if the name is taken. */
  create(name: string): AuditFile;
  /** Resolves when the names of all files made before the call would survive a power failure. */
  syncNames(): Promise<void>;
  /** Opens an existing file for appending. A compressed segment cannot be opened. */
  open(name: string): AuditFile;
  /** Undefined if there is no such file. */
  stat(name: string): FileStat | undefined;
  /** Measures the free space. Throws the disk's error. */
  level(): DiskLevel;
  /** Reads at most `length` bytes from `position`, fewer at the file's end. The result may be a view of `buffer`, and must not be changed. */
  read(name: string, position: number, length: number, buffer?: Buffer): Uint8Array;
  /** Calls `onChange` once, at the next write of any thread. Returns undefined if the caller has to poll instead. */
  onNextChange(onChange: () => void): Cancel | undefined;
  /**
   * Removing an absent file is no error. With `aside` the name goes at once, and the space is freed off the caller's
   * thread, which takes long for a large file.
   */
  remove(name: string, options?: { readonly aside?: boolean }): void;
  /**
   * Makes `bytes` the whole content of `name`, or leaves the file unchanged. Runs off the caller's thread, because a
   * rename may take a tenth of a second under load. Do not call it twice at once for one name.
   */
  replace(name: string, bytes: Uint8Array): Promise<void>;
}
