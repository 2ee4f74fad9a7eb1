/**
 * Makes calls with retries: first on the node that answered last, then on the others with growing pauses, until the
 * deadline. A write keeps one idempotency key through all attempts, so it takes effect once. If an attempt may have
 * taken effect and no later one was answered, the error says so, whatever the last node returned.
 */
import { asError, backoffMs, type Clock, type Random, sleep, type Timers } from "@strongroom/runtime";
import { type CallError, ClientOptionsError, NotCommittedError, OutcomeUnknownError } from "../errors.ts";
import type { CallOptions, RetryOptions } from "../types.ts";
import { type Failure, isInvalidToken } from "./failure.ts";
import { status } from "./grpc-status.ts";
import { throwIfAborted } from "./signals.ts";

/** With several nodes, one attempt may use this part of the remaining time before the next node is tried. */
const TRY_SHARE = 1 / 3;
const TRY_MS_MIN = 1000;
/**
 * With less than this part of the deadline left, and at most this many milliseconds, another attempt would only hide
 * what the last one reported.
 */
const LAST_TRY_SHARE = 0.2;
const LAST_TRY_MS_MAX = 200;

/** The connection to one node, over either transport. */
interface Endpoint {
  readonly address: string;
  close(): void;
}

export interface FailoverOptions<Channel> {
  readonly channels: readonly Channel[];
  readonly deadlineMs: number;
  readonly retry: RetryOptions;
  /** Tries the channels in the given order, instead of one of this client's own. */
  readonly inOrder?: boolean | undefined;
  /** A call ends rather than wait longer for a node that has sent `Retry-After`. Default: only the deadline limits it. */
  readonly retryAfterMsMax?: number | undefined;
  /** Classifies the error of an attempt. */
  readonly readFailure: (thrown: Error, address: string) => Failure;
}

export interface StreamLimits {
  readonly signal: AbortSignal;
  /** The longest wait for the first message. */
  readonly firstMs: number;
  /** The longest wait for each further message. */
  readonly silenceMs: number;
}

export interface CallerParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

export interface CallKind {
  /** Whether the call changes something: then the outcome of a lost attempt matters. */
  readonly write: boolean;
  /** The idempotency key in the request. */
  readonly requestId?: string | undefined;
  /** The server may ignore that key, so the call ends after an attempt that may have taken effect. */
  readonly atMostOnce?: boolean;
  readonly onFailure?: (failure: Failure) => void;
}

export class Failover<Channel extends Endpoint> {
  readonly #options: FailoverOptions<Channel>;
  readonly #parts: CallerParts;
  readonly #channels: readonly Channel[];
  #preferred = 0;
  #closed = false;

  constructor(options: FailoverOptions<Channel>, parts: CallerParts) {
    this.#options = options;
    this.#parts = parts;
    // Spreads many clients with the same list over the nodes, and those of a failed node over the others.
    const rest = [...options.channels];
    this.#channels = options.inOrder
      ? rest
      : options.channels.flatMap(() => rest.splice(parts.random.below(rest.length), 1));
  }

