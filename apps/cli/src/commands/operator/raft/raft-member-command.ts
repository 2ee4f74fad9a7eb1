/** Commands that change one member of the cluster; they differ in the endpoint and the texts. */

import { FORMAT_FLAG } from "../../../output/format.ts";
import { printDone } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftPromote: Command = raftMemberCommand({
  endpoint: "promote",
  description: `Makes a learner a voter. NODE is its name or number. The cluster promotes new nodes by itself once they have caught up and stay healthy.

  strongroom operator raft promote node-3`,
  done: (node) => `Success! ${node} is now a voter.`,
});

export const operatorRaftDemote: Command = raftMemberCommand({
  endpoint: "demote",
  description: `Makes a voter a learner: it still replicates and serves requests, but no longer votes. NODE is its name or number. It stays a learner until it is promoted. Refused if the remaining voters would not have a majority online.

  strongroom operator raft demote node-3`,
  done: (node) => `Success! ${node} is now a learner.`,
});

export const operatorRaftTransferLeader: Command = raftMemberCommand({
  endpoint: "transfer-leader",
  optional: true,
  description: `Transfers leadership to NODE, given by its name or number, or else to the voter with the most recent log. Requests wait for a moment, and none fails. Any node accepts this command.

  strongroom operator raft transfer-leader
  strongroom operator raft transfer-leader node-2`,
  done: (node) => `Success! ${node === "" ? "Another node" : node} is now the leader.`,
});

function raftMemberCommand(parts: {
  /** Path below `sys/storage/raft/`. */
  readonly endpoint: string;
  readonly description: string;
  readonly done: (node: string) => string;
  /** Whether the node can be omitted. */
  readonly optional?: boolean;
}): Command {
  const { endpoint, description, done, optional = false } = parts;
  return defineApiCommand({
    usage: optional ? "[options] [NODE]" : "[options] NODE",
    description,
    flags: FORMAT_FLAG,
    async run(context, { connect, format, positional }) {
      const [node = ""] = positional;
      await connect().put(`sys/storage/raft/${endpoint}`, { server_id: node || undefined });
      return printDone(context, format, done(node));
    },
  });
}
