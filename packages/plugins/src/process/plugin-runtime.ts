/** What the plugins of one thread share: the outside world, and an end for all of them. */
import { setMaxListeners } from "node:events";
import type { Entropy, Metrics, Random, RuntimeParts } from "@strongroom/runtime";
import { FailureWatch } from "./failure-watch.ts";

export interface PluginParts extends RuntimeParts {
  readonly metrics: Metrics;
  readonly random: Random;
  readonly entropy: Entropy;
  /** The setting `plugin_directory`. */
  readonly directory: string | undefined;
}

export class PluginRuntime {
  readonly parts: PluginParts;
  readonly failures: FailureWatch;
  readonly #closing = new AbortController();
  readonly #lives = new Set<Promise<unknown>>();

  constructor(parts: PluginParts) {
    this.parts = parts;
    this.failures = new FailureWatch(parts);
    setMaxListeners(0, this.#closing.signal);
  }

  /** Aborted when all processes are to end. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Makes `close` wait for `life`, which settles when a process and its folder are gone. */
  track(life: Promise<unknown>): void {
    const forget = (): void => void this.#lives.delete(life);
    this.#lives.add(life);
    life.then(forget, forget);
  }

  /** Ends all processes, and refuses new ones. Only the thread that has started a process can collect its exit status. */
  async close(): Promise<void> {
    this.#closing.abort();
    while (this.#lives.size > 0) await Promise.allSettled(this.#lives);
    this.failures.close();
  }
}
