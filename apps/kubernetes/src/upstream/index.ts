/** The settings with which the parts reach Strongroom. */
export type { LoginSettings, ServerSettings } from "./settings.ts";
export { parseKeyName } from "./transit-key.ts";
