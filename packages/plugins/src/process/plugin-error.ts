/** A failure of a plugin, or of a call to it. */
import { type FailedOutcome, LogicalError, type PluginEntry } from "@strongroom/logical";

export type PluginFailure =
  /** The program is missing, or is not the registered one. */
  | "bad_file"
  | "start_failed"
  /** The next start waits for the pause after a failure. */
  | "paused"
  | "ended"
  | "timed_out"
  | "invalid_answer"
  | "unimplemented"
  /** The plugin has answered with an error. It may still have changed something. */
  | "refused";

interface PluginErrorOptions {
  readonly reason: PluginFailure;
  readonly outcome: FailedOutcome;
  /** Continues a sentence that begins with the plugin's name. */
  readonly happened: string;
  /** The words of the plugin or of the system, without known secrets. */
  readonly detail?: string;
  readonly retryAfterMs?: number;
}

export class PluginError extends LogicalError {
  readonly reason: PluginFailure;
  readonly outcome: FailedOutcome;
  readonly detail: string;

  constructor(plugin: Pick<PluginEntry, "name" | "version">, options: PluginErrorOptions) {
    const { reason, outcome, happened, detail = "", retryAfterMs } = options;
    const summary = `the plugin ${`${plugin.name} ${plugin.version}`.trimEnd()} ${happened}`;
    super("external_error", detail === "" ? summary : `${summary}: ${detail}`, {
      summary,
      ...(retryAfterMs !== undefined && { retryAfterMs }),
    });
    this.reason = reason;
    this.outcome = outcome;
    this.detail = detail;
  }
}

const RETRY_AFTER_MS = 1000;

/** Returns the error for work that has not reached the plugin, and so can be repeated. */
export function notRunning(
  plugin: Pick<PluginEntry, "name" | "version">,
  options: Omit<PluginErrorOptions, "outcome">,
): PluginError {
  return new PluginError(plugin, { retryAfterMs: RETRY_AFTER_MS, ...options, outcome: "not-done" });
}
