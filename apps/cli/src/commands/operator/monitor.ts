import { EXIT } from "../../errors.ts";
import { reconnectingLines } from "../../http/live-stream.ts";
import { oneNode } from "../../http/one-node.ts";
import type { ApiRequest } from "../../http/server-api.ts";
import { StreamOutput } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { LOG_FORMAT, LOG_LEVEL } from "../common/log-flags.ts";

export const operatorMonitor: Command = defineApiCommand({
  description: `Prints the log of one node as it is written, at any level, without changing the node's own log. It reconnects when the node restarts; the lines in between are only in the node's own log.

  strongroom operator monitor -log-level=debug`,
  flags: {
    "log-level": { ...LOG_LEVEL, help: "Lowest level: debug, info, warn or error." },
    "log-format": { ...LOG_FORMAT, help: "Format: standard or json." },
  },
  async run(context, { flags, readConnection }) {
    const output = new StreamOutput(context.terminal);
    const query = { log_level: flags["log-level"] ?? "info", log_format: flags["log-format"] ?? "standard" };
    const request = (): ApiRequest => ({ method: "GET", path: "sys/monitor", query });
    const lines = reconnectingLines(await oneNode(readConnection(), context.terminal), request, {
      ...output.progress,
      mayBeSilent: true,
    });
    for await (const line of lines) await output.line(line);
    return EXIT.ok;
  },
});
