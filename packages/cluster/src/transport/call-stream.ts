/**
 * Frequent calls to a member share one gRPC stream, since a unary call costs each side more than a whole request of a client.
 * Each reply is sent when it is ready, so a slow call delays no other.
 */
import type { Writable } from "node:stream";
import type { ClientDuplexStream, ServerDuplexStream } from "@grpc/grpc-js";
import {
  ControlService,
  create,
  type GrpcClient,
  type MessageInitShape,
  methodDefinition,
  type StreamedCall,
  type StreamedCallSchema,
  type StreamedReplySchema,
  type StreamRequest,
  type StreamResponse,
} from "@strongroom/proto";
import { MIB, type Timers } from "@strongroom/runtime";
import { type CallOptions, PeerCallError } from "./transport.ts";

const METHOD = ControlService.method.stream;
/** A larger call or reply travels alone. */
const BATCH_BYTES = MIB / 2;
/** The most that an item adds to its payload, besides the message of an error. */
const ITEM_BYTES = 128;

export type StreamedOutcome = Pick<
  MessageInitShape<typeof StreamedReplySchema>,
  "payload" | "errorCode" | "errorMessage"
>;

export class CallStream {
  readonly #stream: ClientDuplexStream<StreamRequest, StreamResponse>;
  readonly #writer: BatchWriter<MessageInitShape<typeof StreamedCallSchema>>;
  readonly #timers: Timers;
  readonly #who: string;
  readonly #pending = new Map<number, (result: Uint8Array | Error) => void>();
  #lastId = 0;
  #isRetired = false;

  /** `who` names the member in errors. */
  constructor(client: GrpcClient, timers: Timers, who: string) {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(METHOD);
    this.#stream = client.raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#writer = new BatchWriter(this.#stream, (calls) => create(METHOD.input, { calls }));
    this.#timers = timers;
    this.#who = who;
    this.#stream.on("data", (batch: StreamResponse) => this.#receive(batch));
    this.#stream.on("error", (error) => this.#fail(error));
    this.#stream.on("end", () => this.#fail(new Error("it has ended the stream")));
  }

  /** True if further calls need a new stream. */
  get isRetired(): boolean {
    return this.#isRetired;
  }

  /** Rejects with `PeerCallError`, or with the error that has ended the stream. */
  call(method: string, payload: Uint8Array, { timeoutMs }: CallOptions): Promise<Uint8Array> {
    const id = ++this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const settle = (result: Uint8Array | Error): void => {
      cancelTimer();
      this.#pending.delete(id);
      if (result instanceof Error) reject(result);
      else resolve(result);
      this.#endIfDone();
    };
    const cancelTimer = this.#timers.after(timeoutMs, () =>
      settle(new PeerCallError("peer_unavailable", `${this.#who} did not respond in time`)),
    );
    this.#pending.set(id, settle);
    this.#writer.add({ id, method, payload });
    // The IDs have 32 bits.
    if (id === 2 ** 32 - 1) this.retire();
    return promise;
  }

  /** Ends the stream once the calls under way have their outcomes. */
  retire(): void {
    this.#isRetired = true;
    this.#endIfDone();
  }

  #receive({ replies }: StreamResponse): void {
    for (const { id, payload, errorCode: remoteCode, errorMessage } of replies) {
      const result = remoteCode === "" ? payload : new PeerCallError("peer_refused", errorMessage, { remoteCode });
      this.#pending.get(id)?.(result);
    }
  }

  #fail(error: Error): void {
    this.retire();
    for (const settle of this.#pending.values()) settle(error);
  }

  #endIfDone(): void {
    if (this.#isRetired && this.#pending.size === 0) this.#stream.cancel();
  }
}

/** Answers the calls of a member's `CallStream`. `serve` must not reject. */
export function serveCallStream(
  stream: ServerDuplexStream<StreamRequest, StreamResponse>,
  serve: (call: StreamedCall) => Promise<StreamedOutcome>,
): void {
  const writer = new BatchWriter<MessageInitShape<typeof StreamedReplySchema>>(stream, (replies) =>
    create(METHOD.output, { replies }),
  );
  stream.on("data", ({ calls }: StreamRequest) => {
    for (const call of calls) void serve(call).then((outcome) => writer.add({ id: call.id, ...outcome }));
  });
  stream.on("end", () => stream.end());
  // The caller reports the loss of its stream.
  stream.on("error", () => {});
}

/** grpc-js writes one message at a time. The items of one turn, and those that arrive during a write, share the next one. */
class BatchWriter<Item extends { readonly payload?: Uint8Array }> {
  readonly #stream: Writable;
  readonly #messageOf: (items: Item[]) => unknown;
  readonly #waiting: Item[] = [];
  #isBusy = false;

  constructor(stream: Writable, messageOf: (items: Item[]) => unknown) {
    this.#stream = stream;
    this.#messageOf = messageOf;
  }

  add(item: Item): void {
    this.#waiting.push(item);
    if (this.#isBusy) return;
    this.#isBusy = true;
    queueMicrotask(() => this.#write());
  }

  #write(): void {
    this.#isBusy = this.#waiting.length > 0 && this.#stream.writable;
    if (!this.#isBusy) return;
    let bytes = 0;
    const excess = this.#waiting.findIndex(({ payload }) => {
      bytes += ITEM_BYTES + (payload?.length ?? 0);
      return bytes > BATCH_BYTES;
    });
    const items = this.#waiting.splice(0, excess === -1 ? this.#waiting.length : Math.max(1, excess));
    this.#stream.write(this.#messageOf(items), () => this.#write());
  }
}
