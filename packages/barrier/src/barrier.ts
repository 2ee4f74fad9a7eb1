/**
 * The barrier encrypts every name and value that passes to storage; without the keyring nothing is readable. Each
 * thread has one `Barrier`, all over the same `SharedKeys`: unsealing one unseals all, and sealing one seals all.
 */

import { assert, type Clock, type Entropy, type Logger, present, SecretBytes } from "@strongroom/runtime";
import { CLUSTER_KEY, KEYRING_KEY, type Mutation, type Row, type Transaction } from "@strongroom/storage";
import { BarrierView, type ViewCaches, type WriteWatcher } from "./barrier-view.ts";
import { encodeClusterRecord } from "./cluster-record.ts";
import { SharedCommandAuthenticator, type SignedMac } from "./command-authenticator.ts";
import { SealedError } from "./errors.ts";
import { answeredList } from "./fences.ts";
import { openHiddenName, openHiddenValue } from "./hidden-row.ts";
import { createKeyWrap, type KeyWrap } from "./key-wrap.ts";
import { type ClusterCa, createKeyring, ID_BYTES, KEY_BYTES, type KeyringState, rotateKeyring } from "./keyring.ts";
import { unwrapKeyring, wipeKeyring, wrapKeyring } from "./keyring-record.ts";
import { ListingCache, type ListingLimits } from "./listing-cache.ts";
import { NameHasher, type Scope } from "./names.ts";
import { NamespaceKey } from "./namespace-key.ts";
import { openRowValue, SealedRows, sealRowValue } from "./sealed-rows.ts";
import { Sealer } from "./sealer.ts";
import { selfTest } from "./self-test.ts";
import { MAX_KEYS, type SharedKeys } from "./shared-keys.ts";

export interface BarrierOptions {
  /** The maximum number of children that one LIST reads. */
  readonly maxListEntries?: number;
  readonly listings?: ListingLimits;
}

export interface ViewOptions extends ViewCaches {
  /** The key for the rows of a namespace with a seal of its own. */
  readonly key?: NamespaceKey | undefined;
  readonly onWrite?: WriteWatcher | undefined;
}

export interface InitializedBarrier {
  readonly barrierId: Uint8Array;
  readonly clusterId: Uint8Array;
  /** The root key, to be wrapped in the seal record. The caller wipes it. */
  readonly rootKey: SecretBytes;
  readonly keyringRecord: Uint8Array;
  readonly clusterRecord: Uint8Array;
  /** The puts of the keyring and cluster records. The caller adds the seal record's, guarded by its absence. */
  readonly mutations: readonly Mutation[];
}

const DEFAULT_MAX_LIST_ENTRIES = 100_000;
const NO_CACHES: ViewCaches = {};

export class Barrier {
  readonly #keys: SharedKeys;
  readonly #wrap: KeyWrap;
  readonly #entropy: Entropy;
  readonly #logger: Logger;
  readonly #sealer: Sealer;
  readonly #names: NameHasher;
  readonly #authenticator: SharedCommandAuthenticator;
  readonly #maxListEntries: number;
  /**
   * The cache of listings for views of callers that report every change of the store to it. Emptied when the barrier is
   * sealed.
   */
  readonly listings: ListingCache;
  /** The generation of the shared keys when this thread's caches were last cleared. */
  #generation: number;

  constructor(
    options: BarrierOptions,
    parts: { readonly keys: SharedKeys; readonly entropy: Entropy; readonly logger: Logger },
  ) {
    selfTest();
    this.#keys = parts.keys;
    this.#entropy = parts.entropy;
    this.#logger = parts.logger;
    this.#wrap = createKeyWrap({ entropy: parts.entropy });
    const sealer = new Sealer({ keys: parts.keys, entropy: parts.entropy });
    this.#sealer = sealer;
    this.#names = new NameHasher((message) => sealer.nameMac(message));
    this.#authenticator = new SharedCommandAuthenticator(parts.keys);
    this.#maxListEntries = options.maxListEntries ?? DEFAULT_MAX_LIST_ENTRIES;
    this.listings = new ListingCache(options.listings);
    this.#generation = parts.keys.generation();
  }

