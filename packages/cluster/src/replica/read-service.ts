/**
 * Batched ReadIndex. As in etcd, one round runs at a time, and all requests that arrive meanwhile share the next one. A
 * second concurrent round would save a quarter of a round trip but halve the batches, which costs more when the
 * processor is busy. A context number only answers requests that arrived before it was requested. Reads can be lost (no
 * leader, a dropped message), so an unanswered round is repeated with a new number: with a reused one, an old answer
 * could confirm a new read.
 */
import { assert } from "@strongroom/runtime";

export interface ReadRequest {
  readonly worker: number;
  readonly id: number;
}

interface Round {
  readonly context: number;
  readonly requests: ReadRequest[];
  readonly askedAtMs: number;
}

export class ReadService {
  readonly #retryMs: number;
  #nextContext: number;
  #waiting: ReadRequest[] = [];
  #round: Round | undefined;

  /** `firstContext`: chosen so that no earlier run of this node used the numbers that follow it. */
  constructor(options: { readonly firstContext: number; readonly retryMs: number }) {
    assert(Number.isSafeInteger(options.firstContext + 2 ** 32), "read contexts must stay safe integers");
    this.#nextContext = options.firstContext;
    this.#retryMs = options.retryMs;
  }

  /** True if requests are unanswered. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0 || (this.#round?.requests.length ?? 0) > 0;
  }

  request(request: ReadRequest): void {
    this.#waiting.push(request);
  }

  /** A number that no other request of this node has. */
  newContext(): number {
    return this.#nextContext++;
  }

  /** The number to request now, if requests wait and no round is running. */
  next(nowMs: number): number | undefined {
    if (this.#waiting.length === 0 || this.#round !== undefined) return undefined;
    this.#round = { context: this.newContext(), requests: this.#waiting, askedAtMs: nowMs };
    this.#waiting = [];
    return this.#round.context;
  }

  /** Raft's answer: returns the requests that it confirms; none if the number was abandoned. */
  resolve(context: number): readonly ReadRequest[] {
    const round = this.#round;
    if (round?.context !== context) return [];
    this.#round = undefined;
    return round.requests;
  }

  /** Abandons the round if it is too old. */
  retryOld(nowMs: number): void {
    if (this.#round !== undefined && nowMs - this.#round.askedAtMs >= this.#retryMs) this.retryAll();
  }

  /** Abandons the round because its leader is gone. */
  retryAll(): void {
    if (this.#round === undefined) return;
    this.#waiting = [...this.#round.requests, ...this.#waiting];
    this.#round = undefined;
  }

  removeWorker(worker: number): void {
    const stays = (request: ReadRequest) => request.worker !== worker;
    this.#waiting = this.#waiting.filter(stays);
    if (this.#round !== undefined) this.#round = { ...this.#round, requests: this.#round.requests.filter(stays) };
  }
}
