/** `sys/in-flight-req`: the requests that this node is serving. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers, RunningRequest } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";

const METHODS: Readonly<Record<RunningRequest["operation"], string>> = {
  read: "GET",
  help: "GET",
  list: "LIST",
  create: "POST",
  update: "POST",
  patch: "PATCH",
  delete: "DELETE",
};

export function inFlightRequestsPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "in-flight-req",
    access: "policy",
    run: "effect",
    reply: "plain",
    operations: {
      read: {
        summary: "Show the running requests of this node, by request id.",
        handler: async () => {
          const running = await dependencies.process.runningRequests();
          return { kind: "data", data: Object.fromEntries(running.map((request) => [request.id, bodyOf(request)])) };
        },
      },
    },
    synopsis: "The requests that this node is serving.",
    description:
      "Includes gRPC calls, as the HTTP requests that they correspond to. The ids are those of the audit trail.",
  });
}

function bodyOf({ startedAtMs, remoteAddress, namespace, path, operation }: RunningRequest): JsonMembers {
  return {
    start_time: formatTimestamp(startedAtMs),
    client_remote_address: remoteAddress,
    request_path: namespace === "" ? `/v1/${path}` : `/v1/${namespace}/${path}`,
    request_method: METHODS[operation],
  };
}
