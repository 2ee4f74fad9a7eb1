/** `sys/consumer-reports`: a consumer says which versions it has delivered. */
import { recordedLeadMs, tokenIdOf } from "@strongroom/audit";
import { inNamespace } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import {
  CONSUMER_HEADER,
  type ConsumerName,
  type ConsumerReport,
  consumerHeaderIn,
  invalidField,
  type JsonNode,
  LogicalError,
  type LogicalStorage,
  objectFields,
  REPORT_REFRESH_MS,
  ReportPlace,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import { CONSUMER_FIELDS, checkedPath, consumerNamed, consumerNameOf, printable, processOf } from "./consumer-name.ts";
import { reportNameOf, secretsIn } from "./folder-reports.ts";
import { identityOf } from "./identity.ts";
import { CLOCK_SKEW_MS } from "./readers.ts";
import { type Consumed, currentVersionOf } from "./reports.ts";
import { TokenSecrets } from "./token-secrets.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "policies">;
type Holding = Pick<ConsumerReport, "held" | "kept" | "unlisted">;

const PATHS_MAX = 256;
/** The most secrets of a folder with a filtered list. Each takes a check of the policies, and may take room in the report. */
const FILTERED_MAX = 1000;
/** A report that repeats a younger one is not written. */
const REWRITE_MS = 60_000;

const SECRET_FIELDS = {
  path: { type: "string", description: "The path that was read, such as secret/data/app.", default: "" },
  version: { type: "int", description: "The version of a KV secret." },
  time: { type: "string", description: "The created_time of that version, or a role's last_vault_rotation." },
  username: { type: "string", description: "The user of a static role." },
  digest: { type: "string", description: "The SHA-256 of a value that has no version." },
  kept: {
    type: "bool",
    description: "The consumer keeps a value of this version that the secret has lost.",
    default: false,
  },
} as const;

export function consumerReportsPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "consumer-reports",
    effect: "session",
    access: "authenticated",
    follows: "token",
    sparesUses: true,
    requestHeaders: [CONSUMER_HEADER],
    fields: {
      ...CONSUMER_FIELDS,
      process: { type: "string", description: "Tells apart the processes with one name.", default: "1" },
      secrets: {
        type: "json",
        secret: false,
        members: SECRET_FIELDS,
        description: "The secrets in use: objects with path, and version and time, or digest and username.",
      },
      folders: {
        type: "string-slice",
        description: "The KV folders of which the consumer takes all secrets, such as secret/data/shop/.",
      },
      released: {
        type: "string-slice",
        description: "The paths of secrets and folders that the consumer no longer uses.",
      },
      passed_on: {
        type: "bool",
        description: "Another program may keep the released values, so the consumer goes on counting as their reader.",
        default: false,
      },
    },
    operations: {
      update: {
        summary: "Report the versions that a consumer has delivered.",
        async handler(context, fields, { headers }) {
          const [secrets, released] = [secretsOf(fields.get("secrets")), fields.get("released") ?? []];
          const folders = fields.get("folders") ?? [];
          if (secrets.length + folders.length + released.length > PATHS_MAX)
            throw invalidField(`a report has at most ${PATHS_MAX} paths`);
          const [name, process] = [consumerNameOf(fields), processOf(fields.get("process"))];
          // Such a token ends before its consumer could withdraw the report.
          if (context.bearer.useLimited) return { kind: "data", data: { refresh_seconds: 0, refused: [] } };
          const namesReads = consumerNamed(consumerHeaderIn(headers?.get(CONSUMER_HEADER))) !== undefined;
          const reports = reportsOf(services, systems(), context, {
            ...name,
            ...process,
            ...(namesReads && { namesReads }),
          });
          const plans = [];
          for (const path of folders) plans.push({ path, plan: await reports.planFolder(checkedPath(path)) });
          // The next report corrects one whose listing was out of date.
          services.dependencies.barrier.answeredList(context.transaction);
          for (const path of released) reports.release(checkedPath(path), { isPassedOn: fields.get("passed_on") });
          const refusals = secrets.flatMap(({ path, ...holding }) => {
            const error = reports.hold(path, holding);
            return error === undefined ? [] : { path, error };
          });
          for (const { path, plan } of plans) {
            const error = typeof plan === "string" ? plan : plan();
            if (error !== undefined) refusals.push({ path, error });
          }
          return { kind: "data", data: { refresh_seconds: REPORT_REFRESH_MS / 1000, refused: refusals } };
        },
      },
    },
    synopsis: "Takes the reports that sys/consumers shows.",
    description:
      "It needs no rule of its own: a token may report the secrets that it may read. Each path is refused alone. " +
      "The consumer repeats its report after refresh_seconds, unless that is 0.",
  });
}

