/** A program with all the processes that it starts. */

import { SystemError } from "@strongroom/os";
import { type ProcessTree, startTree, type TreeOptions } from "@strongroom/os/programs";
import { asError, sleep, type Timers } from "@strongroom/runtime";

/** An exit code, the signal that ended a program, or the code of the error that kept it from starting. */
export type ProgramEnd = number | NodeJS.Signals | { readonly errorCode: string };

const POLL_MS = 20;
/** Linux refuses to start a program with a longer variable (MAX_ARG_STRLEN). */
const VARIABLE_BYTES_MAX = 128 * 1024 - 1;

export class Program {
  /** Resolves when the first process has ended. */
  readonly ended: Promise<ProgramEnd>;
  readonly #timers: Timers;
  #tree: ProcessTree | undefined;

  constructor(command: readonly string[], options: TreeOptions, timers: Timers) {
    this.#timers = timers;
    this.ended = new Promise((resolve) => {
      // Node's message may quote a variable, so only the code is kept.
      const failed = (thrown: unknown): void => {
        const { code = "unknown error" }: NodeJS.ErrnoException = asError(thrown);
        resolve({ errorCode: thrown instanceof SystemError ? thrown.message : code });
      };
      try {
        this.#tree = startTree(command, options);
        this.#tree.child.on("error", failed).on("exit", (code, signal) => resolve(signal ?? code ?? 0));
      } catch (error) {
        failed(error);
      }
    });
  }

  /** Sends a signal to the first process only. If that ends it, `stop` still finds the others. */
  signal(signal: NodeJS.Signals): void {
    this.#tree?.signalFirst(signal);
  }

  /** Signals all processes, and kills what is left of them after `timeoutMs`. Resolves when none runs. */
  async stop(signal: NodeJS.Signals, timeoutMs: number): Promise<void> {
    const tree = this.#tree;
    if (tree === undefined) return;
    let isLate = false;
    tree.signalAll(signal);
    const cancel = this.#timers.after(timeoutMs, () => {
      isLate = true;
      tree.signalAll("SIGKILL");
    });
    await this.ended;
    while (tree.signalAll(isLate ? "SIGKILL" : 0)) await sleep(this.#timers, POLL_MS);
    cancel();
    this.#tree = undefined;
  }
}

/** True if a program can be started with this variable. */
export function fitsVariable(name: string, value: string): boolean {
  return !value.includes("\0") && Buffer.byteLength(`${name}=${value}`) <= VARIABLE_BYTES_MAX;
}
