/** `WatchService`: the core's live streams as typed messages. */
import { type LiveMessage, LiveStream } from "@strongroom/core";
import { encodeJson } from "@strongroom/logical";
import { ChangeKind, timestampFromMs, type WatchService } from "@strongroom/proto";
import { assert, present } from "@strongroom/runtime";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { type Members, numberMember, optionalText, textMember } from "./members.ts";
import { checkedPath, mountPathOf } from "./paths.ts";

type Parameters = Readonly<Record<string, string | number | boolean | readonly string[]>>;

const KINDS: Readonly<Record<string, ChangeKind>> = {
  put: ChangeKind.PUT,
  delete: ChangeKind.DELETE,
  metadata: ChangeKind.METADATA,
};

export function watchHandlers(core: CoreCaller): Handlers<typeof WatchService> {
  const open = async (call: Call, path: string, parameters: Parameters): Promise<AsyncIterable<LiveMessage>> => {
    const given = Object.entries(parameters).filter(([, value]) => value !== false && String(value) !== "");
    const query = new Map(given.map(([name, value]) => [name, [String(value)]]));
    const stream = present(
      LiveStream.of(await core.call(call, { operation: "read", path, query })),
      "the path has a stream",
    );
    call.signal.throwIfAborted();
    call.signal.addEventListener("abort", () => stream.end());
    return stream.messages();
  };
  return {
    async *watch({ mount, path, after, values }, call) {
      for await (const message of await open(call, checkedPath(`sys/watch/${mountPathOf(mount)}${path}`), {
        after,
        values,
      })) {
        assert(typeof message === "object", "a watch sends objects");
        const event = message["type"] === "change" ? changeOf(message) : markOf(message);
        yield { revision: textMember(message, "revision"), event };
      }
    },

    async *tailAudit({ after, last, follow, path, types, operations, client, errors }, call) {
      const parameters = { after, last, follow, path, types, operations, client, errors };
      for await (const message of await open(call, "sys/audit-tail", parameters)) {
        assert(typeof message === "object", "the audit tail sends objects");
        const { record } = message;
        if (record === undefined) yield { cursor: optionalText(message, "cursor"), event: markOf(message) };
        else yield { event: { case: "record", value: encodeJson(record) } };
      }
    },

    async *monitor({ logLevel, logFormat }, call) {
      for await (const line of await open(call, "sys/monitor", { log_level: logLevel, log_format: logFormat })) {
        assert(typeof line === "string", "the monitor sends lines");
        yield { line };
      }
    },
  };
}

function changeOf(message: Members) {
  const { data } = message;
  const value = {
    path: textMember(message, "path"),
    kind: present(KINDS[textMember(message, "kind")], "a change has a known kind"),
    operation: textMember(message, "operation"),
    version: BigInt(numberMember(message, "version")),
    time: timestampFromMs(Date.parse(textMember(message, "time"))),
    ...(data !== undefined && { data: encodeJson(data) }),
  };
  return { case: "change", value } as const;
}

type Mark =
  | { readonly case: "bookmark"; readonly value: object }
  | { readonly case: "resync"; readonly value: { readonly reason: string } };

function markOf(message: Members): Mark {
  if (message["type"] === "bookmark") return { case: "bookmark", value: {} };
  return { case: "resync", value: { reason: textMember(message, "reason") } };
}
