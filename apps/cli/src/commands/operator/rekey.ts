import { EXIT, LocalError } from "../../errors.ts";
import { refuseUnverified } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { OLDER_BACKUPS } from "../../output/ceremony-text.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { newSharesText } from "../common/new-shares-text.ts";
import { readShare } from "../common/read-share.ts";
import { CUSTODIAN_FLAGS, custodianFields, SHARE_FLAGS, shareNumbers } from "../common/share-flags.ts";

type Answer = Readonly<Record<string, unknown>>;

export const operatorRekey: Command = defineApiCommand({
  usage: "[options] [KEY | -]",
  description: `Replaces the unseal key and its shares, the root key and the data key in one step. An administrator starts the rekey, and custodians approve it with the current shares. The command that gives the last required share prints the new shares, once. They take effect when enough of them were verified with -verify; until then the current shares stay valid. In a namespace with a seal of its own, the command replaces only that namespace's shares.

  strongroom operator rekey -init -key-shares=5 -key-threshold=3
  strongroom operator rekey
  strongroom operator rekey -verify
  strongroom operator rekey -status
  strongroom operator rekey -cancel

Without an option that says otherwise, the command prompts for a share; \`-\` as the last argument reads it from standard input. -cancel with -verify restarts only the verification.`,
  flags: {
    ...FORMAT_FLAG,
    init: { kind: "switch", help: "Start a rekey. Requires a token with sudo." },
    cancel: {
      kind: "switch",
      help: "Cancel the current rekey, or with -verify restart its verification. Requires a token with sudo.",
    },
    status: { kind: "switch", help: "Show the current rekey." },
    verify: { kind: "switch", help: "Verify a new share." },
    "no-verify": { kind: "switch", help: "With -init: the new shares take effect at once, without verification." },
    ...SHARE_FLAGS,
    ...CUSTODIAN_FLAGS,
    backup: { kind: "switch", help: "With -init and -pgp-keys: store the encrypted shares in the cluster, too." },
    "backup-retrieve": { kind: "switch", help: "Show the stored shares. Requires a token with sudo." },
    "backup-delete": { kind: "switch", help: "Delete the stored shares. Requires a token with sudo." },
    target: {
      kind: "string",
      values: ["barrier", "recovery"],
      help: "The keys to replace: those that unseal the cluster or, with auto-unseal, its recovery keys.",
      default: "barrier",
    },
    nonce: {
      kind: "string",
      help: "Nonce of the rekey or, with -verify, of its verification (default: the current one).",
    },
  },
  printsOnce: true,
  async run(context, { flags, format, positional, readConnection }) {
    const connection = readConnection();
    refuseUnverified(connection);
    const api = new ServerApi(connection);
    const show = (body: Answer, text: () => string): Promise<number> => print(context, format, { body, table: text });
    const prefix = prefixOf(flags.target);
    const command = commandOf(prefix) + (connection.namespace ? ` -namespace=${connection.namespace}` : "");
    if (flags["backup-retrieve"]) {
      const data = (await api.get(backupPath(prefix))).data ?? {};
      return show(data, () => backupText(data));
    }
    if (flags["backup-delete"]) {
      await api.call({ method: "DELETE", path: backupPath(prefix) });
      context.terminal.out("Success! No encrypted shares are stored in the cluster.\n");
      return EXIT.ok;
    }
    if (flags.cancel && flags.verify) {
      const status = (await api.call({ method: "DELETE", path: `${prefix}/verify` })).json ?? {};
      return show(status, () => `${verifiedText(status)}\nNext, each custodian: ${command} -verify\n`);
    }
    if (flags.cancel) {
      await api.call({ method: "DELETE", path: `${prefix}/init` });
      context.terminal.out("Success! No rekey is in progress; the current shares stay valid.\n");
      return EXIT.ok;
    }
    const phase = flags.verify && !flags.init ? "verify" : "init";
    if (flags.status) {
      const status = await api.get(`${prefix}/${phase}`);
      return show(status, () => (phase === "verify" ? verifiedText(status) : statusTable(status)));
    }
    if (flags.init) {
      const status = await api.put(`${prefix}/init`, {
        ...shareNumbers(flags),
        ...custodianFields(flags),
        ...(flags.backup ? { backup: true } : {}),
        require_verification: !flags["no-verify"],
      });
      return show(status, () => `${statusTable(status)}\n${startedText(status, command)}`);
    }
    const nonce = flags.nonce ?? (await nonceOf(api, `${prefix}/${phase}`));
    const key = await readShare(context, positional[0], flags.verify ? "New key share" : "Key share");
    const path = flags.verify ? `${prefix}/verify` : `${prefix}/update`;
    const answer = await api.put(path, { key, nonce });
    return show(answer, () => (flags.verify ? verifiedText(answer) : approvedText(answer, command)));
  },
});

