/**
 * The state of the log that all threads of a node share: the levels of its loggers, and the number of monitors. While
 * there is a monitor, every thread broadcasts its lines.
 */
import { BroadcastChannel } from "node:worker_threads";
import type { NodeLogs } from "@strongroom/core";
import { type Cancel, LOG_LEVELS, type LogLevel } from "@strongroom/runtime";

/** The request workers, the replica, and the main thread. */
const LOGGERS = ["core", "raft", "server"] as const;

export type LoggerName = (typeof LOGGERS)[number];

/** One line in both formats, without a line break. */
interface MonitoredLine {
  readonly level: LogLevel;
  readonly standard: string;
  readonly json: string;
}

/** The slots after those of the loggers. */
const CONFIGURED = LOGGERS.length;
const MONITORS = CONFIGURED + 1;
const CHANNEL = "strongroom-log";

export class SharedLog implements NodeLogs {
  readonly buffer: SharedArrayBuffer;
  readonly #slots: Int32Array;
  #sender: BroadcastChannel | undefined;

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#slots = new Int32Array(buffer);
  }

  static create(level: LogLevel): SharedLog {
    const log = new SharedLog(new SharedArrayBuffer((MONITORS + 1) * Int32Array.BYTES_PER_ELEMENT));
    log.configure(level);
    return log;
  }

  /** Sets the configured level, and all loggers to it. */
  configure(level: LogLevel): void {
    for (let slot = 0; slot <= CONFIGURED; slot++) Atomics.store(this.#slots, slot, LOG_LEVELS.indexOf(level));
  }

  writes(name: LoggerName, level: LogLevel): boolean {
    return LOG_LEVELS.indexOf(level) >= Atomics.load(this.#slots, LOGGERS.indexOf(name));
  }

  levels(): ReadonlyMap<string, LogLevel> {
    return new Map(LOGGERS.map((name, slot) => [name, LOG_LEVELS[Atomics.load(this.#slots, slot)] ?? "info"]));
  }

  setLevel(name: string, level: LogLevel | undefined): void {
    const value = level === undefined ? Atomics.load(this.#slots, CONFIGURED) : LOG_LEVELS.indexOf(level);
    Atomics.store(this.#slots, LOGGERS.indexOf(name as LoggerName), value);
  }

  get isMonitored(): boolean {
    return Atomics.load(this.#slots, MONITORS) > 0;
  }

  broadcast(line: MonitoredLine): void {
    this.#sender ??= new BroadcastChannel(CHANNEL).unref();
    this.#sender.postMessage(line);
  }

  monitor(
    { level, json }: { readonly level: LogLevel; readonly json: boolean },
    listener: (line: string) => void,
  ): Cancel {
    let channel: BroadcastChannel | undefined = new BroadcastChannel(CHANNEL);
    channel.onmessage = ({ data }) => {
      const line = data as MonitoredLine;
      if (LOG_LEVELS.indexOf(line.level) >= LOG_LEVELS.indexOf(level)) listener(json ? line.json : line.standard);
    };
    Atomics.add(this.#slots, MONITORS, 1);
    return () => {
      if (channel === undefined) return;
      channel.close();
      channel = undefined;
      Atomics.sub(this.#slots, MONITORS, 1);
    };
  }
}
