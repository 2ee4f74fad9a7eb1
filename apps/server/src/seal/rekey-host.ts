/**
 * The node's part in a rekey besides its ceremony: keeps the new root key until it takes effect, commits the change,
 * and opens the changed keyring with whichever root key fits. A node that applies a rekey without having got the new
 * root key seals itself, since it could not decrypt anything that the others write from then on.
 */
import { type Barrier, IntegrityError } from "@strongroom/barrier";
import type { WorkerStore } from "@strongroom/cluster";
import { replaceSeal } from "@strongroom/core";
import { type Cancel, equalBytes, present, type RuntimeParts } from "@strongroom/runtime";
import { CEREMONY_TTL_MS, CeremonyRefusedError, type RekeyChange } from "@strongroom/seal";
import { EPOCH_KEY, KEYRING_KEY, OutcomeUnknownError, runTransaction, SEAL_RECORD_KEY } from "@strongroom/storage";

const ATTEMPT_MS = 10_000;
const ATTEMPTS = 3;

export interface RekeyHostParts extends RuntimeParts {
  readonly store: WorkerStore;
  readonly barrier: Barrier;
}

export class RekeyHost {
  readonly #parts: RekeyHostParts;
  #next: Uint8Array | undefined;
  #forget: Cancel = () => {};

  constructor(parts: RekeyHostParts) {
    this.#parts = parts;
  }

  /** Keeps a copy of `rootKey` until the keyring has changed, or for the maximum duration of a ceremony. */
  stage(rootKey: Uint8Array): void {
    this.close();
    this.#next = Uint8Array.from(rootKey);
    this.#forget = this.#parts.timers.after(CEREMONY_TTL_MS, () => this.close());
  }

  /** Opens a changed keyring. Throws `IntegrityError` if neither root key fits: this node did not get the new one. */
  refresh(keyringRecord: Uint8Array): void {
    const { barrier } = this.#parts;
    try {
      barrier.refresh(keyringRecord);
    } catch (error) {
      if (!(error instanceof IntegrityError) || this.#next === undefined) throw error;
      barrier.refresh(keyringRecord, this.#next);
      this.close();
    }
  }

  /** Like `CeremonyParts.commitRekey`: repeats the attempt while its outcome is unknown. Only one can take effect. */
  async commit(change: RekeyChange): Promise<"committed" | "unknown"> {
    let unknown = false;
    for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
      try {
        await this.#tryCommit(change);
        return "committed";
      } catch (error) {
        unknown ||= error instanceof OutcomeUnknownError;
        if (!unknown) throw error;
      }
    }
    this.#parts.logger.error("the outcome of the rekey is unknown: keep both the old and the new key shares");
    return "unknown";
  }

  /** Wipes the keys. Idempotent. */
  close(): void {
    this.#forget();
    this.#next?.fill(0);
    this.#next = undefined;
  }

  async #tryCommit(change: RekeyChange): Promise<void> {
    const { rootKey, record, previous } = change;
    const { store, barrier, clock } = this.#parts;
    await runTransaction(
      store,
      (tx) => {
        const current = present(tx.get(SEAL_RECORD_KEY), "a cluster that is open has a seal").value;
        // An earlier attempt with an unknown outcome has taken effect.
        if (equalBytes(current, record)) return;
        if (!equalBytes(current, previous))
          throw new CeremonyRefusedError("the seal was changed by another request meanwhile");
        const { value: keyringRecord } = present(tx.get(KEYRING_KEY), "a cluster that is open has a keyring");
        const nowMs = Math.floor(store.logTimeMs());
        tx.put(KEYRING_KEY, 0, barrier.rekey({ keyringRecord, newRootKey: rootKey, nowMs }));
        replaceSeal(tx, barrier, change);
        tx.put(EPOCH_KEY, 0, new Uint8Array(0));
      },
      { mode: "write", deadlineMs: clock.monotonicMs() + ATTEMPT_MS },
    );
  }
}
