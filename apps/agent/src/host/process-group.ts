/** A program with all the processes that it starts. */
import { type StdioOptions, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { asError, sleep, type Timers } from "@strongroom/runtime";
import { AgentError } from "../errors.ts";

const POLL_MS = 20;
const SIGNAL_EXIT = 128;

export class ProcessGroup {
  /** Resolves with the exit code of the first process, as a shell reports it, or with the reason why it did not start. */
  readonly ended: Promise<number | AgentError>;
  readonly #timers: Timers;
  #id: number | undefined;

  constructor(command: readonly string[], options: { env: NodeJS.ProcessEnv; stdio: StdioOptions }, timers: Timers) {
    const [program = "", ...args] = command;
    this.#timers = timers;
    this.ended = new Promise((resolve) => {
      // Node's message may quote a variable, so only the code is repeated.
      const failed = (thrown: unknown): void => {
        const { code }: NodeJS.ErrnoException = asError(thrown);
        resolve(new AgentError(`cannot run ${program}: ${code === "ENOENT" ? "command not found" : code}`));
      };
      try {
        const child = spawn(program, args, { ...options, detached: true }).on("error", failed);
        child.on("exit", (code, signal) =>
          resolve(signal === null ? (code ?? 0) : SIGNAL_EXIT + constants.signals[signal]),
        );
        this.#id = child.pid;
      } catch (error) {
        failed(error);
      }
    });
  }

  /** Sends a signal to the first process only. */
  signal(signal: NodeJS.Signals): void {
    if (this.#id !== undefined) send(this.#id, signal);
  }

  /** Signals the whole group, and kills what is left of it after `timeoutMs`. Resolves when no process of it runs. */
  async stop(signal: NodeJS.Signals, timeoutMs: number): Promise<void> {
    const id = this.#id;
    if (id === undefined) return;
    send(-id, signal);
    const cancel = this.#timers.after(timeoutMs, () => send(-id, "SIGKILL"));
    await this.ended;
    while (isRunning(id)) await sleep(this.#timers, POLL_MS);
    cancel();
    this.#id = undefined;
  }
}

/** Returns false if there is no such process that the agent may signal. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}

/** Zombies do not count: they hold no port, and in a container no process may ever collect them. */
function isRunning(group: number): boolean {
  if (!send(-group, 0)) return false;
  if (process.platform !== "linux") return true;
  return readdirSync("/proc").some((name) => {
    if (!/^\d+$/.test(name)) return false;
    try {
      const fields = (readFileSync(`/proc/${name}/stat`, "latin1").split(") ").at(-1) ?? "").split(" ");
      // The main thread is a zombie already while other threads still close the process's files.
      const [state, member, threads] = [fields[0], Number(fields[2]), Number(fields[17])];
      return member === group && (state !== "Z" || threads > 1);
    } catch {
      return false;
    }
  });
}
