import { LocalError } from "../../errors.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const operatorAccept: Command = defineApiCommand({
  usage: "[options] KIND",
  description: `Accepts the subjects that an open condition has now. "status" still shows them with the reason, but they no longer count against the verdict or raise the alert StrongroomCondition. A further subject is open as usual. The token needs sudo.

  strongroom operator accept -reason="Test cluster" -for=30d backup_shares_disk
  strongroom operator accept -withdraw backup_shares_disk`,
  flags: {
    ...FORMAT_FLAG,
    reason: { kind: "string", value: "TEXT", help: "The reason, which other operators see." },
    for: { kind: "string", value: "DURATION", help: "The time until the condition is open again, at most 366d." },
    subject: { kind: "string", value: "NAME", help: "Accept only this subject, such as one schedule or device." },
    member: { kind: "string", value: "NAME", help: "Accept only the condition of this member." },
    withdraw: { kind: "switch", help: "End all acceptances of the kind now." },
  },
  async run(context, { connect, flags, format, positional: [kind = ""] }) {
    const { reason, for: ttl, subject, member, withdraw } = flags;
    if (withdraw ? (reason ?? ttl ?? subject ?? member) : !reason || !ttl)
      throw new LocalError("Give either -reason and -for, or only -withdraw.");
    const api = connect();
    const path = `sys/conditions/accept/${kind}`;
    if (withdraw) {
      await api.call({ method: "DELETE", path });
      return printDone(context, format, `Success! No subject of ${kind} is accepted.`);
    }
    const data = (await api.post(path, { reason, ttl, subject, member })).data ?? {};
    const table = () => `Success! Accepted ${kind} until ${display(data["until"])}.\n`;
    return print(context, format, { body: data, table });
  },
});
