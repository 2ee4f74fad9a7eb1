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
import type { Timers } from "@strongroom/runtime";
import { CANCELLED, GrpcRefusal } from "./errors.ts";

export type BatchGrpcCall = ServerDuplexStream<RunRequest, RunResponse>;
type Response = MessageInitShape<typeof RunResponseSchema>;
export type BatchResult = NonNullable<Response["results"]>[number];

export interface BatchStreamParts {
  readonly timers: Timers;
  /** Charges the start of some calls. Returns a promise if they must wait for a later turn of the event loop. */
  readonly pace: (calls: number) => Promise<void> | undefined;
  /** Runs one call, and adds the holds on the memory of its result to `holds`. Never rejects. */
  readonly run: (call: BatchedCall, signal: AbortSignal, holds: ResponseHold[]) => Promise<BatchResult>;
  /** Ends the stream with the error. */
  readonly refuse: (error: GrpcRefusal) => void;
}

/** Further results go into another message, well below the 4 MiB that gRPC clients accept by default. */
const MESSAGE_BYTES = 256 * 1024;

const GROUP_CALLS = 32;

export class BatchStream {
  readonly #stream: BatchGrpcCall;
  readonly #parts: BatchStreamParts;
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
    let turn: Promise<void> | undefined;
    for (const [index, call] of calls.entries()) {
      if (index % GROUP_CALLS === 0) turn = this.#parts.pace(Math.min(GROUP_CALLS, calls.length - index));
      if (this.#running.has(call.id)) {
        this.#fail(`the id ${call.id} belongs to a running call`);
        return;
      }
      void this.#run(call, turn);
    }
    for (const id of cancel) this.#running.get(id)?.abort(CANCELLED);
  }

  async #run(call: BatchedCall, turn: Promise<void> | undefined): Promise<void> {
    const abort = new AbortController();
    this.#running.set(call.id, abort);
    this.#unanswered++;
    if (turn !== undefined) await turn;
    if (this.#isGone) return;
    const holds: ResponseHold[] = [];
    const result = await this.#parts.run(call, abort.signal, holds);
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
    this.#state = this.#running.size > 0 || this.#results.length > 0 ? "ending" : "ended";
    if (this.#state === "ended") this.#stream.end();
  }

  #fail(message: string): void {
    this.#abandon();
    this.#parts.refuse(new GrpcRefusal("bad_batch", message));
  }

  #abandon(): void {
    this.#state = "ended";
    for (const abort of this.#running.values()) abort.abort(CANCELLED);
  }
}
