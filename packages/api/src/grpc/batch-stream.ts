/**
 * One stream of `BatchService`: starts its calls, and sends the results of a turn in one message. An HTTP/2 stream
 * costs both sides more CPU time than a read of a secret does (ADR 41).
 */
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { type ResponseHold, releaseAll } from "@strongroom/core";
import {
  BATCH_CALLS_MAX,
  type BatchedCall,
  create,
  type MessageInitShape,
  type RunRequest,
  type RunResponse,
  RunResponseSchema,
} from "@strongroom/proto";
import type { Clock, Timers } from "@strongroom/runtime";
import type { BodyHold, BodyMemory } from "../body-memory.ts";
import { CANCELLED, GrpcRefusal } from "./errors.ts";

export type BatchGrpcCall = ServerDuplexStream<RunRequest, RunResponse>;
type Response = MessageInitShape<typeof RunResponseSchema>;
export type BatchResult = NonNullable<Response["results"]>[number];

export interface BatchedContext {
  readonly signal: AbortSignal;
  readonly holds: ResponseHold[];
  /** The time since the call arrived. */
  readonly waitedMs: number;
}

interface Waiting {
  readonly call: BatchedCall;
  readonly arrivedMs: number;
  readonly body: BodyHold;
  isCancelled: boolean;
}

export interface BatchStreamParts {
  readonly bodies: BodyMemory;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "immediate">;
  /** Runs `start`, which starts some calls. Returns a promise if that waits for a later turn of the event loop. */
  readonly pace: (calls: number, start: () => void) => Promise<void> | undefined;
  /** True while the streams of the listener together have many calls in progress. */
  readonly isCrowded: () => boolean;
  /** Runs one call, and adds the holds on the memory of its result to `holds`. Never rejects. */
  readonly run: (call: BatchedCall, context: BatchedContext) => Promise<BatchResult>;
  /** Ends the stream with the error. */
  readonly refuse: (error: GrpcRefusal) => void;
}

/** Further results go into another message, well below the 4 MiB that gRPC clients accept by default. */
const MESSAGE_BYTES = 256 * 1024;

const GROUP_CALLS = 8;
/** In a crowded listener, the further calls of a stream wait as bytes. A running call keeps far more memory. */
const RUNNING_IN_A_CROWD = 32;

export class BatchStream {
  readonly #stream: BatchGrpcCall;
  readonly #parts: BatchStreamParts;
  /** The calls that have not started, in order of arrival. */
  readonly #waiting = new Map<number, Waiting>();
  #isStarting = false;
  readonly #running = new Map<number, AbortController>();
  #results: BatchResult[] = [];
  /** The results that are not written yet. */
  readonly #unsent = new Map<BatchResult, ResponseHold[]>();
  #isGone = false;
  /** Calls count until their results are written, so a client that does not read cannot start more. */
  #unanswered = 0;
  #state: "open" | "ending" | "ended" = "open";

  constructor(stream: BatchGrpcCall, parts: BatchStreamParts) {
    this.#stream = stream;
    this.#parts = parts;
  }

  start(): void {
    this.#stream.on("data", (request: RunRequest) => this.#receive(request));
    this.#stream.once("end", () => this.#endWhenIdle());
    this.#stream.once("cancelled", () => {
      this.#isGone = true;
      this.#abandon();
      this.#release([...this.#unsent.keys()]);
    });
    this.#send({});
  }

  /** Tells the client to go elsewhere, and ends the stream once no call is running. */
  close(): void {
    if (this.#state !== "open") return;
    this.#send({ closing: true });
    this.#endWhenIdle();
  }

  #receive({ calls, cancel }: RunRequest): void {
    if (this.#state === "ended") return;
    if (this.#unanswered + calls.length > BATCH_CALLS_MAX) {
      this.#fail(`a stream may have ${BATCH_CALLS_MAX} calls without a result`);
      return;
    }
    const arrivedMs = this.#parts.clock.monotonicMs();
    for (const call of calls) {
      if (this.#running.has(call.id) || this.#waiting.has(call.id)) {
        this.#fail(`the id ${call.id} belongs to a running call`);
        return;
      }
      const waiting = { call, arrivedMs, body: this.#parts.bodies.hold(), isCancelled: false };
      this.#unanswered++;
      // A call that does not fit is refused when it runs.
      if (waiting.body.take(call.request.length)) this.#waiting.set(call.id, waiting);
      else void this.#run(waiting);
    }
    void this.#startWaiting();
    for (const id of cancel) {
      const waiting = this.#waiting.get(id);
      if (waiting === undefined) this.#running.get(id)?.abort(CANCELLED);
      else waiting.isCancelled = true;
    }
  }

  async #startWaiting(): Promise<void> {
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#waiting.size > 0 && (this.#running.size < RUNNING_IN_A_CROWD || !this.#parts.isCrowded())) {
      const group: Waiting[] = [];
      for (const waiting of this.#waiting.values()) if (group.push(waiting) === GROUP_CALLS) break;
      const turn = this.#parts.pace(group.length, () => {
        if (this.#state !== "ended") for (const waiting of group) void this.#run(waiting);
      });
      if (turn !== undefined) await turn;
    }
    this.#isStarting = false;
  }

  async #run({ call, arrivedMs, body, isCancelled }: Waiting): Promise<void> {
    body.release();
    const abort = new AbortController();
    if (isCancelled) abort.abort(CANCELLED);
    this.#waiting.delete(call.id);
    this.#running.set(call.id, abort);
    const holds: ResponseHold[] = [];
    const waitedMs = this.#parts.clock.monotonicMs() - arrivedMs;
    const result = await this.#parts.run(call, { signal: abort.signal, holds, waitedMs });
    this.#running.delete(call.id);
    if (this.#isGone) return releaseAll(holds);
    this.#unsent.set(result, holds);
    if (this.#results.push(result) === 1) this.#parts.timers.immediate(() => this.#flush());
  }

  #flush(): void {
    const ready = this.#results;
    this.#results = [];
    if (this.#state === "ended") return;
    let results: BatchResult[] = [];
    let bytes = 0;
    for (const result of ready) {
      const length = result.response?.length ?? 0;
      if (bytes + length > MESSAGE_BYTES && results.length > 0) {
        this.#send({ results });
        [results, bytes] = [[], 0];
      }
      results.push(result);
      bytes += length;
    }
    this.#send({ results });
    void this.#startWaiting();
    if (this.#state === "ending") this.#endWhenIdle();
  }

  #send(response: Response): void {
    const { results = [] } = response;
    this.#stream.write(create(RunResponseSchema, response), () => {
      this.#unanswered -= results.length;
      this.#release(results);
    });
  }

  #release(results: readonly BatchResult[]): void {
    for (const result of results) {
      releaseAll(this.#unsent.get(result) ?? []);
      this.#unsent.delete(result);
    }
  }

  #endWhenIdle(): void {
    if (this.#state === "ended") return;
    this.#state = this.#waiting.size + this.#running.size + this.#results.length > 0 ? "ending" : "ended";
    if (this.#state === "ended") this.#stream.end();
  }

  #fail(message: string): void {
    this.#abandon();
    this.#parts.refuse(new GrpcRefusal("bad_batch", message));
  }

  #abandon(): void {
    this.#state = "ended";
    for (const { body } of this.#waiting.values()) body.release();
    this.#waiting.clear();
    for (const abort of this.#running.values()) abort.abort(CANCELLED);
  }
}
