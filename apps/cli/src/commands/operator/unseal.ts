import { refuseUnverified } from "../../http/connection.ts";
import { oneNode } from "../../http/one-node.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { unsealSummary } from "../../output/member-state.ts";
import { print, table } from "../../output/output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readShare } from "../common/read-share.ts";

export const operatorUnseal: Command = defineApiCommand({
  usage: "[options] [KEY | -]",
  description: `Gives one key share to the cluster, through any node. Once enough different shares were given, all members are unsealed. Without an argument this command prompts for the share and does not show it; \`-\` reads it from standard input.

  strongroom operator unseal
  strongroom operator unseal -migrate # changes the seal
  strongroom operator unseal -reset    # discards the shares of this address`,
  flags: {
    ...FORMAT_FLAG,
    reset: { kind: "switch", help: "Discard the shares given from this address." },
    migrate: {
      kind: "switch",
      help: "Also approve that the cluster changes to the seal in the configuration of its nodes. The exit code is 3 if that fails.",
    },
  },
  async run(context, { flags, format, positional, readConnection }) {
    const connection = await oneNode(readConnection(), context.terminal, "sealed");
    refuseUnverified(connection);
    const key = flags.reset ? undefined : await readShare(context, positional[0], "Unseal Key");
    const fields = flags.reset ? { reset: true } : { key, members: true, migrate: flags.migrate || undefined };
    const answer = await new ServerApi(connection).put("sys/unseal", fields);
    const rows: [string, string][] = [
      ...(flags.migrate ? [["Seal Type", String(answer["type"])] satisfies [string, string]] : []),
      ["Sealed", String(answer["sealed"])],
      ["Total Shares", String(answer["n"])],
      ["Threshold", String(answer["t"])],
    ];
    // The last share ends the attempt, and with it the nonce.
    if (Number(answer["progress"]) > 0 && answer["nonce"] !== "")
      rows.push(
        ["Unseal Progress", `${String(answer["progress"])}/${String(answer["t"])}`],
        ["Unseal Nonce", String(answer["nonce"])],
      );
    const members = answer["members"] as readonly Readonly<Record<string, unknown>>[] | undefined;
    if (members !== undefined && members.length > 0) rows.push(["Members", unsealSummary(members)]);
    const problem = answer["migration_problem"];
    if (typeof problem === "string") context.terminal.error(`The seal was not changed: ${problem}.\n`);
    const code = await print(context, format, { body: answer, table: () => table(["Key", "Value"], rows) });
    return typeof problem === "string" ? EXIT_INCOMPLETE : code;
  },
});
