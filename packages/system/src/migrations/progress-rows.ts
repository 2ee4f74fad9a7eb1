/**
 * The rows that say how far the migrations have come. Only the keyring encrypts them, so they can be read while their
 * namespace is sealed. Their keys begin with the namespace's ID, so they are deleted with it.
 */
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { type Namespace, ownedBy, ROOT_NAMESPACE, scopeOf } from "@strongroom/core/common";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export interface Progress {
  /** The last step that is finished. */
  readonly step: number;
  /** The position in the next step. */
  readonly cursor?: string | undefined;
}

export const PROGRESS_UUID = "00000000-0000-0000-0000-0000000000ff";

const PROGRESS = "progress";
const EVERYWHERE = "everywhere";
const ROW = new JsonRow<Progress>("the progress of the migrations", { version: 1 });

export class ProgressRows {
  readonly #barrier: Barrier;

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Returns a step that all namespaces have finished, whatever their own rows say. */
  everywhere(tx: Transaction): number {
    return ROW.read(this.#view(tx, ROOT_NAMESPACE), EVERYWHERE)?.step ?? 0;
  }

  putEverywhere(tx: Transaction, step: number): void {
    ROW.write(this.#view(tx, ROOT_NAMESPACE), EVERYWHERE, { step });
  }

  of(tx: Transaction, namespace: Namespace, everywhere: number = this.everywhere(tx)): Progress {
    const own = ROW.read(this.#view(tx, namespace), PROGRESS);
    return own !== undefined && own.step >= everywhere ? own : { step: everywhere };
  }

  put(tx: Transaction, namespace: Namespace, progress: Progress): void {
    ROW.write(this.#view(tx, namespace), PROGRESS, progress);
  }

  /** Returns the namespaces that have not finished step `goal`, with their last steps. One that is being deleted needs none. */
  async behind(
    tx: Transaction,
    tree: { readonly all: readonly Namespace[] },
    goal: number,
  ): Promise<ReadonlyMap<Namespace, number>> {
    const behind = new Map<Namespace, number>();
    const everywhere = this.everywhere(tx);
    if (everywhere >= goal) return behind;
    for (const namespace of [ROOT_NAMESPACE, ...tree.all]) {
      const { step } = this.of(tx, namespace, everywhere);
      if (step < goal && !namespace.closing) behind.set(namespace, step);
      await tx.pacer.step();
    }
    return behind;
  }

  #view(tx: Transaction, namespace: Namespace): BarrierView {
    return this.#barrier.view(tx, scopeOf({ ...ownedBy(namespace), uuid: PROGRESS_UUID }));
  }
}
