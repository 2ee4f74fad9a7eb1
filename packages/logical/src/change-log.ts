/** What an engine reports of its writes to the log of changes. */

/** The names of the keys of a change. A list that is unknown is absent. */
export interface ChangedKeys {
  /** Those that the client has sent. They tell nothing of any value. */
  readonly sent?: readonly string[] | undefined;
  /** Those that were added, removed or given another value. Only a reader of the values may learn them. */
  readonly differing?: readonly string[] | undefined;
}

/** What a change has done to one secret. It has no value. */
export interface LoggedSecret extends ChangedKeys {
  readonly name: string;
  /** Such as `update`, `delete` or `move-in`. */
  readonly operation: string;
  /** Absent if the secret has no versions afterwards. */
  readonly versions?: LoggedVersions | undefined;
}

export interface LoggedVersions {
  /** The current version after the change, and the time of its creation. */
  readonly current: number;
  readonly createdMs: number;
  /** The version that a read returned before the change, or 0. Absent if no write can undo the change. */
  readonly before?: number | undefined;
}

/** Stores changes in the transaction of a mount's storage. */
export interface ChangeLog {
  /** False if a change of this secret alone would get no row, so that it need not be described. It reads no row. */
  wants(name: string): boolean;
  /** Returns what the client has asked for, if the present write is whole only because the server has added values that it may not read. */
  blindOperation(): "patch" | "revert" | undefined;
  /** Call it after the writes, and after a move is recorded. */
  add(secrets: readonly LoggedSecret[], by: ChangeAuthor): void;
}

interface ChangeAuthor {
  readonly client?: { readonly displayName: string; readonly entityId: string } | undefined;
  readonly nowMs: number;
}
