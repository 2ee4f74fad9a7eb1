/** Connects typed handlers to grpc-js: creates each call's context, and turns errors into statuses. */
import type { EventEmitter } from "node:events";
import {
  type Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  status,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import { type Core, type ResponseHold, releaseAll } from "@strongroom/core";
import {
  BATCH_REQUEST_BYTES,
  type BatchedCall,
  BatchService,
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  methodDefinition,
  methodName,
  serialize,
} from "@strongroom/proto";
import { asError, type Metrics, MetricsRegistry, orUndefined, present, type RuntimeParts } from "@strongroom/runtime";
import { type BodyMemory, bodiesFull } from "../body-memory.ts";
import { clientAddress } from "../client-address.ts";
import { GRPC_RESPONSE_BYTES } from "../http/limits.ts";
import type { CountResponse } from "../response-metrics.ts";
import {
  type BatchedContext,
  type BatchGrpcCall,
  type BatchResult,
  BatchStream,
  type BatchStreamParts,
} from "./batch-stream.ts";
import { tokenOf } from "./call-metadata.ts";
import { CallPacer, START_MS } from "./call-pacer.ts";
import type { Call, CoreCaller } from "./core-caller.ts";
import { CANCELLED, GrpcRefusal } from "./errors.ts";
import { CODE_METADATA, type RefusalStatus, refusalStatus, requestIdMetadata, SUBCODE_METADATA } from "./refusal.ts";

/** One handler for each method of a service, under the method's name in lower camel case. */
export type Handlers<Service extends DescService> = {
  readonly [Name in keyof Service["method"]]: Handler<Service["method"][Name]>;
};

type Handler<Method extends DescMethod> = (
  request: Method["methodKind"] extends "bidi_streaming"
    ? AsyncIterable<MessageShape<Method["input"]>>
    : MessageShape<Method["input"]>,
  call: Call,
) => Method["methodKind"] extends "unary"
  ? Promise<MessageInitShape<Method["output"]>>
  : AsyncIterable<MessageInitShape<Method["output"]>>;

type Response = MessageInitShape<DescMessage>;
type Run<Result> = (request: unknown, call: Call) => Result;
type UnaryCall = ServerUnaryCall<unknown, unknown>;
type StreamCall = ServerWritableStream<unknown, unknown> | ServerDuplexStream<unknown, unknown>;

export interface DispatcherParts extends RuntimeParts {
  readonly core: Pick<Core, "checkToken" | "giveWay">;
  readonly bodies: BodyMemory;
  readonly metrics?: Metrics;
}

/** Leaves room in the longest message for the other fields of a result. */
const BATCHED_RESPONSE_BYTES = GRPC_RESPONSE_BYTES - 64 * 1024;

/** With more calls of batches in progress, the memory that they keep makes each collection slow. */
const CROWD_CALLS = 512;

export class Dispatcher {
  /** The registered services. */
  readonly services: DescService[] = [];
  readonly #server: Server;
  readonly #core: CoreCaller;
  readonly #parts: DispatcherParts;
  readonly #count: CountResponse;
  readonly #pacer: CallPacer;
  /** For each open stream, the function that ends it. */
  readonly #streams = new Set<() => void>();
  /** The methods that a batch can call, by their full names. */
  readonly #unaryMethods = new Map<string, { readonly method: DescMethod; readonly run: Run<Promise<Response>> }>();
  /** The calls of all batches that are in progress. */
  #batchedCalls = 0;

  constructor(server: Server, core: CoreCaller, parts: DispatcherParts, count: CountResponse) {
    this.#server = server;
    this.#core = core;
    this.#parts = parts;
    this.#count = count;
    this.#pacer = new CallPacer(parts.clock, parts.timers, parts.metrics ?? new MetricsRegistry());
  }

  /** Registers a service under its own name, or under `name`. */
  add<Service extends DescService>(
    service: Service,
    handlers: Handlers<Service>,
    name: string = service.typeName,
  ): void {
    if (name === service.typeName) this.services.push(service);
    for (const method of service.methods) {
      const run = present((handlers as Record<string, Run<never>>)[method.localName], "each method has a handler");
      this.#server.addService(
        { method: { ...methodDefinition(method), path: `/${name}/${method.name}` } },
        { method: this.#handler(method, run) },
      );
      if (method.methodKind === "unary") this.#unaryMethods.set(methodName(method), { method, run });
    }
  }

  /** Registers `BatchService`, whose calls go to the unary methods of the other services. */
  addBatches(): void {
    this.services.push(BatchService);
    const definition = methodDefinition(BatchService.method.run);
    // `limitMessages` sees a message before it is decompressed.
    const requestDeserialize = (bytes: Buffer): unknown => {
      if (bytes.length > BATCH_REQUEST_BYTES) throw new RangeError(`a message may have ${BATCH_REQUEST_BYTES} bytes`);
      return definition.requestDeserialize(bytes);
    };
    this.#server.addService(
      { run: { ...definition, requestDeserialize } },
      { run: (grpcCall: BatchGrpcCall) => this.#batch(grpcCall) },
    );
  }

  /** Ends all streams, batches after their running calls. They would otherwise delay a shutdown for its whole grace period. */
  endStreams(): void {
    for (const end of this.#streams) end();
  }

  #handler({ methodKind, output }: DescMethod, run: Run<never>): UntypedHandleCall {
    if (methodKind === "unary") {
      return (grpcCall: UnaryCall, reply: sendUnaryData<unknown>) => {
        const call = Object.assign(this.#callOf(grpcCall, new AbortController()), { holds: [] });
        void this.#pacer.start(call, START_MS.unary, () => void this.#unary(grpcCall, call, reply, output, run));
      };
    }
    return (grpcCall: StreamCall) => void this.#stream(grpcCall, output, run);
  }

  async #unary(
    grpcCall: UnaryCall,
    call: Call & { readonly holds: ResponseHold[] },
    reply: sendUnaryData<unknown>,
    output: DescMessage,
    run: Run<Promise<Response>>,
  ): Promise<void> {
    const { holds } = call;
    try {
      this.#core.identifyClient(call);
      reply(null, create(output, await run(grpcCall.request, call)), requestIdMetadata(call.id));
      this.#count("OK");
    } catch (thrown) {
      reply(await this.#refusal(call, thrown));
    }
    // grpc-js cancels each call at its end, which is after its response was written.
    if (call.signal.aborted) releaseAll(holds);
    else grpcCall.once("cancelled", () => releaseAll(holds));
  }

  /** Sends each response when the one before is written. grpc-js would buffer sixteen, whatever their size. */
  async #stream(grpcCall: StreamCall, output: DescMessage, run: Run<AsyncIterable<Response>>): Promise<void> {
    const abort = new AbortController();
    const call = this.#callOf(grpcCall, abort);
    const { signal } = abort;
    const end = (): void => {
      if (signal.aborted) return;
      abort.abort();
      const closing = new GrpcRefusal("closing", "this listener is closing: connect again, or to another node");
      grpcCall.emit("error", refusalStatus(closing, call.id, this.#parts.logger));
    };
    this.#streams.add(end);
    let written: PromiseWithResolvers<unknown> | undefined;
    signal.addEventListener("abort", () => written?.resolve(undefined));
    try {
      await this.#pacer.start(call, START_MS.stream, () => undefined);
      if (signal.aborted) return;
      this.#core.identifyClient(call);
      const request = "request" in grpcCall ? grpcCall.request : grpcCall.iterator({ destroyOnReturn: false });
      for await (const response of run(request, call)) {
        signal.throwIfAborted();
        written = Promise.withResolvers();
        grpcCall.write(create(output, response), written.resolve);
        await written.promise;
      }
      if (signal.aborted) return;
      grpcCall.end(requestIdMetadata(call.id));
      this.#count("OK");
    } catch (thrown) {
      if (!signal.aborted) grpcCall.emit("error", await this.#refusal(call, thrown));
    } finally {
      this.#streams.delete(end);
    }
  }

  #batch(grpcCall: BatchGrpcCall): void {
    const stream = this.#callOf(grpcCall, new AbortController());
    const refuse = (thrown: unknown): void =>
      void this.#refusal(stream, thrown).then((refusal) => grpcCall.emit("error", refusal));
    try {
      this.#core.identifyClient(stream);
    } catch (thrown) {
      refuse(thrown);
      return;
    }
    const streamDeadline = Number(grpcCall.getDeadline());
    const run = (batched: BatchedCall, { signal, holds, waitedMs }: BatchedContext): Promise<BatchResult> => {
      const timeoutMs = batched.timeoutMs === 0 ? undefined : batched.timeoutMs - waitedMs;
      const deadlineMs = this.#core.deadlineFrom(streamDeadline, timeoutMs);
      return this.#batched(batched, { ...stream, id: this.#core.newId(), deadlineMs, signal, holds });
    };
    const batch = new BatchStream(grpcCall, {
      bodies: this.#parts.bodies,
      clock: this.#parts.clock,
      timers: this.#parts.timers,
      pace: this.#paceOf(stream),
      isCrowded: () => this.#batchedCalls >= CROWD_CALLS,
      run,
      refuse,
    });
    const end = (): void => batch.close();
    this.#streams.add(end);
    grpcCall.once("close", () => this.#streams.delete(end));
    batch.start();
  }

  /** Once the token of a batch is known, its calls also wait for the turn of its tenant. */
  #paceOf(stream: Call): BatchStreamParts["pace"] {
    const { core } = this.#parts;
    const { metadata, remoteAddress, deadlineMs, signal } = stream;
    let giveWay = (): Promise<void> | undefined => undefined;
    const identify = async (): Promise<void> => {
      const account = await core.checkToken({ token: tokenOf(metadata), remoteAddress, deadlineMs, signal });
      giveWay = () => core.giveWay(account);
    };
    // Each call reports a bad token by itself.
    identify().catch(() => undefined);
    return (calls, start) => {
      const paced = (): Promise<void> | undefined => this.#pacer.start(stream, calls * START_MS.batched, start);
      return giveWay()?.then(paced) ?? paced();
    };
  }

  async #batched({ id, method: name, request }: BatchedCall, call: Call): Promise<BatchResult> {
    const hold = this.#parts.bodies.hold();
    this.#batchedCalls++;
    try {
      const { method, run } = this.#unaryMethods.get(name) ?? badBatch("the call names no unary method");
      call.method = name;
      if (!hold.take(request.length)) throw bodiesFull();
      const response = serialize(method.output, create(method.output, await run(parse(method, request), call)));
      if (response.length > BATCHED_RESPONSE_BYTES) badBatch("the response is too long for a message");
      this.#count("OK");
      return { id, response, requestId: call.id };
    } catch (thrown) {
      const { code, details, metadata } = await this.#refusal(call, thrown);
      const error = {
        code: String(metadata.get(CODE_METADATA)[0]),
        subcode: String(metadata.get(SUBCODE_METADATA)[0] ?? ""),
        message: details,
        status: code,
      };
      return { id, error, requestId: call.id };
    } finally {
      this.#batchedCalls--;
      hold.release();
    }
  }

  async #refusal(call: Call, thrown: unknown): Promise<RefusalStatus> {
    const refusal = refusalStatus(asError(await this.#core.refused(call, thrown)), call.id, this.#parts.logger);
    this.#count(status[refusal.code]);
    return refusal;
  }

  #callOf(grpcCall: UnaryCall | StreamCall, abort: AbortController): Call {
    (grpcCall as EventEmitter).once("cancelled", () => abort.abort(CANCELLED));
    return {
      id: this.#core.newId(),
      metadata: grpcCall.metadata,
      remoteAddress: hostOf(grpcCall.getPeer()),
      remotePort: portOf(grpcCall.getPeer()),
      method: grpcCall.getPath().replace(/^\//, ""),
      forwarded: false,
      deadlineMs: this.#core.deadlineFrom(grpcCall.getDeadline()),
      signal: abort.signal,
    };
  }
}

function parse({ input }: DescMethod, request: Uint8Array): unknown {
  return orUndefined(() => fromBinary(input, request)) ?? badBatch(`the call's request is not a ${input.typeName}`);
}

function badBatch(message: string): never {
  throw new GrpcRefusal("bad_batch", message);
}

/** Removes the port from `1.2.3.4:5` and `::1:5`. */
function hostOf(peer: string): string {
  const colon = peer.lastIndexOf(":");
  return clientAddress(colon < 0 ? peer : peer.slice(0, colon));
}

function portOf(peer: string): number {
  const port = Number(peer.slice(peer.lastIndexOf(":") + 1));
  return Number.isInteger(port) ? port : 0;
}
