/** The scopes of the rows that core itself keeps, and those of mounts. */
import type { Barrier, Scope } from "@strongroom/barrier";
import { fromHex } from "@strongroom/runtime";
import { type Namespace, type Owned, ownedBy } from "./namespace.ts";

/** The root namespace in storage keys. */
export const ROOT_NAMESPACE_ID: Uint8Array = new Uint8Array(4);

/** The settings of the cluster and of the root namespace. */
export const SYSTEM_SCOPE: Scope = { namespaceId: ROOT_NAMESPACE_ID, mountId: new Uint8Array(16) };

/** The identity store. Its mount cannot be moved or disabled. */
export const IDENTITY_MOUNT_UUID = "00000000-0000-0000-0000-000000000003";

const SEAL_UUID = "00000000-0000-0000-0000-000000000004";

/** The part of the barrier for stores of tenants' data. `NamespaceKeys` implements it with the key of each scope. */
export type BarrierViews = Pick<Barrier, "view" | "listings">;

interface NamespaceScopes {
  /** Policies, token roles and other settings. */
  readonly system: Scope;
  readonly identity: Scope;
}

/** Scopes are cached, since each new object hashes its names again. */
const scopes = new WeakMap<Namespace, NamespaceScopes>();

/** The scopes of the rows that core itself keeps for a namespace. */
export function scopesOf(namespace: Namespace): NamespaceScopes {
  return scopes.getOrInsertComputed(namespace, () => {
    const owner = ownedBy(namespace);
    const identity = scopeOf({ ...owner, uuid: IDENTITY_MOUNT_UUID });
    return { system: { ...SYSTEM_SCOPE, namespaceId: identity.namespaceId }, identity };
  });
}

/** The scope with the rows of a namespace's own seal. */
export function sealScopeOf(namespace: Namespace): Scope {
  return scopeOf({ ...ownedBy(namespace), uuid: SEAL_UUID });
}

/** The scope with the rows of a mount. */
export function scopeOf({ namespaceId, uuid }: Owned & { readonly uuid: string }): Scope {
  return {
    namespaceId: namespaceId === undefined ? ROOT_NAMESPACE_ID : fromHex(namespaceId),
    mountId: fromHex(uuid.replaceAll("-", "")),
  };
}
