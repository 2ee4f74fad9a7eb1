/** `sys/monitor`: the log of this node, as it is written. */

import { type CoreDependencies, type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requireRequest } from "@strongroom/core/streams";
import { formatTimestamp, invalid } from "@strongroom/logical";
import { type LogLevel, logLevelOf } from "@strongroom/runtime";

/** Lines that wait for a slow client. Further ones are dropped and counted. */
const QUEUED_LINES = 512;

export function monitorPath({ streams, dependencies }: Pick<CoreServices, "dependencies" | "streams">): SystemPath {
  return defineSystemPath({
    pattern: "monitor",
    access: "policy",
    run: "effect",
    fields: {
      log_level: {
        type: "string",
        meaning: "trimmed-lower-case",
        description: "The log level: debug, info (default), warn or error.",
      },
      log_format: {
        type: "string",
        meaning: "lower-case",
        description: "The format of the lines: standard (default) or json.",
      },
    },
    operations: {
      read: {
        summary: "Follow the log of this node.",
        handler: (context, fields) => {
          const level = logLevelOf(fields.get("log_level") || "info");
          const format = fields.get("log_format")?.toLowerCase() || "standard";
          if (level === undefined) throw invalid("unknown log level");
          if (format !== "standard" && format !== "json") throw invalid("unknown log format");
          const withAccess = streams.admit(context);
          return streams.respond({
            account: context.account,
            authorize: () =>
              withAccess((acl) => requireRequest(acl, context.request, { sudo: false, fields: fields.schemas })),
            source: (signal) => logLines(dependencies, { level, json: format === "json" }, signal),
            contentType: "text/plain; charset=utf-8",
            // The log explains why there is no leader.
            outlivesLeader: true,
          });
        },
      },
    },
    synopsis: "The log of this node, as it is written.",
    description:
      "A WebSocket, or a response that stays open. Its level is independent of the level of the node's own log.",
  });
}

async function* logLines(
  { logs, clock }: CoreDependencies,
  options: { readonly level: LogLevel; readonly json: boolean },
  signal: AbortSignal,
): AsyncGenerator<string, void> {
  const queue: string[] = [];
  let dropped = 0;
  let woken = Promise.withResolvers<void>();
  const stop = logs.monitor(options, (line) => {
    if (queue.length < QUEUED_LINES) queue.push(line);
    else dropped++;
    woken.resolve();
  });
  signal.addEventListener("abort", () => {
    stop();
    woken.resolve();
  });
  try {
    while (!signal.aborted) {
      await woken.promise;
      woken = Promise.withResolvers();
      const lines = queue.splice(0);
      if (dropped > 0) lines.push(droppedLine(dropped, formatTimestamp(clock.wallMs()), options.json));
      dropped = 0;
      yield* lines;
    }
  } finally {
    stop();
  }
}

function droppedLine(count: number, time: string, json: boolean): string {
  const message = `the monitor dropped ${count} lines because its client reads too slowly`;
  return json
    ? JSON.stringify({ "@level": "warn", "@message": message, "@timestamp": time })
    : `${time} [WARN]  ${message}`;
}
