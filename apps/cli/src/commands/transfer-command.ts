/** The commands `import` and `export`, which differ in the direction. */

import {
  deletionsText,
  ExportFileSource,
  ExportFileTarget,
  type FileKeys,
  type Findings,
  foresee,
  type ImportOptions,
  type ImportOutcome,
  type ImportPlan,
  importPlanReport,
  importReport,
  move,
  type PacedApi,
  type Progress,
  planFile,
  planImport,
  type Report,
  readForExport,
  Selection,
  withdrawProof,
} from "@strongroom/transfer";
import { type Command, defineCommand } from "../command.ts";
import { EXIT, LocalError } from "../errors.ts";
import { ActiveNodeApi } from "../http/active-node-api.ts";
import { type Advice, DEFAULT_ADVICE } from "../http/advice.ts";
import { CONNECTION_FLAGS, type Connection, connectionFrom, parseAddresses } from "../http/connection.ts";
import type { Context } from "../input/context.ts";
import { fromEnvironment } from "../input/environment.ts";
import type { FlagsOf, FlagValues } from "../input/flags.ts";
import { confirm } from "../input/question.ts";
import type { Terminal } from "../input/terminal.ts";
import { readPem, readText } from "../input/text-input.ts";
import { refuseValuesFile } from "../input/values-file.ts";
import { FORMAT_FLAG, formatFrom } from "../output/format.ts";
import { print, table } from "../output/output.ts";
import { ProgressBar } from "../output/progress-bar.ts";
import { COMPLETE_FLAGS, isCompleteImport, openSource } from "./common/complete-import.ts";
import { printReport } from "./common/import-report.ts";
import { openSettingsAt, openSettingsText, placeFlags } from "./common/open-settings.ts";
import { transferApi } from "./common/transfer-api.ts";

const DEFAULT_RATE = 200;

const OWN_ADVICE: Advice = {
  ...DEFAULT_ADVICE,
  token: "Check the token in VAULT_TOKEN or ~/.vault-token, and its policies.",
};
const REMOTE_ADVICE: Advice = {
  address: "the URL argument",
  ca: "-remote-ca-cert",
  token: "Check the token in VAULT_REMOTE_TOKEN, and its policies.",
};

const FLAGS = {
  ...CONNECTION_FLAGS,
  ...FORMAT_FLAG,
  plan: { kind: "switch", help: "Show what would be done, and do nothing. Exit with 2 if something will fail." },
  only: {
    kind: "list",
    value: "PATH",
    help: 'Transfer only this mount, such as secret/ or auth/approle/, a namespace, or "policies". May be given more than once.',
  },
  rate: { kind: "integer", help: "Requests a second to each server; 0 for no limit.", default: DEFAULT_RATE },
  "remote-ca-cert": { kind: "string", value: "FILE", help: "PEM file with the CA of the other server." },
  "remote-namespace": { kind: "string", value: "PATH", help: "Namespace at the other server." },
  "remote-tls-skip-verify": { kind: "switch", help: "Do not verify the certificate of the other server." },
  identity: { kind: "string", value: "FILE", help: "File with the secret key of age for an encrypted file." },
  recipient: {
    kind: "list",
    value: "age1…",
    help: "Public key of age to encrypt the file for, instead of a passphrase.",
  },
} as const;

type Given = FlagValues<typeof FLAGS>;
interface RemoteFlags {
  readonly "remote-ca-cert": string | undefined;
  readonly "remote-tls-skip-verify": boolean;
  readonly "remote-namespace"?: string | undefined;
}
type Kind = "export" | "import";

/** The exit code of an import after which a client has more access than at the source. */
const EXIT_ACCESS_GAINED = 3;

const REMOTE = `The token for the other server is read from VAULT_REMOTE_TOKEN or prompted for, and the passphrase for a file from VAULT_PASSPHRASE.`;

