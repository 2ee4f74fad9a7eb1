/** The command `kv share`. */
import {
  type Access,
  accessTo,
  approvalLines,
  METHODS,
  type Method,
  named,
  ROLES,
  roleText,
  share,
  shareWithApplication,
  sourceText,
} from "@strongroom/workflows/shares";
import { LocalError } from "../../errors.ts";
import { addressesOf } from "../../http/connection.ts";
import { MOUNT_FLAG } from "../../http/kv-path.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { displayMember, escapedTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import {
  exitCodeOfCheck,
  explained,
  linesOf,
  openFolder,
  outcomeText,
  PLAN_FLAG,
  warn,
} from "../common/shared-folder.ts";

const YEAR_MS = 366 * 86_400_000;
const METHOD_NAMES: readonly string[] = Object.keys(METHODS);

export const kvShare: Command = defineApiCommand({
  usage: "[options] FOLDER [NAME viewer|proposer|editor]",
  description: `Shares a folder with a person or a group. To share it with an application, add -app. A viewer finds, reads and watches its secrets. An editor also changes and deletes them. A proposer sees the names of secrets and keys, but no value, and asks the approvers of \`kv protect\` for each change. With only FOLDER, the command lists who has access, also through other policies.

Sharing never shortens other access. Without -for, it replaces the other roles. If a policy denies this person the folder, or requires approval there, that still applies. The command can be repeated. If a person and a group have the same NAME, give person:NAME or group:NAME. With application:NAME, an existing application gets a further folder.

  strongroom kv share secret/shop ann editor
  strongroom kv share secret/shop/prod developers proposer
  strongroom kv share -for=8h secret/shop support viewer
  strongroom kv share -app=token secret/shop web viewer
  strongroom kv share -app=kubernetes -subject=shop/web secret/shop web viewer
  strongroom kv share secret/common application:web viewer
  strongroom kv share secret/shop`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...MOUNT_FLAG,
    ...PLAN_FLAG,
    for: {
      kind: "string",
      value: "DURATION",
      help: "End the share, or the credential of an application, after this time, such as 8h.",
    },
    app: {
      kind: "string",
      value: "METHOD",
      values: METHOD_NAMES,
      help: `Give the application NAME a credential, and print the line that starts it: ${METHOD_NAMES.join(", ")}.`,
    },
    subject: {
      kind: "string",
      value: "TEXT",
      help: "Who may log in: NAMESPACE/ACCOUNT for kubernetes, REPOSITORY_ID[@BRANCH] for github, PROJECT_ID for gitlab.",
    },
    path: {
      kind: "string",
      value: "PATH",
      help: "Path of the application's auth method.",
      default: "the value of -app",
    },
  },
  positional: { min: 1, max: 3 },
  async run(context, { readConnection, flags, format, positional: [path = "", name, typedRole] }) {
    const role = ROLES.find((each) => each === typedRole);
    const { app: method, subject, plan: plans, field } = flags;
    const isList = name === undefined && (flags.for ?? method) === undefined;
    if (!isList && (name === undefined || role === undefined)) {
      throw new LocalError("Give a name and a role: strongroom kv share FOLDER NAME viewer|proposer|editor");
    }
    if (method === undefined && (subject ?? flags.path) !== undefined)
      throw new LocalError("-subject and -path need -app=METHOD.");
    if (method !== undefined && !METHOD_NAMES.includes(method)) {
      throw new LocalError(`Invalid -app "${method}": use one of ${METHOD_NAMES.join(", ")}.`);
    }
    const forMs =
      flags.for === undefined ? undefined : durationFlagMs("for", flags.for, { minMs: 1000, maxMs: YEAR_MS });
    const ttlSeconds = forMs && Math.floor(forMs / 1000);
    const connection = readConnection();
    const { api, folder, namespace } = await openFolder(connection, path, flags.mount);
    if (name === undefined) {
      const access = await explained(accessTo(api, folder));
      warn(context, access.notes);
      await print(context, format, { body: { data: { ...access } }, table: () => accessText(access) }, field);
      return exitCodeOfCheck(access);
    }
    const wish = { folder, name, role: role ?? "viewer", ttlSeconds, plans } as const;
    const success = (whom: string, seconds: number | undefined): string =>
      `Success! Shared ${folder.path} with ${whom} as ${wish.role}${seconds ? ` for ${displayMember("ttl", seconds)}` : ""}.`;
    if (method === undefined) {
      const shared = await explained(share(api, wish));
      warn(context, shared.notes);
      const text = (): string => outcomeText(shared, plans, success(named(shared.to), ttlSeconds));
      return print(context, format, { body: { data: { ...shared } }, table: text }, field);
    }
    const environment = {
      VAULT_ADDR: addressesOf(connection)
        .map(({ href }) => href.replace(/\/$/, ""))
        .join(","),
      ...(connection.caFingerprint !== undefined && { STRONGROOM_CA_FINGERPRINT: connection.caFingerprint }),
      ...(namespace !== "" && { VAULT_NAMESPACE: namespace }),
    };
    const asked = { ...wish, method: method as Method, mount: flags.path, subject, environment };
    const made = await explained(shareWithApplication(api, asked));
    const { steps, notes, credential, command } = made;
    warn(context, notes);
    const once = Object.keys(credential).length > 0 ? " It contains the credential, and is shown only once" : "";
    const start = plans
      ? []
      : ["", `This line starts a program with the secrets.${once}`.replace(/\.?$/, ":"), "", `  ${command}`];
    const text = (): string =>
      outcomeText(made, plans, success(`the application ${name}`, made.ttlSeconds)) + linesOf(start);
    const data = { steps, notes, ...credential, command, ttl: made.ttlSeconds ?? 0 };
    return print(context, format, { body: { data }, table: text }, field);
  },
});

function accessText(access: Access): string {
  const rows = [
    ...access.shares.map((each) => [
      each.label ?? each.name,
      each.method === undefined ? each.kind : `${each.kind} (${each.method})`,
      roleText(each),
      `share of ${each.folder}`,
      { never: "", over: "ended" }[each.end] ?? each.end.replace(/\.\d+/, ""),
    ]),
    ...access.others.map((other) => [
      other.name,
      other.kind,
      [...(other.reads ? ["read"] : []), ...(other.writes ? ["write"] : [])].join(", "),
      sourceText(other),
    ]),
  ];
  const list = escapedTable(["Name", "Kind", "Access", "Through", "Until"], rows);
  const { verdict } = access;
  const doubts =
    verdict.answer === "yes" ? [] : [`Unknown: the list may be incomplete, because ${verdict.reasons.join("; ")}.`];
  const more = [...approvalLines(access), ...doubts];
  return list + (more.length > 0 ? linesOf(["", ...more]) : "");
}