/** OpenBao's name for the same operation. */
export const operatorRotateKeys: Command = {
  ...operatorRekey,
  description: operatorRekey.description.replaceAll("operator rekey", "operator rotate-keys"),
};

function prefixOf(target: string | undefined): string {
  if (target === undefined || target === "barrier") return "sys/rekey";
  if (target === "recovery") return "sys/rekey-recovery-key";
  throw new LocalError("-target must be barrier or recovery.");
}

/** The command that gives a share. */
function commandOf(prefix: string): string {
  return prefix === "sys/rekey" ? "strongroom operator rekey" : "strongroom operator rekey -target=recovery";
}

function backupPath(prefix: string): string {
  return prefix === "sys/rekey" ? "sys/rekey/backup" : "sys/rekey/recovery-key-backup";
}

/** The nonce of what is in progress. Throws `LocalError` if nothing is. */
async function nonceOf(api: ServerApi, path: string): Promise<string> {
  const status = await api.get(path);
  if (status["started"] !== true) throw new LocalError("No rekey is in progress; start one with -init.");
  return String(status["nonce"]);
}

function startedText(status: Answer, command: string): string {
  const id = status["ceremony_id"];
  const watch =
    typeof id === "string" && id !== "" ? `To see who has given a share: strongroom ceremony watch ${id}\n` : "";
  return `Next, each custodian: ${command} -nonce=${String(status["nonce"])}\n${watch}`;
}

function backupText({ nonce, keys_base64: keys }: Answer): string {
  const rows = Object.entries((keys ?? {}) as Readonly<Record<string, readonly string[]>>).flatMap(
    ([fingerprint, messages]) => messages.map((message): [string, string] => [fingerprint, message]),
  );
  return `${table(["PGP Fingerprint", "Encrypted Key"], rows)}\nRekey nonce: ${display(nonce)}\n`;
}

function statusTable(status: Answer): string {
  if (status["started"] !== true) return table(["Key", "Value"], [["Started", "false"]]);
  const rows: [string, string][] = [
    ["Nonce", String(status["nonce"])],
    ["Started", "true"],
    ["Rekey Progress", `${String(status["progress"])}/${String(status["required"])}`],
    ["New Shares", String(status["n"])],
    ["New Threshold", String(status["t"])],
    ["Verification Required", String(status["verification_required"])],
  ];
  const verification = status["verification_nonce"];
  if (verification !== undefined) rows.push(["Verification Nonce", display(verification)]);
  return table(["Key", "Value"], rows);
}

function approvedText(answer: Answer, command: string): string {
  if (!Array.isArray(answer["keys_base64"])) return statusTable(answer);
  return newSharesText(answer, (nonce) => `${command} -verify -nonce=${nonce}`);
}

function verifiedText(answer: Answer): string {
  if (answer["complete"] === true)
    return `Success! The new shares are valid now, and the old ones no longer are.\n${OLDER_BACKUPS}\n`;
  if (answer["complete"] === false) {
    return "It is not known whether the new shares are valid. Keep both the old and the new ones until one set has unsealed a node.\n";
  }
  return table(["Key", "Value"], [["Verification Progress", `${String(answer["progress"])}/${String(answer["t"])}`]]);
}
