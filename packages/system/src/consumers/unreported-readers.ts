/** `sys/unreported-readers`: the clients that have read a secret, and have not reported it. */
import { EVERY_REQUEST, type FoundRequest, parseSearchQuery, type SearchGap } from "@strongroom/audit";
import { enterNamespace } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type ConsumerReport, refused } from "@strongroom/logical";
import { readSnapshot } from "@strongroom/storage";
import { requireAuditAccess } from "../audit/audit-access.ts";
import { searchMembers, tenantOf } from "../audit/search-members.ts";
import { followersOf } from "../followers.ts";
import { pathOf } from "../policies/policy-body.ts";
import { type Consumed, consumedAt, covers, isOpen, visitReports } from "./reports.ts";

type Services = Pick<CoreServices, "budgets" | "dependencies" | "mounts" | "namespaces" | "streams">;
type Context = Omit<SystemContext, "transaction">;

const READS_MAX = 50_000;
const READERS_MAX = 1000;
/** Audit records have the time of a node's clock, and reports the log time. */
const CLOCK_SKEW_MS = 2000;

export function unreportedReadersPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "unreported-readers",
    access: "authenticated",
    checkedAs: "sys/audit-tail",
    run: "effect",
    reply: "envelope",
    fields: {
      path: { type: "string", description: "A mount with a secret, folder or static role, such as secret/app." },
      since: { type: "string", description: "A duration before now, a date, or a time in RFC 3339.", default: "24h" },
    },
    operations: {
      read: {
        summary: "List the recent readers that do not report.",
        async handler(context, fields) {
          const authorize = requireAuditAccess(services, context, fields.schemas);
          const { namespace } = context;
          const asked = { ...EVERY_REQUEST, since: fields.get("since"), tenant: tenantOf(services, namespace) };
          const query = parseSearchQuery(asked, services.dependencies.clock.wallMs());
          const { consumed, followers, reporters } = await reportersOf(
            services,
            context,
            pathOf(fields.get("path") ?? ""),
          );
          const place = consumed.namespace.path.slice(namespace.path.length);
          const mount = place + consumed.mount.info.path;
          const prefix = mount + consumed.dataPrefix;
          const pattern = prefix + consumed.name + (consumed.isSecret ? "" : "*");
          const search = { ...query, path: pattern, operations: ["read"], only: "readers", limit: READS_MAX } as const;
          const alsoRead = followers.size === 0 ? undefined : [...followers.keys()].map((path) => place + path);
          const pages = await searchMembers(services, { ...search, alsoRead });
          // The token may have been revoked during a long search.
          authorize();
          const readers = new Map<string, FoundRequest & { readonly secret: string }>();
          for (const read of pages.flatMap(({ requests }) => requests).sort((a, b) => (a.time < b.time ? 1 : -1))) {
            const name = read.path.slice(prefix.length);
            const hasValue = read.error === "" && read.result !== "not found";
            const isAsked = read.path.startsWith(prefix) && covers(consumed, name);
            const secret = isAsked ? consumed.mount.info.path + name : followers.get(read.path.slice(place.length));
            if (!hasValue || secret === undefined || reporters.include(secret, read)) continue;
            const key = JSON.stringify([secret, read.client, read.entity_id || read.token, read.address]);
            if (!readers.has(key)) readers.set(key, { ...read, secret });
          }
          const isCut = readers.size > READERS_MAX || pages.some(({ more }) => more);
          const cut: SearchGap = {
            node: "",
            kind: "failed",
            message: "there are more readers than one search can list",
          };
          const gaps = [...pages.flatMap((page) => page.gaps), ...(isCut ? [cut] : [])].map((gap) => ({ ...gap }));
          const items = [...readers.values()].slice(0, READERS_MAX).map((read) => {
            const { client, entity_id, role, token, address, version, time } = read;
            return { path: place + read.secret, client, entity_id, role, token, address, version, last_read: time };
          });
          return { kind: "data", data: { readers: items, since: query.since, complete: gaps.length === 0, gaps } };
        },
      },
    },
    synopsis: "The readers of a secret and of its followers that sys/consumers cannot vouch for.",
    description: "It needs no rule of its own, but read and sudo on sys/audit-tail. The latest reader comes first.",
  });
}

/** Tells whether a recorded read was that of a consumer that reports the secret. */
class Reporters {
  /** The time up to which the reads of a token, or of an entity with any token, are those of a consumer. */
  readonly #untilMs = new Map<string, number>();

  add(name: string, { token, entityId, address, stopped, reportedMs, tokenSinceMs }: ConsumerReport): void {
    this.#extend(`token ${token} ${address} ${name}`, stopped ? reportedMs + CLOCK_SKEW_MS : Number.POSITIVE_INFINITY);
    // A report names only the newest of the consumer's tokens.
    if (tokenSinceMs !== undefined && entityId !== "")
      this.#extend(`entity ${entityId} ${address} ${name}`, tokenSinceMs);
  }

  include(name: string, { token, entity_id: entityId, address, time }: FoundRequest): boolean {
    const keys = [`token ${token} ${address} ${name}`, `entity ${entityId} ${address} ${name}`];
    return keys.some((key) => Date.parse(time) <= (this.#untilMs.get(key) ?? Number.NEGATIVE_INFINITY));
  }

  #extend(key: string, untilMs: number): void {
    this.#untilMs.set(key, Math.max(untilMs, this.#untilMs.get(key) ?? untilMs));
  }
}

interface Reported {
  readonly consumed: Consumed;
  /** The paths of its followers as in commands, by those that read them. */
  readonly followers: ReadonlyMap<string, string>;
  readonly reporters: Reporters;
}

async function reportersOf(services: Services, context: Context, given: string): Promise<Reported> {
  const { nowMs, request, pacer } = context;
  const snapshot = await services.dependencies.store.linearizableSnapshot(request);
  try {
    return await readSnapshot(
      snapshot,
      async (tx) => {
        const { namespace, path } = services.namespaces.tree(tx, "read").resolve(context.namespace, given);
        if (!isOpen(namespace)) throw refused(`the namespace ${namespace.path} is sealed, locked or being deleted`);
        enterNamespace(tx, namespace);
        const [consumed, reporters] = [consumedAt(services, tx, path, nowMs), new Reporters()];
        const review = { tx, nowMs, pacer };
        const found = await followersOf(services, review, { ...consumed, covers: (name) => covers(consumed, name) });
        const all = found.map(({ mount, name }) => ({ ...consumed, mount, name, isSecret: true }));
        for (const each of [consumed, ...all]) {
          await pacer.step();
          await visitReports(services, review, each, ({ place, report }) =>
            reporters.add(each.mount.info.path + place.name, report),
          );
        }
        const paths = all.map(
          ({ mount: { info }, dataPrefix, name }) => [info.path + dataPrefix + name, info.path + name] as const,
        );
        return { consumed, followers: new Map(paths), reporters };
      },
      pacer,
    );
  } finally {
    snapshot.release();
  }
}
