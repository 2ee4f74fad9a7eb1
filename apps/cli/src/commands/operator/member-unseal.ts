import { LocalError } from "../../errors.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

const PATH = "sys/member-unseal";

export const operatorMemberUnseal: Command = defineApiCommand({
  description: `Shows or changes whether unsealed members unseal a member that restarts. Key shares are then needed only when all members are sealed.

  strongroom operator member-unseal -enable
  strongroom operator member-unseal -max-downtime=15m
  strongroom operator member-unseal -disable

A member is unsealed if it proves its identity, was unsealed shortly before, and has the same address as then. Anyone who takes over its machine, or copies its disk and its address within that time, gets the keys.`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    enable: { kind: "switch", help: "Let members unseal each other." },
    disable: { kind: "switch", help: "Require key shares after each restart." },
    "max-downtime": {
      kind: "string",
      value: "DURATION",
      help: "Unseal only members that were unsealed within this time: from 1m to 168h, at first 1h.",
    },
    "any-address": {
      kind: "string",
      value: "true|false",
      help: "Whether to unseal members whose address has changed, such as pods in Kubernetes.",
    },
  },
  async run(context, { connect, flags, format }) {
    if (flags.enable && flags.disable) throw new LocalError("Give either -enable or -disable.");
    const changes = {
      ...(flags.enable || flags.disable ? { enabled: flags.enable } : {}),
      ...(flags["max-downtime"] === undefined ? {} : { max_downtime: flags["max-downtime"] }),
      ...(flags["any-address"] === undefined ? {} : { any_address: flags["any-address"] }),
    };
    const api = connect();
    const body = await (Object.keys(changes).length === 0 ? api.get(PATH) : api.post(PATH, changes));
    const data = body.data ?? {};
    const rows = [
      ["Enabled", display(data["enabled"])],
      ["Maximum Downtime", `${display(data["max_downtime"])}s`],
      ["Any Address", display(data["any_address"])],
    ];
    return print(context, format, { body, table: () => table(["Key", "Value"], rows) }, flags.field);
  },
});
