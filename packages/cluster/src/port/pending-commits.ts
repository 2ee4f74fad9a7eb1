/**
 * A worker's sequences. Each command carries the lowest open sequence as its floor; the state machine runs nothing
 * below it and may forget those verdicts. A sequence stays open until its verdict arrives, until its client got
 * `outcome_unknown`, or until the replica abandoned it; the floor then passes it, which settles its outcome.
 */
import { assert } from "@strongroom/runtime";
import type { Verdict } from "@strongroom/storage";
import { SEQUENCE_WINDOW } from "../state/proposer-table.ts";
import type { NotCommittedReason } from "./messages.ts";

export interface Waiting {
  verdict(verdict: Verdict): void;
  notCommitted(reason: NotCommittedReason): void;
  unknown(): void;
}

export class PendingCommits {
  /** In ascending order; the value is undefined once the client got a final answer. */
  readonly #open = new Map<number, Waiting | undefined>();
  /** Below the floor; their clients still wait. */
  readonly #abandoned = new Map<number, Waiting>();
  #next = 1;

  /** True if another sequence can be opened now. */
  get hasRoom(): boolean {
    return this.#next < this.floor + SEQUENCE_WINDOW;
  }

  /** The lowest open sequence, or the next one if none is open. */
  get floor(): number {
    for (const sequence of this.#open.keys()) return sequence;
    return this.#next;
  }

  open(waiting: Waiting): number {
    assert(this.hasRoom, "the window of sequences has room");
    const sequence = this.#next++;
    this.#open.set(sequence, waiting);
    return sequence;
  }

  /** The client no longer waits; the sequence stays open until the replica reports that it timed out. */
  detachClient(sequence: number): void {
    if (this.#open.has(sequence)) this.#open.set(sequence, undefined);
    this.#abandoned.delete(sequence);
  }

  /** Lets the floor pass the sequence. True if a client waits for the outcome, which the next command will settle. */
  abandon(sequence: number): boolean {
    const waiting = this.#open.get(sequence);
    this.#open.delete(sequence);
    if (waiting === undefined) return false;
    this.#abandoned.set(sequence, waiting);
    return true;
  }

  /** The command was never posted. This leaves a gap in the sequences, like a command that was never committed. */
  cancel(sequence: number): void {
    this.#open.delete(sequence);
  }

  verdict(sequence: number, verdict: Verdict): void {
    this.#take(sequence)?.verdict(verdict);
  }

  notCommitted(sequence: number, reason: NotCommittedReason): void {
    this.#take(sequence)?.notCommitted(reason);
  }

  /** A verdict that arrives later is ignored. */
  unknown(sequence: number): void {
    this.#take(sequence)?.unknown();
  }

  /** The replica is gone: this worker will get no more verdicts. */
  endAll(): void {
    for (const waiting of [...this.#open.values(), ...this.#abandoned.values()]) waiting?.unknown();
    this.#open.clear();
    this.#abandoned.clear();
  }

  #take(sequence: number): Waiting | undefined {
    const waiting = this.#open.get(sequence) ?? this.#abandoned.get(sequence);
    this.#open.delete(sequence);
    if (this.#abandoned.size > 0) this.#abandoned.delete(sequence);
    return waiting;
  }
}
