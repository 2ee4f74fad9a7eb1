/** `sys/audit-search`: the requests that all members have recorded, in order of time. */

import {
  AUDITED_OPERATIONS,
  describeGap,
  EVERY_REQUEST,
  mergePages,
  parseSearchQuery,
  positionOf,
  type SearchQuery,
} from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, withWarnings } from "@strongroom/logical";
import { verdictOf } from "@strongroom/runtime";
import { readPath } from "@strongroom/runtime/typed-path";
import { readSnapshot } from "@strongroom/storage";
import { resolveClient } from "../access/resolve-client.ts";
import { type Review, type ReviewServices, reviewOf } from "../access/review.ts";
import { forClient, searchMembers, tenantOf } from "../access/search-members.ts";
import { trashPathsOf } from "../access/secret-names.ts";
import { recordedPaths, requireKnownWildcards } from "../access/typed-paths.ts";
import { requireAuditAccess, searchablePaths } from "./audit-access.ts";
import { followerReads } from "./follower-reads.ts";
import { KnownPaths } from "./known-paths.ts";
import { movedPaths, relatedPaths } from "./moved-paths.ts";
import { withNames } from "./name-people.ts";

type Context = Omit<SystemContext, "transaction">;

const LIMIT_MAX = 10_000;
const NAMING_MS = 10_000;
const CUT = { node: "", kind: "cut", message: "the period has more readers than one search can list" };
const TIME = "a duration before now such as 24h, a date, or a time in RFC 3339";

export function auditSearchPath(services: ReviewServices & Pick<CoreServices, "streams">): SystemPath {
  return defineSystemPath({
    pattern: "audit-search",
    access: "authenticated",
    checkedAs: "sys/audit-tail",
    run: "effect",
    fields: {
      path: {
        type: "string",
        meaning: "trimmed",
        description: "A secret, a folder or a path of the API, with all below it. + is one segment, and * the rest.",
        default: "",
      },
      client: { type: "string", description: "Any name of an entity, a login, a role or a token.", default: "" },
      address: { type: "comma-string-slice", description: "Source addresses and networks." },
      operations: { type: "comma-string-slice", description: `Some of ${AUDITED_OPERATIONS.join(", ")}.` },
      request_id: { type: "string", description: "The id of a request.", default: "" },
      errors: { type: "bool", description: "List only requests that failed or were denied.", default: false },
      readers: {
        type: "bool",
        description:
          "List only the last read of each path by each token and address that returned a value. If there are more " +
          'than "limit", a gap of the kind "cut" says so: divide the period.',
        default: false,
      },
      who_knows: {
        type: "bool",
        description:
          "List the requests by which a client may know a value of the secret: its reads and the writes of its values, also " +
          "those of the secrets that copies and promotions relate to it.",
        default: false,
      },
      since: { type: "string", description: `The start of the period: ${TIME}.`, default: "" },
      until: { type: "string", description: `The end of the period: ${TIME}.`, default: "" },
      limit: { type: "int", description: `The size of the page, at most ${LIMIT_MAX}.`, default: 1000 },
      after: { type: "string", description: 'The "next" of the previous page.', default: "" },
    },
    operations: {
      read: {
        summary: "Search the audit records of the whole cluster.",
        handler: async (context, fields) => {
          const authorize = requireAuditAccess(services, context, fields.schemas);
          const limit = fields.get("limit");
          if (limit < 1 || limit > LIMIT_MAX) throw invalid(`"limit" must be between 1 and ${LIMIT_MAX}`);
          const isOfReaders = fields.get("readers");
          if (isOfReaders && (fields.get("after") !== "" || fields.get("errors") || fields.get("operations")?.length))
            throw invalid('"readers" cannot be combined with "after", "errors" or "operations"');
          const withWrites = fields.get("who_knows");
          if (withWrites && (fields.get("errors") || fields.get("operations")?.length))
            throw invalid('"who_knows" cannot be combined with "errors" or "operations"');
          const given = {
            path: fields.get("path"),
            client: fields.get("client"),
            addresses: fields.get("address") ?? [],
            ...(withWrites && { withWrites }),
            operations: isOfReaders || withWrites ? ["read"] : (fields.get("operations") ?? []),
            ...(isOfReaders && { only: "readers" as const }),
            requestId: fields.get("request_id"),
            errors: fields.get("errors"),
            since: fields.get("since"),
            until: fields.get("until"),
            after: fields.get("after"),
            limit,
            tenant: tenantOf(services, context.namespace),
          };
          const data = await search(services, context, given, searchablePaths(services, context, fields.schemas));
          // The token may have been revoked during a long search.
          authorize();
          const unknown = `no entity, login, role, token or searched record has the name ${JSON.stringify(given.client)}`;
          return withWarnings({ kind: "data", data }, data.client_kind === "unknown" ? [unknown] : []);
        },
      },
    },
    synopsis: "The requests that the cluster has recorded.",
    description:
      "It needs no rule of its own, but read and sudo on sys/audit-tail. In a namespace it finds only the requests to that " +
      'namespace and those below it. The read of a follower is listed under its source, with "via". ' +
      'A request for an earlier path of a secret, or a read of a copy, is listed under the present path, with "recorded_path". ' +
      'Without a match, "searched" has the paths of the API that "path" stands for. An application has "maker" in place of "person". ' +
      '"related" names the moves and copies of a single secret. "verdict" answers whether the ' +
      'list is complete, and "gaps" names the members that did not answer or have left, and the periods that have expired.',
  });
}

