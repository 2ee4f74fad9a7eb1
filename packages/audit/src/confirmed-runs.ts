/**
 * The runs of consecutive records that a verifier has seen of one stream. A signature or a head confirms the records
 * before it only within its run, because the chain does not reach across a gap.
 */

interface Run {
  first: number;
  last: number;
  /** The last confirmed record, or 0. */
  confirmed: number;
}

export class ConfirmedRuns {
  /** The runs are in order and do not touch. */
  readonly #runs: Run[] = [];

  /** The last confirmed record of the stream, or 0. */
  get confirmed(): number {
    return this.#runs.findLast(({ confirmed }) => confirmed > 0)?.confirmed ?? 0;
  }

  /** The number of records that nothing confirms. */
  get unconfirmed(): number {
    return this.#runs.reduce((sum, { first, last, confirmed }) => sum + last - Math.max(confirmed, first - 1), 0);
  }

  /** Adds a record. Records may come in any order, and repeatedly. */
  add(seq: number): void {
    let at = this.#runs.findLastIndex(({ first }) => first <= seq);
    let run = this.#runs[at];
    if (run === undefined || run.last + 1 < seq) {
      run = { first: seq, last: seq, confirmed: 0 };
      this.#runs.splice(++at, 0, run);
    }
    run.last = Math.max(run.last, seq);
    const next = this.#runs[at + 1];
    if (next?.first !== run.last + 1) return;
    run.last = next.last;
    run.confirmed = Math.max(run.confirmed, next.confirmed);
    this.#runs.splice(at + 1, 1);
  }

  confirm(seq: number): void {
    const run = this.#runOf(seq);
    if (run !== undefined) run.confirmed = Math.max(run.confirmed, seq);
  }

  isConfirmed(seq: number): boolean {
    return (this.#runOf(seq)?.confirmed ?? 0) >= seq;
  }

  #runOf(seq: number): Run | undefined {
    return this.#runs.findLast(({ first, last }) => first <= seq && seq <= last);
  }
}
