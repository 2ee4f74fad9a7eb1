/** Whether unsealed members unseal one that restarts: one encrypted system row, as JSON with a version. */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Clock } from "@strongroom/runtime";
import { type ReplicatedStore, runTransaction, type Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

export interface MemberUnsealSettings {
  readonly enabled: boolean;
  /** Only a member that was unsealed within this time is unsealed again. */
  readonly maxDowntimeSeconds: number;
  /** If true, the cluster also unseals a member that returns with another address. */
  readonly anyAddress: boolean;
}

const DEFAULT_MEMBER_UNSEAL: MemberUnsealSettings = { enabled: false, maxDowntimeSeconds: 3600, anyAddress: false };

const READ_TIMEOUT_MS = 5_000;
const PATH = "core/member-unseal";
const ROW = new JsonRow<MemberUnsealSettings>("the settings of member unsealing", { version: 1 });

export function readMemberUnsealSettings(tx: Transaction, barrier: Barrier): MemberUnsealSettings {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH) ?? DEFAULT_MEMBER_UNSEAL;
}

export function writeMemberUnsealSettings(tx: Transaction, barrier: Barrier, settings: MemberUnsealSettings): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, settings);
}

/** The settings at or after the time of the call, which needs a leader. */
export async function freshMemberUnsealSettings(
  store: ReplicatedStore,
  barrier: Barrier,
  clock: Clock,
): Promise<MemberUnsealSettings> {
  const read = (tx: Transaction): MemberUnsealSettings => readMemberUnsealSettings(tx, barrier);
  const deadlineMs = clock.monotonicMs() + READ_TIMEOUT_MS;
  return (await runTransaction(store, read, { mode: "read", deadlineMs })).result;
}
