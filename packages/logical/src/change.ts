/** The part of an engine's contract that lets clients watch its secrets. */
import type { JsonValue, RawJson } from "@strongroom/json";

/** `put`: a read returns a new value. `delete`: it no longer returns one. `metadata`: it returns the same as before. */
export type ChangeKind = "put" | "delete" | "metadata";

/** A change of one secret. Never contains its value. */
export interface SecretChange {
  readonly name: string;
  readonly kind: ChangeKind;
  /** The second part of Vault's event type, such as `data-write`. */
  readonly operation: string;
  /** The current and the oldest version after the change. Absent if the secret has no versions. */
  readonly version?: number;
  readonly oldestVersion?: number;
}

/** Declared by an engine that announces its changes. */
export interface Watchable {
  /** The first part of Vault's event type, such as `kv-v2`. */
  readonly family: string;
  /** A secret is read at this prefix and its name. Only tokens that may read that path learn of its changes. */
  readonly dataPrefix: string;
  /** The prefix of the endpoint that performs an operation, if it is not `dataPrefix`. */
  endpointPrefix?(operation: string): string;
  /** The value in the response to a read, if it is not all of `data`. */
  valueIn?(data: { readonly [key: string]: JsonValue } | RawJson): JsonValue | undefined;
}

/** Identifies one value of a secret. A secret has a `version` or a `digest`. */
export interface SecretVersion {
  readonly version?: number | undefined;
  /** The time at which the value was written. */
  readonly timeMs?: number | undefined;
  readonly username?: string | undefined;
  /** The result of `valueDigest`. No response contains it. */
  readonly digest?: string | undefined;
}
