/** The parts of a logger that the server and the agent share. */
import { LOG_LEVELS, type LogLevel } from "./log-level.ts";
import type { LogFields, Logger } from "./logger.ts";

export type LogSink = (level: LogLevel, message: string, fields: LogFields) => void;

/** Passes each line, with the fields of the logger, to one function. */
export class SinkLogger implements Logger {
  readonly #sink: LogSink;
  readonly #fields: LogFields;

  constructor(sink: LogSink, fields: LogFields) {
    this.#sink = sink;
    this.#fields = fields;
  }

  debug(message: string, fields: LogFields = {}): void {
    this.#write("debug", message, fields);
  }

  info(message: string, fields: LogFields = {}): void {
    this.#write("info", message, fields);
  }

  warn(message: string, fields: LogFields = {}): void {
    this.#write("warn", message, fields);
  }

  error(message: string, fields: LogFields = {}): void {
    this.#write("error", message, fields);
  }

  child(fields: LogFields): Logger {
    return new SinkLogger(this.#sink, { ...this.#fields, ...fields });
  }

  #write(level: LogLevel, message: string, fields: LogFields): void {
    this.#sink(level, message, { ...this.#fields, ...fields });
  }
}

/**
 * `2026-11-22T10:00:00.000Z [INFO]  message: key=value`, as in Vault. Control characters are escaped, so that they
 * cannot forge a line.
 */
export function plainLogLine(level: LogLevel, message: string, fields: LogFields): string {
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${plain(value)}`);
  const label = `[${level.toUpperCase()}]`.padEnd(7);
  return `${new Date().toISOString()} ${label} ${plain(message, false)}${pairs.length === 0 ? "" : `: ${pairs.join(" ")}`}`;
}

/** A line with the members of Vault's format `json`. */
export function jsonLogLine(level: LogLevel, message: string, fields: LogFields): string {
  const head = { "@level": level, "@message": message, "@module": fields["@module"], "@timestamp": new Date() };
  const line = { ...head, ...fields };
  return JSON.stringify(line, (_key, value: unknown) => (value instanceof Error ? value.message : value));
}

export interface LineLoggerOptions {
  /** A function is called for each line, so that the level can change. */
  readonly level: LogLevel | (() => LogLevel);
  readonly format: "standard" | "json";
  /** Receives one line with its line feed. */
  readonly write: (line: string) => void;
}

/** Creates the logger of a client program, such as the agent. */
export function lineLogger({ level: lowest, format, write }: LineLoggerOptions): Logger {
  const lineOf = format === "json" ? jsonLogLine : plainLogLine;
  return new SinkLogger((level, message, fields) => {
    if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(typeof lowest === "string" ? lowest : lowest())) return;
    write(`${lineOf(level, message, fields)}\n`);
  }, {});
}

function plain(value: LogFields[string], quote = true): string {
  const text = value instanceof Error ? value.message : String(value);
  const escaped = text.replaceAll(
    /\p{Cc}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return quote && /[\s"=]/.test(escaped) ? JSON.stringify(escaped) : escaped;
}
