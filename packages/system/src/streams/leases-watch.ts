/** `sys/leases/watch`: the leases of the client's own token, and their ends. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import { TokenLeases } from "./token-leases.ts";

export function leasesWatchPath({
  streams,
  leases,
  mounts,
  dependencies,
}: Pick<CoreServices, "dependencies" | "leases" | "mounts" | "streams">): SystemPath {
  const tokenLeases = new TokenLeases({ store: dependencies.store, rows: leases.rows, mounts });
  return defineSystemPath({
    pattern: "leases/watch",
    access: "authenticated",
    run: "effect",
    operations: {
      read: {
        summary: "Watch the leases of the token.",
        handler: async ({ account, bearer, namespace, request }) => {
          if (bearer.entry.type === "batch") throw refused("a batch token has no leases of its own");
          const withAccess = streams.admit({ request: { ...request, namespace: namespace.path.slice(0, -1) }, bearer });
          return streams.respond({
            account,
            authorize: () => withAccess(() => undefined),
            source: (signal, budget) => tokenLeases.follow(bearer.hash, signal, budget),
          });
        },
      },
    },
    synopsis: "The leases of the token, as they begin and end.",
    description:
      "A WebSocket, or a response with one JSON object a line. It lists the live leases that the token has requested, and then " +
      "reports each change. It needs no rule of its own, and ends with the token.",
  });
}
