/** Connects typed handlers to grpc-js: creates each call's context, and turns errors into statuses. */
import { type EventEmitter, once } from "node:events";
import {
  type Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  status,
  type UntypedHandleCall,
} from "@grpc/grpc-js";
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  type MessageInitShape,
  type MessageShape,
  methodDefinition,
} from "@strongroom/proto";
import { asError, type Logger, present } from "@strongroom/runtime";
import { clientAddress } from "../client-address.ts";
import type { CountResponse } from "../response-metrics.ts";
import type { Call, CoreCaller } from "./core-caller.ts";
import { GrpcRefusal } from "./errors.ts";
import { type RefusalStatus, refusalStatus, requestIdMetadata } from "./refusal.ts";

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

export class Dispatcher {
  /** The registered services. */
  readonly services: DescService[] = [];
  readonly #server: Server;
  readonly #core: CoreCaller;
  readonly #logger: Logger;
  readonly #count: CountResponse;
  /** For each open stream, the function that ends it. */
  readonly #streams = new Set<() => void>();

  constructor(server: Server, core: CoreCaller, logger: Logger, count: CountResponse) {
    this.#server = server;
    this.#core = core;
    this.#logger = logger;
    this.#count = count;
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
        { method: this.#handler(method, run.bind(handlers)) },
      );
    }
  }

  /** Ends all streams with the error `closing`. They would otherwise delay a shutdown for its whole grace period. */
  endStreams(): void {
    for (const end of this.#streams) end();
  }

  #handler({ methodKind, output }: DescMethod, run: Run<never>): UntypedHandleCall {
    return methodKind === "unary"
      ? (grpcCall: UnaryCall, reply: sendUnaryData<unknown>) => void this.#unary(grpcCall, reply, output, run)
      : (grpcCall: StreamCall) => void this.#stream(grpcCall, output, run);
  }

  async #unary(
    grpcCall: UnaryCall,
    reply: sendUnaryData<unknown>,
    output: DescMessage,
    run: Run<Promise<Response>>,
  ): Promise<void> {
    const call = this.#callOf(grpcCall, new AbortController());
    try {
      this.#core.identifyClient(call);
      reply(null, create(output, await run(grpcCall.request, call)), requestIdMetadata(call.id));
      this.#count("OK");
    } catch (thrown) {
      reply(await this.#refusal(call, thrown));
    }
  }

  /** Sends each response when the client has room for it. */
  async #stream(grpcCall: StreamCall, output: DescMessage, run: Run<AsyncIterable<Response>>): Promise<void> {
    const abort = new AbortController();
    const call = this.#callOf(grpcCall, abort);
    const { signal } = abort;
    const end = (): void => {
      if (signal.aborted) return;
      abort.abort();
      const closing = new GrpcRefusal("closing", "this listener is closing: connect again, or to another node");
      grpcCall.emit("error", refusalStatus(closing, call.id, this.#logger));
    };
    this.#streams.add(end);
    try {
      this.#core.identifyClient(call);
      const request = "request" in grpcCall ? grpcCall.request : grpcCall.iterator({ destroyOnReturn: false });
      for await (const response of run(request, call)) {
        signal.throwIfAborted();
        if (!grpcCall.write(create(output, response))) await once(grpcCall, "drain", { signal });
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

  async #refusal(call: Call, thrown: unknown): Promise<RefusalStatus> {
    const refusal = refusalStatus(asError(await this.#core.refused(call, thrown)), call.id, this.#logger);
    this.#count(status[refusal.code]);
    return refusal;
  }

  #callOf(grpcCall: UnaryCall | StreamCall, abort: AbortController): Call {
    (grpcCall as EventEmitter).once("cancelled", () => abort.abort());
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

/** Removes the port from `1.2.3.4:5` and `::1:5`. */
function hostOf(peer: string): string {
  const colon = peer.lastIndexOf(":");
  return clientAddress(colon < 0 ? peer : peer.slice(0, colon));
}

function portOf(peer: string): number {
  const port = Number(peer.slice(peer.lastIndexOf(":") + 1));
  return Number.isInteger(port) ? port : 0;
}
