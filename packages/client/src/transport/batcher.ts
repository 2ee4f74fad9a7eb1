/**
 * Sends the calls of a busy client to one node on a stream of `BatchService`, those of one turn in one message (ADR 41).
 * No call is sent that way until a stream has got a response, so a proxy without streams loses none.
 */
import { Metadata, status } from "@grpc/grpc-js";
import type { BatchedResult, GrpcClient } from "@strongroom/proto";
import type { Cancel, Clock, Timers } from "@strongroom/runtime";
import { BatchStream, type PendingCall } from "./batch-stream.ts";
import { resultError, tryError } from "./try-error.ts";

export interface BatcherParts {
  readonly client: GrpcClient;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The time without a call after which a stream ends. An open stream keeps the process running. */
const IDLE_MS = 100;
/** Streams are replaced well within the minute that a server allows them once it wants to close the connection. */
const STREAM_MS = 10_000;
/** The time until a stream is tried again after one failed without a response. */
const RETRY_MS = 10_000;
/** While a first stream has no response, calls beyond so many unary ones wait for it, at most for so long. */
const UNARY_CALLS = 32;
const RESPONSE_MS = 1000;

export class Batcher {
  readonly #parts: BatcherParts;
  /** The metadata of the latest call; all calls of a stream share it. */
  #metadata: Metadata | undefined;
  #stream: BatchStream | undefined;
  #openedMs = 0;
  #lastCallMs = Number.NEGATIVE_INFINITY;
  /** True if the latest stream got a response. The next one then takes calls from its start. */
  #works = false;
  #retryAtMs = 0;
  #waiting: PendingCall[] = [];
  #flushes = false;
  #cancelIdle: Cancel | undefined;

  constructor(parts: BatcherParts) {
    this.#parts = parts;
  }

  /** Notes the start of a call, and returns true if it should go to `call`. `unaryCalls` are running meanwhile. */
  takes(metadata: Metadata, unaryCalls: number): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    const isBusy = this.#stream !== undefined || nowMs - this.#lastCallMs < IDLE_MS;
    this.#lastCallMs = nowMs;
    if (metadata !== this.#metadata) {
      this.close();
      this.#metadata = metadata;
      return false;
    }
    if (!isBusy || nowMs < this.#retryAtMs) return false;
    this.#open(metadata, nowMs);
    return this.#works || unaryCalls >= UNARY_CALLS;
  }

  /** Resolves with the response, or with undefined if no server has started the call. Rejects with a `TryError`. */
  call(method: string, request: Uint8Array, timeoutMs: number, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    const { clock, timers } = this.#parts;
    return new Promise((resolve, reject) => {
      const settle = (): void => {
        call.settled = true;
        cancelTimer();
        signal?.removeEventListener("abort", abort);
      };
      const giveUp = (code: status, details: string): void => {
        call.fail({ code, details, metadata: new Metadata() });
        call.sentAs?.stream.cancel(call.sentAs.id);
      };
      const abort = (): void => giveUp(status.CANCELLED, "the call was cancelled");
      const call: PendingCall = {
        method,
        request,
        endMs: clock.monotonicMs() + timeoutMs,
        settled: false,
        answer: (result: BatchedResult | undefined) => {
          settle();
          if (result?.error === undefined) resolve(result?.response);
          else reject(resultError(result.error, result.requestId));
        },
        fail: ({ code, details }) => {
          settle();
          // The stream's own status says nothing about this call, whatever its code.
          const isOwn = code === status.DEADLINE_EXCEEDED || code === status.CANCELLED;
          reject(tryError(isOwn ? code : status.UNAVAILABLE, details, call.sentAs?.stream.wasConnected === true));
        },
      };
      const cancelTimer = timers.after(timeoutMs, () => giveUp(status.DEADLINE_EXCEEDED, "the deadline has passed"));
      signal?.addEventListener("abort", abort, { once: true });
      this.#waiting.push(call);
      this.#scheduleFlush();
    });
  }

  /** Ends the stream after its pending calls. The calls that were not sent become unary. */
  close(): void {
    this.#cancelIdle?.();
    this.#cancelIdle = undefined;
    this.#stream?.retire();
    this.#stream = undefined;
    for (const call of this.#waiting.splice(0)) if (!call.settled) call.answer(undefined);
  }

  /** Returns the current stream, or a new one if that is old. */
  #open(metadata: Metadata, nowMs: number): BatchStream {
    const current = this.#stream;
    if (current !== undefined && nowMs - this.#openedMs < STREAM_MS) return current;
    current?.retire();
    const stream: BatchStream = new BatchStream(metadata, { ...this.#parts, onChange: () => this.#changed(stream) });
    this.#stream = stream;
    this.#openedMs = nowMs;
    this.#cancelIdle ??= this.#parts.timers.every(IDLE_MS, () => this.#closeIfUseless());
    return stream;
  }

  #changed(stream: BatchStream): void {
    if (stream !== this.#stream) return;
    const nowMs = this.#parts.clock.monotonicMs();
    this.#works = stream.confirmed && stream.isOpen;
    this.#lastCallMs = nowMs;
    if (stream.isOpen) {
      if (this.#waiting.length > 0) this.#scheduleFlush();
      return;
    }
    if (!stream.confirmed && stream.wasConnected) this.#retryAtMs = nowMs + RETRY_MS;
    this.close();
  }

  #scheduleFlush(): void {
    if (this.#flushes) return;
    this.#flushes = true;
    this.#parts.timers.immediate(() => {
      this.#flushes = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#metadata === undefined || !this.#works || this.#waiting.length === 0) return;
    const nowMs = this.#parts.clock.monotonicMs();
    const stream = this.#open(this.#metadata, nowMs);
    while (stream.room > 0 && this.#waiting.length > 0) {
      stream.send(
        this.#waiting.splice(0, stream.room).filter(({ settled }) => !settled),
        nowMs,
      );
    }
  }

  #closeIfUseless(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (!this.#works && nowMs - this.#openedMs >= RESPONSE_MS) {
      this.#retryAtMs = nowMs + RETRY_MS;
      this.close();
      return;
    }
    const isQuiet = nowMs - this.#lastCallMs >= IDLE_MS;
    if (isQuiet && this.#stream?.isIdle !== false && this.#waiting.every(({ settled }) => settled)) this.close();
  }
}
