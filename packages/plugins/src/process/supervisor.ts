/** Keeps at most one process of a plugin, and starts another after a pause that grows with each failure. */
import type { PluginEntry } from "@strongroom/logical";
import { asError, backoffMs, type Cancel, MINUTE_MS, untilAborted } from "@strongroom/runtime";
import { notRunning, PluginError } from "./plugin-error.ts";
import { PluginProcess } from "./plugin-process.ts";
import type { PluginRuntime } from "./plugin-runtime.ts";

const PAUSE = { minMs: 250, maxMs: MINUTE_MS };
/** A process that has run for this long begins with the shortest pause again. */
const STABLE_MS = MINUTE_MS;

export interface SupervisorOptions {
  /** Whether a process is started when the pause ends. Otherwise the next use starts it. */
  readonly keepsRunning?: boolean;
}

type State<T> =
  | { readonly kind: "idle" }
  | { readonly kind: "started"; readonly ready: Promise<T> }
  | { readonly kind: "paused"; readonly untilMs: number; readonly failure: Error; readonly cancel: Cancel };

export class PluginSupervisor<T> {
  readonly #program: PluginEntry;
  readonly #runtime: PluginRuntime;
  readonly #setUp: (process: PluginProcess) => Promise<T>;
  readonly #options: SupervisorOptions;
  readonly #stopping = new AbortController();
  #state: State<T> = { kind: "idle" };
  #process: PluginProcess | undefined;
  /** Resolves when the latest process is gone. */
  #life: Promise<void> = Promise.resolve();
  #failures = 0;

  /** `setUp` prepares each new process. If it throws, the process is ended, and the start has failed. */
  constructor(
    program: PluginEntry,
    runtime: PluginRuntime,
    setUp: (process: PluginProcess) => Promise<T>,
    options: SupervisorOptions = {},
  ) {
    this.#program = program;
    this.#runtime = runtime;
    this.#setUp = setUp;
    this.#options = options;
  }

  /** Returns what `setUp` has made of the running process, and starts one if needed. Throws `PluginError`, or as `setUp`. */
  async current(signal?: AbortSignal): Promise<T> {
    if (this.#isStopped) throw notRunning(this.#program, { reason: "ended", happened: "was stopped" });
    const state = this.#state;
    if (state.kind === "paused") throw this.#pausedError(state);
    const ready = state.kind === "started" ? state.ready : this.#start();
    if (signal === undefined) return ready;
    const late = () => notRunning(this.#program, { reason: "timed_out", happened: "has not started in time" });
    return untilAborted(ready, signal, late);
  }

  /** Ends the process, and starts no other. Resolves when it is gone. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    if (this.#state.kind === "paused") this.#state.cancel();
    await this.#process?.stop();
    await this.#life;
  }

  get #isStopped(): boolean {
    return this.#stopping.signal.aborted || this.#runtime.closing.aborted;
  }

  #start(): Promise<T> {
    const ready = Promise.withResolvers<T>();
    // A start by the timer has no caller.
    ready.promise.catch(() => {});
    this.#state = { kind: "started", ready: ready.promise };
    this.#life = this.#run(ready.resolve).then((failure) => {
      this.#process = undefined;
      this.#pause(failure);
      ready.reject(failure);
    });
    return ready.promise;
  }

  /** Runs one process to its end, and returns the reason for that. */
  async #run(onReady: (value: T) => void): Promise<Error> {
    const { clock, logger } = this.#runtime.parts;
    try {
      this.#process = await PluginProcess.start(this.#program, this.#runtime, this.#stopping.signal);
      if (this.#isStopped) throw notRunning(this.#program, { reason: "ended", happened: "was stopped" });
      this.#runtime.failures.started(this.#program);
      onReady(await this.#setUp(this.#process));
    } catch (thrown) {
      const error = asError(thrown);
      if (!this.#isStopped)
        logger.error("a plugin cannot start", { plugin: this.#program.name, reason: error.message });
      await this.#process?.stop();
      return error;
    }
    const readyMs = clock.monotonicMs();
    const end = await this.#process.ended;
    if (clock.monotonicMs() - readyMs >= STABLE_MS) this.#failures = 0;
    return end;
  }

  #pause(failure: Error): void {
    if (this.#isStopped) return;
    // A wrong file has a condition of its own.
    if (failure instanceof PluginError && failure.reason !== "bad_file")
      this.#runtime.failures.failed(this.#program, failure.summary ?? "");
    const { clock, timers } = this.#runtime.parts;
    const pauseMs = backoffMs(this.#runtime.parts, { ...PAUSE, failures: this.#failures });
    const cancel = timers.after(pauseMs, () => {
      this.#state = { kind: "idle" };
      if (this.#options.keepsRunning && !this.#isStopped) void this.#start();
    });
    this.#failures += 1;
    this.#state = { kind: "paused", untilMs: clock.monotonicMs() + pauseMs, failure, cancel };
  }

  #pausedError({ untilMs, failure }: State<T> & { readonly kind: "paused" }): PluginError {
    const retryAfterMs = Math.max(1, Math.ceil(untilMs - this.#runtime.parts.clock.monotonicMs()));
    const happened = `is not running, and can start again in ${Math.ceil(retryAfterMs / 1000)} s`;
    return notRunning(this.#program, { reason: "paused", happened, detail: failure.message, retryAfterMs });
  }
}
