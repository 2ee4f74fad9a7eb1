/** `sys/ha-status`: the nodes, the leader, and its last contact with the others. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type ClusterMember, memberName, memberProgress } from "@strongroom/core/node";
import { formatTimestamp, type JsonValue } from "@strongroom/logical";

export function haStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { cluster, clock } = dependencies;
  return defineSystemPath({
    pattern: "ha-status",
    access: "policy",
    run: "effect",
    reply: "top-level",
    operations: {
      read: {
        summary: "Show the nodes, as the leader sees them.",
        handler: async () => {
          const { members, commitIndex } = await cluster.leaderStatus();
          const nowMs = clock.wallMs();
          return { kind: "data", data: { nodes: members.map((member) => nodeBody(member, { nowMs, commitIndex })) } };
        },
      },
    },
    synopsis: "The nodes of the cluster.",
    description:
      "Every node returns the leader's view. hostname is the node's name. last_echo is when the leader last received anything from the " +
      "node, or began to wait for it, and null for the leader itself. echo_duration_ms is the fastest round trip of the leader's last " +
      "ten pings to the node, and missing until that is measured. Members do not report their versions and clocks to each other, " +
      "so Vault's fields for these are missing.",
  });
}

function nodeBody(
  member: ClusterMember,
  { nowMs, commitIndex }: { readonly nowMs: number; readonly commitIndex: number },
): { readonly [name: string]: JsonValue } {
  return {
    hostname: memberName(member),
    api_address: member.apiAddress,
    cluster_address: member.clusterAddress === "" ? "" : `https://${member.clusterAddress}`,
    active_node: member.leader,
    last_echo: member.leader ? null : formatTimestamp(nowMs - member.lastContactMs),
    ...(member.roundTripMs === undefined ? {} : { echo_duration_ms: Math.round(member.roundTripMs) }),
    ...memberProgress(member, commitIndex),
  };
}
