import { randomInt } from "node:crypto";
import { EXIT, LocalError } from "../../errors.ts";
import { decodeRootToken } from "../../http/ceremony.ts";
import { refuseUnverified } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { unsupported } from "../../input/flags.ts";
import { readInputWord } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readPgpKey, readShare } from "../common/read-share.ts";

type Answer = Readonly<Record<string, unknown>>;

const ATTEMPT = "sys/generate-root/attempt";
const ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

export const operatorGenerateRoot: Command = defineApiCommand({
  usage: "[options] [KEY | -]",
  description: `Generates a root token, which enough custodians approve with their key shares. The new token is combined with a one-time password or encrypted to a PGP key, so that the custodians cannot read it. \`strongroom ceremony start generate-root\` does all this in one command.

  strongroom operator generate-root -init
  strongroom operator generate-root
  strongroom operator generate-root -decode=TOKEN -otp=PASSWORD
  strongroom operator generate-root -cancel

Without an option that says otherwise, the command prompts for a share; \`-\` as the last argument reads it from standard input.`,
  flags: {
    ...FORMAT_FLAG,
    init: { kind: "switch", help: "Start the generation. Requires a token with sudo." },
    cancel: { kind: "switch", help: "Cancel the generation. Requires a token with sudo." },
    status: { kind: "switch", help: "Show the generation in progress." },
    "generate-otp": { kind: "switch", help: "Print a one-time password for -init." },
    decode: {
      kind: "string",
      value: "TOKEN",
      help: "Decode the encoded token with -otp; - reads it from standard input.",
    },
    otp: { kind: "string", help: "One-time password, with -init or -decode (default with -init: a new one)." },
    "pgp-key": { kind: "string", value: "FILE", help: "With -init: a file with a public PGP key, in place of -otp." },
    nonce: { kind: "string", help: "Nonce of the generation (default: the current one)." },
    ...unsupported(["dr-token", "recovery-token"], "there are no tokens of these kinds."),
  },
  printsOnce: true,
  async run(context, { flags, format, positional, readConnection }) {
    const { terminal } = context;
    const show = (body: Answer, text: () => string): Promise<number> | number =>
      print(context, format, { body, table: text });
    if (flags.decode !== undefined) {
      const encoded = flags.decode === "-" ? await readInputWord(context, "the encoded token") : flags.decode;
      const token = decodeRootToken(encoded, flags.otp ?? "");
      return show({ token }, () => `${token}\n`);
    }
    const connection = readConnection();
    refuseUnverified(connection);
    const api = new ServerApi(connection);
    if (flags.cancel) {
      await api.call({ method: "DELETE", path: ATTEMPT });
      terminal.out("Success! No root token is being generated.\n");
      return EXIT.ok;
    }
    if (flags["generate-otp"]) {
      const { otp_length: length } = await api.get(ATTEMPT);
      const otp = oneTimePassword(Number(length));
      return show({ otp, otp_length: otp.length }, () => `${otp}\n`);
    }
    if (flags.init) {
      const key = flags["pgp-key"];
      const pgpKey = key === undefined ? undefined : readPgpKey(key);
      const status = await api.put(ATTEMPT, { otp: flags.otp, pgp_key: pgpKey });
      return show(status, () => `${statusTable(status)}\n${startedText(status)}`);
    }
    const status = await api.get(ATTEMPT);
    if (flags.status) return show(status, () => statusTable(status));
    if (status["started"] !== true) throw new LocalError("No root token is being generated; start with -init.");
    const nonce = flags.nonce ?? String(status["nonce"]);
    const key = await readShare(context, positional[0], "Key share");
    const answer = await api.put("sys/generate-root/update", { key, nonce });
    return show(answer, () => statusTable(answer));
  },
});

/** A password of letters and digits, as long as a token. */
export function oneTimePassword(length: number): string {
  return Array.from({ length }, () => ALPHABET[randomInt(ALPHABET.length)]).join("");
}

function startedText(status: Answer): string {
  const { otp, ceremony_id: id } = status;
  const password =
    typeof otp === "string" && otp !== ""
      ? "Keep the one-time password: the new token can be decoded only with it.\n"
      : "";
  return `${password}Next, each custodian: strongroom operator generate-root
To see who has given a share: strongroom ceremony watch ${display(id)}\n`;
}

function statusTable(status: Answer): string {
  const rows: [string, string][] = [["Started", display(status["started"])]];
  if (status["nonce"] !== "") {
    rows.push(
      ["Nonce", display(status["nonce"])],
      ["Progress", `${display(status["progress"])}/${display(status["required"])}`],
      ["Complete", display(status["complete"])],
    );
  }
  for (const [name, member] of [
    ["PGP Fingerprint", "pgp_fingerprint"],
    ["One-Time Password", "otp"],
    ["Encoded Token", "encoded_token"],
  ] as const) {
    if (typeof status[member] === "string" && status[member] !== "") rows.push([name, status[member]]);
  }
  return table(["Key", "Value"], rows);
}
