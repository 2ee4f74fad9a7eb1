/** One process of a plugin, from its start to its end. It is never started again: `supervisor.ts` starts another. */
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";
import type { PluginEntry } from "@strongroom/logical";
import { serialize } from "@strongroom/proto";
import { PluginMultiplexing } from "@strongroom/proto/plugins";
import { asError, type Cancel, orUndefined, sleep, untilAborted } from "@strongroom/runtime";
import type { Route } from "./callback-server.ts";
import { type CallFailure, MAX_MESSAGE_BYTES } from "./grpc-wire.ts";
import { parseHandshake } from "./handshake.ts";
import type { KnownSecrets } from "./known-secrets.ts";
import { type CallbackSocket, PluginChannel } from "./plugin-channel.ts";
import { notRunning, PluginError, type PluginFailure } from "./plugin-error.ts";
import { type PluginMetrics, pluginMetrics } from "./plugin-metrics.ts";
import type { PluginRuntime } from "./plugin-runtime.ts";
import { RunningProgram } from "./running-program.ts";
import type { CallOptions } from "./unary-client.ts";

const START_LIMIT_MS = 20_000;
const STOP_LIMIT_MS = 2000;
/** A deadline has whole milliseconds. */
const ROUNDING_MS = 2;
/** A frozen process is found after this silence and the limit of the health check, long before its calls time out. */
const SILENCE_MS = 2000;
const MAX_DETAIL_LENGTH = 1000;

type Unary<I, O> = DescMethod & { readonly methodKind: "unary"; readonly input: I; readonly output: O };

type State =
  | { readonly kind: "running" }
  | { readonly kind: "stopped" }
  | { readonly kind: "killed"; readonly why: string }
  | { readonly kind: "crashed" };

export class PluginProcess {
  readonly program: PluginEntry;
  /** Resolves when the process is gone, for any reason. */
  readonly ended: Promise<PluginError>;
  readonly #runtime: PluginRuntime;
  readonly #running: RunningProgram;
  readonly #channel: PluginChannel;
  readonly #metrics: PluginMetrics;
  #state: State = { kind: "running" };
  #isMultiplexed = false;
  #healthCheck: Promise<void> | undefined;
  readonly #calls = { begun: 0, ended: 0 };
  #cancelWatch: Cancel | undefined;

