/** A supervised process of a database plugin that runs only while it is used. */
import type { RegisteredPlugin } from "@strongroom/logical";
import { type Cancel, MINUTE_MS } from "@strongroom/runtime";
import type { PluginProcess } from "../process/plugin-process.ts";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { PluginSupervisor } from "../process/supervisor.ts";

/** A worker that gets no request learns of no reload and no deleted connection, so an unused process ends by itself. */
const IDLE_MS = MINUTE_MS;

export class ProcessSlot {
  readonly plugin: RegisteredPlugin;
  readonly #runtime: PluginRuntime;
  readonly #supervisor: PluginSupervisor<PluginProcess>;
  readonly #onEnd: () => void;
  #uses = 0;
  #isRetired = false;
  #cancelIdle: Cancel = () => {};

  /** `onEnd` is called when the slot takes no further use. */
  constructor(plugin: RegisteredPlugin, runtime: PluginRuntime, onEnd: () => void) {
    this.plugin = plugin;
    this.#runtime = runtime;
    this.#supervisor = new PluginSupervisor(plugin, runtime, async (process) => process);
    this.#onEnd = onEnd;
  }

  get isRetired(): boolean {
    return this.#isRetired;
  }

  /** Keeps the process while `work` runs. Throws `PluginError` if there is none, and as `work`. */
  async use<T>(signal: AbortSignal, work: (process: PluginProcess) => Promise<T>): Promise<T> {
    this.#uses += 1;
    this.#cancelIdle();
    try {
      return await work(await this.#supervisor.current(signal));
    } finally {
      this.#uses -= 1;
      if (this.#uses === 0) this.#afterLastUse();
    }
  }

  /** Ends the process after its last use. */
  retire(): void {
    this.#isRetired = true;
    this.#cancelIdle();
    this.#onEnd();
    if (this.#uses === 0) this.#afterLastUse();
  }

  #afterLastUse(): void {
    if (this.#isRetired) void this.#supervisor.stop();
    else this.#cancelIdle = this.#runtime.parts.timers.after(IDLE_MS, () => this.retire());
  }
}
