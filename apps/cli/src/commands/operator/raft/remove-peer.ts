import { type Command, defineCommand } from "../../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { printDone } from "../../../output/output.ts";

export const operatorRaftRemovePeer: Command = defineCommand({
  usage: "[options] NODE",
  description: `Permanently removes a member, given by its name or number. The other members ignore it from then on, and its number is never used again. To bring the machine back, let it join with an empty data directory and a new token.

  strongroom operator raft remove-peer node-1`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format, positional }) {
    const [node = ""] = positional;
    const api = new ServerApi(connectionFrom(context, flags));
    await api.post("sys/storage/raft/remove-peer", { server_id: node });
    return printDone(context, format, `Success! Removed ${node} from the cluster.`);
  },
});
