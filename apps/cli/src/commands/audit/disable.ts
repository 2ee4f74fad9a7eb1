import { trimAround } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";

export const auditDisable: Command = defineCommand({
  usage: "[options] PATH",
  description:
    "Disables an audit device. The nodes keep writing their own audit streams.\n\n  strongroom audit disable siem",
  flags: CONNECTION_FLAGS,
  async run(context, { flags, format, positional }) {
    const path = trimAround(positional[0] ?? "", "/");
    await new ServerApi(connectionFrom(context, flags)).call({ method: "DELETE", path: `sys/audit/${path}` });
    return printDone(context, format, `Success! Disabled audit device (if it was enabled) at: ${path}/`);
  },
});
