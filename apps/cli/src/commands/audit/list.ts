import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";

export const auditList: Command = defineCommand({
  description: "Lists the audit devices. The audit stream that every node writes to its own disk is not among them.",
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, detailed: { kind: "switch", help: "Show the devices' options too." } },
  async run(context, { flags, format }) {
    const body = await new ServerApi(connectionFrom(context, flags)).get("sys/audit");
    const devices = Object.entries((body.data ?? {}) as Readonly<Record<string, Readonly<Record<string, unknown>>>>);
    return print(context, format, {
      body: body.data ?? {},
      table: () =>
        devices.length === 0
          ? "No audit devices are enabled.\n"
          : table(
              ["Path", "Type", "Description", ...(flags.detailed ? ["Options"] : [])],
              devices.map(([path, device]) => [
                path,
                ...["type", "description", ...(flags.detailed ? ["options"] : [])].map((name) => display(device[name])),
              ]),
            ),
    });
  },
});
