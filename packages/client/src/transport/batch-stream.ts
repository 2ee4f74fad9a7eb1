/** One stream of `BatchService`, with the calls that were sent on it and have no result yet. */
import { type ClientDuplexStream, type Metadata, type StatusObject, status } from "@grpc/grpc-js";
import {
  BATCH_CALLS_MAX,
  BATCH_REQUEST_BYTES,
  type BatchedResult,
  BatchService,
  create,
  type GrpcClient,
  type MessageInitShape,
  methodDefinition,
  type RunRequest,
  RunRequestSchema,
  type RunResponse,
} from "@strongroom/proto";
import type { Cancel, Timers } from "@strongroom/runtime";

/** A call from its start until its result. */
export interface PendingCall {
  readonly method: string;
  readonly request: Uint8Array;
  /** The time limit, on the monotonic clock. */
  readonly endMs: number;
  /** Set when the call is sent. */
  sentAs?: { readonly stream: BatchStream; readonly id: number };
  /** True once the caller has an outcome, such as a time-out. */
  settled: boolean;
  /** Receives the server's result, or undefined if the server has not started the call. */
  answer(result: BatchedResult | undefined): void;
  /** Receives the status of a stream that broke. */
  fail(end: StatusObject): void;
}

export interface BatchStreamParts {
  readonly client: GrpcClient;
  readonly timers: Timers;
  /** Called when the server has responded, and when the stream has ended. */
  readonly onChange: () => void;
}

/** Half of the server's limit: the server may count a result for a moment after the client has received it. */
const CALLS_MAX = BATCH_CALLS_MAX / 2;
/** More than a call's id, time limit and framing need, with a later cancellation of another call. */
const CALL_OVERHEAD_BYTES = 32;
/** The wait for the server's status after the last call. */
const END_MS = 1000;

type Batched = NonNullable<MessageInitShape<typeof RunRequestSchema>["calls"]>[number];

export class BatchStream {
  readonly #parts: BatchStreamParts;
  readonly #call: ClientDuplexStream<RunRequest, RunResponse>;
  readonly #pending = new Map<number, PendingCall>();
  /** The number of pending calls whose callers still wait. */
  #awaited = 0;
  #nextId = 0;
  #retired = false;
  #ended = false;
  #cancelEnd: Cancel | undefined;
  /** True once the server has responded, which proves that batches get through. */
  confirmed = false;

  constructor(metadata: Metadata, parts: BatchStreamParts) {
    this.#parts = parts;
    const { path, requestSerialize, responseDeserialize } = methodDefinition(BatchService.method.run);
    this.#call = parts.client.raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    this.#call.on("data", (response: RunResponse) => this.#receive(response));
    // The status has the same information.
    this.#call.on("error", () => undefined);
    this.#call.once("status", (end: StatusObject) => {
      // Responses can still be buffered when the status arrives.
      if (end.code !== status.OK || this.#call.readableEnded) this.#end(end);
      else this.#call.once("end", () => this.#end(end));
    });
  }

  /** True while the stream takes further calls. */
  get isOpen(): boolean {
    return !this.#retired;
  }

  /** True if no caller waits for this stream. */
  get isIdle(): boolean {
    return this.#awaited === 0;
  }

  /** The number of calls that may be sent now. */
  get room(): number {
    return CALLS_MAX - this.#pending.size;
  }

  /** True if the stream had a connection, so that the node may have received its calls. */
  get wasConnected(): boolean {
    return this.confirmed || this.#call.getPeer() !== this.#parts.client.raw.getChannel().getTarget();
  }

  /** Sends at most `room` calls, in as few messages as possible. */
  send(pending: readonly PendingCall[], nowMs: number): void {
    let calls: Batched[] = [];
    let bytes = 0;
    for (const call of pending) {
      const { method, request } = call;
      const length = method.length + request.length + CALL_OVERHEAD_BYTES;
      if (bytes + length > BATCH_REQUEST_BYTES) {
        this.#call.write(create(RunRequestSchema, { calls }));
        [calls, bytes] = [[], 0];
      }
      const id = ++this.#nextId;
      call.sentAs = { stream: this, id };
      this.#pending.set(id, call);
      this.#awaited++;
      calls.push({ id, method, request, timeoutMs: Math.max(1, Math.floor(call.endMs - nowMs)) });
      bytes += length;
    }
    if (calls.length > 0) this.#call.write(create(RunRequestSchema, { calls }));
  }

  /** Cancels a call whose caller no longer waits. It keeps its place until the server has answered it. */
  cancel(id: number): void {
    this.#awaited--;
    this.#call.write(create(RunRequestSchema, { cancel: [id] }));
    this.#finishIfIdle();
  }

  /** Takes no further calls, and ends the stream after the pending ones. Idempotent. */
  retire(): void {
    this.#retired = true;
    this.#finishIfIdle();
  }

  #receive({ results, closing }: RunResponse): void {
    this.confirmed = true;
    this.#retired ||= closing;
    for (const result of results) {
      const call = this.#pending.get(result.id);
      this.#pending.delete(result.id);
      if (call === undefined || call.settled) continue;
      this.#awaited--;
      call.answer(result);
    }
    this.#finishIfIdle();
    this.#parts.onChange();
  }

  #finishIfIdle(): void {
    if (!this.#retired || !this.isIdle || this.#ended || this.#cancelEnd !== undefined) return;
    this.#cancelEnd = this.#parts.timers.after(END_MS, () => this.#call.cancel());
    // A node that has left calls unanswered may never send a status, and the stream keeps the process running.
    if (this.confirmed && this.#pending.size === 0) this.#call.end();
    else this.#call.cancel();
  }

  #end(end: StatusObject): void {
    this.#retired = true;
    this.#ended = true;
    this.#cancelEnd?.();
    const unanswered = [...this.#pending.values()].filter(({ settled }) => !settled);
    this.#pending.clear();
    this.#awaited = 0;
    const isUnknown = end.code === status.UNIMPLEMENTED && !this.confirmed;
    for (const call of unanswered) {
      if (end.code === status.OK || isUnknown || !this.wasConnected) call.answer(undefined);
      else call.fail(end);
    }
    this.#parts.onChange();
  }
}
