/**
 * All that differs between Linux, macOS and Windows for a client. This entry point loads quickly; `programs.ts` has what starts
 * or inspects other processes.
 */
export { END_OF_INPUT_KEYS, untilEndOfInput } from "./end-of-input.ts";
export {
  adjustRights,
  createSocket,
  type FileRights,
  HAS_FILE_MODES,
  isOwnFile,
  modeOfNewFolder,
  rightsOf,
  rightsOfReplacement,
} from "./file-rights.ts";
export { isIgnored } from "./ignored-signals.ts";
export { requireLinux, requireUnix, SYSTEM, SystemError } from "./name.ts";
export { fileKey, PLUGIN_DIRECTORY, portablePath, STANDARD_INPUT_PATH } from "./paths.ts";
export {
  createPrivateDirectory,
  createPrivateFile,
  keepNewFilesPrivate,
  MODE,
  PERMISSION_BITS,
  writePrivateFile,
} from "./private-files.ts";
export { gitHookScript, installedProgram, SSH_ASKPASS, shellCommand, variableLine } from "./shell.ts";
export { ENDS_TREE, exitCodeOf, isSignal, onInterrupt, onSignals, raise, sendSignal } from "./signals.ts";
export { isInputRedirected } from "./standard-input.ts";
export { temporaryDirectory } from "./temporary-directory.ts";
export { lowerThreadPriority } from "./thread-priority.ts";
export { distinctVariables, loadsCodeHere, mergeEnvironments, variableKey } from "./variables.ts";
export { foreignCodePage, hasLostQuotes, mayBeRewritten, mayHaveLostCharacters } from "./windows-shells.ts";
