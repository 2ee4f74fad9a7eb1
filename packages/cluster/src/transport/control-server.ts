/**
 * The gRPC side of the cluster port: methods that nodes call on each other by name, and Join.
 *
 * Each connection gets its own grpc-js server, whose handlers know the caller from the certificate that was verified
 * when the connection was accepted. No caller is looked up in a table, and nothing in a request decides who sent it.
 */
import type { Duplex } from "node:stream";
import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerOptions,
  type ServiceError,
  type sendUnaryData,
  status,
} from "@grpc/grpc-js";
import {
  type CallRequest,
  type CallResponse,
  CallResponseSchema,
  ControlService,
  create,
  methodDefinition,
  type StreamedCall,
  type StreamRequest,
  type StreamResponse,
} from "@strongroom/proto";
import { asError, type Logger, StrongroomError } from "@strongroom/runtime";
import { type StreamedOutcome, serveCallStream } from "./call-stream.ts";
import { type Caller, type ControlHandler, JOIN_METHOD } from "./transport.ts";

/** Trailing metadata with an error's stable code. */
export const CODE_METADATA = "strongroom-code";

export const MAX_CONTROL_BYTES: number = 16 * 1024 * 1024;
const MAX_JOIN_BYTES = 65_536;

/** A call that this node refuses itself, without a handler. */
export class ControlError extends StrongroomError {
  readonly code: "unknown_method" | "no_certificate";

  constructor(code: "unknown_method" | "no_certificate", message: string) {
    super(message);
    this.code = code;
  }
}

/** Join's request and response are passed as bytes: its handler decodes them. */
const JOIN_DEFINITION = {
  ...methodDefinition(ControlService.method.join),
  requestDeserialize: (bytes: Buffer): Uint8Array => new Uint8Array(bytes),
  responseSerialize: (bytes: Uint8Array): Buffer => Buffer.from(bytes),
};
const CALL_DEFINITION = methodDefinition(ControlService.method.call);
const STREAM_DEFINITION = methodDefinition(ControlService.method.stream);

const COMMON_OPTIONS: ServerOptions = {
  "grpc.enable_channelz": 0,
  "grpc.max_send_message_length": MAX_CONTROL_BYTES,
  "grpc-node.max_session_memory": 64,
};
const MEMBER_OPTIONS: ServerOptions = {
  ...COMMON_OPTIONS,
  "grpc.max_receive_message_length": MAX_CONTROL_BYTES,
  "grpc.max_concurrent_streams": 256,
};
const STRANGER_OPTIONS: ServerOptions = {
  ...COMMON_OPTIONS,
  "grpc.max_receive_message_length": MAX_JOIN_BYTES,
  "grpc.max_concurrent_streams": 4,
};

interface UnaryCall<T> {
  readonly request: T;
}

export class ControlServer {
  readonly #logger: Logger;
  readonly #handlers = new Map<string, ControlHandler>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  serve(method: string, handler: ControlHandler): void {
    this.#handlers.set(method, handler);
  }

  /** Serves HTTP/2 on `socket` until it closes. `caller` is the verified peer. */
  attach(socket: Duplex, caller: Caller): void {
    const server = new Server(caller.nodeId === undefined ? STRANGER_OPTIONS : MEMBER_OPTIONS);
    server.addService(
      { call: CALL_DEFINITION, join: JOIN_DEFINITION },
      {
        call: ({ request }: UnaryCall<CallRequest>, reply: sendUnaryData<CallResponse>) =>
          this.#answer(this.#call(request, caller), reply),
        join: ({ request }: UnaryCall<Uint8Array>, reply: sendUnaryData<Uint8Array>) =>
          this.#answer(this.run(JOIN_METHOD, request, caller), reply),
      },
    );
    // No limit of the connection would bound a stranger's calls in a stream.
    if (caller.nodeId !== undefined) {
      const stream = (calls: ServerDuplexStream<StreamRequest, StreamResponse>): void =>
        serveCallStream(calls, (call) => this.#streamedCall(call, caller));
      server.addService({ stream: STREAM_DEFINITION }, { stream });
    }
    server.createConnectionInjector(ServerCredentials.createInsecure()).injectConnection(socket);
    socket.once("close", () => server.forceShutdown());
  }

  /** Runs `method` and returns its response. Throws the handler's errors, or `ControlError`. */
  async run(method: string, payload: Uint8Array, caller: Caller): Promise<Uint8Array> {
    const handler = this.#handlers.get(method);
    if (caller.nodeId === undefined && method !== JOIN_METHOD)
      throw new ControlError(
        "no_certificate",
        "only nodes of this cluster can call this; a node certificate is required",
      );
    if (handler === undefined)
      throw new ControlError("unknown_method", `this node does not serve "${method.slice(0, 100)}"`);
    return handler(payload, caller);
  }

  async #call({ method, payload }: CallRequest, caller: Caller): Promise<CallResponse> {
    return create(CallResponseSchema, { payload: await this.run(method, payload, caller) });
  }

  async #streamedCall({ method, payload }: StreamedCall, caller: Caller): Promise<StreamedOutcome> {
    try {
      return { payload: await this.run(method, payload, caller) };
    } catch (thrown) {
      const error = asError(thrown);
      const errorMessage = this.#shownMessage(error);
      return { errorCode: error instanceof StrongroomError ? error.code : "internal", errorMessage };
    }
  }

  #answer<T>(result: Promise<T>, reply: sendUnaryData<T>): void {
    result.then(
      (value) => reply(null, value),
      (thrown: unknown) => reply(this.#statusOf(asError(thrown))),
    );
  }

  #statusOf(error: Error): Partial<ServiceError> {
    const details = this.#shownMessage(error);
    if (!(error instanceof StrongroomError)) return { code: status.INTERNAL, details };
    const metadata = new Metadata();
    metadata.set(CODE_METADATA, error.code);
    return { code: grpcCode(error.code), details, metadata };
  }

  /** The caller may see the message of a typed error. Any other error is only logged. */
  #shownMessage(error: Error): string {
    if (error instanceof StrongroomError) return error.message;
    this.#logger.error("a call from another node failed with an internal error", { error });
    return "internal error; see the node's log";
  }
}

function grpcCode(code: string): status {
  if (code === "no_certificate") return status.UNAUTHENTICATED;
  return code === "unknown_method" ? status.UNIMPLEMENTED : status.FAILED_PRECONDITION;
}
