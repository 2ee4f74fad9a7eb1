/** Creates, opens and closes the seals of namespaces. A seal has the record and the shares of a cluster's Shamir seal. */
import { type BarrierView, createKeyWrap } from "@strongroom/barrier";
import { type Entropy, present, SecretBytes } from "@strongroom/runtime";
import { createSeal, decodeSealRecord, type NewSeal, type SealConfig, type SealRecord } from "@strongroom/seal";
import type { Transaction } from "@strongroom/storage";
import {
  isSealable,
  type Namespace,
  type NamespaceSeal,
  ownedBy,
  type SealableNamespace,
} from "../common/namespace.ts";
import { sealScopeOf } from "../common/system-scope.ts";
import { NamespaceNotFoundError } from "./errors.ts";
import type { NamespaceKeys } from "./namespace-keys.ts";
import type { NamespaceStore } from "./namespace-store.ts";
import { NO_SHARES, type ShareCollection, type ShareProgress, type SubmittedShare } from "./share-collection.ts";
import type { VolatileSecrets } from "./volatile-secrets.ts";

const RECORD_PATH = "record";
const KEY_BYTES = 32;
const SEAL_ID_BYTES = 16;
const PURPOSE = "unseal";
export const SEALED: NamespaceSeal = { keyId: "", sharesUntilMs: 0 };

export interface NamespaceSealStatus extends ShareProgress {
  readonly sealed: boolean;
  readonly config: SealConfig;
}

export interface NamespaceSealsParts {
  readonly namespaces: NamespaceStore;
  readonly keys: NamespaceKeys;
  readonly secrets: VolatileSecrets;
  readonly collection: ShareCollection;
  readonly entropy: Entropy;
}

export class NamespaceSeals {
  readonly #parts: NamespaceSealsParts;

  constructor(parts: NamespaceSealsParts) {
    this.#parts = parts;
  }

  /** Gives a new namespace a seal, and leaves it sealed. The caller wipes the shares. Throws `SealConfigError`. */
  async create(tx: Transaction, namespace: Namespace, config: SealConfig): Promise<readonly SecretBytes[]> {
    const { namespaces, entropy } = this.#parts;
    const { record, shares } = await this.split(new SecretBytes(entropy.bytes(KEY_BYTES)), config);
    this.putRecord(tx, namespace, record);
    namespaces.put(tx, { ...namespace, seal: SEALED });
    return shares;
  }

  /** Creates new shares for a namespace's key, and the record that they open. Wipes `key`. */
  async split(key: SecretBytes, { shares, threshold }: SealConfig): Promise<Pick<NewSeal, "record" | "shares">> {
    const { entropy } = this.#parts;
    const options = {
      shares,
      threshold,
      barrierId: entropy.bytes(SEAL_ID_BYTES),
      generation: 1,
      rootKey: key.expose(),
    };
    try {
      return await createSeal(options, { keyWrap: createKeyWrap({ entropy }), entropy });
    } finally {
      key.wipe();
    }
  }

  /** Also true if no reachable worker has the key. */
  async isSealed(tx: Transaction, { seal }: Namespace): Promise<boolean> {
    if (seal === undefined) return false;
    return (
      seal.keyId === "" || (await this.#parts.secrets.fetch({ id: seal.keyId, index: tx.appliedIndex })) !== "held"
    );
  }

  async status(tx: Transaction, namespace: SealableNamespace): Promise<NamespaceSealStatus> {
    const config = this.record(tx, namespace);
    const sealed = await this.isSealed(tx, namespace);
    return { config, sealed, ...(sealed ? await this.#parts.collection.progress(tx, namespace, PURPOSE) : NO_SHARES) };
  }

  /** Counts a share, unless the namespace is unsealed. Throws `InvalidShareError` and `WrongShareError`. */
  async unseal(tx: Transaction, namespace: SealableNamespace, submitted: SubmittedShare): Promise<NamespaceSealStatus> {
    const { namespaces, collection } = this.#parts;
    const record = this.record(tx, namespace);
    if (await this.isSealed(tx, namespace)) {
      const added = await collection.add(tx, namespace, { ...submitted, record, purpose: PURPOSE });
      if (!(added instanceof SecretBytes)) return { config: record, sealed: true, ...added };
      const keyId = submitted.hold(added.expose());
      added.wipe();
      namespaces.put(tx, { ...namespace, seal: { keyId, sharesUntilMs: 0 } });
    }
    return { config: record, sealed: false, ...NO_SHARES };
  }

  /** Discards the shares that were submitted to unseal the namespace. */
  async reset(tx: Transaction, namespace: SealableNamespace): Promise<NamespaceSealStatus> {
    const status = await this.status(tx, namespace);
    if (status.sealed) this.#parts.collection.reset(tx, namespace);
    return { ...status, ...NO_SHARES };
  }

  /** Closes the seals of the namespace and of its descendants, and discards their submitted shares. */
  seal(tx: Transaction, namespace: Namespace): void {
    const { namespaces } = this.#parts;
    const changed = this.#subtree(tx, namespace)
      .filter(isSealable)
      .filter(({ seal }) => seal.keyId !== "" || seal.sharesUntilMs > 0);
    if (changed.length > 0) namespaces.put(tx, ...changed.map((each) => ({ ...each, seal: SEALED })));
  }

  /** Marks the namespace and its descendants for a deletion without their keys, and returns them. */
  discard(tx: Transaction, namespace: Namespace): readonly Namespace[] {
    const subtree = this.#subtree(tx, namespace);
    const marks = { closing: true, discarded: true } as const;
    this.#parts.namespaces.put(tx, ...subtree.map((each) => ({ ...each, ...marks, seal: each.seal && SEALED })));
    return subtree;
  }

  /** Throws `NamespaceNotFoundError` if a deletion has removed it. */
  record(tx: Transaction, namespace: Namespace): SealRecord {
    const bytes = this.#view(tx, namespace).get(RECORD_PATH);
    if (bytes === undefined) throw new NamespaceNotFoundError();
    return decodeSealRecord(bytes);
  }

  putRecord(tx: Transaction, namespace: Namespace, record: Uint8Array): void {
    this.#view(tx, namespace).put(RECORD_PATH, record);
  }

  #subtree(tx: Transaction, namespace: Namespace): readonly Namespace[] {
    return [namespace, ...this.#parts.namespaces.tree(tx, "write").descendants(namespace)];
  }

  /** Under the parent's key, so that the shares of a nested seal open nothing while the outer one is closed. */
  #view(tx: Transaction, namespace: Namespace): BarrierView {
    const parent = present(namespace.parent, "the root namespace has the cluster's seal");
    return this.#parts.keys.viewFor(tx, sealScopeOf(namespace), ownedBy(parent));
  }
}
