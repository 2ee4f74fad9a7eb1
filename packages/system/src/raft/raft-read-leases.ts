/** `sys/storage/raft/read-leases`: whether nodes may answer reads without asking a majority, and which of them do. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { memberName } from "@strongroom/core/node";
import { invalidField } from "@strongroom/logical";
import { READ_LEASES_KEY, READ_LEASES_VALUE } from "@strongroom/storage";

export function raftReadLeasesPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/read-leases",
    object: {
      noun: "read-lease settings",
      computed: ["holders"],
      stays: "They depend on the clocks of this cluster's machines",
    },
    access: "policy",
    fields: { enabled: { type: "bool", description: "Let voters answer reads under a lease. Required." } },
    operations: {
      read: {
        summary: "Show whether read leases are on, and which nodes hold one.",
        handler: async ({ transaction }) => {
          const enabled = transaction.get(READ_LEASES_KEY) !== undefined;
          const { members, readLeases } = await dependencies.cluster.leaderStatus();
          const holders = members.filter(({ nodeId }) => enabled && readLeases?.holders.includes(nodeId) === true);
          return { kind: "data", data: { enabled, holders: holders.map(memberName) } };
        },
      },
      update: {
        summary: "Turn read leases on or off.",
        handler: ({ transaction }, fields) => {
          const enabled = fields.get("enabled");
          if (enabled === undefined) throw invalidField("enabled is required: true or false");
          // Each write of the row ends all leases.
          if (enabled === (transaction.get(READ_LEASES_KEY) !== undefined)) return { kind: "empty" };
          if (enabled) transaction.put(READ_LEASES_KEY, 0, READ_LEASES_VALUE);
          else transaction.delete(READ_LEASES_KEY);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Read leases.",
    description:
      "A voter with a lease answers reads from its own state, and writes wait for every holder. Reads stay linearizable while " +
      "the rates of the nodes' clocks differ by at most 10 % and no machine is paused with its clocks. Leases are off by default.",
  });
}
