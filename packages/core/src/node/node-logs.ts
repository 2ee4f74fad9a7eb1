/** Core's interface to the log of all threads of its node. */
import type { Cancel, LogLevel } from "@strongroom/runtime";

export interface NodeLogs {
  /** The current level of each logger, by its name. */
  levels(): ReadonlyMap<string, LogLevel>;
  /** Undefined restores the configured level. */
  setLevel(name: string, level: LogLevel | undefined): void;
  /** Passes on each new line of at least `level`, without its line break, whatever the levels of the loggers are. */
  monitor(options: { readonly level: LogLevel; readonly json: boolean }, listener: (line: string) => void): Cancel;
}
