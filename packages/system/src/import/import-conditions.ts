/** The conditions of a move from another server. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const IMPORT_GAPS: ConditionKind = defineCondition({
  name: "import_gaps",
  severity: "warning",
  scope: "cluster",
  summary: "An import has left keys, credentials or objects that only the old server has.",
  remedy:
    "Keep the old server's data. `strongroom bridge status` says how to mend each gap. " +
    "If no client needs it, run `strongroom bridge dismiss SUBJECT`.",
});

export const MOVE_OPEN: ConditionKind = defineCondition({
  name: "move_open",
  severity: "warning",
  scope: "cluster",
  summary: "A complete move is not cut over, so this cluster neither renews nor revokes the old server's leases.",
  remedy: "Seal or stop the old server, and run `strongroom cut-over`. To abandon the move instead, delete sys/move.",
});
