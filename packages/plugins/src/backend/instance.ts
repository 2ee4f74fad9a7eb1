/** Keeps one mount of a plugin running: sets it up again after each failure, and turns failures into answers. */
import type {
  PluginAnswer,
  PluginCall,
  PluginFailure,
  PluginInstance,
  PluginMount,
  PluginPaths,
} from "@strongroom/logical";
import { asError, backoffMs, LogicalError, MINUTE_MS, sleep, untilAborted } from "@strongroom/runtime";
import { HangCount } from "../process/hang-count.ts";
import { PluginError } from "../process/plugin-error.ts";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { InvalidAnswer } from "./checks.ts";
import type { ProcessShare } from "./process-pool.ts";
import { Session } from "./session.ts";

const PAUSE = { minMs: 250, maxMs: MINUTE_MS };
/** How long a revocation waits for the next process. The pauses of a plugin that fails again and again are longer. */
const RESTART_WAIT_MS = 5000;

/** Only these run the handlers in which a plugin takes its locks. */
const SHOWS_LIFE: ReadonlySet<PluginCall["kind"]> = new Set(["request", "renew", "revoke", "renew-login"]);

type State = { readonly session: Session } | { readonly session?: undefined; readonly reason: string };

export class Instance implements PluginInstance {
  specialPaths: PluginPaths = { sudo: [], unauthenticated: [] };
  readonly #name: string;
  readonly #share: ProcessShare;
  readonly #mount: PluginMount;
  readonly #runtime: PluginRuntime;
  readonly #ending = new AbortController();
  readonly #hangs = new HangCount();
  #state: State;
  #life: Promise<void> = Promise.resolve();
  /** Resolves when the next setup after the end of a process has succeeded, or the instance has ended. */
  #restart = Promise.withResolvers<void>();

  constructor(name: string, share: ProcessShare, mount: PluginMount, runtime: PluginRuntime) {
    this.#name = name;
    this.#share = share;
    this.#mount = mount;
    this.#runtime = runtime;
    this.#state = { reason: `the plugin ${name} is starting` };
  }

  /** If this rejects, nothing is left running. */
  async start(onEnd: () => void): Promise<void> {
    const opening = this.#open();
    this.#life = this.#live(opening).finally(onEnd);
    try {
      await opening;
    } catch (error) {
      await this.#life;
      throw error;
    }
  }

  /** A revocation is safe to repeat. So if its process crashes or is killed, the next one gets it, while its client still waits. */
  async call(call: PluginCall, timeoutMs: number): Promise<PluginAnswer> {
    if (call.kind !== "revoke") return this.#callOnce(call, timeoutMs);
    const { clock, timers } = this.#runtime.parts;
    const [{ session }, restart, endMs] = [this.#state, this.#restart.promise, clock.monotonicMs() + timeoutMs];
    const answer = await this.#callOnce(call, timeoutMs);
    if (answer.kind !== "error" || session?.process.isRunning !== false) return answer;
    const late = Promise.withResolvers<void>();
    const cancel = timers.after(Math.max(0, Math.min(RESTART_WAIT_MS, endMs - clock.monotonicMs())), late.resolve);
    await Promise.race([restart, late.promise]).finally(cancel);
    const leftMs = endMs - clock.monotonicMs();
    return leftMs < 1 || this.#state.session?.process.isRunning !== true ? answer : this.#callOnce(call, leftMs);
  }

  end(): Promise<void> {
    this.#state = { reason: `the plugin ${this.#name} no longer serves this mount here` };
    this.#ending.abort(new LogicalError("external_error", this.#state.reason));
    return this.#life;
  }

  async #callOnce(call: PluginCall, timeoutMs: number): Promise<PluginAnswer> {
    const state = this.#state;
    if (state.session === undefined) return notRunning(state.reason);
    const { mark } = this.#hangs;
    try {
      const answer = await state.session.call(call, timeoutMs);
      // The plugin has lost its rows meanwhile, so its error may be about a write that still commits.
      if (answer.kind === "error" && this.#state !== state) {
        return unknownOutcome(`the plugin ${this.#name} was stopped during the call`);
      }
      if (SHOWS_LIFE.has(call.kind)) this.#hangs.reset();
      return answer;
    } catch (error) {
      if (this.#hangs.isHang(error, mark)) state.session.process.kill("its calls do not return");
      return this.#failureOf(error);
    }
  }

  async #open(): Promise<Session> {
    const { signal } = this.#ending;
    const session = new Session(await this.#share.current(signal), this.#mount, this.#runtime);
    try {
      this.specialPaths = await session.open(signal);
      signal.throwIfAborted();
    } catch (error) {
      // The supervisor reports a process that has ended.
      if (session.process.isRunning && !signal.aborted)
        this.#runtime.failures.failed(session.process.program, "it has not set up one of its mounts");
      await session.close();
      throw error;
    }
    this.#hangs.reset();
    this.#state = { session };
    return session;
  }

  async #live(opening: Promise<Session>): Promise<void> {
    try {
      await opening.then((session) => this.#keepRunning(session), ignore);
    } finally {
      await this.#share.release();
    }
  }

  async #keepRunning(first: Session): Promise<void> {
    let session: Session | undefined = first;
    while (session !== undefined) {
      const failure = await untilAborted(session.process.ended, this.#ending.signal).catch(ignore);
      if (failure !== undefined) this.#state = { reason: failure.message };
      // The next setup must read what the last one has written.
      await session.close();
      session = await this.#reopen();
      this.#restart.resolve();
      this.#restart = Promise.withResolvers();
    }
  }

  /** Returns undefined once the instance has ended. */
  async #reopen(): Promise<Session | undefined> {
    const { signal } = this.#ending;
    const { parts } = this.#runtime;
    for (let failures = 0; !signal.aborted; ) {
      try {
        return await this.#open();
      } catch (error) {
        if (signal.aborted) break;
        const { message } = asError(error);
        this.#state = { reason: message };
        // The supervisor sets and reports the pauses of the process. Ours are for a mount that the process refuses.
        let pauseMs = error instanceof PluginError ? error.retryAfterMs : undefined;
        if (pauseMs === undefined) {
          pauseMs = backoffMs(parts, { ...PAUSE, failures: failures++ });
          parts.logger.warn("a plugin's mount could not be set up again", {
            mount: this.#mount.accessor,
            error: message,
          });
        }
        await sleep(parts.timers, pauseMs, signal);
      }
    }
    return undefined;
  }

  #failureOf(error: unknown): PluginFailure {
    if (error instanceof PluginError) {
      return error.outcome === "not-done" ? notRunning(error.message) : unknownOutcome(error.message);
    }
    if (error instanceof InvalidAnswer) {
      return unknownOutcome(`the answer of the plugin ${this.#name} is invalid: ${error.message}`);
    }
    this.#runtime.parts.logger.error("a call to a plugin has failed", { plugin: this.#name, error: asError(error) });
    return unknownOutcome(`the call to the plugin ${this.#name} has failed. The server's log has the reason`);
  }
}

function notRunning(message: string): PluginFailure {
  return { kind: "error", reason: "not-running", status: 503, message };
}

function unknownOutcome(message: string): PluginFailure {
  return { kind: "error", reason: "unknown-outcome", status: 500, message };
}

function ignore(): undefined {
  return undefined;
}
