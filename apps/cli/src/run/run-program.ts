/** Runs a program in place of this one: with its streams, its signals and its exit code. */

import type { StdioOptions } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { Program } from "@strongroom/delivery/host";
import { exitCodeOf, isIgnored, onSignals, raise, SYSTEM } from "@strongroom/os";
import { ignoringSignals, terminalState } from "@strongroom/os/programs";
import { nodeTimers } from "@strongroom/runtime/node";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { pause } from "../wait.ts";

/** Signals that users and supervisors send. SIGKILL and SIGSTOP cannot be forwarded. */
const FORWARDED = [
  "SIGINT",
  "SIGTERM",
  "SIGHUP",
  "SIGQUIT",
  "SIGUSR1",
  "SIGUSR2",
  "SIGWINCH",
  "SIGALRM",
  "SIGABRT",
] as const;
/** Servers such as Gunicorn take these as commands. At a terminal they must stop the whole job, this process included. */
const JOB_CONTROL = ["SIGTTIN", "SIGTTOU", "SIGTSTP", "SIGCONT"] as const;
/** The terminal sends these to all processes of a job, so the program gets them without our help. */
const FROM_TERMINAL: ReadonlySet<string> = new Set(["SIGINT", "SIGQUIT", "SIGWINCH"]);
/** Signals by which this process can end like the program, without a core dump that may contain secrets. */
const REPEATED: ReadonlySet<string> = new Set(["SIGINT", "SIGTERM", "SIGHUP"]);
/** As shells report a command that they cannot run, and one that does not exist. */
const EXIT = { notExecutable: 126, notFound: 127 } as const;
const SIGNAL_MS = 1000;

const NOT_FOR_CMD =
  'on Windows its path cannot contain ", ^ or %, and the arguments of a script cannot contain a line break.';
export const TOO_LONG = "The secrets are too long for the environment. Pass them in files with -files.";

interface RunOptions {
  readonly onStart?: (program: Program) => void;
  /** Default: the streams of this process. */
  readonly stdio?: StdioOptions | undefined;
}

/**
 * Resolves with the program's exit code, or the signal that ended it. This process stays: replacing it would leave the
 * program with SIGPIPE ignored and with non-blocking pipes. Throws `LocalError` if the system cannot start it.
 */
export async function runProgram(
  { terminal }: Context,
  name: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  { onStart, stdio = "inherit" }: RunOptions = {},
): Promise<number | NodeJS.Signals> {
  const ignoring = ignoringSignals([name, ...args]);
  const program = new Program(ignoring ?? [name, ...args], { env, stdio, keepsTerminal: true }, nodeTimers);
  onStart?.(program);
  const place = terminalState();
  const forward = (signal: NodeJS.Signals): void => {
    // A program that ignores the signal too decides by itself whether to handle it.
    if (ignoring === undefined && isIgnored(signal)) return;
    if (place !== "foreground" || !FROM_TERMINAL.has(signal)) program.signal(signal);
  };
  const forwarding = onSignals(place === "none" ? [...FORWARDED, ...JOB_CONTROL] : FORWARDED, forward);
  const ended = await program.ended;
  forwarding[Symbol.dispose]();
  if (typeof ended !== "object") return ended;
  const { errorCode } = ended;
  if (errorCode === "ENOENT" || errorCode === "EACCES") {
    const isMissing = errorCode === "ENOENT" || isMissingFromPath(name, env);
    terminal.error(`Cannot run ${name}: ${isMissing ? "command not found" : "permission denied"}.\n`);
    return isMissing ? EXIT.notFound : EXIT.notExecutable;
  }
  if (errorCode === "ERR_INVALID_ARG_VALUE" && SYSTEM === "windows")
    throw new LocalError(`Cannot run ${name}: ${NOT_FOR_CMD}`);
  throw new LocalError(errorCode === "E2BIG" ? TOO_LONG : `Cannot run ${name}: ${errorCode}.`);
}

/** The system also reports EACCES for a missing command if the user cannot enter one of the directories in `PATH`. */
function isMissingFromPath(name: string, { PATH }: NodeJS.ProcessEnv): boolean {
  if (name.includes("/") || PATH === undefined) return false;
  return !PATH.split(delimiter).some((directory) => existsSync(join(directory, name)));
}

/**
 * Ends this process by the same signal, so that a shell stops its script after Ctrl-C. Returns the exit code if the signal
 * has no effect, as for the first process of a container.
 */
export async function endAs(ended: number | NodeJS.Signals): Promise<number> {
  if (typeof ended === "string" && REPEATED.has(ended)) {
    raise(ended);
    await pause(SIGNAL_MS);
  }
  return exitCodeOf(ended);
}
