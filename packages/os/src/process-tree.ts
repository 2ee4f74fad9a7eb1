/** A program with all the processes that it starts: a process group or its descendants on Unix, and a job on Windows. */
import type { ChildProcess, StdioOptions } from "node:child_process";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";
import { descendantsOf, runningProcesses } from "./processes.ts";
import { spawnCommand } from "./spawn.ts";
import { WindowsJob } from "./windows-job.ts";

export interface TreeOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly stdio: StdioOptions;
  /**
   * True if the program stays in this process's job, as an interactive one must. Its processes are then found by their
   * parents. Otherwise it gets a session of its own, which has no terminal.
   */
  readonly keepsTerminal?: boolean;
}

export interface ProcessTree {
  readonly child: ChildProcess;
  /** Sends a signal to the first process only. If that ends it, `signalAll` still finds the others. */
  signalFirst(signal: NodeJS.Signals): void;
  /** Returns false if no process runs. The signal 0 only asks. */
  signalAll(signal: NodeJS.Signals | 0): boolean;
}

/** Throws the errors of Node's `spawn`, and `SystemError`. */
export function startTree(command: readonly string[], options: TreeOptions): ProcessTree {
  return SYSTEM === "windows" ? startJob(command, options) : new UnixTree(command, options);
}

/** A program cannot be asked to end here. Ctrl-C has reached all processes of the console, and any other signal kills them. */
function startJob(command: readonly string[], { env, stdio, keepsTerminal = false }: TreeOptions): ProcessTree {
  const job = new WindowsJob();
  const child = job.adopt(() => spawnCommand(command, { env, stdio, windowsHide: !keepsTerminal }));
  const signalAll = (signal: NodeJS.Signals | 0): boolean => {
    if (signal !== 0 && !(signal === "SIGINT" && keepsTerminal)) job.terminate();
    return job.hasProcesses();
  };
  child.on("exit", () => job.hasProcesses());
  return { child, signalAll, signalFirst: signalAll };
}

class UnixTree implements ProcessTree {
  readonly child: ChildProcess;
  readonly #keepsTerminal: boolean;
  /** The start times of the processes that were found below the first one, by their ids. They outlive their parents. */
  #known: ReadonlyMap<number, string> = new Map();

  constructor(command: readonly string[], { env, stdio, keepsTerminal = false }: TreeOptions) {
    this.#keepsTerminal = keepsTerminal;
    this.child = spawnCommand(command, { env, stdio, detached: !keepsTerminal });
  }

  signalFirst(signal: NodeJS.Signals): void {
    for (const id of this.#first()) {
      if (this.#keepsTerminal) this.#targets();
      send(id, signal);
    }
  }

  signalAll(signal: NodeJS.Signals | 0): boolean {
    return this.#targets().filter((target) => send(target, signal)).length > 0;
  }

  /** Returns the id of the first process while it runs. */
  #first(): readonly number[] {
    const { pid, exitCode, signalCode } = this.child;
    return pid === undefined || exitCode !== null || signalCode !== null ? [] : [pid];
  }

  /** Returns the ids that a signal for all running processes goes to. A negative one names a process group. */
  #targets(): readonly number[] {
    const id = this.child.pid;
    if (id === undefined) return [];
    const all = runningProcesses();
    if (!this.#keepsTerminal) return all === undefined || all.some(({ group }) => group === id) ? [-id] : [];
    const first = this.#first();
    const roots = all?.filter((each) => first.includes(each.id) || this.#known.get(each.id) === each.started) ?? [];
    this.#known = new Map(descendantsOf(roots, all ?? []).map((each) => [each.id, each.started]));
    return [...new Set([...first, ...this.#known.keys()])];
  }
}

/** Returns false if there is no such process that this one may signal. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  return orUndefined(() => process.kill(target, signal)) ?? false;
}
