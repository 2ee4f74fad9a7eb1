/** A program with all the processes that it starts. */
import { type StdioOptions, spawn } from "node:child_process";
import { constants } from "node:os";
import { asError, orUndefined, sleep, type Timers } from "@strongroom/runtime";
import { descendantsOf, runningProcesses } from "./processes.ts";

export interface ProgramOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly stdio: StdioOptions;
  /**
   * True if the program stays in this process's job, as an interactive one must. Its processes are then found by their
   * parents. Otherwise it gets a session of its own, which has no terminal.
   */
  readonly keepsTerminal?: boolean;
}

/** An exit code, the signal that ended a program, or the code of the error that kept it from starting. */
export type ProgramEnd = number | NodeJS.Signals | { readonly errorCode: string };

const POLL_MS = 20;
const SIGNAL_EXIT = 128;
/** Linux refuses to start a program with a longer variable (MAX_ARG_STRLEN). */
const VARIABLE_BYTES_MAX = 128 * 1024 - 1;

export class Program {
  /** Resolves when the first process has ended. */
  readonly ended: Promise<ProgramEnd>;
  readonly #timers: Timers;
  readonly #keepsTerminal: boolean;
  /** The start times of the processes that were found below the first one, by their ids. They outlive their parents. */
  #known: ReadonlyMap<number, string> = new Map();
  #id: number | undefined;
  #hasEnded = false;

  constructor([name = "", ...args]: readonly string[], { env, stdio, keepsTerminal }: ProgramOptions, timers: Timers) {
    this.#timers = timers;
    this.#keepsTerminal = keepsTerminal === true;
    this.ended = new Promise((resolve) => {
      // Node's message may quote a variable, so only the code is kept.
      const failed = (thrown: unknown): void => {
        const { code = "unknown error" }: NodeJS.ErrnoException = asError(thrown);
        resolve({ errorCode: code });
      };
      try {
        const child = spawn(name, args, { env, stdio, detached: !this.#keepsTerminal }).on("error", failed);
        child.on("exit", (code, signal) => {
          this.#hasEnded = true;
          resolve(signal ?? code ?? 0);
        });
        this.#id = child.pid;
      } catch (error) {
        failed(error);
      }
    });
  }

  /** Sends a signal to the first process only. If that ends it, `stop` still finds the others. */
  signal(signal: NodeJS.Signals): void {
    if (this.#id === undefined || this.#hasEnded) return;
    if (this.#keepsTerminal) this.#targets(this.#id);
    send(this.#id, signal);
  }

  /** Signals all processes, and kills what is left of them after `timeoutMs`. Resolves when none runs. */
  async stop(signal: NodeJS.Signals, timeoutMs: number): Promise<void> {
    const id = this.#id;
    if (id === undefined) return;
    let isLate = false;
    const sendAll = (each: NodeJS.Signals | 0): boolean =>
      this.#targets(id).filter((target) => send(target, each)).length > 0;
    sendAll(signal);
    const cancel = this.#timers.after(timeoutMs, () => {
      isLate = true;
      sendAll("SIGKILL");
    });
    await this.ended;
    while (sendAll(isLate ? "SIGKILL" : 0)) await sleep(this.#timers, POLL_MS);
    cancel();
    this.#id = undefined;
  }

  /** Returns the ids that a signal for all running processes goes to. A negative one names a process group. */
  #targets(id: number): readonly number[] {
    const all = runningProcesses();
    if (!this.#keepsTerminal) return all === undefined || all.some(({ group }) => group === id) ? [-id] : [];
    const first = this.#hasEnded ? [] : [id];
    const roots = all?.filter((each) => first.includes(each.id) || this.#known.get(each.id) === each.started) ?? [];
    this.#known = new Map(descendantsOf(roots, all ?? []).map((each) => [each.id, each.started]));
    return [...new Set([...first, ...this.#known.keys()])];
  }
}

/** Returns the exit code that a shell reports for a program that has run. */
export function exitCodeOf(end: number | NodeJS.Signals): number {
  return typeof end === "number" ? end : SIGNAL_EXIT + constants.signals[end];
}

/** True if a program can be started with this variable. */
export function fitsVariable(name: string, value: string): boolean {
  return !value.includes("\0") && Buffer.byteLength(`${name}=${value}`) <= VARIABLE_BYTES_MAX;
}

/** Returns false if there is no such process that this one may signal. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  return orUndefined(() => process.kill(target, signal)) ?? false;
}