  /** Repeats `attempt`, which must end within `tryMs`. Throws a `CallError` if the call fails. */
  async call<T>(
    attempt: (channel: Channel, tryMs: number) => Promise<T>,
    kind: CallKind,
    { deadlineMs = this.#options.deadlineMs, signal }: CallOptions,
  ): Promise<T> {
    const { clock } = this.#parts;
    const { readFailure, retry, retryAfterMsMax = Number.POSITIVE_INFINITY } = this.#options;
    const channels = this.#channels;
    const endMs = clock.monotonicMs() + deadlineMs;
    const tries = new Tries(kind, channels.length, retry.maxTries);
    for (;;) {
      if (this.#closed) throw new ClientOptionsError("this client is closed");
      const index = this.#preferred;
      const channel = channels[index] as Channel;
      throwIfAborted(channel.address, signal);
      const startMs = clock.monotonicMs();
      const remainingMs = Math.max(1, endMs - startMs);
      const tryMs =
        channels.length === 1 ? remainingMs : Math.min(remainingMs, Math.max(TRY_MS_MIN, deadlineMs * TRY_SHARE));
      try {
        return await attempt(channel, tryMs);
      } catch (thrown) {
        // A caller that gives up before the attempt's limit must not leave the next call to a hanging node.
        if (signal?.aborted && clock.monotonicMs() - startMs >= TRY_MS_MIN) this.#leave(index);
        throwIfAborted(channel.address, signal);
        const failure = readFailure(asError(thrown), channel.address);
        kind.onFailure?.(failure);
        if (failure.kind !== "final") this.#leave(index);
        const rounds = tries.failed(failure, clock.monotonicMs());
        const askedMs = tries.notBeforeMs(channels[this.#preferred] as Channel) - clock.monotonicMs();
        if (askedMs > retryAfterMsMax) throw tries.verdict(failure);
        const backoff = { failures: rounds - 1, minMs: retry.firstDelayMs, maxMs: retry.maxDelayMs };
        const pauseMs = Math.max(0, askedMs) + (Number.isInteger(rounds) ? backoffMs(this.#parts, backoff) : 0);
        const neededMs = pauseMs + Math.min(LAST_TRY_MS_MAX, deadlineMs * LAST_TRY_SHARE);
        if (clock.monotonicMs() + neededMs >= endMs) throw tries.verdict(failure);
        if (pauseMs > 0) await sleep(this.#parts.timers, pauseMs, signal);
      }
    }
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next call goes to another node. */
  async *stream<T>(
    open: (channel: Channel) => AsyncGenerator<T, never>,
    signal: AbortSignal,
  ): AsyncGenerator<T, never> {
    const index = this.#preferred;
    const channel = this.#channels[index] as Channel;
    throwIfAborted(channel.address, signal);
    try {
      return yield* open(channel);
    } catch (thrown) {
      throwIfAborted(channel.address, signal);
      const { error } = this.#options.readFailure(asError(thrown), channel.address);
      if (error.retryable) this.#leave(index);
      throw error;
    }
  }

  /** Running calls fail. Idempotent. */
  close(): void {
    this.#closed = true;
    for (const channel of this.#channels) channel.close();
  }

  /** Prefers the next node, unless another call has moved on already. */
  #leave(index: number): void {
    if (this.#preferred === index) this.#preferred = (index + 1) % this.#channels.length;
  }
}

/** What the attempts of a call have shown so far. */
class Tries {
  readonly #kind: CallKind;
  readonly #channels: number;
  readonly #maxTries: number;
  /** The monotonic times that nodes have named with `Retry-After`, by address. */
  readonly #notBeforeMs = new Map<string, number>();
  readonly #sealed = new Set<string>();
  #count = 0;
  #uncertain: Failure | undefined;

  constructor(kind: CallKind, channels: number, maxTries: number) {
    this.#kind = kind;
    this.#channels = channels;
    this.#maxTries = maxTries;
  }

  notBeforeMs({ address }: Endpoint): number {
    return this.#notBeforeMs.get(address) ?? Number.NEGATIVE_INFINITY;
  }

  /** Returns how often all nodes have been tried, as a fraction. Throws if there should be no further attempt. */
  failed(failure: Failure, nowMs: number): number {
    const { address, retryAfterMs } = failure.error;
    if (retryAfterMs !== undefined) this.#notBeforeMs.set(address, nowMs + retryAfterMs);
    this.#count += 1;
    if (failure.kind === "final") throw this.verdict(failure);
    if (failure.kind === "uncertain") this.#uncertain = failure;
    if (failure.kind === "uncertain" && this.#kind.atMostOnce) throw this.verdict(failure);
    if (failure.kind === "sealed") this.#sealed.add(address);
    else this.#sealed.delete(address);
    // Only a person can unseal a node, so the call does not wait for it.
    if (this.#sealed.size === this.#channels) throw this.verdict(failure);
    if (this.#count >= this.#maxTries) throw this.verdict(failure);
    return this.#count / this.#channels;
  }

  /**
   * The error for the caller if `last` was the final attempt. A refusal with the same idempotency key decides all
   * attempts: one that had taken effect would have been answered equally, and one still in flight was proposed on rows
   * that have changed since, or it would be refused itself.
   */
  verdict(last: Failure): CallError {
    if (!this.#kind.write || isRefusal(last)) return last.error;
    if (this.#uncertain === undefined) return last.kind === "clean" ? notCommitted(last.error) : last.error;
    const { atMostOnce, requestId } = this.#kind;
    const advice = atMostOnce ? "read before you send it again" : "read, or send it again with the same request id";
    return new OutcomeUnknownError(`the write may have happened or not: ${this.#uncertain.error.message}; ${advice}`, {
      code: "outcome_unknown",
      address: this.#uncertain.error.address,
      grpcStatus: this.#uncertain.error.grpcStatus,
      recordedAs: this.#uncertain.error.recordedAs,
      requestId: atMostOnce ? undefined : requestId,
      cause: last.error,
    });
  }
}

const REFUSALS: ReadonlySet<number> = new Set([
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.PERMISSION_DENIED,
  status.UNAUTHENTICATED,
  status.FAILED_PRECONDITION,
]);

/** For a write that no node accepted, or that was dropped. The caller need not distinguish the two. */
function notCommitted(error: CallError): NotCommittedError {
  if (error instanceof NotCommittedError) return error;
  const { address, grpcStatus, recordedAs } = error;
  return new NotCommittedError(error.message, {
    code: "not_committed",
    address,
    grpcStatus,
    recordedAs,
    cause: error,
  });
}

/** True if a server refused the request itself. A refusal of its id or token does not reveal the outcome. */
function isRefusal({ kind, error }: Failure): boolean {
  if (isInvalidToken(error)) return false;
  return kind === "final" && REFUSALS.has(error.grpcStatus) && !error.code.startsWith("idempotency_key_");
}
