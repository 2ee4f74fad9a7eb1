/** The commands that send the ID of one request, and print that request. */
import { about, heldRequestOf } from "../../http/held-request.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { detailsOf } from "./request-text.ts";

/** Each command takes at most one of them. */
const OWN_FLAGS = {
  reason: { kind: "string", value: "TEXT", help: "The reason, which the requester sees." },
  values: {
    kind: "switch",
    help: "Print the old and new values of a secret that you may read. This is audited as a read.",
  },
} as const;

function command(path: string, description: string, own?: keyof typeof OWN_FLAGS): Command {
  return defineApiCommand({
    usage: "[options] ID",
    description,
    flags: { ...FORMAT_FLAG, ...((own ? { [own]: OWN_FLAGS[own] } : {}) as typeof OWN_FLAGS) },
    async run(context, { connect, flags, format, positional: [id = ""] }) {
      const api = connect({ wrapTtl: undefined });
      const fields = { reason: flags.reason, values: flags.values || undefined };
      const response = await api.call(about(path, id, fields));
      const held = heldRequestOf(response);
      const changes = held.ended ? "" : (await import("./change-text.ts")).requestText(held);
      return print(context, format, { body: response.json ?? {}, table: () => detailsOf(held) + changes });
    },
  });
}

export const approvalsShow: Command = command(
  "sys/control-group/request",
  `Shows a request to its requester and its approvers: its state, its approvals, and every parameter that is not a secret. For a write it lists the secrets and keys, or the fields, that change, and for a policy who gains and loses. For a change that was applied it lists the new versions.

  strongroom approvals show ID`,
  "values",
);

export const approvalsRefuse: Command = command(
  "sys/approvals/refuse",
  `Refuses a request that you may approve. One refusal ends it, whatever approvals it has.

  strongroom approvals refuse -reason="use the replica" ID`,
  "reason",
);

export const approvalsWithdraw: Command = command(
  "sys/approvals/withdraw",
  `Withdraws one of your requests that has not run.

  strongroom approvals withdraw ID`,
);
