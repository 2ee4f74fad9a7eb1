/** Keeps secrets, leases and certificates current for the agent, `run` and the Kubernetes parts. Start with `Delivery`. */
export {
  auth,
  CallError,
  ClientOptionsError,
  type ConsumerName,
  type HeldSecret,
  type HttpConnection,
  isRetryable,
  type JsonObject,
  type LoginMethod,
  PermissionDeniedError,
  parseObject,
  type RawReply,
  ResponseError,
  replyOf,
  type SecretSource,
} from "@strongroom/client/http";
export type { Consumer, Handover, KeepingReader, Part, PartedReader } from "./consumer.ts";
export { Delivery, POLL_MS } from "./delivery.ts";
export { type ReportedValues, readFolder, valuesOf, withValues } from "./folder.ts";
export { type Keep, keptKeysOf, type Named } from "./kept-names.ts";
export { LOGIN_TYPES, loginOf, MACHINE_LOGINS } from "./logins.ts";
export { namesStaticCredential } from "./mounts.ts";
export { Rollout } from "./rollout/rollout.ts";
export { type RolloutSettings, rolloutSettingsOf } from "./rollout/settings.ts";
export type {
  Activity,
  Certificate,
  DeliveryOptions,
  DeliveryParts,
  Origin,
  Reader,
  Secret,
  Subscription,
  Write,
} from "./types.ts";
export { type Leftover, undoWrite } from "./undo-write.ts";
