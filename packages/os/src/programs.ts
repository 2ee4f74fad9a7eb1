/** The part of the system that starts or inspects other processes. */
export { accountId } from "./accounts.ts";
export { openBrowser } from "./browser.ts";
export { type GuardedDirectory, guardedDirectory, scratchFile } from "./guarded-directory.ts";
export { ignoringSignals } from "./ignored-signals.ts";
export { inheritedDescriptors } from "./inherited-descriptors.ts";
export { type OutputPipe, openOutputPipe } from "./output-pipe.ts";
export { type ProcessTree, startTree, type TreeOptions } from "./process-tree.ts";
export { processesNamed, runningProcesses, terminalState } from "./processes.ts";
