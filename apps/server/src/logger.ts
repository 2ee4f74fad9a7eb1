/** Logging through pino: one JSON object per line on standard error, or plain text. */
import { asError, type LogFields, type Logger, type LogLevel } from "@strongroom/runtime";
import { destination, pino } from "pino";
import type { LoggerName, SharedLog } from "./shared-log.ts";

export type LogFormat = "standard" | "json";

export interface LogOptions {
  readonly shared: SharedLog;
  readonly name: LoggerName;
  readonly format: LogFormat;
  /** Part of each line: the node's name and the thread. */
  readonly fields: Readonly<Record<string, string>>;
}

const STANDARD_ERROR = 2;

/** Writes synchronously, so that a line that explains the end of the process is not lost. */
export function createLogger({ shared, name, format, fields: base }: LogOptions): Logger {
  const write = format === "standard" ? plainSink : jsonSink();
  const sink: Sink = (level, message, fields) => {
    if (shared.writes(name, level)) write(level, message, fields);
    if (!shared.isMonitored) return;
    // The members of Vault's lines.
    const line = { "@level": level, "@message": message, "@module": name, "@timestamp": new Date(), ...fields };
    const json = JSON.stringify(line, (_key, value: unknown) => (value instanceof Error ? value.message : value));
    shared.broadcast({ level, standard: plainLine(level, message, fields), json });
  };
  return new SinkLogger(sink, base);
}

type Sink = (level: LogLevel, message: string, fields: LogFields) => void;

class SinkLogger implements Logger {
  readonly #sink: Sink;
  readonly #fields: LogFields;

  constructor(sink: Sink, fields: LogFields) {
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

function jsonSink(): Sink {
  const options = {
    level: "debug",
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    serializers: { error: errorFields },
  };
  const lines = pino(options, destination({ dest: STANDARD_ERROR, sync: true }));
  return (level, message, fields) => lines[level](fields, message);
}

function plainSink(level: LogLevel, message: string, fields: LogFields): void {
  process.stderr.write(`${plainLine(level, message, fields)}\n`);
}

/**
 * `2026-11-22T10:00:00.000Z [INFO]  message: key=value`, as in Vault. Control characters are escaped, so that they
 * cannot forge a line.
 */
function plainLine(level: LogLevel, message: string, fields: LogFields): string {
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${plain(value)}`);
  const label = `[${level.toUpperCase()}]`.padEnd(7);
  return `${new Date().toISOString()} ${label} ${plain(message, false)}${pairs.length === 0 ? "" : `: ${pairs.join(" ")}`}`;
}

function plain(value: LogFields[string], quote = true): string {
  const text = value instanceof Error ? value.message : String(value);
  const escaped = text.replaceAll(
    /\p{Cc}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return quote && /[\s"=]/.test(escaped) ? JSON.stringify(escaped) : escaped;
}

function errorFields(thrown: unknown): {
  readonly name: string;
  readonly message: string;
  readonly code?: string;
  readonly stack?: string;
} {
  const error = asError(thrown);
  return {
    name: error.name,
    message: error.message,
    ...("code" in error ? { code: String(error.code) } : {}),
    ...(error.stack === undefined ? {} : { stack: error.stack }),
  };
}