  /** Resolves when the plugin answers. Throws `PluginError`, and then leaves no process. */
  static start(program: PluginEntry, runtime: PluginRuntime, signal?: AbortSignal): Promise<PluginProcess> {
    const { starts, failures } = pluginMetrics(runtime.parts.metrics, program);
    const abandoned = signal === undefined ? runtime.closing : AbortSignal.any([runtime.closing, signal]);
    starts.add();
    const started = PluginProcess.#start(program, runtime, abandoned).catch((error: unknown) => {
      if (abandoned.aborted) throw notRunning(program, { reason: "ended", happened: "was stopped" });
      failures.add();
      if (error instanceof PluginError && error.reason === "bad_file") throw error;
      throw notRunning(program, { reason: "start_failed", happened: "did not start", detail: asError(error).message });
    });
    runtime.track(started);
    return started;
  }

  static async #start(program: PluginEntry, runtime: PluginRuntime, signal: AbortSignal): Promise<PluginProcess> {
    signal.throwIfAborted();
    const running = await RunningProgram.start(program, runtime);
    let process: PluginProcess | undefined;
    try {
      const line = await handshakeOf(running, runtime, signal);
      const handshake = parseHandshake(line, { type: program.type, folder: running.folder });
      process = new PluginProcess(
        program,
        runtime,
        running,
        new PluginChannel(running, handshake, runtime.parts.timers),
      );
      process.#isMultiplexed = await process.#askMultiplexing(signal);
      signal.throwIfAborted();
      running.logger.info("a plugin has started", { version: program.version });
      return process;
    } catch (error) {
      // The caller reports this failure, so the exit is not reported as another.
      if (process !== undefined) process.#state = { kind: "stopped" };
      running.kill();
      await running.exited;
      throw error;
    }
  }

  private constructor(program: PluginEntry, runtime: PluginRuntime, running: RunningProgram, channel: PluginChannel) {
    this.program = program;
    this.#runtime = runtime;
    this.#running = running;
    this.#channel = channel;
    this.#metrics = pluginMetrics(runtime.parts.metrics, program);
    const stop = (): void => void this.stop();
    runtime.closing.addEventListener("abort", stop);
    this.ended = running.exited.then((exit) => {
      runtime.closing.removeEventListener("abort", stop);
      return this.#afterExit(exit);
    });
  }

  get pid(): number {
    return this.#running.pid;
  }

  /** Whether the process can serve several instances, which each call then names. */
  get isMultiplexed(): boolean {
    return this.#isMultiplexed;
  }

  get isRunning(): boolean {
    return this.#state.kind === "running";
  }

  /** These are removed from the log and the errors of the process. */
  get secrets(): KnownSecrets {
    return this.#running.secrets;
  }

  /** Calls a method once. Throws `PluginError`. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: Unary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions,
  ): Promise<MessageShape<O>> {
    if (!this.isRunning) throw notRunning(this.program, { reason: "ended", happened: "is not running" });
    if (options.signal?.aborted) throw notRunning(this.program, { reason: "timed_out", happened: "was not called" });
    const { clock } = this.#runtime.parts;
    const encoded = serialize(method.input, create<I>(method.input, request));
    const startMs = clock.monotonicMs();
    this.#calls.begun += 1;
    this.#watchSilence();
    let answer: Buffer;
    try {
      answer = await this.#channel.call(method, encoded, options);
    } catch (error) {
      // The plugin knows the deadline too, and may be first to end the call, with any status.
      const isLate = clock.monotonicMs() - startMs >= options.timeoutMs - ROUNDING_MS;
      const { code, message: details } = error as CallFailure;
      throw await this.#explain({ code: isLate ? status.DEADLINE_EXCEEDED : code, details }, method, options);
    } finally {
      this.#calls.ended += 1;
      this.#metrics.callSeconds.observe((clock.monotonicMs() - startMs) / 1000);
    }
    const bytes = new Uint8Array(answer.buffer, answer.byteOffset, answer.length);
    const message = orUndefined(() => fromBinary<O>(method.output, bytes));
    if (message === undefined) throw this.#failed("invalid_answer", "has sent an answer that cannot be read");
    return message;
  }

  /** Opens a socket on which the plugin can call the host. It closes with the process. Throws `PluginError`. */
  serve(routes: readonly Route[]): Promise<CallbackSocket> {
    return this.#channel.serve(routes).catch((error: unknown) => {
      const detail = asError(error).message;
      throw notRunning(this.program, { reason: "start_failed", happened: "cannot get a socket", detail });
    });
  }

  /** Asks the plugin to end, and kills it if it does not. Resolves when it is gone. */
  async stop(): Promise<void> {
    if (this.isRunning) {
      this.#state = { kind: "stopped" };
      this.#channel.askToEnd(STOP_LIMIT_MS);
      const cancel = this.#runtime.parts.timers.after(STOP_LIMIT_MS, () => this.#running.kill());
      await this.ended;
      cancel();
    }
    await this.ended;
  }

  /** Kills the plugin for a fault. `why` follows "because". */
  kill(why: string): void {
    if (this.isRunning) this.#state = { kind: "killed", why };
    this.#running.kill();
  }

  async #askMultiplexing(signal: AbortSignal): Promise<boolean> {
    try {
      const options = { timeoutMs: START_LIMIT_MS, signal };
      return (await this.call(PluginMultiplexing.method.multiplexingSupport, {}, options)).supported;
    } catch (error) {
      if (error instanceof PluginError && error.reason === "unimplemented") return false;
      throw error;
    }
  }

  /** A status does not say whether the plugin has sent it or is gone, so the plugin is asked. */
  async #explain(
    { code, details }: { readonly code: status; readonly details: string },
    method: DescMethod,
    { signal }: CallOptions,
  ): Promise<PluginError> {
    const detail = this.secrets.quote(details, MAX_DETAIL_LENGTH);
    if (code === status.UNIMPLEMENTED) return this.#failed("unimplemented", `lacks the call ${method.name}`, detail);
    const checked = this.#checkHealth();
    if (code === status.DEADLINE_EXCEEDED || signal?.aborted)
      return this.#failed("timed_out", "did not answer in time");
    await (signal === undefined ? checked : untilAborted(checked, signal).catch(() => {}));
    if (!this.isRunning) {
      this.#metrics.failedCalls("ended").add();
      return this.ended;
    }
    if (code !== status.RESOURCE_EXHAUSTED) return this.#failed("refused", "has failed", detail);
    const happened = `has met a limit, such as that of ${MAX_MESSAGE_BYTES} bytes for an answer`;
    return this.#failed("invalid_answer", happened, detail);
  }

  /** Checks the health of a process that ends none of its calls. All calls share one timer, which runs only while there are any. */
  #watchSilence(): void {
    if (this.#cancelWatch !== undefined) return;
    const endedBefore = this.#calls.ended;
    this.#cancelWatch = this.#runtime.parts.timers.after(SILENCE_MS, () => {
      this.#cancelWatch = undefined;
      const { begun, ended } = this.#calls;
      if (begun === ended || !this.isRunning) return;
      if (ended === endedBefore) void this.#checkHealth();
      this.#watchSilence();
    });
  }

  /** Kills a process that does not answer. One that waits for a slow system still does, and keeps its other calls. */
  #checkHealth(): Promise<void> {
    this.#healthCheck ??= this.#channel.isAnswering().then(async (isAnswering) => {
      if (!isAnswering) await this.#killUnlessExiting();
      this.#healthCheck = undefined;
    });
    return this.#healthCheck;
  }

  /** The connection of a crashing process ends before its exit is known, and the exit explains more. */
  async #killUnlessExiting(): Promise<void> {
    const exited = new AbortController();
    void this.ended.then(() => exited.abort());
    await sleep(this.#runtime.parts.timers, STOP_LIMIT_MS, exited.signal);
    this.kill("it no longer answered");
  }

  #failed(reason: PluginFailure, happened: string, detail = ""): PluginError {
    this.#metrics.failedCalls(reason).add();
    const outcome = reason === "unimplemented" ? "not-done" : "unknown";
    return new PluginError(this.program, { reason, outcome, happened, detail });
  }

  #afterExit(exit: string): PluginError {
    if (this.isRunning) this.#state = { kind: "crashed" };
    this.#cancelWatch?.();
    this.#channel.close();
    const state = this.#state;
    const ended = (happened: string): PluginError =>
      new PluginError(this.program, { reason: "ended", outcome: "unknown", happened });
    if (state.kind === "stopped") return ended("was stopped");
    // The plugin's last words may concern another client, so only the log has them.
    const error = ended(state.kind === "killed" ? `was killed because ${state.why}` : `has ended with ${exit}`);
    this.#metrics.failures.add();
    this.#running.logger.error("a plugin has ended", { reason: error.message });
    return error;
  }
}

/** Waits for the line. A plugin that cannot start may exit with 0, so its output explains the failure. */
async function handshakeOf(running: RunningProgram, runtime: PluginRuntime, signal: AbortSignal): Promise<string> {
  const failure = Promise.withResolvers<never>();
  const fail = (what: string): void => {
    const { lastWords } = running.output;
    failure.reject(new Error(lastWords === "" ? what : `${what}. Its last output: ${lastWords}`));
  };
  const cancel = runtime.parts.timers.after(START_LIMIT_MS, () =>
    fail(`it has sent no handshake within ${START_LIMIT_MS / 1000} s`),
  );
  void running.exited.then((exit) =>
    fail(`it has ended with ${exit} before its handshake. Check that it is a plugin of the registered type`),
  );
  return untilAborted(Promise.race([running.handshakeLine, failure.promise]), signal).finally(cancel);
}
