/** `sys/loggers` and `sys/loggers/:name`: the log levels of this node. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, type LogicalResponse } from "@strongroom/logical";
import { type LogLevel, logLevelOf } from "@strongroom/runtime";

export function loggersPaths({ dependencies: { logs } }: Pick<CoreServices, "dependencies">): SystemPath[] {
  const named = (name: string | undefined) =>
    [...logs.levels()].filter(([each]) => name === undefined || each === name);
  const change = (name: string | undefined, level: LogLevel | undefined): LogicalResponse => {
    const loggers = named(name);
    if (loggers.length === 0) throw invalid(`logger ${JSON.stringify(name)} not found`);
    for (const [each] of loggers) logs.setLevel(each, level);
    return { kind: "empty" };
  };
  return ["loggers", "loggers/:name"].map((pattern) =>
    defineSystemPath({
      pattern,
      effect: { class: "session", sameAs: "loggers" },
      withoutTrash: "It resets one setting, which a write sets again.",
      access: "policy",
      run: "effect",
      fields: {
        name: { type: "string", description: "One logger: core, raft or server." },
        level: {
          type: "string",
          meaning: "trimmed-lower-case",
          description: "The log level: debug, info, warn or error.",
          default: "",
        },
      },
      operations: {
        read: {
          summary: "Show log levels.",
          handler: (_context, fields) => ({ kind: "data", data: Object.fromEntries(named(fields.get("name"))) }),
        },
        update: {
          summary: "Set the log level.",
          handler: (_context, fields) => change(fields.get("name"), requireLevel(fields.get("level"))),
        },
        delete: {
          summary: "Restore the configured log level.",
          handler: (_context, fields) => change(fields.get("name"), undefined),
        },
      },
      synopsis: "The log levels of this node.",
      description: "A level lasts until the node restarts or reloads its configuration.",
    }),
  );
}

function requireLevel(name: string): LogLevel {
  const level = logLevelOf(name);
  if (level !== undefined) return level;
  throw invalid(name === "" ? "level is required" : `invalid level provided: unknown log level: ${name}`);
}
