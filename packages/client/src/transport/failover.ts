/**
 * Makes calls with retries: first on the node that answered last, then on the others with growing pauses, until the
 * deadline. A write keeps one idempotency key through all attempts, so it takes effect once. If an attempt may have
 * taken effect and no later one was answered, the error says so, whatever the last node returned.
 */
import { asError, backoffMs, type Clock, type Random, sleep, type Timers } from "@strongroom/runtime";
import { type CallError, ClientOptionsError, NotCommittedError, OutcomeUnknownError } from "../errors.ts";
import type { CallOptions, RetryOptions } from "../types.ts";
import { type AttemptTime, CallTime, TRY_MS_MIN } from "./call-time.ts";
import { type Failure, isInvalidToken, isUntrusted, REJECTING, unavailable } from "./failure.ts";
import { status } from "./grpc-status.ts";
import type { Endpoint, Member, Members } from "./members.ts";
import { whileAlive } from "./patience.ts";
import { QUICK_ROUTE, type RouteTime } from "./route-time.ts";
import { linkedController, TIMER_MS_MAX, throwIfAborted } from "./signals.ts";
import { about, type Subject } from "./subject.ts";

export interface FailoverOptions<Channel extends Endpoint> {
  readonly members: Members<Channel>;
  readonly deadlineMs: number;
  readonly retry: RetryOptions;
  /** Each learned member adds one attempt to `retry.maxTries`. */
  readonly triesEachLearned?: boolean;
  /** A call ends rather than wait longer for a node that has sent `Retry-After`. Default: only the deadline limits it. */
  readonly retryAfterMsMax?: number | undefined;
  /** Classifies the error of an attempt. */
  readonly readFailure: (thrown: Error, address: string) => Failure;
}

export interface StreamLimits {
  readonly signal: AbortSignal;
  /** The longest wait for the first message. */
  readonly firstMs: number;
  /** Replaces `firstMs` as long as the node gives signs of life, over gRPC. */
  readonly longestMs: number;
  /** The longest wait for each further message. */
  readonly silenceMs: number;
  /** The stream does not keep the process running. */
  readonly inBackground?: boolean | undefined;
}

export interface CallerParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

export interface CallLimits extends CallOptions {
  /** Replaces the client's time limit. Unlike `deadlineMs`, it is extended by the time of a slow route. */
  readonly softDeadlineMs?: number | undefined;
}

export interface CallKind {
  /** Whether the call changes something: then the outcome of a lost attempt matters. */
  readonly write: boolean;
  /** The idempotency key in the request. */
  readonly requestId?: string | undefined;
  /** The server may ignore that key, so the call ends after an attempt that may have taken effect. */
  readonly atMostOnce?: boolean;
  /** The call may concern the node that receives it, so it goes to no learned member. */
  readonly staysWithGiven?: boolean;
  /** The time that the server may spend at another system. An attempt gets it too, while its node serves. */
  readonly route?: RouteTime;
  readonly onFailure?: (failure: Failure) => void;
}

/** Makes one attempt, which must end within `tryMs` and with `signal`. */
type Attempt<Channel, T> = (channel: Channel, tryMs: number, signal: AbortSignal | undefined) => Promise<T>;

export class Failover<Channel extends Endpoint> {
  readonly #options: FailoverOptions<Channel>;
  readonly #parts: CallerParts;

