/** Logging through pino: one JSON object per line on standard error, or plain text. */
import {
  asError,
  jsonLogLine,
  type LogFields,
  type Logger,
  type LogLevel,
  type LogSink,
  plainLogLine,
  SinkLogger,
} from "@strongroom/runtime";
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
  const sink: LogSink = (level, message, fields) => {
    if (shared.writes(name, level)) write(level, message, fields);
    if (!shared.isMonitored) return;
    const json = jsonLogLine(level, message, { "@module": name, ...fields });
    shared.broadcast({ level, standard: plainLogLine(level, message, fields), json });
  };
  return new SinkLogger(sink, base);
}

function jsonSink(): LogSink {
  const options = {
    level: "debug",
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    serializers: { error: errorFields },
  };
  // A log file on a full disk must not end the process. The next line retries the write.
  const lines = pino(
    options,
    destination({ dest: STANDARD_ERROR, sync: true }).on("error", () => {}),
  );
  return (level, message, fields) => lines[level](fields, message);
}

function plainSink(level: LogLevel, message: string, fields: LogFields): void {
  process.stderr.write(`${plainLogLine(level, message, fields)}\n`);
}

function errorFields(thrown: unknown): LogFields {
  const error = asError(thrown);
  return {
    name: error.name,
    message: error.message,
    ...("code" in error ? { code: String(error.code) } : {}),
    ...(error.stack === undefined ? {} : { stack: error.stack }),
  };
}
