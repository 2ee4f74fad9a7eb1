/** Searches the audit records of all members, and in the archive those of the nodes that cannot give them. */
import { EVERY_REQUEST, type SearchGap, type SearchPage, type SearchQuery } from "@strongroom/audit";
import { type Namespace, outermost } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { absentRecords, type PresentNode } from "./absent-records.ts";
import { archivePages, withoutRepeats } from "./archive-pages.ts";
import type { Client } from "./client.ts";
import { visibleNamespaces } from "./visible-namespaces.ts";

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

/** Returns a page of each member that answers and of each archived series of the others, and one with the gaps that remain. */
export async function searchMembers(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  query: SearchQuery,
): Promise<SearchPage[]> {
  const members = await services.dependencies.auditMembers();
  const answers = await Promise.all(
    members.map(async (member) => {
      const page = await member.search(query);
      return { page, node: presentNode({ id: String(member.nodeId), name: member.name }, page) };
    }),
  );
  const nodes = answers.map(({ node }) => node);
  const absent = await absentRecords(services, nodes, query);
  const archived = await archivePages(services.dependencies, absent, query);
  const pages = [...answers.flatMap(({ page, node }) => (node.state === "silent" ? [] : page)), ...archived];
  return archived.length > 1 ? withoutRepeats(pages) : pages;
}

function presentNode(member: Pick<PresentNode, "id" | "name">, { gaps, setBackMs }: SearchPage): PresentNode {
  const gap = gaps.find(({ kind }) => kind === "unreachable" || kind === "sealed");
  if (gap !== undefined) return { ...member, state: "silent", gap };
  return setBackMs ? { ...member, state: "set back", untilMs: setBackMs } : { ...member, state: "answered" };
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
  return narrowed("not all of the client's tokens without a lineage could be followed");
}
