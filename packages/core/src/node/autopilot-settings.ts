/** The operator's autopilot settings: one encrypted system row, as JSON with a version. */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import { readLocally } from "../common/read-locally.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

/** Durations are in milliseconds. */
export interface AutopilotSettings {
  readonly cleanupDeadServers: boolean;
  readonly lastContactMs: number;
  readonly deadServerMs: number;
  readonly maxTrailingLogs: number;
  readonly minQuorum: number;
  readonly stabilizationMs: number;
}

/** Vault's defaults, except for the minimum number of voters (Vault: none) and the stabilization time of learners. */
const DEFAULT_AUTOPILOT_SETTINGS: AutopilotSettings = {
  cleanupDeadServers: false,
  lastContactMs: 10_000,
  deadServerMs: 24 * 3_600_000,
  maxTrailingLogs: 1_000,
  minQuorum: 3,
  stabilizationMs: 600,
};

const PATH = "core/autopilot";
const ROW = new JsonRow<AutopilotSettings>("the autopilot's settings", { version: 1 });

export function readAutopilotSettings(tx: Transaction, barrier: Barrier): AutopilotSettings {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH) ?? DEFAULT_AUTOPILOT_SETTINGS;
}

export function writeAutopilotSettings(tx: Transaction, barrier: Barrier, settings: AutopilotSettings): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, settings);
}

/** The settings in this node's own state; the defaults while it is sealed. */
export function currentAutopilotSettings(store: ReplicatedStore, barrier: Barrier): AutopilotSettings {
  if (barrier.sealed) return DEFAULT_AUTOPILOT_SETTINGS;
  return readLocally(store, (tx) => readAutopilotSettings(tx, barrier));
}
