/** `sys/consumer-reports`: a consumer says which versions it has delivered. */
import { tokenIdOf } from "@strongroom/audit";
import { enclosingOwner, inNamespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { namespacePrefix } from "@strongroom/core/request";
import {
  type ConsumerName,
  type ConsumerReport,
  checkPath,
  invalidField,
  type JsonNode,
  LogicalError,
  objectFields,
  REPORT_REFRESH_MS,
  REPORTS_VERSION,
  ReportPlace,
  refused,
  type SecretVersion,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { policyCheckOf } from "../policies/policy-body.ts";
import { CONSUMER_FIELDS, consumerNameOf, printable } from "./consumer-name.ts";
import { identityOf } from "./identity.ts";
import { type Consumed, currentVersionOf, secretReadAt } from "./reports.ts";

type Services = Pick<CoreServices, "clusterVersion" | "dependencies" | "mounts" | "namespaces" | "policies">;

const PATHS_MAX = 256;
/** These leave room for the segments that a report's row adds to the name of its secret. */
const PATH_BYTES_MAX = 4000;
const PATH_SEGMENTS_MAX = 64;
/** A report that repeats a younger one is not written. */
const REWRITE_MS = 60_000;

const SECRET_FIELDS = {
  path: { type: "string", description: "The path that was read, such as secret/data/app.", default: "" },
  version: { type: "int", description: "The version of a KV secret." },
  time: { type: "string", description: "The created_time of that version, or a role's last_vault_rotation." },
  username: { type: "string", description: "The user of a static role." },
  digest: { type: "string", description: "The SHA-256 of a value that has no version." },
} as const;

export function consumerReportsPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "consumer-reports",
    effect: "session",
    access: "authenticated",
    follows: "token",
    run: "transaction",
    reply: "envelope",
    fields: {
      ...CONSUMER_FIELDS,
      secrets: {
        type: "json",
        members: SECRET_FIELDS,
        description: "The secrets in use: objects with path, and version and time, or digest and username.",
      },
      released: { type: "string-slice", description: "The paths of secrets that the consumer no longer uses." },
    },
    operations: {
      update: {
        summary: "Report the versions that a consumer has delivered.",
        handler(context, fields) {
          if (services.clusterVersion.of(context.transaction) < REPORTS_VERSION) {
            throw refused(`reports need cluster version ${REPORTS_VERSION}: upgrade all members first`);
          }
          const [secrets, released] = [secretsOf(fields.get("secrets")), fields.get("released") ?? []];
          if (secrets.length + released.length > PATHS_MAX)
            throw invalidField(`a report has at most ${PATHS_MAX} paths`);
          const reporting = new Reporting(services, systems(), context, consumerNameOf(fields));
          for (const path of released) reporting.release(checked(path));
          const refusals = secrets.flatMap(({ path, held }) => {
            const error = reporting.hold(path, held);
            return error === undefined ? [] : { path, error };
          });
          // Each further report would spend one of the token's uses.
          const refreshSeconds = context.bearer.useLimited ? 0 : REPORT_REFRESH_MS / 1000;
          return { kind: "data", data: { refresh_seconds: refreshSeconds, refused: refusals } };
        },
      },
    },
    synopsis: "Takes the reports that sys/consumers shows.",
    description:
      "It needs no rule of its own: a token may report the secrets that it may read. Each path is refused alone. " +
      "The consumer repeats its report after refresh_seconds, unless that is 0.",
  });
}

class Reporting {
  readonly #services: Services;
  readonly #systems: readonly SystemBackend[];
  readonly #context: SystemContext;
  readonly #identity: string;
  readonly #sender: Omit<ConsumerReport, "held">;

