/** Logging to standard error, as plain text or as JSON. Only a thread that writes JSON loads the library for it. */
import {
  jsonLogLine,
  type LogFields,
  type Logger,
  type LogLevel,
  type LogSink,
  plainLogLine,
  SinkLogger,
} from "@strongroom/runtime";
import type { LoggerName, SharedLog } from "./shared-log.ts";

export type LogFormat = "standard" | "json";

export interface LogOptions {
  readonly shared: SharedLog;
  readonly name: LoggerName;
  readonly format: LogFormat;
  /** Part of each line: the node's name and the thread. */
  readonly fields: Readonly<Record<string, string>>;
}

/** Writes synchronously, so that a line that explains the end of the process is not lost. */
export async function createLogger({ shared, name, format, fields: base }: LogOptions): Promise<Logger> {
  const write = format === "standard" ? plainSink : (await import("./json-sink.ts")).jsonSink();
  const sink: LogSink = (level, message, fields) => {
    if (shared.writes(name, level)) write(level, message, fields);
    if (!shared.isMonitored) return;
    const json = jsonLogLine(level, message, { "@module": name, ...fields });
    shared.broadcast({ level, standard: plainLogLine(level, message, fields), json });
  };
  return new SinkLogger(sink, base);
}

function plainSink(level: LogLevel, message: string, fields: LogFields): void {
  process.stderr.write(`${plainLogLine(level, message, fields)}\n`);
}
