/** The conditions of migrations, and of what they leave to an operator. */
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const MIGRATION_FAILING: ConditionKind = defineCondition({
  name: "migration_failing",
  severity: "warning",
  scope: "node",
  summary: "The leader keeps failing to convert the stored data of namespaces after an upgrade or a restore.",
  remedy:
    "Remove the cause that the detail names, such as a full disk. The leader tries again within a minute. " +
    "`strongroom read sys/migrations` shows what is left.",
});

export const SHARE_UNCONVERTED: ConditionKind = defineCondition({
  name: "share_unconverted",
  severity: "warning",
  scope: "cluster",
  summary:
    "Shares of release 0.5.0, or the copies of rights that they made, are still policies, which can override other rules and keep their own approvers.",
  remedy:
    "Accept what the detail says and convert one with `strongroom write -f SUBJECT`, or end it with `strongroom delete SUBJECT`. " +
    "Either way, the holder's other policies then apply in the folder. An approver is converted with the last editor whose gate names it. " +
    "`strongroom list -detailed sys/former-shares` names all.",
});
