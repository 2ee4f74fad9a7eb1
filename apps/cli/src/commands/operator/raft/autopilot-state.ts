import { FORMAT_FLAG } from "../../../output/format.ts";
import { display, print, table } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

type Server = Readonly<Record<string, unknown>>;

export const operatorRaftAutopilotState: Command = defineApiCommand({
  description: `Shows the members' health as the leader sees it, and how many voters can fail before the cluster loses its quorum.

  strongroom operator raft autopilot state`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const data = (await connect().get("sys/storage/raft/autopilot/state")).data ?? {};
    const servers = Object.values((data["servers"] ?? {}) as Readonly<Record<string, Server>>);
    const rows = servers.map((server) =>
      ["name", "address", "status", "node_status", "healthy", "last_contact", "last_index"].map((key) =>
        display(server[key]),
      ),
    );
    const summary = [
      ["Healthy", display(data["healthy"])],
      ["Failure Tolerance", display(data["failure_tolerance"])],
      ["Leader", display(data["leader"])],
    ];
    const header = ["Node", "Address", "Status", "Seen", "Healthy", "Last Contact", "Index"];
    const text = (): string => `${table(["Key", "Value"], summary)}\n${table(header, rows)}`;
    return print(context, format, { body: data, table: text });
  },
});
