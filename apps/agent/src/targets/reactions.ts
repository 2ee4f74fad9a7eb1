/** Runs the commands, and sends the signals and requests, that follow changed files. Equal ones of one moment run once. */

import { readFileSync } from "node:fs";
import { Program } from "@strongroom/delivery/host";
import { sendSignal } from "@strongroom/os";
import { asError, type Cancel } from "@strongroom/runtime";
import type { Reaction } from "../config/template-config.ts";
import { AgentError } from "../errors.ts";
import { exitOf } from "../host/program-exit.ts";
import type { Parts } from "../parts.ts";
import { requestReload, signalByName } from "./reload.ts";

interface Queued {
  readonly reaction: Reaction;
  readonly order: number;
  readonly done: PromiseWithResolvers<void>;
}

/** Changes that follow each other this closely share one run of a command. */
const SETTLE_MS = 10;
/** A template that waits for the cluster delays the commands of others at most this long. */
const SIBLINGS_MS_MAX = 5000;
/** The time between SIGTERM and SIGKILL for a command. */
const KILL_MS = 2000;

export class Reactions {
  readonly #parts: Parts;
  readonly #signalProgram: (signal: NodeJS.Signals) => void;
  readonly #isStarting: () => boolean;
  readonly #stopped = new AbortController();
  readonly #rendering = new Set<object>();
  readonly #queued = new Map<string, Queued>();
  /** The last run of each reaction. It never rejects. */
  readonly #lastRuns = new Map<string, Promise<void>>();
  readonly #running = new Set<Program>();
  #cancelTimer: Cancel | undefined;
  #deadlineMs = 0;
  #closed = false;

  /** `isStarting` is true until all files have been written once. */
  constructor(parts: Parts, signalProgram: (signal: NodeJS.Signals) => void, isStarting: () => boolean) {
    this.#isStarting = isStarting;
    this.#parts = parts;
    this.#signalProgram = signalProgram;
  }

  /** Notes whether a template is rendering, and so may be about to ask for the same reaction. */
  setRendering(template: object, isRendering: boolean): void {
    if (isRendering) this.#rendering.add(template);
    else this.#rendering.delete(template);
  }

  /** One batch runs in the order of the templates. Throws `AgentError`. */
  async run(reaction: Reaction, order: number): Promise<void> {
    const key = JSON.stringify(reaction);
    const queued = this.#queued.get(key) ?? { reaction, order, done: Promise.withResolvers<void>() };
    if (this.#queued.size === 0) this.#deadlineMs = this.#parts.clock.monotonicMs() + SIBLINGS_MS_MAX;
    this.#queued.set(key, queued);
    this.#cancelTimer ??= this.#parts.timers.after(SETTLE_MS, () => this.#startWhenQuiet());
    await queued.done.promise;
  }

  /** Gives running commands a moment to finish, and then ends them. */
  async close(): Promise<void> {
    // A file that was just written still gets its reaction.
    this.#cancelTimer?.();
    this.#start();
    const cancel = this.#parts.timers.after(KILL_MS, () => {
      this.#closed = true;
      this.#stopped.abort();
      for (const program of this.#running) void program.stop("SIGTERM", KILL_MS);
    });
    await Promise.all(this.#lastRuns.values());
    cancel();
    this.#closed = true;
  }

  #startWhenQuiet(): void {
    const waits = this.#rendering.size > 0 && this.#parts.clock.monotonicMs() < this.#deadlineMs;
    this.#cancelTimer = waits ? this.#parts.timers.after(SETTLE_MS, () => this.#startWhenQuiet()) : undefined;
    if (!waits) this.#start();
  }

  #start(): void {
    let previous = Promise.resolve();
    for (const [key, { reaction, done }] of [...this.#queued].sort(([, a], [, b]) => a.order - b.order)) {
      const turn = Promise.all([previous, this.#lastRuns.get(key)]);
      previous = turn.then(() => this.#perform(reaction)).then(done.resolve, done.reject);
      this.#lastRuns.set(key, previous);
    }
    this.#queued.clear();
  }

  async #perform(reaction: Reaction): Promise<void> {
    if (this.#closed) throw new AgentError("the agent is stopping");
    if (reaction.kind === "command") await this.#run(reaction.command, reaction.timeoutMs);
    else if (reaction.kind === "http") {
      const { timers } = this.#parts;
      await requestReload(reaction, { timers, stopped: this.#stopped.signal, isStarting: this.#isStarting() });
    } else if (reaction.processName !== undefined) {
      const { processName: name, signal } = reaction;
      if (!signalByName(name, signal) && !this.#isStarting())
        this.#parts.logger.warn("no process has the name to signal", { name });
    } else if (reaction.pidFile === undefined) this.#signalProgram(reaction.signal);
    else signalByFile(reaction.pidFile, reaction.signal);
  }

  /** Processes that a successful command leaves behind keep running: it may have started a daemon. */
  async #run(command: readonly string[], timeoutMs: number): Promise<void> {
    const { timers, environment } = this.#parts;
    const program = new Program(command, { env: environment, stdio: ["ignore", "inherit", "inherit"] }, timers);
    const stops: Promise<void>[] = [];
    const cancel = timers.after(timeoutMs, () => stops.push(program.stop("SIGTERM", KILL_MS)));
    this.#running.add(program);
    const ended = exitOf(command, await program.ended);
    cancel();
    await Promise.all(stops);
    this.#running.delete(program);
    if (stops.length > 0) throw new AgentError(`the command timed out after ${timeoutMs / 1000} s`);
    if (ended instanceof Error) throw ended;
    if (ended !== 0) throw new AgentError(`the command exited with ${ended}`);
  }
}

/** A program that does not run needs no signal: it reads the file when it starts. */
function signalByFile(pidFile: string, signal: NodeJS.Signals): void {
  try {
    const text = readFileSync(pidFile, "latin1").trim();
    // To kill(2), 0 and negative numbers mean whole groups.
    if (!/^[1-9]\d{0,8}$/.test(text)) throw new Error("it holds no process id");
    sendSignal(Number(text), signal);
  } catch (cause) {
    const { code, message }: NodeJS.ErrnoException = asError(cause);
    if (code === "ENOENT" || code === "ESRCH") return;
    throw new AgentError(`cannot send ${signal} to the process of ${pidFile}: ${message}`, { cause });
  }
}
