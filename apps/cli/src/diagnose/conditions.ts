/** Turns the conditions that a node reports into findings. */
import type { ConditionReport, ReportedCondition } from "@strongroom/runtime";
import { conditionLine } from "../output/conditions.ts";
import { type Finding, finding } from "./finding.ts";

/** The names by which scripts know these checks. Any other check is named by its kind. */
const CHECK_NAMES: Readonly<Record<string, string>> = {
  not_initialized: "server",
  removed: "server",
  sealed: "seal",
  no_leader: "leader",
  data_damaged: "data",
  disk_low: "disk-low",
  audit_device_failing: "audit",
  restore_hold: "hold",
  member_offline: "member-offline",
  member_sealed: "member-sealed",
  no_failure_tolerance: "quorum",
  backup_failing: "backup-failing",
  backup_old: "backup-age",
  backup_shares_disk: "backup-disk",
};

export function conditionFindings(
  { conditions, accepted = [], unseen }: ConditionReport,
  of: "node" | "namespace",
): readonly Finding[] {
  return [
    ...(conditions.length === 0 ? [finding("conditions", "ok", `The ${of} reports no open condition`)] : []),
    ...conditions.map(findingOf),
    ...accepted.map((each) => ({ ...finding("accepted", "skipped", conditionLine(each)), condition: each.kind })),
    ...unseen.map((text) => finding("conditions", "skipped", text)),
  ];
}

function findingOf(condition: ReportedCondition): Finding {
  const { kind, state, severity, remedy } = condition;
  const message = conditionLine(condition);
  if (state === "unknown")
    return { ...finding(kind, "warning", message, "ask again in a minute, on an unsealed node"), condition: kind };
  // Scripts rely on an offline member giving the exit code 1.
  const status = severity === "critical" || kind === "member_offline" ? "failure" : "warning";
  return { ...finding(CHECK_NAMES[kind] ?? kind, status, message, remedy), condition: kind };
}
