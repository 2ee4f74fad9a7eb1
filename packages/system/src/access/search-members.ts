/** Searches the audit records of all members, of which some may run the previous release. */
import {
  EVERY_REQUEST,
  type FoundRequest,
  mergePages,
  type SearchGap,
  type SearchPage,
  type SearchQuery,
} from "@strongroom/audit";
import { type Namespace, outermost } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Client } from "./client.ts";
import { departedMembers } from "./departed-members.ts";
import { visibleNamespaces } from "./visible-namespaces.ts";

const UNNAMED = { token: "", parent: "", role: "", created: "" };
/** The tokens without a lineage that a search follows, and their generations. */
const UNTRACED_MAX = 1000;
const GENERATIONS_MAX = 4;

export function tenantOf(
  { namespaces }: Pick<CoreServices, "namespaces">,
  namespace: Namespace,
): SearchQuery["tenant"] {
  const ids = visibleNamespaces(namespaces, namespace)();
  return ids && { path: namespace.path, ids, outermostId: outermost(namespace).id };
}

/** Returns a page of each member, and one with the gaps that former members leave. */
export async function searchMembers(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  query: SearchQuery,
): Promise<SearchPage[]> {
  const members = await services.dependencies.auditMembers();
  const departed = { requests: [], more: false, gaps: await departedMembers(services, members, query.since) };
  const pages = await Promise.all(
    members.map(async (member) => {
      let page = await atEachPath((each) => member.search(each), query);
      if (query.alsoRead !== undefined && !page.hasAlsoRead && page.gaps.length === 0) {
        const message = "it runs an older release, which does not find the reads of a secret's followers";
        page = { ...page, gaps: [{ node: member.name, kind: "old_release", message }] };
      }
      if (page.namesTokens) return page;
      const complete = (found: FoundRequest): FoundRequest => ({
        ...found,
        ...UNNAMED,
        person: found.client,
        person_id: found.entity_id,
      });
      const message = "it runs an older release, which finds a client only by its entity or display name";
      const gaps: SearchGap[] = query.names === undefined ? [] : [{ node: member.name, kind: "old_release", message }];
      return { ...page, requests: page.requests.map(complete), gaps: [...page.gaps, ...gaps] };
    }),
  );
  return [...pages, departed];
}

/** A member of release 0.5.0 takes one path at a time. */
async function atEachPath(
  search: (query: SearchQuery) => Promise<SearchPage>,
  query: SearchQuery,
): Promise<SearchPage> {
  let page = await search(query);
  for (const path of page.hasAlsoAt ? [] : new Set(query.alsoAt)) {
    if (page.gaps.some(({ kind }) => ["unreachable", "sealed", "failed"].includes(kind))) break;
    page = { ...page, ...mergePages([page, await search({ ...query, path, alsoRead: undefined })], query.limit) };
  }
  return page;
}

/**
 * Narrows a query to a client. A token from before cluster version 9 has no lineage, so this looks for the records of its
 * creation in the query's period, and adds it to the client's names.
 */
export async function forClient(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  asked: SearchQuery,
  client: Client,
): Promise<{ readonly query: SearchQuery; readonly gaps: readonly SearchGap[] }> {
  const { since, until, tenant } = asked;
  const tokens = new Set(client.names.tokens);
  const own = () => ({
    client: client.names.displayNames[0] ?? client.name,
    names: { ...client.names, tokens: [...tokens] },
  });
  const narrowed = (message?: string) => ({
    query: { ...asked, ...own() },
    gaps: message === undefined ? [] : [{ node: "", kind: "untraced" as const, message }],
  });
  const follow = async (conditions: Partial<SearchQuery>): Promise<boolean> => {
    const query = {
      ...EVERY_REQUEST,
      since,
      until,
      tenant,
      only: "untraced",
      limit: UNTRACED_MAX,
      ...conditions,
    } as const;
    const pages = await searchMembers(services, query);
    for (const { created } of pages.flatMap(({ requests }) => requests)) if (created !== "") tokens.add(created);
    return pages.every(({ more, gaps }) => !more && gaps.every(({ kind }) => kind !== "failed"));
  };
  if (client.kind === "role" && client.names.roles.length === 0)
    return narrowed(`no token records whether its policies come from ${client.path}; search for a user`);
  const [, tokenRole] = /^auth\/token\/roles\/(.+)$/.exec(client.kind === "role" ? client.path : "") ?? [];
  const place = client.namespace.path.slice(tenant?.path.length);
  let isComplete = tokenRole === undefined || (await follow({ path: `${place}auth/token/create/${tokenRole}` }));
  for (let generation = 0; isComplete && generation < GENERATIONS_MAX; generation++) {
    const known = tokens.size;
    isComplete = await follow({ path: "*auth/token/create*", ...own() });
    if (isComplete && tokens.size === known) return narrowed();
  }
  return narrowed("not all tokens that the client created under an earlier release could be followed");
}
