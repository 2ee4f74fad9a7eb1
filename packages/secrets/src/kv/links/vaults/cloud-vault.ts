/** The calls that the secret stores of all clouds have in common. Each throws `LogicalError`, and as its session. */
import { type JobMemory, LogicalError } from "@strongroom/logical";

/** The most secrets that a listing may have below its prefix. */
export const MAX_SECRETS = 20_000;
const ENTRY_BYTES = 256;
/** The tag, or label, that names the writer of a secret. */
export const OWNER_TAG = "strongroom-link";

/** The run of a link, on whose behalf the calls are made. */
export interface Session {
  readonly signal: AbortSignal;
  /** Counts each response while it is read, and a listing until the run ends. */
  readonly memory: JobMemory;
  /** Is awaited right before each call is sent, and throws if the link may no longer make it. */
  admit(): Promise<unknown>;
}

export interface Listed {
  readonly name: string;
  /** Changes whenever the value does. Undefined if the listing cannot tell. */
  readonly stamp: string | undefined;
}

export interface SecretValue {
  readonly version: string;
  /** The stamp that a listing has for this value, if known. A read can lag behind the listing. */
  readonly stamp?: string;
  readonly bytes: Uint8Array;
}

export interface Described {
  /** The value of `OWNER_TAG`. */
  readonly owner: string | undefined;
  /** True for a secret of AWS that is scheduled for deletion. */
  readonly isDeleted?: boolean;
  /** The attributes that a new version of Azure must repeat. */
  readonly kept?: object;
}

export interface CloudVault {
  /** Returns all secrets whose names begin with `prefix`, or throws: never a part of them. */
  list(prefix: string, session: Session): Promise<readonly Listed[]>;
  /** Returns the current value. Undefined only if the service says that the secret is absent, deleted or disabled. */
  read(name: string, session: Session): Promise<SecretValue | undefined>;
  /** Returns undefined if there is no such secret. */
  describe(name: string, session: Session): Promise<Described | undefined>;
  /** Adds a version and returns its id. Without `existing`, the secret is created with `owner` as its tag. */
  write(name: string, change: SecretChange, session: Session): Promise<string>;
  /** Makes the current value unreadable, in a way that the service can undo. */
  retire(name: string, version: string, session: Session): Promise<void>;
}

export interface SecretChange {
  readonly bytes: Uint8Array;
  readonly owner: string;
  readonly existing: Described | undefined;
}

/** A failure of one secret or of the listing. The message holds no credential and no value. */
export class VaultError extends LogicalError {
  constructor(message: string) {
    super("external_error", message);
  }
}

/** Estimates the memory of an entry with these texts, including its place in arrays and maps. */
export function heapBytesOf(...texts: readonly (string | undefined)[]): number {
  return texts.reduce((bytes, text = "") => bytes + 2 * text.length, ENTRY_BYTES);
}
