/**
 * A namespace, and its binding to a transaction. The stores of mounts, policies, identities, token roles and leases
 * work in the namespace of the transaction that they are given, so an endpoint cannot reach another tenant by
 * forgetting an argument (ADR 16).
 */
import type { Transaction } from "@strongroom/storage";

export interface Namespace {
  /** `root`, or eight hexadecimal digits that are never used again. */
  readonly id: string;
  /** The path from the root, with a trailing slash: `team/app/`. Empty for the root. */
  readonly path: string;
  readonly parent: Namespace | undefined;
  /** SHA-256 of the unlock key in hexadecimal digits; empty unless the namespace is locked. */
  readonly lockHash: string;
  /** True while it is being deleted. */
  readonly closing: boolean;
  /** True if it is being deleted without its key, so that its leases cannot be revoked. */
  readonly discarded?: true | undefined;
  /** Set if it lies in the trash, and so is not in the tree. Only `TrashedPlaces` makes such a one. */
  readonly isTrashed?: true | undefined;
  /** Set once it has returned from the trash: the applied index that the restore has read. Earlier tokens stay ended. */
  readonly restoredAt?: number | undefined;
  /** Undefined unless it was created with a seal of its own. */
  readonly seal?: NamespaceSeal | undefined;
}

export interface NamespaceSeal {
  /** The id under which workers hold the namespace's key in memory; empty while it is sealed. */
  readonly keyId: string;
  /** The log time at which the submitted key shares expire; 0 if there are none. */
  readonly sharesUntilMs: number;
}

export interface SealableNamespace extends Namespace {
  readonly seal: NamespaceSeal;
}

export const ROOT_NAMESPACE: Namespace = { id: "root", path: "", parent: undefined, lockHash: "", closing: false };

/** A stored entry that belongs to a namespace. */
export interface Owned {
  /** Missing in the root namespace. */
  readonly namespaceId?: string;
}

const bound = new WeakMap<Transaction, Namespace>();
const enteredTrash = new WeakMap<Transaction, Map<string, Namespace>>();

/** The root namespace, unless the transaction has entered another one. */
export function namespaceOf(tx: Transaction): Namespace {
  return bound.get(tx) ?? ROOT_NAMESPACE;
}

/** Binds the rest of the transaction to `namespace`, and returns the transaction. */
export function enterNamespace(tx: Transaction, namespace: Namespace): Transaction {
  if (namespace !== namespaceOf(tx)) bound.set(tx, namespace);
  if (namespace.isTrashed) enteredTrash.getOrInsertComputed(tx, () => new Map()).set(namespace.id, namespace);
  return tx;
}

/** Returns the namespace of an entry if it lies in the trash, and the transaction has entered it there. */
export function trashedOwner(tx: Transaction, entry: Owned): Namespace | undefined {
  return enteredTrash.get(tx)?.get(ownerId(entry));
}

/** Runs `body`, which must be synchronous, in another namespace. */
export function inNamespace<T>(tx: Transaction, namespace: Namespace, body: () => T): T {
  const before = namespaceOf(tx);
  enterNamespace(tx, namespace);
  try {
    return body();
  } finally {
    enterNamespace(tx, before);
  }
}

/** Works like `inNamespace`. Nothing else may use the transaction until `body` has settled. */
export async function inNamespaceAsync<T>(tx: Transaction, namespace: Namespace, body: () => Promise<T>): Promise<T> {
  const before = namespaceOf(tx);
  enterNamespace(tx, namespace);
  try {
    return await body();
  } finally {
    enterNamespace(tx, before);
  }
}

/** The id of the namespace that an entry belongs to. */
export function ownerId({ namespaceId }: Owned): string {
  return namespaceId ?? ROOT_NAMESPACE.id;
}

/** The members that assign an entry to a namespace. */
export function ownedBy({ id }: Pick<Namespace, "id">): Owned {
  return id === ROOT_NAMESPACE.id ? {} : { namespaceId: id };
}

/** The namespace of `entry`, if that is `namespace` itself or one of its ancestors. */
export function enclosingOwner(namespace: Namespace, entry: Owned): Namespace | undefined {
  const id = ownerId(entry);
  let at: Namespace | undefined = namespace;
  while (at !== undefined && at.id !== id) at = at.parent;
  return at;
}

/** True if `namespace` is `outer` or one of its descendants. */
export function isWithin(namespace: Namespace, outer: Namespace): boolean {
  return namespace.path.startsWith(outer.path);
}

/** The outermost locked one among the namespace and its ancestors. */
export function lockedBy(namespace: Namespace): Namespace | undefined {
  const above = namespace.parent && lockedBy(namespace.parent);
  return above ?? (namespace.lockHash === "" ? undefined : namespace);
}

export function isSealable(namespace: Namespace): namespace is SealableNamespace {
  return namespace.seal !== undefined;
}

/** True if the state records the namespace or one of its ancestors as sealed. */
export function isBehindSeal({ parent, seal }: Namespace): boolean {
  return seal?.keyId === "" || (parent !== undefined && isBehindSeal(parent));
}

/** The namespace directly below the root that is or contains `namespace`: its tenant. The root is its own. */
export function outermost(namespace: Namespace): Namespace {
  return namespace.parent?.parent === undefined ? namespace : outermost(namespace.parent);
}

export function isOpen(namespace: Namespace): boolean {
  return !namespace.closing && !isBehindSeal(namespace) && !lockedBy(namespace);
}
