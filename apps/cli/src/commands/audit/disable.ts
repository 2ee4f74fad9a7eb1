import { trimAround } from "@strongroom/runtime";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const auditDisable: Command = defineApiCommand({
  usage: "[options] PATH",
  description:
    "Disables an audit device. The nodes keep writing their own audit streams.\n\n  strongroom audit disable siem",
  async run(context, { connect, format, positional }) {
    const path = trimAround(positional[0] ?? "", "/");
    await connect().call({ method: "DELETE", path: `sys/audit/${path}` });
    return printDone(context, format, `Success! Disabled audit device (if it was enabled) at: ${path}/`);
  },
});
