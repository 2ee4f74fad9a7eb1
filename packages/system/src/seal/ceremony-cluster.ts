/** `sys/ceremony/cluster` and `sys/ceremony/:id/members`: the cluster that a custodian gives a share to. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { memberName, memberProgress } from "@strongroom/core/node";

type Services = Pick<CoreServices, "dependencies">;

export function ceremonyClusterPath({ dependencies: { seal, process: node } }: Services): SystemPath {
  return defineSystemPath({
    pattern: "ceremony/cluster",
    access: "open",
    run: "effect",
    reply: "plain",
    operations: {
      read: {
        summary: "Show the name of the cluster, and whether this node serves the console.",
        handler: async () => {
          const { clusterName = "" } = await seal.status();
          return { kind: "data", data: { cluster_name: clusterName, ui: node.configuration()["enable_ui"] === true } };
        },
      },
    },
    synopsis: "Show the name of the cluster.",
    description:
      "A custodian checks the name before the first share of an unseal, when no ceremony exists yet and sys/seal-status " +
      "leaves the name out. It is empty until the cluster is initialised.",
  });
}

export function ceremonyMembersPath({ dependencies: { seal, cluster } }: Services): SystemPath {
  return defineSystemPath({
    pattern: "ceremony/:id/members",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: { id: { type: "string", description: "The ceremony's id.", default: "" } },
    operations: {
      read: {
        summary: "Show which members are sealed.",
        handler: async (_context, fields) => {
          if ((await seal.operations.look({ id: fields.get("id") })) === undefined) return { kind: "not-found" };
          const members = (await cluster.leaderStatus()).members.map((member) => {
            const { online, sealed } = memberProgress(member, 0);
            return { name: memberName(member), online, sealed };
          });
          return { kind: "data", data: { members } };
        },
      },
    },
    synopsis: "Show which members are sealed.",
    description:
      "The id of a running or recent ceremony takes the place of a token, which a sealed cluster cannot check.",
  });
}
