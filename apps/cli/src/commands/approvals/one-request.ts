/** The commands that send the ID of one request, and print that request. */
import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { about, heldRequestOf } from "../../http/held-request.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { detailsOf } from "./request-text.ts";

const REASON_FLAG = {
  reason: { kind: "string", value: "TEXT", help: "The reason, which the requester sees." },
} as const;

function command(path: string, description: string, more: Partial<typeof REASON_FLAG> = {}): Command {
  return defineCommand({
    usage: "[options] ID",
    description,
    flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...(more as typeof REASON_FLAG) },
    positional: { min: 1, max: 1 },
    async run(context, { flags, positional: [id = ""] }) {
      const format = formatFrom(context, flags.format);
      const api = new ServerApi({ ...connectionFrom(context, flags), wrapTtl: undefined });
      const response = await api.call(about(path, id, { reason: flags.reason }));
      return print(context, format, { body: response.json ?? {}, table: () => detailsOf(heldRequestOf(response)) });
    },
  });
}

export const approvalsShow: Command = command(
  "sys/control-group/request",
  `Shows a request to its requester and its approvers: its state, its approvals, and every parameter that is not a secret.

  strongroom approvals show ID`,
);

export const approvalsApprove: Command = command(
  "sys/control-group/authorize",
  `Approves a request. Your entity must be in a group that the request names, and your token needs update on sys/control-group/authorize.

  strongroom approvals approve ID`,
);

export const approvalsRefuse: Command = command(
  "sys/approvals/refuse",
  `Refuses a request that you may approve. One refusal ends it, whatever approvals it has.

  strongroom approvals refuse -reason="use the replica" ID`,
  REASON_FLAG,
);

export const approvalsWithdraw: Command = command(
  "sys/approvals/withdraw",
  `Withdraws one of your requests that has not run.

  strongroom approvals withdraw ID`,
);
