/** `sys/leader`: the leader, as this node sees it. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";

export function leaderPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "leader",
    access: "open",
    run: "effect",
    reply: "plain",
    operations: {
      read: {
        summary: "Show the leader's addresses.",
        handler: async () => {
          const status = await dependencies.cluster.status();
          const leader = status.members.find(({ nodeId }) => nodeId === status.leaderId);
          const { leadingSinceMs } = status;
          const since = leadingSinceMs === undefined ? "0001-01-01T00:00:00Z" : new Date(leadingSinceMs).toISOString();
          return {
            kind: "data",
            data: {
              ha_enabled: true,
              is_self: status.leaderId !== 0 && status.leaderId === status.nodeId,
              active_time: since,
              leader_address: leader?.apiAddress ?? "",
              // Empty while the leader has not reported its address: on the first node before init.
              leader_cluster_address: leader?.clusterAddress ? `https://${leader.clusterAddress}` : "",
              performance_standby: false,
              performance_standby_last_remote_wal: 0,
              raft_committed_index: status.commitIndex,
              raft_applied_index: status.appliedIndex,
            },
          };
        },
      },
    },
    synopsis: "The leader's addresses.",
    description: "The response is this node's view. The addresses are empty while there is no leader.",
  });
}
