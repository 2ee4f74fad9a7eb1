/** The names of this folder that `@strongroom/system` uses. */

export type { ApprovedCall, SentCall } from "./approved-call.ts";
export type { BatchWrite } from "./batch-writer.ts";
export type { ConditionSource, ConditionSurvey } from "./condition-source.ts";
export type { AuditDevicesView, CoreDependencies } from "./dependencies.ts";
export { effectPathsOf, type TouchedPath } from "./effect-paths.ts";
export type { Endpoints } from "./endpoints.ts";
export type { EmergencyPass, GatedRequest, Gatekeeper, Requester } from "./gatekeeper.ts";
export type { PlannedCall } from "./planned-call.ts";
export type { CoreServices } from "./services.ts";
export { type AfterCommit, SystemContext } from "./system-context.ts";
export {
  accessOf,
  defineSystemPath,
  isOpen,
  type SystemBackend,
  type SystemOperation,
  type SystemPath,
  type SystemTouchContext,
} from "./system-path.ts";
export { aclPathOf, engineTarget, sealableSystemTarget, type Target, takesPolicy, targetOf } from "./target.ts";
export { withoutTrailingSlash } from "./trailing-slash.ts";
export type { Gain, RestoreReport, TrashKind } from "./trash-kind.ts";
