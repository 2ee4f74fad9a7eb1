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
  refused,
  type SecretVersion,
  withWarnings,
} from "@strongroom/logical";
import { policyCheckOf } from "../access/policy-body.ts";
import { FIRST_PROCESS } from "./consumer-name.ts";
import { type Asked, forget } from "./forget.ts";
import { countReaders } from "./readers.ts";
import { consumedAt, covers } from "./reports.ts";
import { type ConsumerState, type Holder, type Survey, type SurveyServices, survey } from "./survey.ts";
import { consumerVerdict } from "./verdict.ts";

type Services = SurveyServices & Pick<CoreServices, "policies">;

/** The states of consumers, in the order in which the response lists them. */
const STATES: readonly ConsumerState[] = ["outdated", "silent", "current", "stopped"];
const ITEMS_MAX = 20_000;

export function consumersPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  const askedBy = (context: SystemContext, path = ""): Asked => {
    const { transaction: tx, token, nowMs, request, pacer } = context;
    const operation = request.operation === "delete" ? "delete" : "read";
    const allowed = new Map<string, boolean>();
    const isAllowed = (secret: string): boolean =>
      allowed.getOrInsertComputed(secret, () => {
        const check = policyCheckOf(services, systems(), tx, { token, path: `sys/consumers/${secret}` });
        const { outcome } = check.acl.checkParameters({ ...check.asked, operation }, request.query);
        return outcome === "allowed";
      });
    const asked = consumedAt(services, tx, path.slice(context.followedPrefix.length), nowMs);
    return { moment: { tx, nowMs, pacer }, asked, isAllowed };
  };
  return defineSystemPath({
    pattern: "consumers/*path",
    withoutTrash: "A consumer that still runs is listed again after its next report.",
    effect: "setting",
    access: "policy",
    follows: "path",
    omitsAuditedData: true,
    fields: {
      path: { type: "string", description: "A mount with a secret, folder or static role, such as secret/app." },
      limit: { type: "int", description: "The most current consumers to list, and stopped ones.", default: ITEMS_MAX },
      since: {
        type: "string",
        description: "Search for readers since then, such as 24h. Empty: no search.",
        default: "",
      },
      accept_readers: {
        type: "bool",
        description: "Leave readers that do not report, and gaps in the search for them, out of the verdict.",
        default: false,
      },
      consumer: {
        type: "string",
        description:
          "The consumer to forget: HOST, HOST/INSTANCE or HOST/INSTANCE#PROCESS. With since, also the role or the token ID of a reader.",
        default: "",
      },
      silent: { type: "bool", description: "Forget only consumers that have stopped reporting.", default: false },
    },
    operations: {
      read: {
        summary: "List the consumers and their versions.",
        async handler(context, fields) {
          const question = askedBy(context, fields.get("path"));
          const { moment, asked, isAllowed } = question;
          const all = await survey(services, moment, asked, fields.get("since"));
          const { found, isPartial } = await withinRights(question, all);
          const shown = found.holders
            .filter(({ path }) => isAllowed(path))
            .map((each) => (each.formerPath && !isAllowed(each.formerPath) ? { ...each, formerPath: "" } : each));
          const { items, counts, isCut } = await listed(context, shown, fields.get("limit"));
          const isLive = ({ shown: state }: Holder): boolean => state !== "stopped";
          const verdict = consumerVerdict(found, {
            acceptsReaders: fields.get("accept_readers"),
            shows: isAllowed,
            doubts: [
              ...(isPartial ? ["the token may not ask about some secrets in the folder"] : []),
              ...(found.holders.some(isLive) || hasReviewedReader(found) ? [] : ["no consumer reports the secret"]),
            ],
          });
          const isComplete = !isPartial && shown.length === found.holders.length;
          const hidden = found.holders.filter(isLive).length - shown.filter(isLive).length;
          const data = { consumers: items, counts, complete: isComplete, hidden, readers: readersOf(found), verdict };
          return withWarnings({ kind: "data", data }, [
            ...(isCut ? [`At most ${ITEMS_MAX} consumers are listed; the counts include all.`] : []),
            ...(isComplete
              ? []
              : ["The token may not see the consumers of some secrets in the folder, or of some followers."]),
          ]);
        },
      },
      delete: {
        summary: "Forget a consumer or a reader that is gone.",
        async handler(context, fields) {
          const [name, isSilent] = [fields.get("consumer"), fields.get("silent")];
          if (name === "" && !isSilent) throw refused("name the consumer to forget: HOST or HOST/INSTANCE");
          const meant = { name, isSilent, since: fields.get("since") };
          return { kind: "data", data: await forget(services, askedBy(context, fields.get("path")), meant) };
        },
      },
    },
    synopsis: "The consumers of a secret, and the version that each has delivered.",
    description:
      "A consumer is current, outdated, silent if it had an old version and has stopped reporting, or stopped. " +
      "Its gap is lacks if it reports the folder but not this secret, and keeps if it has a value that was removed. " +
      "The consumers of its followers are included. So are those that report a path from before a move, which is former_path; " +
      "that is empty if the token may not ask about it. " +
      "The verdict says whether every holder has the current version. It also counts the clients that only read, which " +
      "sys/unreported-readers names. A read returns consumers, their counts by state, the counts of readers, and " +
      "verdict with answer (yes, no or unknown) and reasons. Without since or accept_readers, the answer is never yes. " +
      "A deletion returns forgotten and remaining; repeat it until none remain. " +
      "With since, it also returns the counts of the old_readers that it has forgotten, and of the current_readers of that name.",
  });
}

