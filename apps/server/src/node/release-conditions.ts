/** Compares the release that a node runs with the one that is installed. */

import { installedRelease, keptRelease, type ReleaseRecord } from "@strongroom/os/release";
import { type ConditionKind, type ConditionState, defineCondition } from "@strongroom/runtime";

export const RESTART_DUE: ConditionKind = defineCondition({
  name: "restart_due",
  severity: "warning",
  scope: "node",
  summary: "Another release is installed than the node runs, so a restart is due.",
  remedy:
    "Restart the server with `sudo systemctl restart strongroom` and unseal it, one node at a time. It keeps working until then.",
});

/** Reads the installation's record. A server that runs from a clone never has this condition. */
export function restartCondition(): ConditionState {
  const kept = keptRelease();
  const installed = kept && installedRelease(kept);
  if (kept === undefined || installed?.pack === kept.record.pack) return { kind: RESTART_DUE, subjects: [] };
  const other = installed === undefined ? "an unknown release or none" : titleOf(installed);
  const detail = `it runs ${titleOf(kept.record)}, and ${other} is installed`;
  return { kind: RESTART_DUE, subjects: [{ name: "", detail }] };
}

function titleOf({ version, commit }: ReleaseRecord): string {
  return `${version} (commit ${commit})`;
}
