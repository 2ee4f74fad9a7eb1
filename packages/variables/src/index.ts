/** Environment variables and `.env` files. The console uses this package too, so it needs no module of Node. */

export { CODE_PATTERNS, loadsCode, loadsCodeInShell, loadsCodeOnWindows } from "./code-variables.ts";
export { EnvFileError, looksLikeEnvFile, parseEnvFile, preambleOf } from "./env-file.ts";
export { envLines, powerShellLines, powerShellQuoted, shellLines } from "./env-lines.ts";
export { findFailures } from "./failing-sources.ts";
export {
  byRank,
  describeVanished,
  keepVanished,
  type LayerOptions,
  type Offer,
  offersOf,
  rankOfKeys,
  type Supplied,
  suppliedBy,
  type Vanished,
} from "./kept-names.ts";
export {
  checkVariableName,
  folderVariables,
  keyVariables,
  type NamedValues,
  VariableError,
  type VariableNames,
  valueVariables,
  variableNamesIn,
  variablesOf,
  variableText,
  variableWarnings,
} from "./variables.ts";
