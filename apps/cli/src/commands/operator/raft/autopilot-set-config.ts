import { LocalError } from "../../../errors.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { printDone } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

const SETTINGS = {
  "cleanup-dead-servers": { kind: "string", help: "true or false: whether to remove dead members." },
  "last-contact-threshold": {
    kind: "string",
    value: "DURATION",
    help: "A member without contact to the leader for longer is unhealthy.",
  },
  "dead-server-last-contact-threshold": {
    kind: "string",
    value: "DURATION",
    help: "A member without contact to the leader for longer is dead. At least 1m.",
  },
  "max-trailing-logs": { kind: "string", value: "N", help: "Log entries that a healthy member may lag behind." },
  "min-quorum": {
    kind: "string",
    value: "N",
    help: "Minimum number of voters to keep when removing dead members.",
  },
  "server-stabilization-time": {
    kind: "string",
    value: "DURATION",
    help: "Time that a new member must be healthy before it becomes a voter.",
  },
} as const;

export const operatorRaftAutopilotSetConfig: Command = defineApiCommand({
  description: `Changes the autopilot configuration. Settings that are not given keep their values.

  strongroom operator raft autopilot set-config -min-quorum=3 \\
      -cleanup-dead-servers=true -dead-server-last-contact-threshold=1h`,
  flags: { ...FORMAT_FLAG, ...SETTINGS },
  async run(context, { connect, flags, format }) {
    const given = (Object.keys(SETTINGS) as (keyof typeof SETTINGS)[]).flatMap((name) => {
      const value = flags[name];
      return value === undefined ? [] : [[name.replaceAll("-", "_"), value] as const];
    });
    if (given.length === 0) throw new LocalError("Give at least one setting to change; see -help.");
    await connect().post("sys/storage/raft/autopilot/configuration", Object.fromEntries(given));
    return printDone(context, format, "Success! Updated the autopilot configuration.");
  },
});
