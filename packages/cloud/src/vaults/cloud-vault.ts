/** The calls that the secret stores of all clouds have in common. Each throws `VaultError`. */
import { LogicalError } from "@strongroom/logical";

/** The most secrets that a listing may have below its prefix. */
export const MAX_SECRETS = 20_000;
/** The tag, or label, that names the writer of a secret. */
export const OWNER_TAG = "strongroom-link";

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
  list(prefix: string, signal: AbortSignal): Promise<readonly Listed[]>;
  /** Returns the current value. Undefined only if the service says that the secret is absent, deleted or disabled. */
  read(name: string, signal: AbortSignal): Promise<SecretValue | undefined>;
  /** Returns undefined if there is no such secret. */
  describe(name: string, signal: AbortSignal): Promise<Described | undefined>;
  /** Adds a version and returns its id. Without `existing`, the secret is created with `owner` as its tag. */
  write(name: string, change: SecretChange, signal: AbortSignal): Promise<string>;
  /** Makes the current value unreadable, in a way that the service can undo. */
  retire(name: string, version: string, signal: AbortSignal): Promise<void>;
}

export interface SecretChange {
  readonly bytes: Uint8Array;
  readonly owner: string;
  readonly existing: Described | undefined;
}

/** The message holds no credential and no value. */
export class VaultError extends LogicalError {
  /** `secret`: calls about other secrets may work. `vault`: they would fail too. */
  readonly scope: "secret" | "vault";

  constructor(scope: VaultError["scope"], message: string) {
    super("external_error", message);
    this.scope = scope;
  }
}
