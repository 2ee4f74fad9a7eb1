/** The names of this folder that `@strongroom/system` uses. */

export {
  AlreadyInitializedError,
  deniedByPolicy,
  PermissionDeniedError,
  PolicyDeniedError,
  plainMessage,
} from "./errors.ts";
export {
  type AuthInfo,
  type Batch,
  type CoreRequest,
  type CoreResult,
  HELD_STATUS,
  innerRequest,
  type JsonMembers,
  namespacePrefix,
  type WrapInfo,
} from "./request.ts";
export type { ReplyForm } from "./result.ts";
export type { RunningRequest } from "./running-requests.ts";
