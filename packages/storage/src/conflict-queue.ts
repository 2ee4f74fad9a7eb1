/**
 * Fairness after a conflict: a transaction that lost a race for a row waits in a queue for it, so that under contention
 * each attempt but the first has the row to itself. Each worker has its own queues; claims (`claims.ts`) work between workers.
 */
import { assert, type Cancel, type Clock, type Timers } from "@strongroom/runtime";
import { NotCommittedError } from "./errors.ts";
import { mapKey } from "./keys.ts";
import type { WaitOptions } from "./store.ts";

/** The turn to try a row. */
export interface Place<T> {
  readonly id: string;
  /** The highest index at which an earlier holder of this queue is known to have written. */
  readonly writtenIndex: number;
  /** The transactions behind the holder, in order. */
  readonly waiting: ReadonlySet<Waiter<T>>;
  /** Passes the turn on. `writtenIndex` is given if the holder committed. Idempotent. */
  leave(writtenIndex?: number): void;
}

/** A waiting transaction, as the holder of the turn sees it. */
export interface Waiter<T> {
  readonly owner: T;
  /** Keeps its deadline and its signal from ending the wait, until `resume` or `dismiss`. */
  hold(): void;
  resume(): void;
  /** Ends the wait, with the turn if `place` is given. */
  dismiss(place?: Place<T>): void;
}

interface Line<T> {
  holder: T;
  writtenIndex: number;
  readonly waiting: Set<Waiter<T>>;
}

export class ConflictQueue<T> {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #lines = new Map<string, Line<T>>();

  constructor(world: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = world.clock;
    this.#timers = world.timers;
  }

  /** The number of queues in use. */
  get size(): number {
    return this.#lines.size;
  }

  /** The transaction that has the turn at `key`. */
  holderAt(key: Uint8Array): T | undefined {
    return this.#lines.get(mapKey(key))?.holder;
  }

  /**
   * Waits for the turn at `key`; undefined if the holder has dismissed `owner`. Throws `NotCommittedError` at the deadline,
   * or the signal's reason when it is aborted.
   */
  enter(key: Uint8Array, options: WaitOptions, owner: T): Promise<Place<T> | undefined> {
    const id = mapKey(key);
    const line = this.#lines.get(id);
    if (line !== undefined) return this.#wait(line, options, owner);
    const opened: Line<T> = { holder: owner, writtenIndex: 0, waiting: new Set() };
    this.#lines.set(id, opened);
    return Promise.resolve(this.#place(id, opened));
  }

  #wait(line: Line<T>, { deadlineMs, signal }: WaitOptions, owner: T): Promise<Place<T> | undefined> {
    return new Promise((resolve, reject) => {
      let cancel: Cancel = () => {};
      const hold = (): void => {
        cancel();
        signal?.removeEventListener("abort", giveUp);
      };
      const dismiss = (place?: Place<T>): void => {
        hold();
        line.waiting.delete(waiter);
        resolve(place);
      };
      const giveUp = (): void => {
        const late = "too many requests changed the same row until the deadline; try again";
        reject(signal?.aborted === true ? signal.reason : new NotCommittedError(late));
        dismiss();
      };
      const resume = (): void => {
        hold();
        const leftMs = deadlineMs - this.#clock.monotonicMs();
        cancel = this.#timers.after(Math.max(0, leftMs), giveUp);
        signal?.addEventListener("abort", giveUp);
        if (signal?.aborted === true || leftMs <= 0) giveUp();
      };
      const waiter = { owner, hold, resume, dismiss };
      line.waiting.add(waiter);
      resume();
    });
  }

  #place(id: string, line: Line<T>): Place<T> {
    let held = true;
    return {
      id,
      writtenIndex: line.writtenIndex,
      waiting: line.waiting,
      leave: (writtenIndex = 0) => {
        if (!held) return;
        held = false;
        line.writtenIndex = Math.max(line.writtenIndex, writtenIndex);
        this.#passOn(id, line);
      },
    };
  }

  #passOn(id: string, line: Line<T>): void {
    assert(this.#lines.get(id) === line, "a line stays until its last holder leaves");
    const [next] = line.waiting;
    if (next === undefined) this.#lines.delete(id);
    else line.holder = next.owner;
    next?.dismiss(this.#place(id, line));
  }
}