const DESCRIPTIONS: Readonly<Record<Kind, string>> = {
  import: `Copies all that another Vault, OpenBao or Strongroom hands out: namespaces, mounts with their roles and settings, secrets with all versions, certificates with their revocations, policies, identities, MFA, quotas, and transit keys that allow it. From a file of \`strongroom export\`, it copies what the file has. To continue after an interruption, or to bring what is new, repeat the command: it reads only the secrets that have changed.

With -complete it also opens a snapshot of the source's Raft storage, on this machine, and brings what no API hands out: keys, passwords, secret IDs, deleted versions, tokens and leases. It prints the verdict and the decisions that are left, and saves the whole report in a file. \`strongroom cut-over URL\` runs the last one. It exits with 0 if no gap is left.

It lists each credential to enter again, and all that cannot move. If a restriction cannot move, the logins that it restricted are withheld. Nothing is rotated: static roles and schedules for rotate-root are paused until \`strongroom cut-over\`. At the end it compares the access of each entity, role and user at both ends, and names the objects that are equal but may grant more here.

The exit code is 3 if a client gained access, and 2 if anything that was asked for is left out, fails, differs or may grant more; -only asks for less. Keys that the source does not hand out are only listed.

${REMOTE}

  strongroom import -plan https://old-vault:8200
  strongroom import -complete https://old-vault:8200
  strongroom import -keep-ids https://old-vault:8200
  strongroom import -replace -delete https://old-vault:8200`,
  export: `Copies to another Vault, OpenBao or Strongroom, or to an encrypted file, the KV engines with all versions and metadata, policies, AppRole roles, the users of userpass, and the mounts of these with their settings. It first shows a plan, and compares both ends after the work. Nothing is replaced, and nothing is changed here. A role or a user that would have more access there is withheld. To continue after an interruption, repeat the command.

Everything else is listed as left out: other engines and auth methods, namespaces, identities, MFA, token roles, password policies, quotas, audit devices and an edited default policy. The exit code is 2 if anything that was asked for fails, differs or is withheld; -only asks for less.

Servers do not hand out passwords and secret IDs: set new passwords for the users, and issue new secret IDs for the roles.

${REMOTE}

  strongroom export -only=secret/ https://other:8200
  strongroom export backup.age`,
};

const IMPORT_FLAGS = {
  ...COMPLETE_FLAGS,
  replace: { kind: "switch", help: "Also bring changes to what an earlier import copied, unless it was changed here." },
  delete: {
    kind: "switch",
    help: "Like -replace, and also delete the copies of what the source has deleted. Lists them first, and asks at a terminal.",
  },
  yes: { kind: "switch", help: "Do not ask before -delete." },
  "keep-ids": {
    kind: "switch",
    help: "Give new entities and groups the IDs that they have at the source. Later imports from it do so too.",
  },
  accept: {
    kind: "list",
    value: "PATH",
    help: "Accept that this policy, role or identity has another effect here, as the report says. From a file: import this role, user or auth method although it would be withheld. May be given more than once.",
  },
} as const;

/** The flags of an import that `cut-over URL` takes. */
export const LAST_IMPORT_FLAGS: FlagsOf<"remote-ca-cert" | "report" | "seal-config", "string"> &
  FlagsOf<"remote-tls-skip-verify" | "root-tokens" | "yes", "switch"> &
  FlagsOf<"accept", "list"> = {
  "remote-ca-cert": FLAGS["remote-ca-cert"],
  "remote-tls-skip-verify": FLAGS["remote-tls-skip-verify"],
  "seal-config": { ...COMPLETE_FLAGS["seal-config"], help: "With a URL: as for `import -complete`." },
  report: { ...COMPLETE_FLAGS.report, help: "With a URL: save the whole report of the import here." },
  "root-tokens": {
    kind: "switch",
    help: "With a URL: bring the source's root tokens, even if the last import has not.",
  },
  accept: { ...IMPORT_FLAGS.accept, help: "With a URL: as for `import`. May be given more than once." },
  yes: { kind: "switch", help: "With a URL: do not ask before deleting what the source has deleted." },
} as const;

export type LastImportFlags = FlagValues<typeof LAST_IMPORT_FLAGS> & {
  readonly format: string | undefined;
  readonly plan: boolean;
};

export function transferCommand(kind: Kind): Command {
  const imports = kind === "import";
  return defineCommand({
    usage: `[options] (URL | FILE)`,
    description: DESCRIPTIONS[kind],
    flags: (imports ? { ...FLAGS, ...IMPORT_FLAGS } : FLAGS) as typeof FLAGS & typeof IMPORT_FLAGS,
    async run(context, { flags, positional }) {
      const [place = ""] = positional;
      const { rate = DEFAULT_RATE } = flags;
      if (rate < 0) throw new LocalError("Invalid -rate: give a number of requests a second, or 0 for no limit.");
      const progress = progressAt(context);
      const invocation = { context, kind, flags, progress };
      const connection = connectionFrom(context, flags);
      const wantsComplete = imports && isCompleteImport(flags);
      // The clients wait during the last import of a complete move, and the destination serves none of them yet.
      const ownRate = wantsComplete ? (flags.rate ?? 0) : rate;
      const own = transferApi({ ...connection, advice: OWN_ADVICE, endsWithToken: true }, ownRate);
      const other = /^https?:\/\//.test(place) ? await remoteConnection(invocation, place, connection) : undefined;
      const remote = other && transferApi({ ...other, endsWithToken: true }, rate, ActiveNodeApi);
      if (imports && other !== undefined && remote !== undefined) {
        const source = { api: remote, connection: other, progress };
        const root = transferApi({ ...connection, namespace: undefined, advice: OWN_ADVICE }, ownRate);
        const opened = wantsComplete ? await openSource(context, flags, { ...source, root }) : undefined;
        return importServer(invocation, root, { source: remote, target: own, complete: opened }, ({ code }) => code);
      }
      const misplaced = (["replace", "delete", "keep-ids", "complete", "snapshot"] as const).find(
        (name) => flags[name],
      );
      if (misplaced !== undefined) throw new LocalError(`-${misplaced} needs a server as the source, not a file.`);
      if (imports) refuseValuesFile(place);
      if (!imports && remote === undefined) return exportFile(invocation, own, place);
      const exported = imports
        ? await new ExportFileSource(place, await fileKeys(context, kind, flags)).read(new Selection(flags.only))
        : await readForExport(own, new Selection(flags.only));
      return (await runImport(invocation, { exported, source: exported.source, target: remote ?? own })).code;
    },
  });
}

