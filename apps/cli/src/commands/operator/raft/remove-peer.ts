import { FORMAT_FLAG } from "../../../output/format.ts";
import { printDone } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftRemovePeer: Command = defineApiCommand({
  usage: "[options] NODE",
  description: `Permanently removes a member, given by its name or number. The other members ignore it from then on, and its number is never used again. To bring the machine back, let it join with an empty data directory and a new token.

  strongroom operator raft remove-peer node-1`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const [node = ""] = positional;
    await connect().post("sys/storage/raft/remove-peer", { server_id: node });
    return printDone(context, format, `Success! Removed ${node} from the cluster.`);
  },
});
