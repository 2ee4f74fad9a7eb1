import { about, appliedBody, heldRequestOf, waitForDecision } from "../../http/held-request.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printDone } from "../../output/output.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const approvalsRun: Command = defineApiCommand({
  usage: "[options] ID",
  description: `Runs one of your requests once it is approved, with your current token, and prints its response. This works once.

A write of secrets needs no such step, because its last approval applies it. The command then only prints the response.

  strongroom approvals run -wait ID`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    wait: { kind: "switch", help: "Wait until the request is approved, refused or expired." },
  },
  printsOnce: true,
  async run(context, { connect, flags, format, positional: [id = ""] }) {
    const api = connect();
    if (flags.wait) {
      const held = heldRequestOf(await api.call({ ...about("sys/control-group/request", id), preflight: true }));
      const { applied } = await waitForDecision(api, held, (line) => context.terminal.error(`${line}\n`));
      if (applied && held.apply_on_approval) return printSecret(context, format, appliedBody(applied), flags.field);
    }
    const { json, text } = await api.call({ ...about("sys/approvals/run", id), anyContent: true });
    if (json !== undefined) return printSecret(context, format, json, flags.field);
    if (text === "") return printDone(context, format, "Success! The request has run.");
    context.terminal.out(text);
    return 0;
  },
});
