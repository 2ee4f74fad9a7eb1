/**
 * Batched ReadIndex. All requests that wait share the next round. Between near nodes that round waits for the running
 * one, as in etcd. Between distant nodes rounds overlap, so that a read takes one round and not one and a half.
 *
 * A message can be lost, so a round that stays unanswered is followed by another. The older one stays valid, since its
 * answer may only be slow. Each round has a new, higher context number. An answer confirms the requests that arrived
 * before its number was sent: those of its own round and of all older ones, never those of a newer one.
 */
import { assert } from "@strongroom/runtime";
import { RoundSpacing } from "./round-spacing.ts";

export interface ReadRequest {
  readonly worker: number;
  readonly id: number;
  /** True if the read will probably end without the answer. It then starts no round beside a running one. */
  readonly isFallback: boolean;
}

interface Round {
  readonly context: number;
  readonly askedAtMs: number;
  readonly requests: readonly ReadRequest[];
}

/** Beyond this number, the newest round moves into the next. The older ones stay, so that slow answers still count. */
export const MAX_READ_ROUNDS = 64;

export class ReadService {
  readonly #retryMs: number;
  #nextContext: number;
  #waiting: ReadRequest[] = [];
  /** The unanswered rounds that have requests, oldest first. */
  #rounds: Round[] = [];
  #askedAtMs = 0;
  #isRetryDue = false;
  #spacing = new RoundSpacing();

  /** `firstContext`: chosen so that no earlier run of this node used the numbers that follow it. */
  constructor(options: { readonly firstContext: number; readonly retryMs: number }) {
    assert(Number.isSafeInteger(options.firstContext + 2 ** 32), "read contexts must stay safe integers");
    this.#nextContext = options.firstContext;
    this.#retryMs = options.retryMs;
  }

  /** True if requests are unanswered. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0 || this.#rounds.length > 0;
  }

  /** When the waiting requests get a round beside the running ones, on the monotonic clock; infinity if they do not. */
  get deadlineMs(): number {
    const newest = this.#rounds.at(-1);
    if (newest === undefined || this.#isFull || this.#waiting.every(({ isFallback }) => isFallback))
      return Number.POSITIVE_INFINITY;
    return newest.askedAtMs + this.#spacing.gapMs;
  }

  get #isFull(): boolean {
    return this.#rounds.length >= MAX_READ_ROUNDS;
  }

  request(request: ReadRequest): void {
    this.#waiting.push(request);
  }

  /** A number above that of every earlier request of this run. */
  newContext(): number {
    return this.#nextContext++;
  }

  /** The number to request now, if a round is due. */
  next(nowMs: number): number | undefined {
    const isDue = this.#rounds.length === 0 ? this.#waiting.length > 0 : this.#isRetryDue || nowMs >= this.deadlineMs;
    if (!isDue) return undefined;
    const context = this.newContext();
    this.#askedAtMs = nowMs;
    this.#isRetryDue = false;
    if (this.#waiting.length === 0) return context;
    const moved = this.#isFull ? this.#rounds.pop() : undefined;
    this.#rounds.push({ context, askedAtMs: nowMs, requests: moved?.requests.concat(this.#waiting) ?? this.#waiting });
    this.#waiting = [];
    return context;
  }

  /** Raft's answer to any number of `newContext`: returns the requests that it confirms. */
  resolve(context: number, nowMs: number): readonly ReadRequest[] {
    // An earlier run of this node may have used higher numbers.
    if (context >= this.#nextContext) return [];
    let confirmed: readonly ReadRequest[] = [];
    for (let round = this.#rounds[0]; round !== undefined && round.context <= context; round = this.#rounds[0]) {
      if (round.context === context) this.#spacing.answered(round, nowMs);
      confirmed = confirmed.concat(round.requests);
      this.#rounds.shift();
    }
    return confirmed;
  }

  /** Makes a further round due if the newest has been unanswered for too long. */
  retryOld(nowMs: number): void {
    this.#isRetryDue = nowMs - this.#askedAtMs >= this.#retryMs;
  }

  /** Abandons the rounds because their leader is gone. Their requests share the next one, which measures the distance anew. */
  retryAll(): void {
    this.#waiting = [...this.#rounds.flatMap(({ requests }) => requests), ...this.#waiting];
    this.#rounds = [];
    this.#spacing = new RoundSpacing();
  }

  removeWorker(worker: number): void {
    const stays = (request: ReadRequest) => request.worker !== worker;
    this.#waiting = this.#waiting.filter(stays);
    this.#rounds = this.#rounds
      .map((round) => ({ ...round, requests: round.requests.filter(stays) }))
      .filter(({ requests }) => requests.length > 0);
  }
}