async function search(
  services: ReviewServices,
  context: Context,
  given: SearchQuery,
  maySearch: (path: string) => boolean,
) {
  const { namespace } = context;
  const nowMs = services.dependencies.clock.wallMs();
  const parsed = parseSearchQuery(given, nowMs);
  const { asked, values } = await reviewed(services, context, async (review) =>
    atAllPaths(review, namespace, parsed, maySearch),
  );
  const client =
    asked.client === ""
      ? undefined
      : await reviewed(services, context, (review) => resolveClient(review, namespace, asked.client));
  const { query, gaps: untraced } = client ? await forClient(services, asked, client) : { query: asked, gaps: [] };
  const { otherNames, gaps: unmoved } = await reviewed(services, context, (review) =>
    movedPaths(review, namespace, query, values),
  );
  const followed = { ...query, otherNames };
  const followers = await reviewed(services, context, (review) => followerReads(review, namespace, followed, values));
  const pages = await searchMembers(services, { ...followed, alsoRead: followers.alsoRead });
  const { requests, more, ...page } = mergePages(pages, query.limit);
  // The last reads are known only once the whole period is read, so no later page could continue them.
  const isCut = more && query.only === "readers";
  const unseen = [
    ...new Map(page.gaps.map((gap) => [describeGap(gap), gap])).values(),
    ...untraced,
    ...unmoved,
    ...followers.gaps,
  ];
  const verdict = verdictOf({ against: isCut ? [CUT.message] : [], doubts: unseen.map(describeGap) });
  const kind =
    client?.kind === "unknown" && (requests.length > 0 || (await isRecorded(services, query)))
      ? "recorded"
      : client?.kind;
  const last = more && !isCut ? requests.at(-1) : undefined;
  const { named, related } = await reviewed(services, context, async (review) => {
    const known = new KnownPaths(review, namespace, query, maySearch);
    const shown = await known.requests(requests, followers);
    return {
      named: await withNames(review, namespace, shown),
      related: await known.related(await relatedPaths(review, namespace, query)),
    };
  });
  return {
    requests: named.map((found) => ({ ...found })),
    ...(named.length === 0 && query.path !== "" && { searched: values }),
    ...(related.length > 0 && { related }),
    ...(kind && { client_kind: kind }),
    next: last === undefined ? "" : positionOf(last),
    until: query.until === "" ? new Date(nowMs).toISOString() : query.until,
    complete: verdict.answer === "yes",
    gaps: [...unseen, ...(isCut ? [CUT] : [])].map((gap) => ({ ...gap })),
    verdict,
  };
}

/** A rule that limits the token to one path does not open the folder of that name. */
function atAllPaths(
  review: Review,
  namespace: Context["namespace"],
  query: SearchQuery,
  maySearch: (path: string) => boolean,
): { readonly asked: SearchQuery; readonly values: readonly string[] } {
  if (query.path.split("/").includes("+")) requireKnownWildcards(review.tx, "+");
  const covers = readPath(query.path).covers.filter((each, index) => index === 0 || maySearch(each));
  const isOfReads = query.operations.join() === "read";
  const { values, others } = recordedPaths(review, namespace, covers, { isOneRoute: isOfReads });
  const inTrash = isOfReads ? [] : values.flatMap((each) => trashPathsOf(review, namespace, each));
  const [path = "", ...alsoAt] = [...values, ...others, ...inTrash];
  return { asked: { ...query, path, ...(alsoAt.length > 0 && { alsoAt }) }, values };
}

/** True if any record has the client's name, whatever the other conditions of the query. */
async function isRecorded(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  { client, names, tenant }: SearchQuery,
): Promise<boolean> {
  const pages = await searchMembers(services, { ...EVERY_REQUEST, client, names, tenant });
  return pages.some(({ requests }) => requests.length > 0);
}

/** Holds a state only while `read` runs. The search before it may have used up the request's time, so it gets its own. */
async function reviewed<T>(
  services: ReviewServices,
  context: Context,
  read: (review: Review) => Promise<T>,
): Promise<T> {
  const { store, clock } = services.dependencies;
  const { account, request, nowMs } = context;
  const deadlineMs = Math.max(request.deadlineMs, clock.monotonicMs() + NAMING_MS);
  const pacer = services.budgets.pacer(account, { deadlineMs, signal: request.signal });
  using snapshot = store.localSnapshot();
  return await readSnapshot(snapshot, (transaction) => read(reviewOf(services, { transaction, nowMs })), pacer);
}