/**
 * Leaves out the secrets of a folder that the token may not ask about. Followers stay: they have the value that the token
 * asks about, so the verdict counts their holders, without names.
 */
async function withinRights(
  { moment, asked, isAllowed }: Asked,
  { holders, lagging, search }: Survey,
): Promise<{ readonly found: Survey; readonly isPartial: boolean }> {
  const mount = asked.mount.info.path;
  const withheld = new Set<string>();
  const readPaths = search?.readers.map(({ path }) => path) ?? [];
  for (const path of new Set([...holders.map((holder) => holder.path), ...lagging, ...readPaths])) {
    await moment.pacer.step();
    if (!isAllowed(path) && path.startsWith(mount) && covers(asked, path.slice(mount.length))) withheld.add(path);
  }
  const found = {
    holders: holders.filter(({ path }) => !withheld.has(path)),
    lagging: lagging.filter((path) => !withheld.has(path)),
    search: search && { ...search, readers: search.readers.filter(({ path }) => !withheld.has(path)) },
  };
  return { found, isPartial: withheld.size > 0 };
}

/** `limit` applies to the current consumers and to the stopped ones, unless they have a turn. */
async function listed(
  { pacer, followedPrefix }: SystemContext,
  holders: readonly Holder[],
  limit: number,
): Promise<{ readonly items: JsonValue[]; readonly counts: Record<ConsumerState, number>; readonly isCut: boolean }> {
  const counts = { outdated: 0, silent: 0, current: 0, stopped: 0 };
  const byState = Map.groupBy(holders, ({ shown }) => shown);
  const items: JsonValue[] = [];
  let isCut = false;
  for (const state of STATES) {
    for (const holder of byState.get(state) ?? []) {
      const isLimited = (state === "current" || state === "stopped") && holder.turn === undefined;
      if (++counts[state] > limit && isLimited && limit < ITEMS_MAX) continue;
      isCut ||= items.length === ITEMS_MAX;
      if (!isCut) items.push(itemOf(holder, followedPrefix));
      await pacer.step();
    }
  }
  return { items, counts, isCut };
}

/**
 * Where no consumer reports, a reader of the current version may be only the operator, while the programs have read before the
 * period of the search. So it stands in for a consumer only after the operator has named the restarted readers.
 */
function hasReviewedReader({ search }: Survey): boolean {
  return search?.readers.some(({ path, state }) => state === "current" && search.reviewed.has(path)) === true;
}

function readersOf({ search }: Survey): JsonValue {
  if (search === undefined) return null;
  const { since, readers, gaps } = search;
  const { old, unattributed, current } = countReaders(readers);
  return { since, old: old + unattributed, current, gaps: [...new Set(gaps.map(({ kind }) => kind))] };
}

function itemOf({ path, formerPath, report, state, shown, gap, current, turn }: Holder, prefix: string): JsonValue {
  // A value without a version has a time only while it is the current one.
  const held = isSameVersion(report.held, current) ? current : report.held;
  return {
    path: prefix + path,
    ...(formerPath !== undefined && { former_path: formerPath && prefix + formerPath }),
    host: report.host,
    instance: report.instance,
    process: report.process ?? FIRST_PROCESS,
    identity: report.identity,
    entity_id: report.entityId,
    address: report.address,
    state: shown,
    ...(gap !== undefined && { gap }),
    turn: turn ?? "",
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
