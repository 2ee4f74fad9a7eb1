/** `sys/storage/raft/configuration`: the members of the cluster. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { memberName, memberProgress } from "@strongroom/core/node";

export function raftConfigurationPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/configuration",
    access: "policy",
    run: "effect",
    operations: {
      read: {
        summary: "Show the members of the cluster.",
        handler: async () => {
          const { cluster } = dependencies;
          // The members are known without a leader too, but not how far each has caught up.
          const status = await cluster.leaderStatus().catch(() => cluster.status());
          const servers = status.members.map((member) => ({
            node_id: memberName(member),
            address: member.clusterAddress,
            api_address: member.apiAddress,
            leader: member.leader,
            voter: member.voter,
            ...(member.permanentNonVoter === true ? { permanent_non_voter: true } : {}),
            protocol_version: "1",
            id: String(member.nodeId),
            ...memberProgress(member, status.commitIndex),
          }));
          return { kind: "data", data: { config: { index: status.configurationIndex ?? 0, servers } } };
        },
      },
    },
    synopsis: "The members of the cluster.",
    description:
      "node_id is the node's name; id is its numeric ID, which is never reused. Every node returns the leader's view. sealed is null for " +
      "a member that is offline, entries_behind the number of committed log entries that the member may lack.",
  });
}
