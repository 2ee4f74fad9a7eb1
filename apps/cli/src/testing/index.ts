/** The helpers and internals that the tests under `test/` use. */

export { transferApi } from "../commands/common/transfer-api.ts";
export { COMMANDS } from "../commands.ts";
export { flagNames } from "../help.ts";
export { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
export type { FlagDeclaration } from "../input/flags.ts";
export { flagUse, positionalUses } from "../input/path-arguments.ts";
export { VARIABLES } from "../input/variable-descriptions.ts";
export { loginFrom } from "../run/run-login.ts";
export { SecretFeed } from "../run/secret-feed.ts";
export { sourceOf } from "../run/sources.ts";
export { createAdministrator } from "../setup/administrator.ts";
export { NodeProcess } from "../setup/node-process.ts";
export { type Result, type RunOptions, run, startHarness } from "./harness.ts";
