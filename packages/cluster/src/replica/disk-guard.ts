/**
 * Tracks which disks are low: this node's own, and those of peers that report it. A leader refuses growth while its own
 * disk is low, or while so many voters' disks are low that the others alone are no majority.
 */
export interface DiskGuardParts {
  readonly id: number;
  readonly voters: () => readonly number[];
  /** True if the node's latest report says that its disk is low. */
  readonly isPeerLow: (id: number) => boolean;
}

export class DiskGuard {
  readonly #parts: DiskGuardParts;
  /** True if this node's own disk is low. */
  isLow = false;

  constructor(parts: DiskGuardParts) {
    this.#parts = parts;
  }

  /** True if a leader must reject commands that grow the store. */
  get refusesGrowth(): boolean {
    const { id, voters, isPeerLow } = this.#parts;
    if (this.isLow) return true;
    const all = voters();
    const withRoom = all.filter((voter) => voter === id || !isPeerLow(voter));
    return withRoom.length <= all.length / 2;
  }
}