/** Returns the functions that change the reports of one consumer. */
function reportsOf(
  services: Services,
  systems: readonly SystemBackend[],
  context: SystemContext,
  consumer: ConsumerName & Pick<ConsumerReport, "namesReads">,
) {
  const { transaction: tx, token: entry, request, nowMs } = context;
  const identity = identityOf(entry);
  const hmac = services.dependencies.audit.hash(entry.accessor || fromUtf8(request.token ?? new Uint8Array(0)));
  const secrets = new TokenSecrets(services, systems, context);
  const sender = {
    ...consumer,
    identity: identity.name,
    entityId: entry.entityId,
    token: tokenIdOf(hmac) ?? "",
    address: request.remoteAddress,
    reportedMs: Math.floor(nowMs),
  };
  const atReport = <T>({ namespace, mount, name }: Consumed, use: (place: ReportPlace, rows: LogicalStorage) => T): T =>
    inNamespace(tx, namespace, () =>
      use(ReportPlace.of(name, identity.key, sender), services.mounts.storage(tx, mount)),
    );
  const read = (secret: Consumed) => atReport(secret, (place, rows) => place.read(rows));
  const write = (secret: Consumed, report: ConsumerReport | undefined): void =>
    atReport(secret, (place, rows) => (report === undefined ? place.delete(rows) : place.write(rows, report)));

  /** Returns the reason for a refusal. A token learns nothing about a path that it may not read. */
  function hold(path: string, holding: Holding): string | undefined {
    const secret = secrets.readable(path);
    if (secret === undefined) return "permission denied, or not a KV secret or static role";
    const before = read(secret);
    // Without this, a client could fill the mount with rows under names of its choice.
    if (before === undefined && !exists(secret)) return "the secret does not exist";
    return store(secret, before, holding);
  }

  /** A secret whose newest version is deleted still exists, and a consumer may have read it just before. */
  function exists(secret: Consumed): boolean {
    if (currentVersionOf(services, tx, secret, nowMs) !== undefined) return true;
    return atReport(secret, (_place, rows) => secret.mount.backend.secretState?.(rows, secret.name)) !== undefined;
  }

  /** Lists a folder, which a transaction cannot do after a write. Returns the reason for a refusal, or the step that works like `hold`. */
  async function planFolder(path: string): Promise<string | (() => string | undefined)> {
    if (clusterVersionOf(tx) < VERSION_OF.folderReports) return "a member of the cluster has yet to be upgraded";
    const folder = secrets.findFolder(path);
    const listing = folder && secrets.listing(path, folder);
    if (folder === undefined || listing === "denied") return "permission denied, or not a KV folder";
    const reported = { ...folder, name: reportNameOf(folder.name) };
    const isKnown = read(reported) !== undefined;
    const whole = isKnown && listing === "all" ? [] : await secretsIn(services, tx, folder);
    if (listing === "filtered" && whole.length > FILTERED_MAX) return "the folder is too large for a filtered list";
    const unlisted: string[] = [];
    for (const name of listing === "all" ? [] : whole.map((each) => each.slice(folder.name.length))) {
      await context.pacer.step();
      if (secrets.readable(path + name) === undefined) unlisted.push(name);
    }
    if (!isKnown && unlisted.length === whole.length) return "the folder has no secrets";
    return () => store(reported, read(reported), { held: {}, ...(unlisted.length > 0 && { unlisted }) });
  }

  function store(secret: Consumed, before: ConsumerReport | undefined, holding: Holding): string | undefined {
    const textOf = ({ held, kept, unlisted }: Holding): string => JSON.stringify([held, kept, unlisted]);
    const { token, address, namesReads, reportedMs } = sender;
    const isSameSender = before?.token === token && before.address === address && before.namesReads === namesReads;
    const isRepeated = isSameSender && !before.stopped && textOf(before) === textOf(holding);
    if (isRepeated && reportedMs < before.reportedMs + REWRITE_MS) return undefined;
    try {
      write(secret, { ...sender, ...holding, ...(before?.passedOn && { passedOn: before.passedOn }) });
      return undefined;
    } catch (error) {
      if (error instanceof LogicalError) return error.message;
      throw error;
    }
  }

  /** Needs no right to read, so that a consumer that has lost it can still leave. */
  function release(path: string, { isPassedOn }: { readonly isPassedOn: boolean }): void {
    const folder = secrets.findFolder(path);
    const secret = folder ? { ...folder, name: reportNameOf(folder.name) } : secrets.find(path);
    const before = secret && read(secret);
    if (secret === undefined || before === undefined || before.stopped) return;
    // The clock of the audit trail tells the reads before the stop from those of a restart.
    const [logMs, wallMs] = [sender.reportedMs, Math.floor(services.dependencies.clock.wallMs())];
    const reportedMs = Math.min(wallMs + recordedLeadMs(logMs, wallMs), logMs + CLOCK_SKEW_MS);
    const passedOn = isPassedOn && { passedOn: { held: before.held, atMs: reportedMs } };
    write(secret, { ...before, ...passedOn, stopped: true, reportedMs });
  }

  return { hold, planFolder, release };
}

function secretsOf(list: JsonNode | undefined): readonly (Holding & { readonly path: string })[] {
  if (list === undefined) return [];
  if (list.kind !== "array") throw invalidField("secrets must be a list of objects");
  return list.elements().map((element) => {
    if (element.kind !== "object") throw invalidField("secrets must be a list of objects");
    const { fields } = objectFields(SECRET_FIELDS, element);
    const [version, time] = [fields.get("version"), fields.get("time")];
    const [username, digest] = [fields.get("username"), fields.get("digest")];
    const timeMs = time === undefined ? undefined : Date.parse(time);
    if (Number.isNaN(timeMs)) throw invalidField("time must be a time in RFC 3339");
    if (digest === undefined ? version === undefined || version < 1 : !/^[0-9a-f]{64}$/.test(digest)) {
      throw invalidField("each secret needs a version of 1 or more, or a digest of 64 hexadecimal digits");
    }
    const held = { version, timeMs, username: username && printable("username", username), digest };
    return { path: checkedPath(fields.get("path")), held, ...(fields.get("kept") && { kept: true }) };
  });
}
