import { ServerApi } from "../../http/server-api.ts";
import { explained } from "../../output/conditions.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { withMemberState } from "../../output/member-state.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

type HaNode = Readonly<Record<string, unknown>>;

export const operatorMembers: Command = defineApiCommand({
  description: `Shows the nodes of the cluster with their addresses, which one is the leader, when it last heard from the others, which ones are sealed, and how many log entries each still has to receive.

  strongroom operator members`,
  flags: FORMAT_FLAG,
  async run(context, { format, readConnection }) {
    const connection = readConnection();
    const body = await explained(new ServerApi(connection).get("sys/ha-status"), connection, context.terminal);
    const { nodes = [] } = (body.data ?? {}) as { readonly nodes?: readonly HaNode[] };
    const names = ["hostname", "api_address", "cluster_address", "active_node", "last_echo"];
    const rows = nodes.map((node) => names.map((name) => display(node[name])));
    return print(context, format, {
      body,
      table: () =>
        table(
          ...withMemberState(["Host Name", "API Address", "Cluster Address", "Active Node", "Last Echo"], nodes, rows),
        ),
    });
  },
});
