import { FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftAutopilotGetConfig: Command = defineApiCommand({
  description: `Shows the autopilot configuration: when members count as healthy, and when dead ones are removed.

  strongroom operator raft autopilot get-config`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const data = (await connect().get("sys/storage/raft/autopilot/configuration")).data ?? {};
    return print(context, format, { body: data, fields: data });
  },
});
