export {
  type CheckOptions,
  checkSettings,
  groupsOf,
  type SettingsReport,
  summaryOf,
} from "./check.ts";
