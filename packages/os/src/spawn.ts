/** Starts programs. On Windows that includes scripts by `PATHEXT`, whose arguments must pass through `cmd.exe` unchanged. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { SYSTEM } from "./name.ts";
import { isQuotedForCmd } from "./shell.ts";

const spawnOnWindows = SYSTEM === "windows" ? (await import("cross-spawn")).spawn : undefined;

/** Works like Node's `spawn`. Throws an error with the code `ERR_INVALID_ARG_VALUE` for what `cmd.exe` cannot pass on. */
export function spawnCommand(command: readonly string[], options: SpawnOptions): ChildProcess {
  const [name = "", ...args] = command;
  if (spawnOnWindows === undefined) return spawn(name, args, options);
  return spawnOnWindows(name, args, { ...options, windowsVerbatimArguments: isQuotedForCmd(command) });
}
