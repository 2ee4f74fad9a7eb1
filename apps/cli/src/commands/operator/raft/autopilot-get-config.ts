import { type Command, defineCommand } from "../../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";

export const operatorRaftAutopilotGetConfig: Command = defineCommand({
  description: `Shows the autopilot configuration: when members count as healthy, and when dead ones are removed.

  strongroom operator raft autopilot get-config`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const data = (await api.get("sys/storage/raft/autopilot/configuration")).data ?? {};
    return print(context, format, { body: data, fields: data });
  },
});
