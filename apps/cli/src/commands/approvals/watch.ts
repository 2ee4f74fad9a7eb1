import type { HeldRequest } from "@strongroom/sharing/responses";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { parseMessage, reconnectingLines } from "../../http/live-stream.ts";
import { printsJson, STREAM_FORMAT_FLAG, StreamOutput } from "../../output/stream-output.ts";
import { rowOf } from "./request-text.ts";

type Message =
  | { readonly type: "request"; readonly request: HeldRequest }
  | { readonly type: "ended"; readonly id: string }
  | { readonly type: "bookmark" };

export const approvalsWatch: Command = defineCommand({
  description: `Prints the open requests that you may approve, and then each new and each ended one. It reconnects by itself, and then prints the open requests again.

  strongroom approvals watch`,
  flags: {
    ...CONNECTION_FLAGS,
    ...STREAM_FORMAT_FLAG,
    count: { kind: "integer", value: "N", help: "Exit after this many messages." },
  },
  async run(context, { flags }) {
    const json = printsJson(context, flags.format);
    let left = flags.count ?? Number.POSITIVE_INFINITY;
    if (left < 1) throw new LocalError("-count must be at least 1.");
    const output = new StreamOutput(context.terminal);
    const request = { method: "GET", path: "sys/approvals/watch" } as const;
    for await (const line of reconnectingLines(connectionFrom(context, flags), () => request, output.progress)) {
      const message = parseMessage<Message>(line);
      if (message.type === "bookmark") continue;
      const cells = message.type === "request" ? rowOf(message.request) : [message.id, "ended"];
      await output.line(json ? line : cells.join("  ").trimEnd());
      if (--left === 0) break;
    }
    return EXIT.ok;
  },
});
