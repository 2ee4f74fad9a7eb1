/** The names of this folder that `@strongroom/system` uses. */

export { pluginPaths } from "./plugin-help.ts";
export { presumedPaths } from "./special-paths.ts";
