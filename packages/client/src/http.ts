/** The client's session over HTTP, for `@strongroom/delivery`. This entry point loads neither gRPC nor protobuf. */
export { CallError, ClientOptionsError, PermissionDeniedError, ResponseError } from "./errors.ts";
export { Causes } from "./session/causes.ts";
export { type Context, waitFor } from "./session/context.ts";
export { HttpSession } from "./session/http-session.ts";
export { type Grant, Keeper, type Lifetime } from "./session/keeper.ts";
export { auth, type SecretSource } from "./session/login-methods.ts";
export { claimProcessSlot, claimSlot } from "./session/process-slot.ts";
export { Refusals } from "./session/refusals.ts";
export { type HeldSecret, Reporter } from "./session/reporter.ts";
export { allowsDiscovery, checkConsumerName } from "./settings.ts";
export { isInvalidToken, isRetryable } from "./transport/failure.ts";
export { type ApiReply, type ApiRequest, HttpCaller } from "./transport/http-caller.ts";
export type { HttpParts } from "./transport/http-channel.ts";
export { errorOfReply, replyOf } from "./transport/http-failure.ts";
export { parseObject, refusalOf } from "./transport/http-refusal.ts";
export type { HttpConnection, OpenReply, RawReply, RawRequest } from "./transport/http-types.ts";
export { aborted, linkedController, onAbort, TIMER_MS_MAX } from "./transport/signals.ts";
export type { CallOptions, ConsumerName, JsonObject, LoginMethod, LoginTools } from "./types.ts";
