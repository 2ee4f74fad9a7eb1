import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const PLUGIN_FAILING: ConditionKind = defineCondition({
  name: "plugin_failing",
  severity: "warning",
  scope: "node",
  summary: "A plugin keeps crashing or does not start, so the requests that need it fail.",
  remedy:
    "Find the reason in this node's log, in the lines with the plugin's name. Register a program, arguments and variables that work, " +
    "or return to an earlier version. The condition ends 90 seconds after the plugin's last start or failure.",
});
