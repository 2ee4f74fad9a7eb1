/**
 * Tracks the replacement of workers after a node was sealed, which takes a moment. Until the old workers have ended,
 * the barrier must not be unsealed: the node would lose the last requests of the old workers and the key shares that
 * they hold. The state is in shared memory, so that all threads of a server see it.
 */
import { assert } from "@strongroom/runtime";

const BEGUN = 0;
const ENDED = 1;
const BY_OPERATOR = 2;
const ANNOUNCED = 3;

export class WorkerTurnover {
  readonly buffer: SharedArrayBuffer;
  readonly #counts: Int32Array;

  private constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#counts = new Int32Array(buffer);
  }

  static create(): WorkerTurnover {
    return new WorkerTurnover(new SharedArrayBuffer(16));
  }

  static attach(buffer: SharedArrayBuffer): WorkerTurnover {
    return new WorkerTurnover(buffer);
  }

  /** A seal will follow. Until then the workers have their keys, but sign no more commands. */
  announce(): void {
    Atomics.store(this.#counts, ANNOUNCED, 1);
  }

  /** The announced seal has happened, or has failed. */
  endAnnouncement(): void {
    Atomics.store(this.#counts, ANNOUNCED, 0);
  }

  get isAnnounced(): boolean {
    return Atomics.load(this.#counts, ANNOUNCED) === 1;
  }

  /** Call it directly before the keys are wiped, in the same turn. */
  begin({ byOperator }: { readonly byOperator: boolean }): void {
    Atomics.store(this.#counts, BY_OPERATOR, byOperator ? 1 : 0);
    Atomics.add(this.#counts, BEGUN, 1);
  }

  /** Call it once for each `begin`, when the workers of that time have ended. */
  end(): void {
    const ended = Atomics.add(this.#counts, ENDED, 1) + 1;
    assert(ended <= Atomics.load(this.#counts, BEGUN), "a turnover ends once");
  }

  /** True if an operator sealed the node, which must then not unseal itself. */
  get byOperator(): boolean {
    return Atomics.load(this.#counts, BY_OPERATOR) === 1;
  }

  get underWay(): boolean {
    return Atomics.load(this.#counts, ENDED) !== Atomics.load(this.#counts, BEGUN);
  }

  /**
   * Number of replacements since the process started. A worker that sees another one than at its start is about to end.
   */
  get number(): number {
    return Atomics.load(this.#counts, BEGUN);
  }
}
