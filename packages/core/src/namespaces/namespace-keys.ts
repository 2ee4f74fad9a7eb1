/**
 * Chooses the key for the rows of a namespace: that of the nearest namespace with a seal, at or above it. The stores of
 * tenants' data use this class in place of the barrier, so they cannot write such a row under the keyring alone.
 */
import {
  type Barrier,
  type BarrierView,
  type NamespaceKey,
  NamespaceSealedError,
  type Scope,
  type ViewOptions,
} from "@strongroom/barrier";
import { toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { type Namespace, type NamespaceSeal, type Owned, trashedOwner } from "../common/namespace.ts";
import { type BarrierViews, ROOT_NAMESPACE_ID } from "../common/system-scope.ts";
import { NamespaceNotFoundError } from "./errors.ts";
import type { NamespaceStore } from "./namespace-store.ts";
import type { SecretRef, VolatileSecrets } from "./volatile-secrets.ts";

/** The state says that the namespace is unsealed, but this worker does not have its key. */
class KeyMissingError extends NamespaceSealedError {
  readonly ref: SecretRef;

  constructor(ref: SecretRef) {
    super();
    this.ref = ref;
  }
}

export class NamespaceKeys implements BarrierViews {
  readonly listings: Barrier["listings"];
  readonly #barrier: Barrier;
  readonly #namespaces: NamespaceStore;
  readonly #secrets: VolatileSecrets;
  /** The keys that this worker has used, by the id of their secret. */
  readonly #keys = new Map<string, NamespaceKey>();

  constructor(barrier: Barrier, namespaces: NamespaceStore, secrets: VolatileSecrets) {
    this.listings = barrier.listings;
    this.#barrier = barrier;
    this.#namespaces = namespaces;
    this.#secrets = secrets;
  }

  /** Works like `Barrier.view`, with the key of the scope's namespace. Throws like `ofOwner`. */
  view(tx: Transaction, scope: Scope, options?: ViewOptions): BarrierView {
    const { namespaceId } = scope;
    const key = namespaceId === ROOT_NAMESPACE_ID ? undefined : this.ofOwner(tx, { namespaceId: toHex(namespaceId) });
    return this.#barrier.view(tx, scope, key === undefined ? options : { ...options, key });
  }

  /** Works like `view`, for a scope that does not name the namespace of its owner. */
  viewFor(tx: Transaction, scope: Scope, owner: Owned): BarrierView {
    return this.#barrier.view(tx, scope, { key: this.ofOwner(tx, owner) });
  }

  /** Works like `of`, for the namespace of an entry. Also throws `NamespaceNotFoundError`. */
  ofOwner(tx: Transaction, owner: Owned): NamespaceKey | undefined {
    if (owner.namespaceId === undefined) return undefined;
    const namespace = this.#namespaces.tree(tx, "read").ownerOf(owner) ?? trashedOwner(tx, owner);
    if (namespace === undefined) throw new NamespaceNotFoundError();
    return this.of(tx, namespace);
  }

  /** Undefined if only the keyring protects the namespace. Guards it. Throws `NamespaceSealedError` unless `isOpen`. */
  of(tx: Transaction, namespace: Namespace): NamespaceKey | undefined {
    this.#namespaces.guard(tx, namespace);
    return this.#nearestKey(tx, namespace);
  }

  /** True if this worker has the keys of all seals at and above the namespace. */
  isOpen({ parent, seal }: Namespace): boolean {
    if (seal !== undefined && this.#secrets.get(seal.keyId) === undefined) return false;
    return parent === undefined || this.isOpen(parent);
  }

  /** Fetches the key whose absence caused `error`. True if the failed work can run again. */
  async recover(error: unknown): Promise<boolean> {
    return error instanceof KeyMissingError && (await this.#secrets.fetch(error.ref)) === "held";
  }

  /** Wipes the keys whose secrets are gone. True if there were any. */
  prune(): boolean {
    const { size } = this.#keys;
    for (const [id, key] of this.#keys) {
      if (this.#secrets.get(id) !== undefined) continue;
      key.wipe();
      this.#keys.delete(id);
    }
    return this.#keys.size < size;
  }

  #nearestKey(tx: Transaction, { parent, seal }: Namespace): NamespaceKey | undefined {
    const inherited = parent && this.#nearestKey(tx, parent);
    return seal === undefined ? inherited : this.#key(tx, seal);
  }

  #key(tx: Transaction, { keyId }: NamespaceSeal): NamespaceKey {
    if (keyId === "") throw new NamespaceSealedError();
    return this.#keys.getOrInsertComputed(keyId, () => {
      const secret = this.#secrets.get(keyId);
      if (secret === undefined) throw new KeyMissingError({ id: keyId, index: tx.appliedIndex });
      return this.#barrier.namespaceKey(secret);
    });
  }
}
