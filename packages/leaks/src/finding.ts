/** The results of a scan. */

/** The place of a value in the cluster. */
export interface StoredSecret {
  /** The path with its mount, such as `secret/app/db`. */
  readonly path: string;
  /** The key in the secret, with dots for nested ones. */
  readonly key: string;
  /** The first version that has the value, so that writes of other keys do not change it; 0 in a mount without versions. */
  readonly version: number;
  /** True if a read of the secret returns the value today. */
  readonly current: boolean;
}

/** A file that is scanned. A `!` in a name leads into an archive. */
export interface Place {
  /** The name for the reader. */
  readonly file: string;
  /** The name from the top of its repository or of the scanned folder, which stays when that moves. */
  readonly portable: string;
  /** The commit that added the value. */
  readonly commit?: string | undefined;
  /** The top of the git checkout that the file is in. */
  readonly checkout?: string | undefined;
}

export interface Finding extends Place {
  /** The form of the value, such as `aws`, or `stored-secret`. */
  readonly rule: string;
  /** Counts from 1. */
  readonly line: number;
  readonly secret?: StoredSecret | undefined;
  /** Equal for equal values within one scan, and without a meaning outside of it. */
  readonly valueId: number;
}

/** Something that was not scanned. */
export interface Omission {
  readonly file: string;
  readonly reason: string;
  /** True if it should have been scanned, so that a scan without findings is not clean. */
  readonly isError: boolean;
}
