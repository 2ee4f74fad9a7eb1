import type { NodeLogs } from "@strongroom/core/node";
import type { Cancel, LogLevel } from "@strongroom/runtime";

/** A log with one logger, whose lines the test writes. */
export class TestLogs implements NodeLogs {
  readonly listeners: Set<(line: string) => void> = new Set();
  #level: LogLevel | undefined;

  levels(): ReadonlyMap<string, LogLevel> {
    return new Map([["core", this.#level ?? "info"]]);
  }

  setLevel(_name: string, level: LogLevel | undefined): void {
    this.#level = level;
  }

  monitor(_options: unknown, listener: (line: string) => void): Cancel {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  write(line: string): void {
    for (const listener of this.listeners) listener(line);
  }
}
