/**
 * The request path: checks, token, routing by mount, and the engine's handler in one transaction. Listeners call
 * `Core.handle`; `SealGate` and `ClusterView` are core's interfaces to the process around it.
 */

export { AuditHeadWriter } from "./audit/audit-heads.ts";
export type { IncomingRequest } from "./audit/audit-trail.ts";
export type { ConfiguredAuditDevice } from "./audit/configured-devices.ts";
export { Drill, type DrillReport } from "./backup/drill.ts";
export { Budgets, type PauseRule } from "./budgets/budgets.ts";
export { jsonBytes } from "./budgets/json-bytes.ts";
export { type BudgetLimits, defaultBudgetLimits } from "./budgets/limits.ts";
export { type ResponseHold, releaseAll } from "./budgets/meter.ts";
export { Turns } from "./budgets/turns.ts";
export { randomUuid } from "./common/base62.ts";
export { calculateTtl, SYSTEM_LEASE_TTL_SECONDS, type Ttl, type TtlQuestion } from "./common/ttl.ts";
export { Core } from "./core.ts";
export type { AuditDevicesView, CoreDependencies } from "./endpoint/dependencies.ts";
export type { Lease, LeaseStore, TokenExpiry } from "./lease/lease-store.ts";
export type { NewLease } from "./lease/new-lease.ts";
export { DEFAULT_TTLS, type LockoutDefaults } from "./mounts/mount-info.ts";
export type { AuditMembers } from "./node/audit-members.ts";
export { type AutopilotSettings, currentAutopilotSettings } from "./node/autopilot-settings.ts";
export type {
  ArchivedMoment,
  BackupHost,
  DrillSteps,
  Restorable,
  SnapshotPlace,
  VerifiedSnapshot,
} from "./node/backup-host.ts";
export type { CorsSettings } from "./node/browser-settings.ts";
export type { ClusterSummary, ClusterView, JoinTokenOptions } from "./node/cluster-view.ts";
export { type HttpsAuthority, readHttpsAuthority, writeHttpsAuthority } from "./node/https-authority.ts";
export { freshMemberUnsealSettings, type MemberUnsealSettings } from "./node/member-unseal-settings.ts";
export type { NodeLogs } from "./node/node-logs.ts";
export type { PluginLinks } from "./node/plugin-links.ts";
export type { ListenerReport, ProcessView, Subsystem } from "./node/process-view.ts";
export { replaceSeal } from "./node/replace-seal.ts";
export type { InitializeOptions, SealGate, SealStatus, StaticKeyStatus } from "./node/seal-gate.ts";
export { keepSuccessionNotice } from "./node/succession.ts";
export { vitalsOf } from "./node/vitals.ts";
export type { WorkerCalls } from "./node/worker-calls.ts";
export { envelopeJson } from "./request/envelope.ts";
export {
  AlreadyInitializedError,
  ClosingError,
  InitRefusedError,
  PermissionDeniedError,
} from "./request/errors.ts";
export type { AuthInfo, CoreRequest, CoreResult, JsonMembers, LeaseInfo, WrapInfo } from "./request/request.ts";
export { HELD_STATUS } from "./request/request.ts";
export type { RunningRequest } from "./request/running-requests.ts";
export { encodeMessage, type LiveMessage, LiveStream, lineOf } from "./streams/live-stream.ts";
export { generateRootToken } from "./token/root-token.ts";
export type { TokenEntry } from "./token/token-entry.ts";
