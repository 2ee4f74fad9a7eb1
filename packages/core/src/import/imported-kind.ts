/** The contract between the ledger and each kind of thing that a complete move brings. */
import type { Barrier } from "@strongroom/barrier";
import { refused } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { Identities } from "../identity/identities.ts";
import type { Leases } from "../lease/leases.ts";
import type { Mount } from "../mounts/mount-table.ts";
import { findMount, type Mounts } from "../mounts/mounts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { PasswordPolicyStore } from "../policies/password-policy-store.ts";
import type { LeaseQuotas } from "../quotas/lease-quotas.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import type { TokenServices } from "../token/token-services.ts";

export interface ImportServices {
  readonly dependencies: {
    readonly barrier: Barrier;
    readonly entropy: Entropy;
    readonly store: { presentMs(): number };
  };
  readonly identities: Identities;
  readonly leaseQuotas: LeaseQuotas;
  readonly leases: Leases;
  readonly mounts: Mounts;
  readonly namespaceKeys: NamespaceKeys;
  readonly namespaces: NamespaceStore;
  readonly passwordPolicies: PasswordPolicyStore;
  readonly tokens: TokenServices;
}

/** The transaction is bound to the namespace of the thing. */
export interface ImportScope {
  readonly services: ImportServices;
  readonly tx: Transaction;
  /** The ID of the move. */
  readonly move: string;
  readonly nowMs: number;
  /** True if the source wins over what happens here. In a merge, what has ended or was renewed here stays so. */
  readonly isRehearsal: boolean;
  /** Finds a token by its name in the ledger. Returns undefined if it stays ended. Throws `LogicalError` if it is not here. */
  token(name: string): ImportedToken | undefined;
}

export interface ImportedToken {
  readonly hash: Uint8Array;
  readonly entry: TokenEntry;
}

/** `here`: it is as it was brought. `changed`: its rows are here, but must be written again. */
export type Presence = "here" | "changed" | "absent";

/** `Place` is plain JSON without a secret, by which the ledger finds the thing again. */
export interface ImportedKind<Item, Place> {
  /** It stays when the move is abandoned. */
  readonly outlastsImport?: true;
  /** It is deleted with its namespace. */
  readonly endsWithNamespace?: true;
  presence(scope: ImportScope, place: Place): Presence;
  /** True if it was revoked, destroyed or deleted here. A kind without it can always come again. */
  hasEnded?(scope: ImportScope, place: Place): boolean;
  /**
   * Writes the thing, or updates the one at `earlier`. Returns undefined if it must count as ended here. Throws
   * `LogicalError` before any write.
   */
  put(scope: ImportScope, item: Item, earlier: Place | undefined): Place | undefined;
  /** Takes it away without any effect outside. It may be gone already. */
  remove(scope: ImportScope, place: Place): void;
  /** Runs after the cut-over, also in a sealed namespace. */
  wake?(scope: ImportScope, place: Place): void;
}

/** Throws `LogicalError` unless a mount serves the path. */
export function mountOf({ services, tx }: ImportScope, path: string): Mount {
  const mount = findMount(services.mounts.table(tx, "read"), path);
  if (mount === undefined) throw refused("its mount is not here");
  services.mounts.guard(tx, mount.entry.uuid);
  return mount;
}

/** Returns undefined if the mount was disabled. */
export function enabledMount({ services: { mounts }, tx }: ImportScope, uuid: string): Mount | undefined {
  return mounts.isEnabled(tx, uuid) ? mounts.table(tx, "read").byUuid.get(uuid) : undefined;
}
