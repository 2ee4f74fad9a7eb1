/** The gRPC library with all services, for the connections that a listener has accepted. */
import type { Socket } from "node:net";
import { Server, ServerCredentials, type ServerOptions } from "@grpc/grpc-js";
import { HOUR_MS } from "@strongroom/runtime";
import { ForwardedFor } from "../forwarded-for.ts";
import { GRPC_REQUEST_BYTES, GRPC_RESPONSE_BYTES } from "../http/limits.ts";
import type { ListenerOptions } from "../listener.ts";
import type { PeerCertificates } from "../peer-certificates.ts";
import type { CountResponse } from "../response-metrics.ts";
import { CoreCaller, type CoreCallerParts } from "./core-caller.ts";
import { Dispatcher, type DispatcherParts } from "./dispatcher.ts";
import { limitMessages } from "./message-limits.ts";
import { addServices } from "./services.ts";

export type EndpointParts = CoreCallerParts & DispatcherParts;

export interface Endpoint {
  serve(socket: Socket): void;
  /** Ends the streams. Each session then ends with its last call, and closes its socket. */
  drain(): void;
  /** Ends the remaining sessions. */
  close(): void;
}

const SERVER_OPTIONS: ServerOptions = {
  "grpc.enable_channelz": 0,
  "grpc.max_receive_message_length": GRPC_REQUEST_BYTES,
  "grpc.max_send_message_length": GRPC_RESPONSE_BYTES,
  "grpc.max_concurrent_streams": 256,
  // In megabytes for each connection.
  "grpc-node.max_session_memory": 64,
  "grpc.max_connection_age_ms": 12 * HOUR_MS,
  "grpc.max_connection_age_grace_ms": 60_000,
  "grpc.max_connection_idle_ms": HOUR_MS,
  "grpc.keepalive_time_ms": 60_000,
  "grpc.keepalive_timeout_ms": 20_000,
};

export function openEndpoint(
  options: ListenerOptions,
  parts: EndpointParts,
  { peers, countResponse }: { readonly peers: PeerCertificates; readonly countResponse: CountResponse },
): Endpoint {
  const maxRequestDurationMs = options.maxRequestDurationMs ?? 90_000;
  const forwardedFor = options.forwardedFor && new ForwardedFor(options.forwardedFor);
  const interceptors = [limitMessages(parts, maxRequestDurationMs, forwardedFor)];
  const grpc = new Server({ ...SERVER_OPTIONS, interceptors });
  const core = new CoreCaller(parts, maxRequestDurationMs, peers, forwardedFor);
  const dispatcher = new Dispatcher(grpc, core, parts, countResponse);
  addServices(dispatcher, core, parts);
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  return {
    serve: (socket) => injector.injectConnection(socket),
    drain() {
      grpc.tryShutdown(() => undefined);
      dispatcher.endStreams();
    },
    close: () => grpc.forceShutdown(),
  };
}
