/**
 * Epochs are empty rows that stand for settings which requests take from caches (ADR 23). A change raises the epochs of
 * what it changes, in its own command. A write guards the epochs of what it depends on, so it never commits under
 * outdated settings, and changes of other settings do not affect it.
 *
 * The cluster's epoch stands for everything, and is guarded together with every other one.
 */
import { latin1, NO_BYTES } from "@strongroom/runtime";
import { EPOCH_KEY, type Guard, type Invalidation, KEY_KIND, mapKey, type Transaction } from "@strongroom/storage";
import { type Namespace, ROOT_NAMESPACE } from "./namespace.ts";
import { StateCache } from "./state-cache.ts";

/** The `mapKey` of an epoch's row. */
export type Epoch = string & { readonly brand: "epoch" };

/** The second byte of the key (docs/formats/storage.md). */
const TOPIC = {
  namespaces: 1,
  namespace: 2,
  mounts: 3,
  mountTable: 4,
  mount: 5,
  policies: 6,
  policy: 7,
  groups: 8,
  leaseQuotas: 9,
  shares: 10,
} as const;

/** Stands for the keyring, the audit devices and the recording of all mounts, on which every write depends. */
export const CLUSTER_EPOCH = mapKey(EPOCH_KEY) as Epoch;
/** Stands for all namespaces. */
export const NAMESPACES_EPOCH: Epoch = epoch(TOPIC.namespaces, 0);
/** Stands for the mounts of all namespaces. */
export const MOUNTS_EPOCH: Epoch = epoch(TOPIC.mounts, 0);
export const LEASE_QUOTAS_EPOCH: Epoch = epoch(TOPIC.leaseQuotas, 0);

/** A change of more epochs raises the cluster's instead, so that its command stays small. */
const MAX_RAISED = 1024;
const CACHED_EPOCHS = 16_384;

/** Stands for the existence, the lock and the seal of a namespace. The root namespace has none of them. */
export function namespaceEpoch(namespaceId: string): Epoch {
  return epoch(TOPIC.namespace, slotOf(namespaceId));
}

/** The epochs of a namespace and of those above it. */
export function lineageEpochs({ id, parent }: Namespace): Epoch[] {
  return parent === undefined ? [] : [...lineageEpochs(parent), namespaceEpoch(id)];
}

/** Stands for all mounts of a namespace, and for the paths that its children take. */
export function mountTableEpoch(namespaceId: string): Epoch {
  return epoch(TOPIC.mountTable, slotOf(namespaceId));
}

/** Stands for the existence, the path, the settings and the recording of a mount. */
export function mountEpoch(uuid: string): Epoch {
  return epoch(TOPIC.mount, slotOf(uuid));
}

/** Stands for all policies of a namespace. */
export function policiesEpoch(namespaceId: string): Epoch {
  return epoch(TOPIC.policies, slotOf(namespaceId));
}

/** Stands for the text or the absence of a policy. Its storage key ends in a keyed hash, which a client cannot choose. */
export function policyEpoch(storageKey: Uint8Array): Epoch {
  return epoch(TOPIC.policy, ((storageKey.at(-2) ?? 0) << 8) | (storageKey.at(-1) ?? 0));
}

/** Stands for all identity groups of a namespace. */
export function groupsEpoch(namespaceId: string): Epoch {
  return epoch(TOPIC.groups, slotOf(namespaceId));
}

/** Stands for all shares of a namespace. */
export function sharesEpoch(namespaceId: string): Epoch {
  return epoch(TOPIC.shares, slotOf(namespaceId));
}

/** Makes every write fail that guards one of `epochs` and has not seen this transaction. */
export function raiseEpochs(tx: Transaction, epochs: readonly Epoch[]): void {
  const raised = epochs.length <= MAX_RAISED ? epochs : [CLUSTER_EPOCH];
  for (const each of raised) tx.put(latin1(each), 0, NO_BYTES);
}

/** True if the settings that `epoch` stands for have changed, or may have. */
export function changesEpoch(event: Invalidation, epoch: Epoch): boolean {
  if (event.type === "all") return true;
  return event.keys.some((key) => key[0] === KEY_KIND.epoch && (key.length === 1 || mapKey(key) === epoch));
}

/** Says when a cached value was read, and what it depends on. */
export interface Stamp {
  readonly epochs: readonly Epoch[];
  /** The highest applied index at which the value is known to be current. */
  currentAt: number;
}

/** Caches the revisions of epochs, so that a guard reads no row. Its owner reports every change of the store. */
export class Epochs {
  readonly #guards = new StateCache<Guard>("row", CACHED_EPOCHS);
  /** The log index of the last change of any epoch. */
  #changedAt = 0;

  /** Makes the transaction fail at its commit if `epoch` or the cluster's was raised after its snapshot. */
  guard(tx: Transaction, epoch: Epoch): void {
    if (tx.readOnly || tx.hasGuard(epoch)) return;
    if (!tx.hasGuard(CLUSTER_EPOCH)) tx.addGuard(CLUSTER_EPOCH, this.#guardOf(tx, CLUSTER_EPOCH));
    tx.addGuard(epoch, this.#guardOf(tx, epoch));
  }

  /** True if the stamped value is current in the transaction's snapshot, which must not be older than the value. */
  isCurrent(tx: Transaction, stamp: Stamp): boolean {
    if (Math.min(this.#changedAt, tx.appliedIndex) <= stamp.currentAt) return true;
    const wasRaised = (each: Epoch): boolean => {
      const guard = this.#guardOf(tx, each);
      return "revision" in guard && guard.revision.index > stamp.currentAt;
    };
    if (wasRaised(CLUSTER_EPOCH) || stamp.epochs.some(wasRaised)) return false;
    stamp.currentAt = tx.appliedIndex;
    return true;
  }

  onInvalidation(event: Invalidation): void {
    if (event.type === "all") this.#guards.clear(event.index);
    else {
      let changes = false;
      for (const key of event.keys) {
        if (key[0] !== KEY_KIND.epoch) continue;
        this.#guards.invalidate(key, event.index);
        changes = true;
      }
      if (!changes) return;
    }
    this.#changedAt = Math.max(this.#changedAt, event.index);
  }

  #guardOf(tx: Transaction, epoch: Epoch): Guard {
    let guard = this.#guards.get(tx, epoch);
    if (guard === undefined) {
      guard = tx.guardFor(latin1(epoch));
      this.#guards.fill(epoch, tx.committed(), guard);
    }
    return guard;
  }
}

/**
 * A topic has 65,536 slots. An epoch's row is never deleted, since a lagging node may have guarded its absence, so the
 * slots bound the number of rows. Settings that share a slot cost each other an attempt when they change.
 */
function epoch(topic: number, slot: number): Epoch {
  return String.fromCharCode(KEY_KIND.epoch, topic, slot >> 8, slot & 0xff) as Epoch;
}

/** The first two bytes of a namespace's id or a mount's UUID, which are evenly spread. */
function slotOf(id: string): number {
  return id === ROOT_NAMESPACE.id ? 0 : Number.parseInt(id.slice(0, 4), 16);
}
