/** `sys/storage/raft/remove-peer`: removes a node from the cluster permanently. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import { DR_OPERATION_TOKEN } from "./raft-autopilot.ts";

export function raftRemovePeerPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/remove-peer",
    effect: "setting",
    access: "sudo",
    run: "effect",
    fields: {
      server_id: { type: "string", description: "The node's name or ID." },
      dr_operation_token: DR_OPERATION_TOKEN,
    },
    operations: {
      update: {
        summary: "Remove a node.",
        handler: async (context, fields) => {
          const serverId = fields.get("server_id");
          if (serverId === undefined || serverId === "") throw invalid("no server id provided");
          await dependencies.cluster.removePeer(serverId, context.request.deadlineMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Remove a node.",
    description: "Its ID is never reused; to return, the node must join with an empty data directory.",
  });
}
