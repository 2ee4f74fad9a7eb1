/** Runs a program in place of this one: with its streams, its signals and its exit code. */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { asError } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { pause } from "../wait.ts";

/** Signals that users and supervisors send. SIGKILL and SIGSTOP cannot be forwarded. */
const FORWARDED = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGWINCH"] as const;
/** The terminal sends these to all processes of a job, so the program gets them without our help. */
const FROM_TERMINAL: ReadonlySet<string> = new Set(["SIGINT", "SIGQUIT", "SIGWINCH"]);
/** Signals by which this process can end like the program, without a core dump that may contain secrets. */
const REPEATED: ReadonlySet<string> = new Set(["SIGINT", "SIGTERM", "SIGHUP"]);
/** As shells report a command that they cannot run, and one that does not exist. */
const EXIT = { notExecutable: 126, notFound: 127, signal: 128 } as const;
const SIGNAL_MS = 1000;

export const TOO_LONG = "The secrets are too long for the environment. Pass them in files with -files.";

/**
 * Resolves with the program's exit code, or the signal that ended it. This process stays: replacing it would leave the
 * program with SIGPIPE ignored and with non-blocking pipes. Throws `LocalError` if the system cannot start it.
 */
export async function runProgram(
  { terminal }: Context,
  program: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  onSpawn?: (child: ChildProcess) => void,
): Promise<number | NodeJS.Signals> {
  const ended = await outcomeOf(program, args, environment, onSpawn);
  if (!(ended instanceof Error)) return ended;
  const { code = "", message } = ended;
  if (code === "ENOENT" || code === "EACCES") {
    terminal.error(`Cannot run ${program}: ${code === "ENOENT" ? "command not found" : "permission denied"}.\n`);
    return code === "ENOENT" ? EXIT.notFound : EXIT.notExecutable;
  }
  if (code === "E2BIG") throw new LocalError(TOO_LONG);
  throw new LocalError(`Cannot run ${program}: ${message}.`, { cause: ended });
}

async function outcomeOf(
  program: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  onSpawn?: (child: ChildProcess) => void,
): Promise<number | NodeJS.Signals | NodeJS.ErrnoException> {
  let child: ChildProcess;
  try {
    child = spawn(program, args, { stdio: "inherit", env: environment });
  } catch (error) {
    return asError(error);
  }
  onSpawn?.(child);
  const inForeground = ownsTerminal();
  const forward = (signal: NodeJS.Signals): void => {
    if (!inForeground || !FROM_TERMINAL.has(signal)) child.kill(signal);
  };
  for (const signal of FORWARDED) process.on(signal, forward);
  try {
    return await new Promise((resolve) => {
      child.on("error", resolve);
      child.on("exit", (code, signal) => resolve(signal ?? code ?? 0));
    });
  } finally {
    for (const signal of FORWARDED) process.off(signal, forward);
  }
}

/**
 * Ends this process by the same signal, so that a shell stops its script after Ctrl-C. Returns the exit code if the signal
 * has no effect, as for the first process of a container.
 */
export async function endAs(ended: number | NodeJS.Signals): Promise<number> {
  if (typeof ended === "number") return ended;
  if (REPEATED.has(ended)) {
    process.kill(process.pid, ended);
    await pause(SIGNAL_MS);
  }
  return EXIT.signal + constants.signals[ended];
}

/** True if this process belongs to the terminal's foreground job. */
function ownsTerminal(): boolean {
  try {
    const [, , group, , , foreground] = (readFileSync("/proc/self/stat", "latin1").split(") ").at(-1) ?? "").split(" ");
    return group === foreground;
  } catch {
    return isatty(0);
  }
}
