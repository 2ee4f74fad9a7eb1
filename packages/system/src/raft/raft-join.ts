/**
 * `sys/storage/raft/join`: Vault's way to join, with the leader's address. Here a node joins at its start, by token.
 */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";

export function raftJoinPath(): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/join",
    effect: "none",
    access: "open",
    run: "effect",
    reply: "plain",
    body: "ignored",
    operations: {
      update: {
        summary: "Rejected: nodes join with a token.",
        handler: () => {
          throw invalid(
            "nodes join with a token: create one with `strongroom operator raft join-token` on the cluster and start this node with " +
              "it (-join=TOKEN or STRONGROOM_JOIN_TOKEN) and an empty data directory; add -non-voter for a node that never votes",
          );
        },
      },
    },
    synopsis: "Rejected: nodes join with a token.",
    description:
      "The token contains the cluster's addresses and the fingerprint of its CA. Pass it to the server at its start, with -join or " +
      "STRONGROOM_JOIN_TOKEN.",
  });
}
