/** The names of this folder that `@strongroom/system` uses. */

export {
  type AutopilotSettings,
  currentAutopilotSettings,
  readAutopilotSettings,
  writeAutopilotSettings,
} from "./autopilot-settings.ts";
export type { BackupHost, Restorable } from "./backup-host.ts";
export { changeBrowserSettings, readBrowserSettings } from "./browser-settings.ts";
export {
  type ClusterMember,
  type ClusterSummary,
  type ClusterView,
  type JoinTokenOptions,
  memberName,
  memberProgress,
} from "./cluster-view.ts";
export { deleteKeyBackup, readKeyBackup } from "./key-backup.ts";
export {
  keyUse,
  MAX_OPERATIONS,
  MIN_OPERATIONS,
  readRotationSettings,
  rotateKeyring,
  writeRotationSettings,
} from "./key-rotation.ts";
export {
  type MemberUnsealSettings,
  readMemberUnsealSettings,
  writeMemberUnsealSettings,
} from "./member-unseal-settings.ts";
export type { NodeLogs } from "./node-logs.ts";
export { readPlan, writePlan } from "./plan.ts";
export { SUBSYSTEMS } from "./process-view.ts";
export { replaceSeal } from "./replace-seal.ts";
export type { InitializeOptions, SealGate, SealStatus, StaticKeyStatus } from "./seal-gate.ts";
export { publishSuccessionNotices } from "./succession.ts";
export { readVersionHistory, recordVersion } from "./version-history.ts";
export { vitalsOf } from "./vitals.ts";
export type { WorkerCalls } from "./worker-calls.ts";
