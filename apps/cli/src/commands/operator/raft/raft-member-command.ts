/** Commands that change one member of the cluster; they differ in the endpoint and the texts. */

import { type Command, defineCommand } from "../../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { printDone } from "../../../output/output.ts";

export function raftMemberCommand(parts: {
  /** Path below `sys/storage/raft/`. */
  readonly endpoint: string;
  readonly description: string;
  readonly done: (node: string) => string;
  /** Whether the node can be omitted. */
  readonly optional?: boolean;
}): Command {
  const { endpoint, description, done, optional = false } = parts;
  return defineCommand({
    usage: optional ? "[options] [NODE]" : "[options] NODE",
    description,
    flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
    positional: { min: optional ? 0 : 1, max: 1 },
    async run(context, { flags, format, positional }) {
      const [node = ""] = positional;
      const api = new ServerApi(connectionFrom(context, flags));
      await api.put(`sys/storage/raft/${endpoint}`, { server_id: node || undefined });
      return printDone(context, format, done(node));
    },
  });
}