  /**
   * Creates a new barrier's ids, keys and records from `entropy` alone, without opening or storing anything. A caller
   * whose CA certificate names the cluster id provides it; otherwise it is random. To encrypt the rows that init itself
   * writes, open a `Barrier` over separate `SharedKeys` with the result. The caller wipes the CA's key.
   */
  static initialize(parts: {
    readonly clusterId?: Uint8Array;
    readonly clusterName: string;
    readonly clusterCa: ClusterCa;
    readonly entropy: Entropy;
    readonly clock: Clock;
  }): InitializedBarrier {
    selfTest();
    const { clusterName, clusterCa, entropy, clock } = parts;
    const clusterId = parts.clusterId ?? entropy.bytes(ID_BYTES);
    assert(clusterId.length === ID_BYTES, "a cluster id has 16 bytes");
    const nowMs = clock.wallMs();
    const barrierId = entropy.bytes(ID_BYTES);
    const rootKey = entropy.bytes(KEY_BYTES);
    const keyring = createKeyring({ barrierId, clusterCa, nowMs, entropy });
    const keyringRecord = wrapKeyring(createKeyWrap({ entropy }), rootKey, keyring);
    // The CA's key belongs to the caller; the rest was created here.
    wipeKeyring({
      ...keyring,
      clusterCa: { privateKeyPkcs8: new Uint8Array(0), certificateDer: clusterCa.certificateDer },
    });
    const clusterRecord = encodeClusterRecord({ clusterId, createdMs: nowMs, name: clusterName });
    const mutations: Mutation[] = [
      { kind: "put", key: KEYRING_KEY, term: 0, value: keyringRecord },
      { kind: "put", key: CLUSTER_KEY, term: 0, value: clusterRecord },
    ];
    return { barrierId, clusterId, rootKey: new SecretBytes(rootKey), keyringRecord, clusterRecord, mutations };
  }

  get sealed(): boolean {
    return !this.#keys.isOpen();
  }

