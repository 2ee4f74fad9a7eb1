/** Writes one JSON object per line to standard error, through pino. */
import { asError, type LogFields, type LogSink } from "@strongroom/runtime";
import { destination, pino } from "pino";

const STANDARD_ERROR = 2;

export function jsonSink(): LogSink {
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

function errorFields(thrown: unknown): LogFields {
  const error = asError(thrown);
  return {
    name: error.name,
    message: error.message,
    ...("code" in error ? { code: String(error.code) } : {}),
    ...(error.stack === undefined ? {} : { stack: error.stack }),
  };
}
