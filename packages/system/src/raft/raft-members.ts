/** `sys/storage/raft/promote`, `demote`, `remove-peer` and `transfer-leader`: change who belongs, votes and leads. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { type FieldSchemas, invalid } from "@strongroom/logical";
import { DR_OPERATION_TOKEN } from "./raft-autopilot.ts";

const SERVER_ID = { type: "string", description: "The node's name or ID." } as const;
const FIELDS = { server_id: { ...SERVER_ID, default: "" } } as const;
type MemberFields = { readonly server_id: typeof SERVER_ID };

export function raftPromotePath({ dependencies: { cluster } }: Pick<CoreServices, "dependencies">): SystemPath {
  return memberPath({
    pattern: "storage/raft/promote",
    summary: "Make a learner a voter.",
    description:
      "Rejected until it has caught up. The cluster promotes learners automatically, unless they were demoted.",
    change: (serverId, deadlineMs) => cluster.promote(serverId, deadlineMs),
  });
}

export function raftDemotePath({ dependencies: { cluster } }: Pick<CoreServices, "dependencies">): SystemPath {
  return memberPath({
    pattern: "storage/raft/demote",
    summary: "Make a voter a learner.",
    description:
      "It keeps replicating and serving requests, but does not vote until it is promoted. Rejected if the cluster would lose its quorum.",
    change: (serverId, deadlineMs) => cluster.demote(serverId, deadlineMs),
  });
}

export function raftRemovePeerPath({ dependencies: { cluster } }: Pick<CoreServices, "dependencies">): SystemPath {
  return memberPath({
    pattern: "storage/raft/remove-peer",
    fields: { server_id: SERVER_ID, dr_operation_token: DR_OPERATION_TOKEN },
    summary: "Remove a node.",
    description: "Its ID is never reused; to return, the node must join with an empty data directory.",
    change: (serverId, deadlineMs) => cluster.removePeer(serverId, deadlineMs),
  });
}

export function raftTransferLeaderPath({ dependencies: { cluster } }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/transfer-leader",
    effect: { class: "session", sameAs: "step-down" },
    access: "sudo",
    run: "effect",
    fields: FIELDS,
    operations: {
      update: {
        summary: "Transfer leadership.",
        handler: async (_context, fields) => {
          const serverId = fields.get("server_id");
          await cluster.transferLeadership(serverId === "" ? undefined : serverId);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Transfer leadership.",
    description: "The given node becomes the leader, or else the most advanced voter. Any node accepts the request.",
  });
}

function memberPath(parts: {
  readonly pattern: string;
  readonly fields?: MemberFields & FieldSchemas;
  readonly summary: string;
  readonly description: string;
  readonly change: (serverId: string, deadlineMs: number) => Promise<void>;
}): SystemPath {
  const { pattern, summary, description, change } = parts;
  return defineSystemPath<MemberFields, "effect">({
    pattern,
    // A restored cluster has new members, often under the old names. A repeated change would hit one of those.
    effect: "setting",
    access: "sudo",
    run: "effect",
    fields: parts.fields ?? FIELDS,
    operations: {
      update: {
        summary,
        handler: async (context, fields) => {
          const serverId = fields.get("server_id");
          if (!serverId) throw invalid("no server id provided");
          await change(serverId, context.request.deadlineMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: summary,
    description,
  });
}