  /**
   * Decrypts the keyring and publishes its keys to all threads. Repeated after a change of the root key. The caller
   * wipes `rootKey`. Throws `IntegrityError` if the key, the barrier id (from the seal record) and the record do not
   * belong together, without revealing which is wrong, or if the record is older than the published one.
   */
  open(parts: { rootKey: Uint8Array; barrierId: Uint8Array; clusterId: Uint8Array; keyringRecord: Uint8Array }): void {
    const { rootKey, barrierId, clusterId, keyringRecord } = parts;
    assert(rootKey.length === KEY_BYTES && clusterId.length === ID_BYTES, "keys have 32 bytes, ids 16");
    const keyring = unwrapKeyring(this.#wrap, rootKey, barrierId, keyringRecord);
    const before = this.sealed ? 0 : this.#keys.activeTerm();
    try {
      this.#keys.publish({ rootKey, clusterId, keyring });
    } finally {
      wipeKeyring(keyring);
    }
    const term = keyring.activeTerm;
    if (before === 0) this.#logger.info("the barrier is unsealed", { term });
    else if (before !== term) this.#logger.info("the keyring was rotated", { term });
  }

  /**
   * Decrypts a keyring record that a log entry has just changed: with this node's root key or, after a rekey, with the
   * new one. Otherwise as `open`.
   */
  refresh(keyringRecord: Uint8Array, newRootKey?: Uint8Array): void {
    using rootKey = this.rootKey();
    this.open({
      rootKey: newRootKey ?? rootKey.expose(),
      barrierId: this.#keys.barrierId(),
      clusterId: this.#keys.clusterId(),
      keyringRecord,
    });
  }

  /** Zeroes the shared keys, for all threads at once, and forgets everything that this thread derived. */
  seal(): void {
    const wasOpen = !this.sealed;
    this.#keys.wipe();
    this.#freshen();
    if (wasOpen) this.#logger.info("the barrier is sealed");
  }

  /** The rows of one mount by their clear names, in one transaction. */
  view(
    tx: Transaction,
    scope: Scope,
    { decodedRows, storedRows, listings, key, onWrite }: ViewOptions = NO_CACHES,
  ): BarrierView {
    this.#freshen();
    return new BarrierView({
      tx,
      scope,
      sealer: key?.sealer ?? this.#sealer,
      names: key?.names ?? this.#names,
      activeTerm: () => this.#activeTerm(),
      maxListEntries: this.#maxListEntries,
      decodedRows,
      storedRows,
      listings,
      onWrite,
    });
  }

  /** Prepares the 32 bytes of a namespace's key for use. The caller wipes both. */
  namespaceKey(key: Uint8Array): NamespaceKey {
    assert(key.length === KEY_BYTES, "keys have 32 bytes");
    return new NamespaceKey(key, { keys: this.#keys, entropy: this.#entropy });
  }

  /** Encrypted rows at keys that are fixed or already hashed. `purpose` is part of their associated data. */
  rows(tx: Transaction, purpose: string): SealedRows {
    this.#freshen();
    return new SealedRows({ tx, sealer: this.#sealer, activeTerm: () => this.#activeTerm(), purpose });
  }

  /** Declares that the listings of `tx` are part of the response, and that its later writes do not depend on them. */
  answeredList(tx: Transaction): void {
    answeredList(tx);
  }

  /** The term and value of a row that `rows(tx, purpose)` can read at `storageKey`. */
  sealValue(
    storageKey: Uint8Array,
    purpose: string,
    plaintext: Uint8Array,
    key?: NamespaceKey,
  ): { term: number; value: Uint8Array } {
    this.#freshen();
    const term = this.#activeTerm();
    return { term, value: sealRowValue(key?.sealer ?? this.#sealer, { term, storageKey, purpose, plaintext }) };
  }

  /** Decrypts the value of a row. Throws `IntegrityError` if it fails authentication. */
  openValue(storageKey: Uint8Array, purpose: string, row: Pick<Row, "term" | "value">, key?: NamespaceKey): Uint8Array {
    this.#freshen();
    return openRowValue(key?.sealer ?? this.#sealer, storageKey, purpose, row);
  }

  /** Decrypts the name and the value of a mount's row. Throws `IntegrityError` if either fails authentication. */
  openNamed(storageKey: Uint8Array, row: Row): { readonly path: string; readonly value: Uint8Array } {
    this.#freshen();
    const path = openHiddenName(this.#sealer, storageKey, row);
    return { path, value: openHiddenValue(this.#sealer, storageKey, path, row) };
  }

  /**
   * HMAC-SHA-256 under the token key, 32 bytes: the key under which a token, accessor, secret id or wrapping id is
   * stored.
   */
  hashTokenId(id: Uint8Array): Uint8Array {
    return this.#sealer.tokenMac(id);
  }

  /** `message` is the complete command. Key id and cluster id are added here. Throws `SealedError`. */
  signCommand(message: Uint8Array): SignedMac {
    return this.#authenticator.sign(message);
  }

  /** `message` is the content of a snapshot's trailer. Throws `SealedError`. */
  signSnapshot(message: Uint8Array, keyId?: number): SignedMac {
    return this.#authenticator.sign(message, "snapshot", keyId);
  }

  /** Signs snapshots with the key that is active now. A snapshot's own keyring lacks the keys of later rotations. */
  snapshotSigner(): { sign(message: Uint8Array): SignedMac } {
    const keyId = this.#read(() => this.#keys.activeMacKeyId());
    return { sign: (message) => this.signSnapshot(message, keyId) };
  }

  /**
   * The keyring row with a new data key and a new MAC key. Commit it guarded by the revision of the row
   * `keyringRecord`. The keys are in use only once the row was applied and passed to `refresh`. Throws
   * `KeyringFullError`.
   */
  rotate(parts: { keyringRecord: Uint8Array; nowMs: number }): Uint8Array {
    return this.#changed(parts.keyringRecord, this.#rotation(parts.nowMs));
  }

  /**
   * Works like `rotate`, but wraps the keyring under `newRootKey`, which the caller keeps. The old root key opens
   * neither this row nor anything encrypted from it on. Call `refresh` with the new root key.
   */
  rekey(parts: { keyringRecord: Uint8Array; newRootKey: Uint8Array; nowMs: number }): Uint8Array {
    assert(parts.newRootKey.length === KEY_BYTES, "keys have 32 bytes");
    return this.#changed(parts.keyringRecord, this.#rotation(parts.nowMs), parts.newRootKey);
  }

  /**
   * The keyring row with another cluster CA, whose key the caller wipes. Commit and refresh it as after `rotate`. Nodes
   * certified by the old CA are no longer accepted.
   */
  renewClusterCa(parts: { keyringRecord: Uint8Array; clusterCa: ClusterCa }): Uint8Array {
    return this.#changed(parts.keyringRecord, (keyring) => ({ ...keyring, clusterCa: parts.clusterCa }));
  }

  /** The newest data key's term and its wall-clock time of creation in milliseconds. Throws `IntegrityError`. */
  keyInfo(keyringRecord: Uint8Array): { readonly term: number; readonly installedMs: number } {
    const { dataKeys } = this.#withoutSecrets(keyringRecord);
    const { term, installedMs } = present(dataKeys.at(-1), "a keyring has a key");
    return { term, installedMs };
  }

  /** The cluster CA's certificate in a keyring row, which may be newer than the keys in use. Throws `IntegrityError`. */
  clusterCaCertificateOf(keyringRecord: Uint8Array): Uint8Array {
    return this.#withoutSecrets(keyringRecord).clusterCa.certificateDer;
  }

  /** Returns the root key, for unsealing other members. The caller wipes it. */
  rootKey(): SecretBytes {
    return new SecretBytes(this.#read(() => this.#keys.rootKey()));
  }

  /** The key for the HMACs of the audit stream. The caller wipes it. */
  auditKey(): SecretBytes {
    return new SecretBytes(this.#read(() => this.#keys.auditKey()));
  }

  /** The Ed25519 private key (32 bytes, RFC 8032) that signs for the cluster. The caller wipes it. */
  clusterSigningSeed(): SecretBytes {
    return new SecretBytes(this.#read(() => this.#keys.clusterSigningSeed()));
  }

  /** Signs the certificates of nodes. The caller wipes the key. */
  clusterCa(): { privateKeyPkcs8: SecretBytes; certificateDer: Uint8Array } {
    const privateKeyPkcs8 = new SecretBytes(this.#read(() => this.#keys.clusterCaPrivateKey()));
    return { privateKeyPkcs8, certificateDer: this.#read(() => this.#keys.clusterCaCertificate()) };
  }

  get barrierId(): Uint8Array {
    return this.#read(() => this.#keys.barrierId());
  }

  get clusterId(): Uint8Array {
    return this.#read(() => this.#keys.clusterId());
  }

  #rotation(nowMs: number): (keyring: KeyringState) => KeyringState {
    return (keyring) => rotateKeyring(keyring, { maxKeys: MAX_KEYS, nowMs, entropy: this.#entropy });
  }

  /** The record after `change`, whose result shares the bytes of the old keys. */
  /** The content of a keyring row, with its keys zeroed. */
  #withoutSecrets(keyringRecord: Uint8Array): KeyringState {
    using rootKey = this.rootKey();
    const keyring = unwrapKeyring(this.#wrap, rootKey.expose(), this.barrierId, keyringRecord);
    wipeKeyring(keyring);
    return keyring;
  }

  #changed(
    keyringRecord: Uint8Array,
    change: (keyring: KeyringState) => KeyringState,
    newRootKey?: Uint8Array,
  ): Uint8Array {
    const { barrierId } = this;
    const rootKey = this.rootKey();
    let old: KeyringState | undefined;
    let changed: KeyringState | undefined;
    try {
      old = unwrapKeyring(this.#wrap, rootKey.expose(), barrierId, keyringRecord);
      changed = change(old);
      return wrapKeyring(this.#wrap, newRootKey ?? rootKey.expose(), changed);
    } finally {
      for (const { key } of [...(changed?.dataKeys ?? []), ...(changed?.macKeys ?? [])]) key.fill(0);
      if (old !== undefined) wipeKeyring(old);
      rootKey.wipe();
    }
  }

  #activeTerm(): number {
    return this.#read(() => this.#keys.activeTerm());
  }

  #read<T>(from: () => T): T {
    const state = this.#keys.state();
    if ((state & 1) === 0) throw new SealedError();
    const value = from();
    this.#keys.assertUnchanged(state);
    return value;
  }

  /** Another thread may have sealed and unsealed the barrier since this thread last checked. */
  #freshen(): void {
    const generation = this.#keys.generation();
    if (generation === this.#generation) return;
    this.#generation = generation;
    this.#sealer.clear();
    this.#names.clear();
    this.listings.clear();
  }
}
