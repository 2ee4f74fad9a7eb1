/** `sys/replication/status`. `bao debug` stops collecting if this path is missing. */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function replicationStatusPath(): SystemPath {
  return defineSystemPath({
    pattern: "replication/status",
    access: "open",
    run: "effect",
    operations: {
      read: {
        summary: "Show the mode of replication, which is always disabled.",
        handler: () => ({ kind: "data", data: { mode: "disabled" } }),
      },
    },
    synopsis: "The state of replication between clusters.",
    description:
      "Clusters do not replicate each other. sys/storage/raft/autopilot/state describes the nodes of this one.",
  });
}
