/**
 * Keeps the volatile secrets of a worker equal to those that the state names. It fetches them before any request needs
 * them, so that they survive a rolling restart, and wipes the others. It has no timer while nothing is left to do.
 */
import type { Barrier } from "@strongroom/barrier";
import { asError, type Cancel, type Logger, type Timers } from "@strongroom/runtime";
import type { Invalidation, ReplicatedStore, Transaction } from "@strongroom/storage";
import { changesEpoch, NAMESPACES_EPOCH } from "../common/epochs.ts";
import { readLocally } from "../common/read-locally.ts";
import type { NamespaceSealsParts } from "./namespace-seals.ts";

/** The longest time between a change and the next check. Changes within it share one check. */
const CHECK_MS = 100;
/** The pause after a secret was not found. */
const RETRY_MS = 2_000;

interface KeyKeeperParts extends Pick<NamespaceSealsParts, "namespaces" | "secrets" | "keys" | "collection"> {
  readonly store: ReplicatedStore;
  readonly barrier: Pick<Barrier, "sealed">;
  /** Drops what the worker has cached with keys that are wiped now. */
  readonly onKeysWiped: () => void;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class KeyKeeper {
  readonly #parts: KeyKeeperParts;
  #cancelCheck: Cancel | undefined;
  #cancelRetry: Cancel | undefined;
  /** The log index of the last change of the tree. The local snapshot may be older. */
  #changedAt = 0;
  #fetching = false;
  #closed = false;

  constructor(parts: KeyKeeperParts) {
    this.#parts = parts;
    parts.secrets.onAdded(() => this.#schedule());
    this.#schedule();
  }

  onInvalidation(event: Invalidation): void {
    if (!changesEpoch(event, NAMESPACES_EPOCH)) return;
    this.#changedAt = event.index;
    this.#schedule();
  }

  /** Wipes all secrets because the node is sealed. They are fetched again once it is unsealed. */
  clear(): void {
    this.#parts.secrets.clear();
    this.#prune();
    this.#schedule();
  }

  close(): void {
    this.#closed = true;
    this.#cancelCheck?.();
    this.#cancelRetry?.();
    this.clear();
  }

  #schedule(): void {
    if (this.#closed) return;
    const { store, barrier, timers, logger } = this.#parts;
    this.#cancelCheck ??= timers.after(CHECK_MS, () => {
      this.#cancelCheck = undefined;
      try {
        if (barrier.sealed) this.clear();
        else readLocally(store, (tx) => this.#check(tx));
      } catch (thrown) {
        logger.debug("the keys of namespaces could not be checked; retrying", { error: asError(thrown) });
        this.#retry();
      }
    });
  }

  #retry(): void {
    if (this.#closed) return;
    this.#cancelRetry ??= this.#parts.timers.after(RETRY_MS, () => {
      this.#cancelRetry = undefined;
      this.#schedule();
    });
  }

  #check(tx: Transaction): void {
    const { namespaces, secrets, collection } = this.#parts;
    const sealable = namespaces.tree(tx, "read").sealable;
    const shares = sealable.flatMap((namespace) => collection.ids(tx, namespace));
    const named = [...sealable.map(({ seal }) => seal.keyId).filter((id) => id !== ""), ...shares];
    const undecided = secrets.retain(new Set(named), tx.appliedIndex);
    this.#prune();
    if (undecided || tx.appliedIndex < this.#changedAt) this.#schedule();
    const missing = named.filter((id) => secrets.get(id) === undefined);
    // Shares expire without a change of the state.
    if (missing.length > 0 || shares.length > 0) this.#retry();
    if (missing.length > 0 && !this.#fetching) void this.#fetch(missing, tx.appliedIndex);
  }

  async #fetch(ids: readonly string[], index: number): Promise<void> {
    const { secrets, logger } = this.#parts;
    this.#fetching = true;
    try {
      for (const id of ids) if (!this.#closed) await secrets.fetch({ id, index });
    } catch (thrown) {
      logger.debug("the keys of namespaces could not be fetched; retrying", { error: asError(thrown) });
    }
    this.#fetching = false;
  }

  #prune(): void {
    if (this.#parts.keys.prune()) this.#parts.onKeysWiped();
  }
}