interface LastImport {
  readonly context: Context;
  readonly flags: LastImportFlags;
  readonly connection: Connection;
  readonly source: Connection;
}

/** Runs `import -complete -delete -rate=0`, and then `next`, while the snapshot is still open. */
export async function importForCutOver<T>(
  { context: given, flags: own, connection, source }: LastImport,
  next: (imported: Imported) => Promise<T>,
): Promise<T> {
  const unused = { only: [], recipient: [], identity: undefined, snapshot: undefined, "remote-namespace": undefined };
  const implied = { complete: true, delete: true, replace: true, "keep-ids": true, rate: 0, format: "table" };
  const flags = { ...own, ...unused, ...implied };
  // Standard output belongs to the data of the cut-over.
  const terminal: Terminal = Object.create(given.terminal, {
    out: { value: (text: string) => given.terminal.error(text) },
  });
  const context = formatFrom(given, own.format) === "table" ? given : { ...given, terminal };
  const progress = progressAt(context);
  const target = transferApi({ ...connection, advice: OWN_ADVICE, endsWithToken: true }, 0);
  const root = transferApi({ ...connection, namespace: undefined, advice: OWN_ADVICE }, 0);
  const api = transferApi({ ...source, endsWithToken: true }, 0, ActiveNodeApi);
  const opened = await openSource(context, flags, { api, connection: source, progress, root });
  const complete = { ...opened, rootTokens: own["root-tokens"] || ("as-before" as const) };
  const invocation = { context, kind: "import", flags, progress, isLast: true } as const;
  return importServer(invocation, root, { source: api, target, complete }, next);
}

function progressAt({ terminal }: Context): Progress {
  return (label, total) => new ProgressBar(terminal, label, total);
}

/** The exit code of an import, and what it has done or would do. */
type Imported = Pick<ImportOutcome, "completeImport" | "run"> & { readonly code: number };

type Ends = Pick<ImportOptions, "complete" | "exported" | "source" | "target">;

type Planned = Report & { readonly findings: Findings };

interface Invocation {
  readonly context: Context;
  readonly kind: Kind;
  readonly flags: Omit<Given, keyof typeof CONNECTION_FLAGS> & Partial<Given> & FlagValues<typeof IMPORT_FLAGS>;
  readonly progress: Progress;
  /** The import is part of a cut-over. */
  readonly isLast?: true;
}

async function exportFile({ context, flags, progress }: Invocation, api: PacedApi, path: string): Promise<number> {
  const format = formatFrom(context, flags.format);
  // A plan asks for no passphrase.
  const keys = flags.plan ? { recipients: flags.recipient } : await fileKeys(context, "export", flags);
  const file = new ExportFileTarget(path, keys);
  await file.check();
  const plan = await planFile(await readForExport(api, new Selection(flags.only)), table, { checksRights: flags.plan });
  if (flags.plan) {
    await print(context, format, plan);
    return exitCodeOfPlan(plan);
  }
  if (format === "table") context.terminal.out(`${plan.preview()}\n`);
  const { report, failed } = await plan.write(file, progress);
  await print(context, format, report);
  return failed ? EXIT.remote : EXIT.ok;
}

async function importServer<T>(
  invocation: Invocation,
  root: PacedApi,
  given: Ends,
  next: (imported: Imported) => T | Promise<T>,
): Promise<T> {
  try {
    if (given.complete && !invocation.flags.plan) await withdrawProof(root, given.complete.snapshot.index);
    return await next(await runImport(invocation, given));
  } finally {
    given.complete?.snapshot.close();
  }
}

