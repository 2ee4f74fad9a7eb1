/** `sys/watch/<mount>/<path>`: the changes of the secrets that the token may read. */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { FeedChange, FeedEvent } from "@strongroom/core/feed";
import { type CoreRequest, innerRequest, type JsonMembers, PermissionDeniedError } from "@strongroom/core/request";
import { WatchedPath } from "@strongroom/core/streams";
import { formatTimestamp, type JsonValue, LogicalError } from "@strongroom/logical";
import { WatcherRights } from "./watcher-rights.ts";

const READ_DEADLINE_MS = 10_000;

export function watchPath(
  services: Pick<CoreServices, "dependencies" | "feed" | "handle" | "mounts" | "streams">,
): SystemPath {
  const { streams, mounts } = services;
  return defineSystemPath({
    pattern: "watch/*path",
    access: "authenticated",
    follows: "path",
    run: "effect",
    fields: {
      path: { type: "string", description: "A mount, or a secret or folder with its mount, such as secret/app." },
      after: {
        type: "string",
        description: "The revision of the last message received. Without it: from now on.",
        default: "",
      },
      values: { type: "bool", description: "Add the data of each new value.", default: false },
    },
    operations: {
      read: {
        summary: "Watch secrets.",
        handler: async (context, fields) => {
          const { bearer, namespace, followedPrefix } = context;
          // The listener releases the holds of this request long before the values are read.
          const { holds: _, ...opening } = context.request;
          const request = { ...opening, namespace: namespace.path.slice(0, -1) };
          const path = (fields.get("path") ?? "").slice(followedPrefix.length);
          const rights = new WatcherRights(streams.admit({ request, bearer }));
          const watched = new WatchedPath(path, { mounts, withAccess: rights.withAccess });
          const selects = (change: FeedChange): boolean => watched.contains(change);
          const events = await rights.subscribe(services, {
            account: context.account,
            subject: watched.mount.uuid,
            after: fields.get("after"),
            selects,
          });
          const read = fields.get("values") ? valueReader(services, request, watched) : undefined;
          return streams.respond({
            account: context.account,
            authorize: () => watched.authorize(),
            source: (signal) => messages(events(signal), watched, { read, prefix: followedPrefix }),
          });
        },
      },
    },
    synopsis: "The changes of secrets, as they happen.",
    description:
      "A WebSocket, or a response with one JSON object a line. Changes arrive once and in order, and any node continues after " +
      "a revision. It needs no rule of its own: a token learns of the secrets that it may read.",
  });
}

type ReadValue = (change: FeedChange) => Promise<JsonValue | undefined>;

async function* messages(
  events: AsyncIterable<FeedEvent>,
  watched: WatchedPath,
  { read, prefix }: { readonly read: ReadValue | undefined; readonly prefix: string },
): AsyncGenerator<JsonMembers, void> {
  for await (const event of events) {
    if (event.type !== "change") yield event;
    else if (watched.mayRead(event.change)) {
      const { type, revision, change } = event;
      const { name: path, kind, operation, version = 0 } = change;
      const message = {
        type,
        revision,
        mount: prefix + watched.mount.path,
        path,
        kind,
        operation,
        version,
        time: formatTimestamp(change.timeMs),
      };
      const data = read !== undefined && kind === "put" ? await read(change) : undefined;
      yield data === undefined ? message : { ...message, data };
    }
  }
}

/** Each value is a request of its own with the watcher's token, so that it is authorized, limited and audited as one. */
function valueReader(
  { dependencies, handle }: Pick<CoreServices, "dependencies" | "handle">,
  opening: CoreRequest,
  watched: WatchedPath,
): ReadValue {
  const { clock, entropy } = dependencies;
  return async ({ name, version }) => {
    const { watchable } = watched.authorize();
    try {
      const result = await handle({
        ...innerRequest(opening),
        id: randomUuid(entropy),
        path: watched.mount.path + watchable.dataPrefix + name,
        query: new Map(version === undefined ? [] : [["version", [String(version)]]]),
        deadlineMs: clock.monotonicMs() + READ_DEADLINE_MS,
      });
      if (result.kind !== "data" || result.status !== 200 || result.data === null) return undefined;
      return watchable.valueIn === undefined ? result.data : watchable.valueIn(result.data);
    } catch (error) {
      const isGone = error instanceof LogicalError && error.code === "invalid_request";
      if (isGone || error instanceof PermissionDeniedError) return undefined;
      throw error;
    }
  };
}