  constructor(services: Services, systems: readonly SystemBackend[], context: SystemContext, consumer: ConsumerName) {
    const { token, request, nowMs } = context;
    const { key, name } = identityOf(token);
    const hmac = services.dependencies.audit.hash(token.accessor || fromUtf8(request.token ?? new Uint8Array(0)));
    this.#services = services;
    this.#systems = systems;
    this.#context = context;
    this.#identity = key;
    this.#sender = {
      ...consumer,
      identity: name,
      entityId: token.entityId,
      token: tokenIdOf(hmac) ?? "",
      address: request.remoteAddress,
      reportedMs: Math.floor(nowMs),
    };
  }

  /** Returns the reason for a refusal. A token learns nothing about a path that it may not read. */
  hold(path: string, held: SecretVersion): string | undefined {
    const { transaction: tx, nowMs } = this.#context;
    const secret = this.#find(path);
    if (secret === undefined || !this.#mayRead(path)) return "permission denied, or not a KV secret or static role";
    const before = this.#read(secret);
    // Without this, a client could fill the mount with rows under names of its choice.
    if (before === undefined && currentVersionOf(this.#services, tx, secret, nowMs) === undefined) {
      return "the secret does not exist";
    }
    const { token, address, reportedMs } = this.#sender;
    const isSameSender = before?.token === token && before.address === address;
    const isRepeated = isSameSender && !before.stopped && JSON.stringify(before.held) === JSON.stringify(held);
    if (isRepeated && reportedMs < before.reportedMs + REWRITE_MS) return undefined;
    const tokenSinceMs = isSameSender ? before.tokenSinceMs : before && reportedMs;
    try {
      this.#write(secret, { ...this.#sender, held, ...(tokenSinceMs !== undefined && { tokenSinceMs }) });
      return undefined;
    } catch (error) {
      if (error instanceof LogicalError) return error.message;
      throw error;
    }
  }

  /** Needs no right to read, so that a consumer that has lost it can still leave. */
  release(path: string): void {
    const secret = this.#find(path);
    const before = secret && this.#read(secret);
    if (secret === undefined || before === undefined || before.stopped) return;
    this.#write(secret, { ...before, stopped: true, reportedMs: this.#sender.reportedMs });
  }

  /** The request runs in the token's namespace, but its paths begin at the one that it names. */
  #fromRoot<T>(path: string, use: (path: string) => T): T {
    const { transaction: tx, request } = this.#context;
    return inNamespace(tx, ROOT_NAMESPACE, () => use(namespacePrefix(request) + path));
  }

  #find(path: string): Consumed | undefined {
    const { transaction: tx, token } = this.#context;
    const secret = this.#fromRoot(path, (whole) => secretReadAt(this.#services, tx, whole));
    return secret && enclosingOwner(secret.namespace, token) && secret;
  }

  #mayRead(path: string): boolean {
    const { transaction: tx, token } = this.#context;
    const { acl, asked } = this.#fromRoot(path, (whole) =>
      policyCheckOf(this.#services, this.#systems, tx, { token, path: whole }),
    );
    return acl.checkParameters({ ...asked, operation: "read" }, undefined).outcome === "allowed";
  }

  #read({ namespace, mount, name }: Consumed): ConsumerReport | undefined {
    const tx = this.#context.transaction;
    const place = ReportPlace.of(name, this.#identity, this.#sender);
    return inNamespace(tx, namespace, () => place.read(this.#services.mounts.storage(tx, mount)));
  }

  #write({ namespace, mount, name }: Consumed, report: ConsumerReport): void {
    const tx = this.#context.transaction;
    const place = ReportPlace.of(name, this.#identity, report);
    inNamespace(tx, namespace, () => place.write(this.#services.mounts.storage(tx, mount), report));
  }
}

function secretsOf(list: JsonNode | undefined): readonly { readonly path: string; readonly held: SecretVersion }[] {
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
    return { path: checked(fields.get("path")), held };
  });
}

function checked(path: string): string {
  checkPath(path);
  if (path !== "" && Buffer.byteLength(path) <= PATH_BYTES_MAX && path.split("/").length < PATH_SEGMENTS_MAX)
    return path;
  throw invalidField(`a path must have 1 to ${PATH_BYTES_MAX} bytes and fewer than ${PATH_SEGMENTS_MAX} segments`);
}