async function runImport(invocation: Invocation, given: Ends): Promise<Imported> {
  const { context, kind, flags, progress } = invocation;
  const isLast = invocation.isLast === true;
  const format = formatFrom(context, flags.format);
  const isWhole = given.complete !== undefined;
  const options = { replace: isWhole || flags.replace || flags.delete, keepIds: isWhole || flags["keep-ids"] };
  const selection = given.exported?.selection ?? new Selection(flags.only);
  const plan = await planImport({ ...given, ...options, deletes: flags.delete, accepted: flags.accept }, selection);
  const confirms = flags.delete && !flags.yes;
  // The report of a complete move begins with its verdict, so no preview precedes it.
  const previews = format === "table" && !isWhole;
  const foreseen =
    flags.plan || previews || (isWhole && confirms) ? await foresee(plan, { findsGaps: flags.plan }) : undefined;
  const doomed = deletionsText(plan, foreseen);
  if (foreseen && (flags.plan || previews)) {
    const planned = importPlanReport(plan, foreseen, table);
    if (flags.plan) {
      const report = await withOpenSettings(planned, plan, placeFlags(flags));
      await printReport(context, flags, { ...foreseen, report, findings: report.findings, isLast });
      return { ...foreseen, code: exitCodeOfPlan(planned) };
    }
    context.terminal.out(`${planned.preview()}\n`);
  } else if (confirms || format !== "table") context.terminal.error(doomed);
  // An import that is interrupted prints no report, and the operator's login may have moved by then.
  for (const notice of plan.administrators.notices) context.terminal.error(`${notice}\n`);
  if (doomed !== "" && !flags.yes) await confirm(context.terminal, { question: "Delete these here?" });
  const outcome = await move(plan, progress);
  const { report, findings, complete, gained, failed } = importReport(plan, outcome);
  await printReport(context, flags, { ...outcome, report, findings, isLast });
  // Scheduled exports rely on the exit code, so what an export never contains does not change it.
  if (kind === "export") return { ...outcome, code: failed ? EXIT.remote : EXIT.ok };
  return { ...outcome, code: complete ? EXIT.ok : gained ? EXIT_ACCESS_GAINED : EXIT.remote };
}

function exitCodeOfPlan({ fails }: { readonly fails: boolean }): number {
  return fails ? EXIT.remote : EXIT.ok;
}

/** Adds the open settings of the source, which its copies will keep. */
async function withOpenSettings(
  report: Planned,
  { run, selection }: ImportPlan,
  flags: readonly string[],
): Promise<Planned> {
  // An export has no object with a rule.
  if (run.addsOnly) return report;
  const isSelected = (mount: string): boolean => selection.mayInclude((place) => mount.startsWith(place));
  const found = await openSettingsAt(run.source, { flags, mendsCopies: true, selects: isSelected });
  const text =
    found.verdict.answer === "yes" ? "" : `\nOpen settings, which the copies keep:\n\n${openSettingsText(found)}`;
  const remarks = { ...report.findings.remarks, "with open settings": found.open.length };
  return {
    findings: { ...report.findings, remarks },
    body: { data: { ...report.body.data, open_settings: found } },
    table: (max) => report.table(max) + text,
  };
}

/** The timeout and the retries apply to both servers. The other settings describe this one only. */
export async function remoteConnection(
  { context, flags }: { readonly context: Context; readonly flags: RemoteFlags },
  url: string,
  own: Connection,
): Promise<Connection> {
  const { address, fallbacks } = parseAddresses(url);
  const ca = flags["remote-ca-cert"];
  return {
    address,
    fallbacks,
    ...(own.timeoutMs !== undefined && { timeoutMs: own.timeoutMs }),
    ...(own.retries !== undefined && { retries: own.retries }),
    caCertificates: ca === undefined ? [] : [readPem(ca, "the CA certificate")],
    skipVerify: flags["remote-tls-skip-verify"],
    namespace: flags["remote-namespace"],
    token:
      fromEnvironment(context.environment, "REMOTE_TOKEN") ??
      (await context.terminal.promptHidden(`Token for ${address.origin} (will be hidden): `)).trim(),
    advice: REMOTE_ADVICE,
  };
}

async function fileKeys({ environment, terminal }: Context, kind: Kind, flags: Invocation["flags"]): Promise<FileKeys> {
  if (kind === "export" && flags.recipient.length > 0) return { recipients: flags.recipient };
  if (kind === "import" && flags.identity !== undefined) {
    return { identities: readText(flags.identity, "the secret key").match(/^AGE-SECRET-KEY-\S+/gm) ?? [] };
  }
  const given = fromEnvironment(environment, "PASSPHRASE");
  if (given !== undefined) return { passphrase: given };
  const passphrase = await terminal.promptHidden("Passphrase of the file (will be hidden): ");
  if (passphrase === "")
    throw new LocalError("The passphrase is empty. Type it at a terminal, or set STRONGROOM_PASSPHRASE.");
  if (kind === "export" && (await terminal.promptHidden("The same again: ")) !== passphrase) {
    throw new LocalError("The passphrases differ.");
  }
  return { passphrase };
}
