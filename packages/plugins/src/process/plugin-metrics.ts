import type { PluginEntry } from "@strongroom/logical";
import type { Counter, Histogram, Metrics } from "@strongroom/runtime";
import type { PluginFailure } from "./plugin-error.ts";

export interface PluginMetrics {
  readonly starts: Counter;
  readonly failures: Counter;
  readonly droppedLines: Counter;
  readonly callSeconds: Histogram;
  failedCalls(reason: PluginFailure): Counter;
}

const CALL_BOUNDS = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60];

/** Only an operator registers a plugin, which bounds the labels. */
export function pluginMetrics(metrics: Metrics, { type, name: plugin }: PluginEntry): PluginMetrics {
  return {
    starts: metrics.counter("strongroom_plugin_starts_total", "Attempts to start a process of a plugin.", {
      type,
      plugin,
    }),
    failures: metrics.counter(
      "strongroom_plugin_failures_total",
      "Processes of a plugin that did not start, crashed, or were killed for a fault.",
      { type, plugin },
    ),
    droppedLines: metrics.counter(
      "strongroom_plugin_dropped_lines_total",
      "Lines of a plugin's output that were not logged, because they were too many or too long.",
      { type, plugin },
    ),
    callSeconds: metrics.histogram(
      "strongroom_plugin_call_seconds",
      "The duration of calls to a plugin.",
      CALL_BOUNDS,
      {
        type,
        plugin,
      },
    ),
    failedCalls: (reason) =>
      metrics.counter(
        "strongroom_plugin_failed_calls_total",
        "Calls to a plugin that failed: refused, timed_out, ended, invalid_answer or unimplemented.",
        { type, plugin, reason },
      ),
  };
}
