/** The HTTP and gRPC listeners: they translate between the wire and the core, and make no decisions of their own. */
export { BodyMemory, type BodyMemoryOptions } from "./body-memory.ts";
export type { ForwardedForOptions } from "./forwarded-for.ts";
export type { ConsoleSource, ConsoleState, Site } from "./http/console-pages.ts";
export { REQUEST_ID_HEADER } from "./http/handler.ts";
export { type HttpServer, type HttpServerOptions, type HttpServerParts, startHttpServer } from "./http/server.ts";
export type { ListeningServer } from "./listener.ts";
export type { ProxyProtocolOptions } from "./proxy-protocol.ts";
export { GRPC_STATUS, type WireStatus, wireStatus } from "./status.ts";
export type { HttpTlsOptions } from "./tls-options.ts";
export { WebSockets } from "./websocket/web-sockets.ts";
