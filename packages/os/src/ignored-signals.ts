/**
 * The signals that this process was started to ignore: SIGHUP under `nohup`, and SIGINT and SIGQUIT in a script's background
 * job. Node resets them for itself and for its children, so the launcher passes on the mask.
 */
import { constants } from "node:os";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGQUIT"] as const;
const ENV = "/usr/bin/env";

let ignored: readonly NodeJS.Signals[] = [];

/** Ignores them again, and takes the launcher's variable out of the environment. A command may still handle them. */
export function keepIgnoredSignals(): void {
  const mask = Number.parseInt(process.env["STRONGROOM_IGNORED_SIGNALS"]?.slice(-4) ?? "", 16);
  delete process.env["STRONGROOM_IGNORED_SIGNALS"];
  ignored = SIGNALS.filter((signal) => ((mask >> (constants.signals[signal] - 1)) & 1) === 1);
  for (const signal of ignored) process.on(signal, () => {});
}

export function isIgnored(signal: NodeJS.Signals): boolean {
  return ignored.includes(signal);
}

/**
 * Returns a command that runs `command` with the same signals ignored, or undefined if there is none. A shell could do that
 * everywhere, but it would drop the variables whose names it does not allow.
 */
export function ignoringSignals(command: readonly string[]): readonly string[] | undefined {
  if (ignored.length === 0) return command;
  const option = `--ignore-signal=${ignored.map((signal) => constants.signals[signal]).join(",")}`;
  const { spawnSync } = process.getBuiltinModule("node:child_process");
  // env takes a name with "=" for a variable.
  if (command[0]?.includes("=") || spawnSync(ENV, [option, ENV], { env: {}, stdio: "ignore" }).status !== 0)
    return undefined;
  return [ENV, option, "--", ...command];
}
