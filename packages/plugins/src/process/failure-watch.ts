/** Raises the condition of a plugin that fails again and again. It outlives the plugin's processes and their supervisors. */
import type { PluginEntry } from "@strongroom/logical";
import type { Cancel, Metrics, RuntimeParts } from "@strongroom/runtime";
import { PLUGIN_FAILING } from "./plugin-conditions.ts";

const FAILURES_OF_A_SERIES = 3;
/** Longer than the longest pause and a start together, and than a setup. */
const QUIET_MS = 90_000;

interface Series {
  failures: number;
  cancelEnd: Cancel;
}

type Parts = Pick<RuntimeParts, "clock" | "timers"> & { readonly metrics: Metrics };

export class FailureWatch {
  readonly #parts: Parts;
  /** The keys are the subjects of the condition. */
  readonly #series = new Map<string, Series>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** `detail` must have no words of the plugin, which may be secret. */
  failed(plugin: PluginEntry, detail: string): void {
    const { metrics, clock } = this.#parts;
    const name = subjectOf(plugin);
    const series = this.#series.getOrInsert(name, { failures: 0, cancelEnd: () => {} });
    this.#prolong(name, series);
    if (++series.failures >= FAILURES_OF_A_SERIES) metrics.condition(PLUGIN_FAILING, clock).raise({ name, detail });
  }

  /** A start proves nothing yet, because the process may still crash, or hang in a setup. */
  started(plugin: PluginEntry): void {
    const name = subjectOf(plugin);
    const series = this.#series.get(name);
    if (series !== undefined) this.#prolong(name, series);
  }

  close(): void {
    for (const [name, series] of this.#series) this.#end(name, series);
  }

  #prolong(name: string, series: Series): void {
    series.cancelEnd();
    series.cancelEnd = this.#parts.timers.after(QUIET_MS, () => this.#end(name, series));
  }

  #end(name: string, { failures, cancelEnd }: Series): void {
    const { metrics, clock } = this.#parts;
    cancelEnd();
    this.#series.delete(name);
    if (failures >= FAILURES_OF_A_SERIES) metrics.condition(PLUGIN_FAILING, clock).clear(name);
  }
}

function subjectOf({ type, name, version }: PluginEntry): string {
  return `${type}/${name} ${version}`.trimEnd();
}
