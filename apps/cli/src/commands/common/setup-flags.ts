/** The flags that `setup` and `kubernetes init` share, and the questions that a terminal asks in their place. */
import { isAbsolute } from "node:path";
import { asError, parseDuration } from "@strongroom/runtime";
import { LocalError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import type { FlagDeclaration, FlagValues } from "../../input/flags.ts";
import { answerOf } from "../../input/question.ts";
import { readPem, readText } from "../../input/text-input.ts";
import type { Administrator, ScheduleFields, SetupPlan, SharePlan } from "../../setup/plan.ts";
import { folderStore } from "../operator/raft/snapshot-source.ts";
import { readPgpKeys } from "./read-share.ts";
import { CUSTODIAN_FLAGS, DEFAULT_SHARES, DEFAULT_THRESHOLD, SHARE_FLAGS } from "./share-flags.ts";

const OWN_FLAGS = {
  yes: {
    kind: "switch",
    help: "Ask nothing: take the defaults, and count the shares as handed over once they are printed.",
  },
  "member-unseal": {
    kind: "switch",
    help: "Let unsealed members unseal one that restarts; see `operator member-unseal`.",
  },
  admin: { kind: "string", value: "NAME", help: "User name of the first administrator.", default: "admin" },
  "admin-password-file": {
    kind: "string",
    value: "FILE",
    help: "File with the administrator's password, or - for a line of standard input (default: a hidden prompt).",
  },
  "admin-invitation": { kind: "switch", help: "Print a link with which the administrator sets a password." },
  "audit-file": { kind: "string", value: "FILE", help: "File to which each node writes its audit records, or stdout." },
  backups: {
    kind: "string",
    value: "PLACE",
    help: "A folder of the nodes for scheduled backups, or s3://BUCKET/FOLDER.",
  },
  "backup-interval": { kind: "string", value: "DURATION", help: "Time between two backups.", default: "1h" },
  "backup-retain": { kind: "integer", help: "Number of backups to keep.", default: 48 },
  "backup-log-window": {
    kind: "string",
    value: "DURATION",
    help: "How far back a restore can stop at any moment; 0 archives no log.",
    default: "24h",
  },
  "s3-endpoint": { kind: "string", value: "URL", help: "Address of the bucket's store, if it is not AWS." },
  "s3-region": { kind: "string", value: "NAME", help: "Region of the bucket." },
  "s3-path-style": { kind: "switch", help: "Name the bucket in the path, not in the host name." },
  "s3-ca-cert": { kind: "string", value: "FILE", help: "PEM file with the store's CA." },
  "s3-key-id": {
    kind: "string",
    value: "ID",
    help: "Access key for the bucket (default: the nodes' own credentials).",
  },
  "s3-secret-key-file": {
    kind: "string",
    value: "FILE",
    help: "File with the secret of that key, or - for a line of standard input (default: a hidden prompt).",
  },
} as const;

type Declared<Flags> = { readonly [Name in keyof Flags]: Flags[Name] & FlagDeclaration };

export const SETUP_FLAGS: Declared<typeof SHARE_FLAGS & typeof CUSTODIAN_FLAGS & typeof OWN_FLAGS> = {
  ...SHARE_FLAGS,
  ...CUSTODIAN_FLAGS,
  ...OWN_FLAGS,
};

export type SetupFlags = FlagValues<typeof SETUP_FLAGS>;

export interface SetupDefaults {
  readonly auditFile: string;
  /** Without one, the operator must name a place. */
  readonly backups: string | undefined;
  /** The nodes' configuration schedules the backups. */
  readonly hasConfiguredBackups?: boolean;
  /** The custodians have their shares, so the questions about them are left out. */
  readonly hasShares: boolean;
}

export const BUCKET = "s3://";
const SHARES_MAX = 255;
const PASSWORD_LENGTH = { min: 12, maxBytes: 1024 } as const;

/**
 * Asks what the flags leave open, and checks all answers: after the hand-over, a mistake costs a run with the custodians.
 * Throws `LocalError`.
 */
export async function askSetupPlan(context: Context, flags: SetupFlags, defaults: SetupDefaults): Promise<SetupPlan> {
  const auditFile = flags["audit-file"] ?? defaults.auditFile;
  if (auditFile !== "stdout" && !isAbsolute(auditFile))
    throw new LocalError("-audit-file needs an absolute path, or stdout.");
  return {
    ...(await askShares(context, defaults.hasShares ? { ...flags, yes: true } : flags)),
    isConfirmed: flags.yes,
    memberUnseal: flags["member-unseal"],
    auditFile,
    backups: defaults.hasConfiguredBackups ? "configured" : await askBackups(context, flags, defaults.backups),
    administrator: await askAdministrator(context, flags),
  };
}

/** Returns the lines of a plan for the operator, as pairs of a name and a value. They have no secret. */
export function setupPlanRows(plan: SetupPlan, { hasShares }: SetupDefaults): readonly (readonly [string, string])[] {
  const { shares, threshold, pgpKeys, backups, administrator } = plan;
  const split = `${threshold} of ${shares}${pgpKeys.length > 0 ? ", each encrypted to its custodian" : ""}`;
  return [
    ...(hasShares ? [] : [["Shares", split] as const]),
    ["Audit records", plan.auditFile],
    ...backupRows(backups),
    ["Administrator", administrator.name],
  ];
}

function backupRows(backups: SetupPlan["backups"]): readonly (readonly [string, string])[] {
  if (backups === "configured") return [["Backups", "as in the value server.backups"]];
  const bucket = backups["aws_s3_bucket"] === undefined ? "" : `${BUCKET}${backups["aws_s3_bucket"]}/`;
  return [
    ["Backups", `${bucket}${backups["path_prefix"]}, every ${backups["interval"]}, the last ${backups["retain"]}`],
    ["Archived log", backups["log_window"] === undefined ? "none" : `the last ${backups["log_window"]}`],
  ];
}

/** Returns the names of the flags that were given, without `yes`. */
export function givenFlags(flags: SetupFlags): string[] {
  return (Object.keys(SETUP_FLAGS) as (keyof SetupFlags)[]).filter(
    (name) => name !== "yes" && flags[name] !== undefined && flags[name] !== false,
  );
}

export function isOfBackups(flag: string): boolean {
  return /^(?:backup|s3-)/.test(flag);
}

/** Reads a secret from a file, or else from a hidden prompt or the next line of a pipe. Throws `LocalError` if it is empty. */
export async function readSecret({ terminal }: Context, file: string | undefined, label: string): Promise<string> {
  const secret =
    file === undefined || file === "-"
      ? await terminal.promptHidden(`${label} (will be hidden): `)
      : readText(file, "the secret").replace(/\r?\n$/, "");
  if (secret === "") throw new LocalError(`${label}: nothing was given.`);
  return secret;
}

async function askShares({ terminal }: Context, flags: SetupFlags): Promise<SharePlan> {
  const { checkLabels, parsePgpKey } = await import("@strongroom/seal");
  const ask = (given: string | number | undefined, question: string, fallback: string | number): Promise<string> =>
    answerOf(terminal, { given: given?.toString(), question, fallback: String(fallback), asks: !flags.yes });
  const count = flags["key-shares"] ?? flags.n;
  const names = await ask(flags.custodians, "Names of the custodians, with commas between them", "");
  const custodians = names === "" ? [] : names.split(",").map((name) => name.trim());
  const files = await ask(flags["pgp-keys"], "Files with their public PGP keys, to encrypt each share", "");
  const pgpKeys = await Promise.all((readPgpKeys(files || undefined) ?? []).map((key) => parsePgpKey(key)));
  const implied = custodians.length || pgpKeys.length || undefined;
  const shares = Number(await ask(count ?? implied, "Number of shares", DEFAULT_SHARES));
  const usual = shares > 3 ? DEFAULT_THRESHOLD : Math.min(shares, 2);
  const threshold = Number(await ask(flags["key-threshold"] ?? flags.t, "Number of shares that are needed", usual));
  if (!Number.isInteger(shares) || shares < 1 || shares > SHARES_MAX)
    throw new LocalError(`The number of shares (-key-shares) must be from 1 to ${SHARES_MAX}.`);
  const least = Math.min(shares, 2);
  if (!Number.isInteger(threshold) || threshold < least || threshold > shares)
    throw new LocalError(`The number of shares that are needed (-key-threshold) must be from ${least} to ${shares}.`);
  if (pgpKeys.length > 0 && pgpKeys.length !== shares)
    throw new LocalError(`-pgp-keys must name one key for each of the ${shares} shares.`);
  checkLabels(custodians, shares);
  return { shares, threshold, custodians, pgpKeys };
}

/** Returns the fields of the backup schedule. Throws `LocalError`. */
export async function askBackups(
  context: Context,
  flags: SetupFlags,
  fallback: string | undefined,
): Promise<ScheduleFields> {
  const question = "Place for backups: a folder on another disk, or s3://BUCKET/FOLDER";
  const place = await answerOf(context.terminal, {
    given: flags.backups,
    question,
    fallback: fallback ?? "",
    asks: !flags.yes,
  });
  const interval = flags["backup-interval"] ?? OWN_FLAGS["backup-interval"].default;
  const retain = flags["backup-retain"] ?? OWN_FLAGS["backup-retain"].default;
  const seconds = parseDuration(interval) ?? 0;
  if (seconds < 1 || seconds > 366 * 86_400)
    throw new LocalError("-backup-interval needs a duration from 1s to a year, such as 6h.");
  if (retain < 1) throw new LocalError("-backup-retain must be 1 or more.");
  const schedule = { interval, retain, ...logWindowOf(flags) };
  const [bucket = "", ...folder] = place.slice(BUCKET.length).split("/");
  const isBucket = place.startsWith(BUCKET);
  if ((isBucket ? bucket === "" : !isAbsolute(place)) || /\/\.\.?(?:\/|$)/.test(place))
    throw new LocalError(
      "The place for backups (-backups) must be an absolute path without .., or s3://BUCKET/FOLDER.",
    );
  if (!isBucket) {
    const [stray] = Object.entries(flags).find(([name, value]) => name.startsWith("s3-") && value) ?? [];
    if (stray !== undefined) throw new LocalError(`-${stray} needs -backups=s3://BUCKET/FOLDER.`);
    return { ...schedule, storage_type: "local", path_prefix: place };
  }
  await checkBucket(context, place, flags);
  const { "s3-endpoint": endpoint, "s3-region": region, "s3-ca-cert": ca, "s3-key-id": keyId } = flags;
  return {
    ...schedule,
    storage_type: "aws-s3",
    aws_s3_bucket: bucket,
    path_prefix: folder.join("/"),
    aws_s3_force_path_style: flags["s3-path-style"],
    ...(endpoint && { aws_s3_endpoint: endpoint }),
    ...(region && { aws_s3_region: region }),
    ...(ca && { aws_s3_ca_certificate: readPem(ca, "the store's CA") }),
    ...(keyId && {
      aws_access_key_id: keyId,
      aws_secret_access_key: await readSecret(context, flags["s3-secret-key-file"], "Secret of the access key"),
    }),
  };
}

function logWindowOf(flags: SetupFlags): ScheduleFields {
  const window = flags["backup-log-window"] ?? OWN_FLAGS["backup-log-window"].default;
  const seconds = parseDuration(window) ?? -1;
  if (seconds < 0 || seconds > 366 * 86_400)
    throw new LocalError("-backup-log-window needs a duration from 0 to a year, such as 72h.");
  return seconds === 0 ? {} : { log_window: window };
}

/** Checks only the form of the address, since the nodes may reach a store that this machine does not. */
async function checkBucket(context: Context, place: string, flags: SetupFlags): Promise<void> {
  if (flags["s3-secret-key-file"] !== undefined && !flags["s3-key-id"])
    throw new LocalError("-s3-secret-key-file needs -s3-key-id.");
  try {
    (await folderStore({ ...context, environment: {} }, place, flags)).url("");
  } catch (cause) {
    throw new LocalError(`Invalid bucket for backups: ${asError(cause).message}`, { cause });
  }
}

async function askAdministrator(context: Context, flags: SetupFlags): Promise<Administrator> {
  const { terminal } = context;
  const question = "User name of the first administrator";
  const given = { given: flags.admin, question, fallback: OWN_FLAGS.admin.default, asks: !flags.yes };
  const name = (await answerOf(terminal, given)).toLowerCase();
  if (!/^\w(?:[\w.@+-]{0,126}\w)?$/.test(name))
    throw new LocalError("The administrator's name (-admin) has letters and digits, and . @ + - between them.");
  const file = flags["admin-password-file"];
  if (flags["admin-invitation"]) {
    if (file !== undefined) throw new LocalError("Give either -admin-invitation or -admin-password-file.");
    return { name, password: undefined };
  }
  const password = await readSecret(context, file, `Password for ${name}`);
  if (password.length < PASSWORD_LENGTH.min || Buffer.byteLength(password) > PASSWORD_LENGTH.maxBytes)
    throw new LocalError(`The password needs at least ${PASSWORD_LENGTH.min} characters, and at most 1,024 bytes.`);
  const isTyped = terminal.ask !== undefined && (file === undefined || file === "-");
  if (isTyped && (await terminal.promptHidden("The same password again: ")) !== password)
    throw new LocalError("The two passwords differ.");
  return { name, password };
}
