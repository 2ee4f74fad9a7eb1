/** Requests to the HTTP API with failover, for commands. This entry point loads no session, and neither gRPC nor protobuf. */
export { CallError, OutcomeUnknownError } from "./errors.ts";
export { HttpCaller } from "./transport/http-caller.ts";
export { type Refusal, refusalOf } from "./transport/http-refusal.ts";
export type { HttpConnection, OpenReply } from "./transport/http-types.ts";
export { honorsKey } from "./transport/keyed-write.ts";
