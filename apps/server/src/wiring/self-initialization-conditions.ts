import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const RECOVERY_KEY_UNCOLLECTED: ConditionKind = defineCondition({
  name: "recovery_key_uncollected",
  severity: "warning",
  scope: "node",
  summary: "The cluster has set itself up, and its only recovery key is still in a file of this node.",
  remedy:
    'Keep the key in a safe place, and delete the file SUBJECT. On Kubernetes, the command "strongroom kubernetes recovery-key" hands it over.',
});
