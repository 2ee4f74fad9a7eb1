/** Serves the calls of a plugin to its host with plain functions. */
import { once } from "node:events";
import { createSecureServer, type Http2SecureServer, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { create, type DescService, fromBinary, type MessageInitShape, type MessageShape } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import { methodName, serialize } from "@strongroom/proto";
import { LogicalError, plainBytes } from "@strongroom/runtime";
import {
  CallFailure,
  CONTENT_TYPE,
  framed,
  IncomingMessage,
  SESSION_OPTIONS,
  statusHeaders,
  widenWindow,
} from "./grpc-wire.ts";

/** Further calls wait in the plugin. */
const MAX_CALLS = 128;
const MAX_CONNECTIONS = 8;

const ANSWER_HEADERS = { ":status": 200, "content-type": CONTENT_TYPE } as const;

type Awaitable<T> = T | Promise<T>;

/** The plugin gets the message of a `LogicalError`, and of no other error. */
export type Handlers<Service extends DescService> = {
  readonly [Name in keyof Service["method"]]: (
    request: MessageShape<Service["method"][Name]["input"]>,
  ) => Awaitable<MessageInitShape<Service["method"][Name]["output"]>>;
};

/** A method's path, and the function from its encoded request to its encoded answer. */
export type Route = readonly [path: string, serve: (request: Uint8Array) => Promise<Uint8Array>];

export function routesOf<Service extends DescService>(service: Service, handlers: Handlers<Service>): Route[] {
  return service.methods.map((method) => {
    const { input, output, localName } = method;
    const handle = handlers[localName] as (request: unknown) => Awaitable<MessageInitShape<typeof output>>;
    return [
      `/${methodName(method)}`,
      async (request) => serialize(output, create(output, await handle(fromBinary(input, request)))),
    ];
  });
}

export class CallbackServer {
  readonly #routes: ReadonlyMap<string, Route[1]>;
  readonly #server: Http2SecureServer;
  readonly #sockets = new Set<Socket>();

  /** Only a client with a certificate from `tls.ca` is served. */
  constructor(tls: SecureContextOptions, routes: readonly Route[]) {
    this.#routes = new Map(routes);
    const settings = { ...SESSION_OPTIONS.settings, maxConcurrentStreams: MAX_CALLS };
    this.#server = createSecureServer({
      ...tls,
      ...SESSION_OPTIONS,
      settings,
      requestCert: true,
      rejectUnauthorized: true,
    });
    this.#server.maxConnections = MAX_CONNECTIONS;
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.on("close", () => this.#sockets.delete(socket));
    });
    this.#server.on("session", widenWindow).on("error", ignore);
    this.#server.on("stream", (stream, headers) => this.#serve(stream as ServerHttp2Stream, headers[":path"] ?? ""));
  }

  async listen(path: string): Promise<void> {
    await once(this.#server.listen(path), "listening");
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #serve(stream: ServerHttp2Stream, path: string): void {
    stream.on("error", ignore);
    const request = new IncomingMessage(stream, (failure) => refuse(stream, failure));
    stream.on("end", () => {
      const [serve, message] = [this.#routes.get(path), request.whole()];
      if (serve === undefined)
        return refuse(stream, new CallFailure(status.UNIMPLEMENTED, "the server lacks this call"));
      if (message === undefined) return refuse(stream, new CallFailure(status.INTERNAL, "the call is not one message"));
      serve(plainBytes(message)).then(
        (encoded) => answer(stream, encoded),
        (error: unknown) => {
          const details = error instanceof LogicalError ? error.message : "the server cannot answer now";
          refuse(stream, new CallFailure(status.UNKNOWN, details));
        },
      );
    });
  }
}

function answer(stream: ServerHttp2Stream, message: Uint8Array): void {
  if (!awaitsAnswer(stream)) return;
  stream.respond(ANSWER_HEADERS, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(framed(message));
}

function refuse(stream: ServerHttp2Stream, failure: CallFailure): void {
  if (awaitsAnswer(stream)) stream.respond({ ...ANSWER_HEADERS, ...statusHeaders(failure) }, { endStream: true });
}

function awaitsAnswer(stream: ServerHttp2Stream): boolean {
  return !stream.destroyed && !stream.closed && !stream.headersSent;
}

function ignore(): void {}
