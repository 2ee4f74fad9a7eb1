/** `sys/setup-status`: what a set-up must know about its node while it has no token. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { isEmptyCluster } from "../common/empty-cluster.ts";

export function setupStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { store, cluster } = dependencies;
  return defineSystemPath({
    pattern: "setup-status",
    access: "open",
    run: "effect",
    reply: "plain",
    operations: {
      read: {
        summary: "Show whether the cluster was never used, and how far this node has joined.",
        handler: async () => {
          const { members, nodeId, leaderId } = await cluster.status();
          const voter = members.some((member) => member.nodeId === nodeId && member.voter);
          using snapshot = store.localSnapshot();
          const empty = await isEmptyCluster(snapshot);
          const unused = empty && members.length <= 1;
          return { kind: "data", data: { empty, unused, has_leader: leaderId !== 0, voter } };
        },
      },
    },
    synopsis: "The state of a node that is being set up.",
    description:
      "An empty cluster has its first root token, and has never had a mount, a policy or an audit device. An unused one also has only one member. A sealed node answers too.",
  });
}
