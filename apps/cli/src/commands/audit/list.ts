import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const auditList: Command = defineApiCommand({
  description: "Lists the audit devices. The audit stream that every node writes to its own disk is not among them.",
  flags: { ...FORMAT_FLAG, detailed: { kind: "switch", help: "Show the devices' options too." } },
  async run(context, { connect, flags, format }) {
    const body = await connect().get("sys/audit");
    const devices = Object.entries((body.data ?? {}) as Readonly<Record<string, Readonly<Record<string, unknown>>>>);
    const header = ["Path", "Type", "Description", ...(flags.detailed ? ["Options"] : [])];
    const rows = devices.map(([path, { type, description, options }]) =>
      [path, type, description, options].slice(0, header.length).map(display),
    );
    const text = (): string => (rows.length === 0 ? "No audit devices are enabled.\n" : table(header, rows));
    return print(context, format, { body: body.data ?? {}, table: text });
  },
});
