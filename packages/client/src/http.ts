/** The client's session over HTTP. This entry point loads neither gRPC nor protobuf. */
export { CallError, ClientOptionsError, PermissionDeniedError, ResponseError } from "./errors.ts";
export { auth, type SecretSource } from "./session/login-methods.ts";
export type { HttpConnection, RawReply, RawRequest } from "./transport/http-types.ts";
export type { CallOptions, JsonObject, LoginMethod } from "./types.ts";
