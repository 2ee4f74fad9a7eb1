import { LocalError } from "../../errors.ts";
import { about, heldRequestOf, pendingText, waitForDecision } from "../../http/held-request.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const accessRequest: Command = defineApiCommand({
  usage: "[options] GROUP",
  description: `Asks to be a member of a group for a limited time. The group names its approvers and its longest time. The membership begins with the last approval, and applies to the tokens that you already have.

  strongroom access request prod-admins -for=2h -reason="incident 4711" -wait`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    for: { kind: "string", value: "DURATION", help: "How long the membership lasts, such as 2h. Required." },
    reason: { kind: "string", value: "TEXT", help: "The reason, which the approvers see. Required." },
    wait: { kind: "switch", help: "Wait until the request is approved, refused or expired." },
  },
  async run(context, { connect, flags, format, positional: [group = ""] }) {
    const { for: ttl, reason } = flags;
    if (!ttl || !reason) throw new LocalError('Give -for and -reason, as in -for=2h -reason="incident 4711".');
    const api = connect({ wrapTtl: undefined });
    let response = await api.call({
      method: "POST",
      path: "sys/approvals/access",
      body: JSON.stringify({ group, ttl, reason }),
    });
    let held = heldRequestOf(response);
    // The request has no possible approver. Reading it makes the server end it, and give the reason.
    if (held.waits_for === "") held = heldRequestOf(await api.call(about("sys/control-group/request", held.id)));
    if (flags.wait || held.ended) {
      await waitForDecision(api, held, (line) => context.terminal.error(`${line}\n`));
      response = await api.call(about("sys/control-group/request", held.id));
    }
    const text = flags.wait
      ? `Success! You are a member of ${group} for ${ttl}.`
      : `The request is pending. ${pendingText(held)}`;
    return print(context, format, { body: response.json ?? {}, table: () => `${text}\n` }, flags.field);
  },
});
