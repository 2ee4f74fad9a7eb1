import { isHeld } from "@strongroom/core/background";
import type { ConditionSource } from "@strongroom/core/endpoint";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const RESTORE_HOLD: ConditionKind = defineCondition({
  name: "restore_hold",
  severity: "warning",
  scope: "cluster",
  isPublic: true,
  summary: "The restored cluster is on hold: it revokes and rotates nothing, and archives only as a copy.",
  remedy:
    "Do what `strongroom operator raft hold status` lists. Then run `strongroom operator raft hold release`, " +
    "for a test copy with `-copy`.",
});

/** The row of the hold is not encrypted, so a sealed node finds it too. */
export const HOLD_CONDITIONS: ConditionSource = {
  kinds: [RESTORE_HOLD],
  search({ tx, add }) {
    if (isHeld(tx)) add(RESTORE_HOLD, { name: "" });
  },
};