  constructor(options: FailoverOptions<Channel>, parts: CallerParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Repeats `attempt`. Throws a `CallError` if the call fails. */
  async call<T>(attempt: Attempt<Channel, T>, kind: CallKind, options: CallLimits): Promise<T> {
    const { signal, softDeadlineMs = this.#options.deadlineMs, deadlineMs = softDeadlineMs } = options;
    const { clock } = this.#parts;
    const { members, readFailure } = this.#options;
    const { route = QUICK_ROUTE } = kind;
    const nodes = (): readonly Member<Channel>[] => (kind.staysWithGiven ? members.given : members.usable);
    const time = new CallTime(clock, { deadlineMs, isSoft: options.deadlineMs === undefined, route });
    const tries = new Tries(kind, clock);
    members.hasCalled = true;
    for (;;) {
      if (members.isClosed) throw new ClientOptionsError("this client is closed");
      const node = nodes()[0] as Member<Channel>;
      const { channel } = node;
      throwIfAborted(channel.address, signal);
      const startMs = clock.monotonicMs();
      if (members.needsProof(node)) {
        if (await this.#probeWithin(node, time.remainingMs, signal)) continue;
        throwIfAborted(channel.address, signal);
        throw tries.verdict({ error: silence(channel), kind: "clean" });
      }
      try {
        const limits = time.ofAttempt({ given: members.given.length, usable: nodes().length });
        const result = await this.#whileAlive(channel, attempt, limits, signal);
        node.provenMs = startMs;
        return result;
      } catch (thrown) {
        // A caller that gives up before the attempt's limit must not leave the next call to a hanging node.
        if (signal?.aborted && clock.monotonicMs() - startMs >= TRY_MS_MIN) members.leave(node);
        throwIfAborted(channel.address, signal);
        const failure = thrown instanceof Silence ? thrown.failure : readFailure(asError(thrown), channel.address);
        kind.onFailure?.(failure);
        if (failure.kind !== "final") members.leave(node);
        const next = nodes().map((each) => each.channel);
        if (thrown instanceof Silence) time.leftSilentNode({ usable: next.length });
        const pauseMs = this.#pauseAfter(failure, next, tries);
        if (!time.hasRoomAfter(pauseMs)) throw tries.verdict(failure);
        if (pauseMs > 0) await sleep(this.#parts.timers, pauseMs, signal);
      }
    }
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next call goes to another node. */
  async *stream<T>(
    open: (channel: Channel) => AsyncGenerator<T, never>,
    { signal, longestMs, subject }: StreamLimits & { readonly subject?: Subject },
    timers: Pick<Timers, "after"> = this.#parts.timers,
  ): AsyncGenerator<T, void> {
    const { members, readFailure } = this.#options;
    const preferred = (): Member<Channel> => members.usable[0] as Member<Channel>;
    members.hasWatched = true;
    let node = preferred();
    for (; members.needsProof(node) && !signal.aborted; node = preferred()) {
      node.streams++;
      await members.probePatiently(node, { timers, signal, longestMs });
      node.streams--;
    }
    const { channel } = node;
    throwIfAborted(channel.address, signal);
    let wasOpen = false;
    node.streams++;
    try {
      for await (const message of open(channel)) {
        wasOpen = true;
        yield message;
      }
    } catch (thrown) {
      throwIfAborted(channel.address, signal);
      const { error } = readFailure(asError(thrown), channel.address);
      // A whole fleet loses its open streams at once, and the other nodes have enough to do with those.
      if (error.retryable) members.leave(node, { isQuiet: wasOpen });
      throw subject === undefined ? error : about(subject, error);
    } finally {
      node.streams--;
    }
  }

  /** Returns false if the time or the signal ends the wait. The probe goes on, since other calls may share it. */
  async #probeWithin(node: Member<Channel>, ms: number, signal: AbortSignal | undefined): Promise<boolean> {
    const waiting = linkedController(signal);
    const probing = this.#options.members.probe(node).then(() => true);
    const limit = sleep(this.#parts.timers, Math.min(Math.ceil(ms), TIMER_MS_MAX), waiting.signal).then(() => false);
    return Promise.race([probing, limit]).finally(() => waiting.abort());
  }

  /** Returns the milliseconds before the next attempt. Throws if there should be none. */
  #pauseAfter(failure: Failure, next: readonly Channel[], tries: Tries): number {
    const { members, retry, triesEachLearned, retryAfterMsMax = Number.POSITIVE_INFINITY } = this.#options;
    const maxTries = retry.maxTries + (triesEachLearned ? next.length - members.given.length : 0);
    const rounds = tries.failed(failure, next, maxTries);
    const askedMs = tries.askedMs(next[0] as Channel);
    if (askedMs > retryAfterMsMax) throw tries.verdict(failure);
    const backoff = { failures: rounds - 1, minMs: retry.firstDelayMs, maxMs: retry.maxDelayMs };
    return Math.max(0, askedMs) + (Number.isInteger(rounds) ? backoffMs(this.#parts, backoff) : 0);
  }

  /** Waits for an attempt beyond `quietMs` only while its node serves. Rejects with `Silence` otherwise. */
  #whileAlive<T>(
    channel: Channel,
    attempt: Attempt<Channel, T>,
    { quietMs, longestMs, route }: AttemptTime,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    if (longestMs <= quietMs || quietMs >= TIMER_MS_MAX) return attempt(channel, longestMs, signal);
    const { members, readFailure } = this.#options;
    // The node must learn that the client has left a slow route. A signal would cost a plain read much of its CPU time.
    const end = route.ms > 0 ? linkedController(signal) : undefined;
    return new Promise((resolve, reject) => {
      const giveUp = (): void => (end === undefined ? reject(new Silence(channel)) : end.abort());
      const fail = (thrown: unknown): void =>
        reject(end?.signal.aborted ? new Silence(channel, readFailure(asError(thrown), channel.address)) : thrown);
      const patience = members.patienceWith(channel, { quietMs, creates: route.creates });
      const cancel = whileAlive(this.#parts.timers, patience, giveUp);
      void attempt(channel, longestMs, end?.signal ?? signal)
        .then(resolve, fail)
        .finally(() => {
          cancel();
          end?.abort();
        });
    });
  }
}

/** Ends an attempt whose node gives no sign of life. `cancelled` is the failure of an attempt that was cancelled for it. */
class Silence extends Error {
  readonly failure: Failure;

  constructor(channel: Endpoint, cancelled?: Failure) {
    super("the node does not respond");
    const kind = cancelled?.kind === "clean" ? "clean" : "uncertain";
    this.failure = { error: silence(channel, cancelled?.error.cause), kind };
  }
}

function silence({ address }: Endpoint, cause?: unknown): CallError {
  return unavailable(`${address} did not answer in time`, { address, grpcStatus: status.DEADLINE_EXCEEDED, cause });
}

/** What the attempts of a call have shown so far. */
class Tries {
  readonly #kind: CallKind;
  readonly #clock: Clock;
  /** The monotonic times that nodes have named with `Retry-After`, by address. */
  readonly #notBeforeMs = new Map<string, number>();
  readonly #sealed = new Set<string>();
  #count = 0;
  #uncertain: Failure | undefined;
  #untrusted: Failure | undefined;

  constructor(kind: CallKind, clock: Clock) {
    this.#kind = kind;
    this.#clock = clock;
  }

  /** The rest of the time that the node has asked the client to wait. Negative if there is none. */
  askedMs({ address }: Endpoint): number {
    return (this.#notBeforeMs.get(address) ?? Number.NEGATIVE_INFINITY) - this.#clock.monotonicMs();
  }

  /** Returns how often the nodes in `next` have been tried, as a fraction. Throws if there should be no further attempt. */
  failed(failure: Failure, next: readonly Endpoint[], maxTries: number): number {
    const { address, retryAfterMs } = failure.error;
    if (retryAfterMs !== undefined) this.#notBeforeMs.set(address, this.#clock.monotonicMs() + retryAfterMs);
    this.#count += 1;
    if (isUntrusted(failure.error)) this.#untrusted = failure;
    if (failure.kind === "final") throw this.verdict(failure);
    if (failure.kind === "uncertain") this.#uncertain = failure;
    if (failure.kind === "uncertain" && this.#kind.atMostOnce) throw this.verdict(failure);
    if (failure.kind === "sealed") this.#sealed.add(address);
    else this.#sealed.delete(address);
    // Only a person can unseal a node, so the call does not wait for it.
    if (next.every((node) => this.#sealed.has(node.address))) throw this.verdict(failure);
    if (this.#count >= maxTries) throw this.verdict(failure);
    return this.#count / next.length;
  }

  /**
   * The error for the caller if `final` was the last attempt. A refusal with the same idempotency key decides all
   * attempts: one that had taken effect would have been answered equally, and one still in flight was proposed on rows
   * that have changed since, or it would be refused itself.
   */
  verdict(final: Failure): CallError {
    // A node that is down must not hide the certificate that keeps the client from another.
    const last = (final.error.code === "unavailable" && this.#untrusted) || final;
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

const REFUSALS: ReadonlySet<number> = new Set([...REJECTING, status.FAILED_PRECONDITION]);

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
