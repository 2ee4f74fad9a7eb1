import type { HeldRequest } from "@strongroom/workflows/responses";
import { EXIT, LocalError } from "../../errors.ts";
import { parseMessage, reconnectingLines } from "../../http/live-stream.ts";
import { printsJson, STREAM_FORMAT_FLAG, StreamOutput } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { rowOf } from "./request-text.ts";

type Message =
  | { readonly type: "request"; readonly request: HeldRequest }
  | { readonly type: "ended"; readonly id: string }
  | { readonly type: "bookmark" };

export const approvalsWatch: Command = defineApiCommand({
  description: `Prints the open requests that you may approve, and then each new and each ended one. It reconnects by itself, and then prints the open requests again.

  strongroom approvals watch
  strongroom approvals watch -mine`,
  flags: {
    ...STREAM_FORMAT_FLAG,
    mine: { kind: "switch", help: "Follow your own requests instead, and print each with its result." },
    count: { kind: "integer", value: "N", help: "Exit after this many messages." },
  },
  async run(context, { flags, readConnection }) {
    const json = printsJson(context, flags.format);
    let left = flags.count ?? Number.POSITIVE_INFINITY;
    if (left < 1) throw new LocalError("-count must be at least 1.");
    const output = new StreamOutput(context.terminal);
    const request = {
      method: "GET",
      path: "sys/approvals/watch",
      ...(flags.mine && { query: { mine: "true" } }),
    } as const;
    for await (const line of reconnectingLines(readConnection(), () => request, output.progress)) {
      const message = parseMessage<Message>(line);
      if (message.type === "bookmark") continue;
      const cells = message.type === "request" ? rowOf(message.request) : [message.id, "ended"];
      await output.line(json ? line : cells.join("  ").trimEnd());
      if (--left === 0) break;
    }
    return EXIT.ok;
  },
});
