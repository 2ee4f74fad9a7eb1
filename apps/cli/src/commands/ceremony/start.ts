import { EXIT, LocalError } from "../../errors.ts";
import { decodeRootToken, describeCluster, followCeremony, rekeyPrefix } from "../../http/ceremony.ts";
import { refuseUnverified } from "../../http/connection.ts";
import { oneNode } from "../../http/one-node.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import type { FlagValues } from "../../input/flags.ts";
import { askerText } from "../../output/ceremony-text.ts";
import { showLive } from "../../output/live-view.ts";
import { unsealSummary } from "../../output/member-state.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { giveShare, readPgpKey } from "../common/read-share.ts";
import { CUSTODIAN_FLAGS, custodianFields, SHARE_FLAGS, shareNumbers } from "../common/share-flags.ts";

type Answer = Readonly<Record<string, unknown>>;

const PROMPT = { label: "Your key share" };

const START_FLAGS = {
  ...SHARE_FLAGS,
  ...CUSTODIAN_FLAGS,
  "no-verify": { kind: "switch", help: "For rekey: the new shares take effect at once, without verification." },
  "pgp-key": {
    kind: "string",
    value: "FILE",
    help: "For generate-root: encrypt the token to the public PGP key in this file, instead of showing it here.",
  },
  "with-share": { kind: "switch", help: "For generate-root: start with a key share instead of a token with sudo." },
} as const;

type Flags = FlagValues<typeof START_FLAGS>;

export const ceremonyStart: Command = defineApiCommand({
  usage: "[options] unseal|rekey|generate-root",
  description: `Starts an operation that several custodians approve with their key shares, prints the command with which they join, and shows live who has done so.

  strongroom ceremony start unseal
  strongroom ceremony start rekey -n 3 -t 2 -custodians=Ana,Bo,Chen
  strongroom ceremony start generate-root

unseal begins with your own share. The others require a token with sudo. A new root token is shown here at the end, and the custodians do not see it. Ctrl-C ends only the view; \`operator rekey -cancel\` and \`operator generate-root -cancel\` end a ceremony.`,
  flags: START_FLAGS,
  printsOnce: true,
  async run(context, { flags, positional, readConnection }) {
    const connection = await oneNode(
      readConnection(),
      context.terminal,
      positional[0] === "unseal" ? "sealed" : "unsealed",
    );
    refuseUnverified(connection);
    const api = new ServerApi(connection);
    const { terminal } = context;
    const cluster = await describeCluster(api);
    if (positional[0] === "unseal") terminal.error(askerText(cluster.name, connection.address));
    const started = await start(api, context, positional[0] ?? "", flags);
    const id = started["ceremony_id"];
    if (typeof id !== "string" || id === "") {
      terminal.out(
        started["sealed"] === false ? "Success! The cluster is unsealed.\n" : "Success! Your share was accepted.\n",
      );
      const members = (started["members"] ?? []) as readonly Answer[];
      if (members.length > 0) terminal.out(`Members ${unsealSummary(members)}\n`);
      return EXIT.ok;
    }
    const link = cluster.hasConsole ? `Or in a browser: ${connection.address.origin}/ui/ceremony/${id}\n` : "";
    terminal.out(`Each custodian joins with: strongroom ceremony join ${id}\n${link}\n`);
    const end = await showLive(terminal, followCeremony(api, id));
    if (end?.state !== "complete") return EXIT.remote;
    const encoded = end.result.encoded_token;
    const otp = started["otp"];
    if (encoded !== undefined) {
      const decodes = typeof otp === "string" && otp !== "";
      terminal.out(
        decodes ? `\nRoot Token: ${decodeRootToken(encoded, otp)}\n` : `\nEncrypted Root Token: ${encoded}\n`,
      );
    }
    return EXIT.ok;
  },
});

async function start(api: ServerApi, context: Context, kind: string, flags: Flags): Promise<Answer> {
  switch (kind) {
    case "unseal":
      context.terminal.error(
        "An unseal begins with the first share, so a custodian must start it. The command for the others follows.\n",
      );
      return giveShare(context, PROMPT, (key) => api.put("sys/unseal", { key, members: true }));
    case "rekey":
      return api.put(`${await rekeyPrefix(api)}/init`, {
        ...shareNumbers(flags),
        ...custodianFields(flags),
        require_verification: !flags["no-verify"],
      });
    case "generate-root": {
      const file = flags["pgp-key"];
      const key = file === undefined ? {} : { pgp_key: readPgpKey(file) };
      if (!flags["with-share"]) return api.put("sys/generate-root/attempt", key);
      return giveShare(context, PROMPT, (share) => api.put("sys/ceremony/generate-root", { ...key, key: share }));
    }
    default:
      throw new LocalError(`There is no ceremony "${kind}": choose unseal, rekey or generate-root.`);
  }
}
