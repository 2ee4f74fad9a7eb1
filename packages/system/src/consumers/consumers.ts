/** `sys/consumers/<mount>/<name>`: the consumers of a secret or a folder, and the version that each has delivered. */
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import {
  formatTimestamp,
  isSameVersion,
  type JsonValue,
  REPORTS_VERSION,
  refused,
  type SecretVersion,
  withWarnings,
} from "@strongroom/logical";
import { followersOf } from "../followers.ts";
import { policyCheckOf } from "../policies/policy-body.ts";
import { type Consumed, consumedAt, covers, currentVersionOf, type FoundReport, visitReports } from "./reports.ts";

type Services = Pick<
  CoreServices,
  "budgets" | "clusterVersion" | "dependencies" | "mounts" | "namespaces" | "policies"
>;

/** In the order of the response. A silent consumer counts as current if its last report was. */
const STATES = ["outdated", "silent", "current", "stopped"] as const;
type State = (typeof STATES)[number];

/** The secret of a report. `lags` is true for a follower that lacks a change of its source. */
type Visited = Consumed & { readonly lags: (() => Promise<boolean>) | undefined };

const ITEMS_MAX = 20_000;
const FORGOTTEN_MAX = 256;

export function consumersPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  /**
   * Visits the reports on the secrets and on their followers. It leaves out the secrets for which the token could not make
   * the same request, and returns false if there are any.
   */
  const visit = async (
    context: SystemContext,
    path: string,
    each: (found: FoundReport, of: Visited) => Promise<void> | void,
  ) => {
    const { transaction: tx, token, nowMs, request } = context;
    if (services.clusterVersion.of(tx) < REPORTS_VERSION) {
      throw refused(`consumers report from cluster version ${REPORTS_VERSION} on: upgrade all members first`);
    }
    const asked = consumedAt(services, tx, path.slice(context.followedPrefix.length), nowMs);
    const operation = request.operation === "delete" ? "delete" : "read";
    const allowed = new Map<string, boolean>();
    const isAllowed = (secret: string): boolean => {
      const check = policyCheckOf(services, systems(), tx, { token, path: `sys/consumers/${secret}` });
      return check.acl.checkParameters({ ...check.asked, operation }, request.query).outcome === "allowed";
    };
    const review = { tx, nowMs, pacer: context.pacer };
    const followers = await followersOf(services, review, { ...asked, covers: (name) => covers(asked, name) });
    const lags = new Map(
      followers.map((one) => [one.mount.info.path + one.name, async () => !(await one.isCurrent())]),
    );
    const outside = followers.filter(
      ({ mount, name }) => mount.info.uuid !== asked.mount.info.uuid || !covers(asked, name),
    );
    for (const consumed of [asked, ...outside.map(({ mount, name }) => ({ ...asked, mount, name, isSecret: true }))]) {
      await review.pacer.step();
      await visitReports(services, review, consumed, async (found) => {
        const secret = consumed.mount.info.path + found.place.name;
        if (!allowed.has(secret)) allowed.set(secret, isAllowed(secret));
        if (allowed.get(secret)) await each(found, { ...consumed, name: found.place.name, lags: lags.get(secret) });
      });
    }
    return ![...allowed.values()].includes(false);
  };
  return defineSystemPath({
    pattern: "consumers/*path",
    effect: "setting",
    access: "policy",
    follows: "path",
    run: "transaction",
    reply: "envelope",
    omitsAuditedData: true,
    fields: {
      path: { type: "string", description: "A mount with a secret, folder or static role, such as secret/app." },
      limit: { type: "int", description: "The most current consumers to list, and stopped ones.", default: ITEMS_MAX },
      consumer: { type: "string", description: "The consumer to forget: HOST or HOST/INSTANCE.", default: "" },
    },
    operations: {
      read: {
        summary: "List the consumers and their versions.",
        async handler(context, fields) {
          const { transaction: tx, nowMs, followedPrefix } = context;
          const currents = new Map<string, SecretVersion | undefined>();
          const limit = Math.min(fields.get("limit"), ITEMS_MAX);
          const limitOf = (state: State): number => (state === "current" || state === "stopped" ? limit : ITEMS_MAX);
          const counts = { outdated: 0, silent: 0, current: 0, stopped: 0 };
          const listed = new Map<State, JsonValue[]>(STATES.map((state) => [state, []]));
          const isComplete = await visit(context, fields.get("path") ?? "", async (found, consumed) => {
            const secret = consumed.mount.info.path + consumed.name;
            // The current version of a follower that lags is yet to be written.
            if (!currents.has(secret))
              currents.set(
                secret,
                (await consumed.lags?.()) ? undefined : currentVersionOf(services, tx, consumed, nowMs),
              );
            const current = currents.get(secret);
            const state = stateOf(found, current);
            if (++counts[state] > limitOf(state)) return;
            listed.get(state)?.push(itemOf(found, followedPrefix + consumed.mount.info.path, state, current));
          });
          const items = [...listed.values()].flat();
          const isCut =
            items.length > ITEMS_MAX ||
            STATES.some((state) => limitOf(state) === ITEMS_MAX && counts[state] > ITEMS_MAX);
          const data = { consumers: items.slice(0, ITEMS_MAX), counts, complete: isComplete };
          return withWarnings({ kind: "data", data }, [
            ...(isCut ? [`At most ${ITEMS_MAX} consumers are listed; the counts include all.`] : []),
            ...(isComplete
              ? []
              : ["The token may not see the consumers of some secrets in the folder, or of some followers."]),
          ]);
        },
      },
      delete: {
        summary: "Forget a consumer that is gone.",
        async handler(context, fields) {
          const name = fields.get("consumer");
          if (name === "") throw refused("name the consumer to forget: HOST or HOST/INSTANCE");
          const found: (Pick<FoundReport, "place"> & Pick<Consumed, "mount">)[] = [];
          await visit(context, fields.get("path") ?? "", (each, { mount }) => {
            const { host, instance } = each.report;
            if (each.state !== "stopped" && (name === host || name === `${host}/${instance}`))
              found.push({ place: each.place, mount });
          });
          // The listing of followers only finds candidates. Each report is read again, and so guarded, before it is written.
          services.dependencies.barrier.answeredList(context.transaction);
          for (const { place, mount } of found.slice(0, FORGOTTEN_MAX)) {
            const storage = services.mounts.storage(context.transaction, mount);
            const report = place.read(storage);
            if (report) place.write(storage, { ...report, stopped: true, reportedMs: Math.floor(context.nowMs) });
          }
          const forgotten = Math.min(found.length, FORGOTTEN_MAX);
          return { kind: "data", data: { forgotten, remaining: found.length - forgotten } };
        },
      },
    },
    synopsis: "The consumers of a secret, and the version that each has delivered.",
    description:
      "A consumer is current, outdated, silent if it had an old version and has stopped reporting, or stopped. " +
      "The consumers of its followers are included. Clients that only read are not listed: sys/unreported-readers finds them.",
  });
}

function stateOf({ report, state }: FoundReport, current: SecretVersion | undefined): State {
  if (state === "stopped") return state;
  if (isSameVersion(report.held, current)) return "current";
  return state === "silent" ? state : "outdated";
}

function itemOf(
  { place, report, state }: FoundReport,
  mount: string,
  shown: State,
  current?: SecretVersion,
): JsonValue {
  // A value without a version has a time only while it is the current one.
  const held = isSameVersion(report.held, current) ? current : report.held;
  return {
    path: mount + place.name,
    host: report.host,
    instance: report.instance,
    identity: report.identity,
    entity_id: report.entityId,
    address: report.address,
    state: shown,
    version: versionOf(held),
    current_version: versionOf(current),
    last_report: formatTimestamp(report.reportedMs),
    expired: state === "silent",
  };
}

/** The number of a KV version, or the user and the time of another value. */
function versionOf({ version, username, timeMs = 0 }: SecretVersion = {}): string {
  if (version !== undefined) return String(version);
  return [username ?? "", timeMs > 0 ? formatTimestamp(timeMs - (timeMs % 1000)) : ""].join(" ").trim();
}
