/**
 * Collects the key shares of a namespace, which may arrive at any workers. A row lists the submitted ones by the ids of
 * volatile secrets, so the log orders concurrent shares without containing any.
 */
import { type Barrier, createKeyWrap } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { type Entropy, present, type SecretBytes } from "@strongroom/runtime";
import {
  CEREMONY_TTL_MS,
  checkShare,
  findCommitment,
  openShares,
  type SealRecord,
  WrongShareError,
} from "@strongroom/seal";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import { randomUuid } from "../common/base62.ts";
import type { SealableNamespace } from "../common/namespace.ts";
import { sealScopeOf } from "../common/system-scope.ts";
import type { NamespaceStore } from "./namespace-store.ts";
import type { Hold, VolatileSecrets } from "./volatile-secrets.ts";

const PATH = "shares";

interface Collected {
  /** A share counts only for the operation that it was submitted for. */
  readonly purpose: string;
  readonly nonce: string;
  /** `position` is that of the share's commitment in the seal record. */
  readonly shares: readonly { readonly position: number; readonly id: string }[];
}

const ROW = new JsonRow<Collected>("the submitted shares of a namespace", { version: 1 });

export interface ShareProgress {
  /** Empty before the first share. */
  readonly nonce: string;
  readonly progress: number;
}

export const NO_SHARES: ShareProgress = { nonce: "", progress: 0 };

/** A share in a transaction of `VolatileSecrets.commit`. The caller wipes it. */
export interface SubmittedShare {
  readonly share: Uint8Array;
  readonly hold: Hold;
}

interface ShareCollectionParts {
  readonly store: Pick<ReplicatedStore, "logTimeMs">;
  readonly barrier: Barrier;
  readonly namespaces: NamespaceStore;
  readonly secrets: VolatileSecrets;
  readonly entropy: Entropy;
}

export class ShareCollection {
  readonly #parts: ShareCollectionParts;

  constructor(parts: ShareCollectionParts) {
    this.#parts = parts;
  }

  /** The ids of the shares that workers must keep. */
  ids(tx: Transaction, namespace: SealableNamespace): readonly string[] {
    return this.#stored(tx, namespace)?.shares.map(({ id }) => id) ?? [];
  }

  async progress(tx: Transaction, namespace: SealableNamespace, purpose: string): Promise<ShareProgress> {
    const collected = await this.#usable(tx, namespace, purpose);
    return collected === undefined ? NO_SHARES : progressOf(collected);
  }

  /**
   * Adds a share of `record`. The last one ends the collection and returns the namespace's key, which the caller wipes.
   * Throws `InvalidShareError` and `WrongShareError`.
   */
  async add(
    tx: Transaction,
    namespace: SealableNamespace,
    { share, hold, record, purpose }: SubmittedShare & { readonly record: SealRecord; readonly purpose: string },
  ): Promise<ShareProgress | SecretBytes> {
    const { store, barrier, namespaces, entropy } = this.#parts;
    checkShare(share, record);
    const position = findCommitment(share, record, record.commitments);
    if (position === undefined) throw new WrongShareError("namespace");
    const before = (await this.#usable(tx, namespace, purpose)) ?? { purpose, nonce: randomUuid(entropy), shares: [] };
    if (before.shares.some((other) => other.position === position)) return progressOf(before);
    const key = await this.#combine(before, share, record);
    if (key !== undefined) {
      this.reset(tx, namespace);
      return key;
    }
    const after = { ...before, shares: [...before.shares, { position, id: hold(share) }] };
    ROW.write(barrier.view(tx, sealScopeOf(namespace)), PATH, after);
    const { seal } = namespace;
    const sharesUntilMs =
      before.shares.length > 0 ? seal.sharesUntilMs : Math.floor(store.logTimeMs()) + CEREMONY_TTL_MS;
    namespaces.put(tx, { ...namespace, seal: { ...seal, sharesUntilMs } });
    return progressOf(after);
  }

  /** Discards the submitted shares. */
  reset(tx: Transaction, namespace: SealableNamespace): void {
    const { seal } = namespace;
    if (seal.sharesUntilMs > 0) this.#parts.namespaces.put(tx, { ...namespace, seal: { ...seal, sharesUntilMs: 0 } });
  }

  /** Undefined below the threshold. */
  async #combine({ shares }: Collected, last: Uint8Array, record: SealRecord): Promise<SecretBytes | undefined> {
    const held = shares.map(({ id }) => this.#parts.secrets.get(id)).filter((share) => share !== undefined);
    if (held.length + 1 < record.threshold) return undefined;
    const copies = [...held, last].map((share) => Uint8Array.from(share));
    try {
      const { sharesKey, rootKey } = await openShares(copies, record, createKeyWrap(this.#parts));
      sharesKey.wipe();
      return present(rootKey, "the shares of a Shamir seal open it");
    } finally {
      for (const copy of copies) copy.fill(0);
    }
  }

  /** Without the shares that no reachable worker has, so that their custodians can submit them again. */
  async #usable(tx: Transaction, namespace: SealableNamespace, purpose: string): Promise<Collected | undefined> {
    const { secrets } = this.#parts;
    const stored = this.#stored(tx, namespace);
    if (stored?.purpose !== purpose) return undefined;
    await Promise.all(stored.shares.map(({ id }) => secrets.fetch({ id, index: tx.appliedIndex })));
    const shares = stored.shares.filter(({ id }) => secrets.get(id) !== undefined);
    return shares.length === 0 ? undefined : { ...stored, shares };
  }

  #stored(tx: Transaction, namespace: SealableNamespace): Collected | undefined {
    const { store, barrier } = this.#parts;
    if (namespace.seal.sharesUntilMs <= store.logTimeMs()) return undefined;
    return ROW.read(barrier.view(tx, sealScopeOf(namespace)), PATH);
  }
}

function progressOf({ nonce, shares }: Collected): ShareProgress {
  return { nonce, progress: shares.length };
}
