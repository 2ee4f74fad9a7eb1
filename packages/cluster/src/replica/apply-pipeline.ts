/**
 * Passes committed entries through the state machine into the table. Several batches can be on their way to the table,
 * in order; Raft learns that entries were applied only when the table has them. After an entry that changed the
 * keyring, an unsealed node pauses until a worker has published the new MAC keys, since it could not verify further
 * commands.
 */
import type { Entry, Message, MsgStorageApply } from "@strongroom/raft";
import { assert } from "@strongroom/runtime";
import type { ApplyContext, ApplyResult } from "../state/types.ts";
import type { AppliedState } from "./applied-state.ts";

export interface StartedBatch {
  readonly token: number;
  readonly result: ApplyResult;
}

export interface FinishedBatch {
  readonly result: ApplyResult;
  /** To be stepped: a complete message of Raft's has been applied. */
  readonly responses: readonly Message[];
}

const MAX_BATCHES = 3;

interface HandOut {
  entries: readonly Entry[];
  readonly responses: readonly Message[];
}

export class ApplyPipeline {
  #state: AppliedState;
  readonly #context: ApplyContext;
  #waiting: HandOut[] = [];
  readonly #batches: { readonly token: number; readonly finished: FinishedBatch }[] = [];
  #nextToken = 1;
  /** Index of the keyring entry whose keys are awaited; undefined if not paused. */
  #pausedAt: number | undefined;
  #heldAt: number | undefined;

  constructor(state: AppliedState, context: ApplyContext) {
    this.#state = state;
    this.#context = context;
  }

  enqueue(message: MsgStorageApply): void {
    this.#waiting.push({ entries: message.entries, responses: message.responses });
  }

  get isIdle(): boolean {
    return this.#batches.length === 0;
  }

  /** The keys of the keyring at `keyringIndex` are published, or this node was sealed and no longer verifies. */
  resume(keyringIndex: number): void {
    if (this.#pausedAt !== undefined && keyringIndex >= this.#pausedAt) this.#pausedAt = undefined;
  }

  /**
   * Applies up to `index`, or as far as it already has, and then pauses until `release`. Returns the index of the
   * pause.
   */
  hold(index: number): number {
    this.#heldAt = Math.max(index, this.#state.appliedIndex);
    return this.#heldAt;
  }

  release(): void {
    this.#heldAt = undefined;
  }

  /** Applies as much of the next message as possible. `isOpen`: this node verifies MACs. */
  start(isOpen: boolean): StartedBatch | undefined {
    const handOut = this.#waiting[0];
    if (handOut === undefined || this.#batches.length >= MAX_BATCHES || this.#pausedAt !== undefined) return undefined;
    const heldAt = this.#heldAt;
    const entries = heldAt === undefined ? handOut.entries : handOut.entries.filter((entry) => entry.index <= heldAt);
    if (entries.length === 0 && handOut.entries.length > 0) return undefined;
    const result = this.#state.apply(entries, this.#context);
    assert(result.consumed > 0 || handOut.entries.length === 0, "applying makes progress");
    const whole = result.consumed === handOut.entries.length;
    if (whole) this.#waiting.shift();
    else handOut.entries = handOut.entries.slice(result.consumed);
    if (result.keyringChanged && isOpen) this.#pausedAt = result.appliedIndex;
    const token = this.#nextToken++;
    this.#batches.push({ token, finished: { result, responses: whole ? handOut.responses : [] } });
    return { token, result };
  }

  /** The table has the batch. */
  written(token: number): FinishedBatch {
    const batch = this.#batches.shift();
    assert(batch?.token === token, "batches are written in order");
    this.#state.written();
    return batch.finished;
  }

  /**
   * The state was replaced. It includes the entries that were waiting; their responses are still returned, because Raft
   * uses them to track applies in progress.
   */
  reset(state: AppliedState): readonly Message[] {
    assert(this.#batches.length === 0, "the state is replaced when nothing is on its way into the old one");
    const responses = this.#waiting.flatMap((handOut) => handOut.responses);
    this.#waiting = [];
    this.#pausedAt = undefined;
    this.#state = state;
    return responses;
  }
}
