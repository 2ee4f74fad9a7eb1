import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const KEY_SERVICE_FAILING: ConditionKind = defineCondition({
  name: "key_service_failing",
  severity: "warning",
  scope: "node",
  summary:
    "A key service could not unseal this node after a restart, or does not encrypt, which joins and rekeys need.",
  remedy:
    "Repair the key service, its key or the node's credentials, and do not restart the node until then. It checks each minute.",
});
