export {
  type CheckOptions,
  checkSettings,
  groupsOf,
  type OpenObject,
  type SettingsReport,
  summaryOf,
} from "./check.ts";
