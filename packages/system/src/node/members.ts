/** `sys/members`: the addresses at which clients reach the nodes. */
import { createHash } from "node:crypto";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type ClusterMember, memberName } from "@strongroom/core/node";

export function membersPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { cluster, seal } = dependencies;
  return defineSystemPath({
    pattern: "members",
    access: "authenticated",
    sparesUses: true,
    follows: "token",
    run: "effect",
    operations: {
      read: {
        summary: "List the addresses of the nodes.",
        handler: async () => {
          const [{ clusterId = "" }, { members }] = await Promise.all([seal.status(), cluster.status()]);
          return { kind: "data", data: { cluster_id: clusterId, members: members.map(memberBody) } };
        },
      },
    },
    synopsis: "The addresses of the nodes, for clients that fail over.",
    description:
      "It needs no rule of its own, and spends no use of a token. The response is this node's view, and includes members that " +
      "do not serve. grpc_address is empty for a node without a gRPC listener. members_digest of sys/health changes with the response.",
  });
}

/** Returns a short text that changes with the response of `sys/members`. */
export function membersDigest(clusterId: string, members: readonly ClusterMember[]): string {
  const text = JSON.stringify([clusterId, members.map(memberBody)]);
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

function memberBody(member: ClusterMember): { name: string; api_address: string; grpc_address: string } {
  return { name: memberName(member), api_address: member.apiAddress, grpc_address: member.grpcAddress ?? "" };
}
