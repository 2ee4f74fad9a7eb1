import { trimAround } from "@strongroom/runtime";
import { dataMembers } from "../../input/data-arguments.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const auditEnable: Command = defineApiCommand({
  usage: "[options] TYPE [K=V…]",
  description: `Enables an audit device of type file, socket, syslog or http on every node. It receives all records from now on and never delays a request.

  strongroom audit enable file file_path=/var/log/strongroom-audit.log
  strongroom audit enable -path=siem socket address=10.0.0.9:9000`,
  flags: {
    path: { kind: "string", value: "PATH", help: "Name of the device (default: its type)." },
    description: { kind: "string", help: "Description of the device." },
    local: {
      kind: "switch",
      hasNoEffect: true,
      help: "Accepted for Vault's scripts and shown with the device; devices always belong to the whole cluster.",
    },
  },
  positional: { min: 1, max: 64 },
  async run(context, { connect, flags, format, positional }) {
    const [type = "", ...pairs] = positional;
    const options = Object.fromEntries(await dataMembers(context, pairs));
    const path = trimAround(flags.path ?? type, "/");
    const body = { type, options, description: flags.description, local: flags.local || undefined };
    await connect().put(`sys/audit/${path}`, body);
    return printDone(context, format, `Success! Enabled the ${type} audit device at: ${path}/`);
  },
});
