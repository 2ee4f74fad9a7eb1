import { FORMAT_FLAG } from "../../../output/format.ts";
import { serversIn, withMemberState } from "../../../output/member-state.ts";
import { display, print, table } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftListPeers: Command = defineApiCommand({
  description:
    "Shows the members of the cluster: their addresses, which one is the leader, which ones vote, which are sealed, and how many log entries each still has to receive.",
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const body = await connect().get("sys/storage/raft/configuration");
    const servers = serversIn(body.data);
    const rows = servers.map((server) => [
      display(server["node_id"]),
      display(server["address"]),
      server["leader"] === true ? "leader" : "follower",
      server["permanent_non_voter"] === true ? "false (permanent)" : display(server["voter"]),
    ]);
    return print(context, format, {
      body,
      table: () => table(...withMemberState(["Node", "Address", "State", "Voter"], servers, rows)),
    });
  },
});
