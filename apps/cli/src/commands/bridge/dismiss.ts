import { listed } from "@strongroom/transfer";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const bridgeDismiss: Command = defineApiCommand({
  usage: "[options] PATH…",
  description: `Accepts that something stays at the old server, and is lost with it. The gap then no longer holds up \`cut-over\`, \`bridge status\` and \`bridge close\`. A later import opens it again only if its reason has changed.

Each PATH is a gap as \`bridge status\` names it. With a slash at the end it stands for the gaps that this folder has now. The token needs sudo on sys/import-record/gaps/dismiss.

  strongroom bridge dismiss auth/userpass/users/former
  strongroom bridge dismiss totp/keys/`,
  flags: FORMAT_FLAG,
  positional: { min: 1, max: Number.POSITIVE_INFINITY },
  async run(context, { connect, format, positional: paths }) {
    const body = await connect().put("sys/import-record/gaps/dismiss", { paths });
    const dismissed = (body.data?.["dismissed"] ?? []) as readonly string[];
    return print(context, format, { body, table: () => listed("Dismissed", dismissed, dismissed.length).trimStart() });
  },
});
