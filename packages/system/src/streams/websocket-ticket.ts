/** `sys/websocket-ticket`: a ticket with which a browser opens one stream. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { namespacePrefix } from "@strongroom/core/request";
import { TICKET_TTL_SECONDS } from "@strongroom/core/streams";
import { invalid } from "@strongroom/logical";
import { present } from "@strongroom/runtime";

export function websocketTicketPath({ tickets }: Pick<CoreServices, "tickets">): SystemPath {
  return defineSystemPath({
    pattern: "websocket-ticket",
    effect: "session",
    access: "authenticated",
    fields: {
      path: { type: "string", description: "The path of the stream after /v1/, without its query.", default: "" },
    },
    operations: {
      update: {
        summary: "Create a ticket.",
        handler: ({ transaction, request, nowMs }, fields) => {
          const path = fields.get("path");
          if (path === "" || path.startsWith("/")) throw invalid('"path" must name a stream, such as sys/watch/secret');
          const use = { path: namespacePrefix(request) + path, nowMs };
          const ticket = tickets.issue(transaction, present(request.token, "the path needs a token"), use);
          return { kind: "data", data: { ticket, ttl: TICKET_TTL_SECONDS } };
        },
      },
    },
    synopsis: "A ticket for a WebSocket.",
    description: `A browser sends it as the parameter "ticket" in place of the token. It works once, within ${TICKET_TTL_SECONDS} seconds, on any node.`,
  });
}
