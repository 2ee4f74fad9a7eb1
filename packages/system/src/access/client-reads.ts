/** Lists everything that a client has read, and the values that it has written, from the audit records of all members. */
import {
  type ClientNames,
  EVERY_REQUEST,
  type FoundRequest,
  logTimeOf,
  mayHaveValue,
  type SearchGap,
  type SearchQuery,
} from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { PastRead } from "@strongroom/logical";
import type { Client } from "./client.ts";
import { forClient, searchMembers, tenantOf } from "./search-members.ts";

export interface ClientRead {
  /** The path as in the API, relative to the namespace of the search. */
  readonly path: string;
  /** The version of a KV secret; 0 if it is not known. */
  readonly version: number;
  /** The time of the last read. */
  readonly time: string;
  /** The log time of that read, by which it is compared with writes and moves. */
  readonly logTimeMs: number;
  readonly isWebhook: boolean;
  readonly written?: PastRead["written"];
  readonly role?: string;
  readonly mount?: string | undefined;
}

interface ClientReads {
  readonly reads: readonly ClientRead[];
  readonly gaps: readonly SearchGap[];
  /** The client's names with those of its tokens that have no lineage. */
  readonly names: ClientNames;
}

const READS_MAX = 50_000;

/**
 * Returns one read and one write for each path and version, also if its response was wrapped or not recorded. The list is complete only
 * if there are no gaps. The caller has checked that its own client may search the audit trail.
 */
export async function readsOf(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys" | "namespaces">,
  namespace: Namespace,
  client: Client,
  { since = "" }: { readonly since?: string } = {},
): Promise<ClientReads> {
  const asked: SearchQuery = { ...EVERY_REQUEST, since, tenant: tenantOf(services, namespace) };
  const { query, gaps } = await forClient(services, asked, client);
  const pages = await searchMembers(services, {
    ...query,
    operations: ["read"],
    withWrites: true,
    only: "reads",
    limit: READS_MAX,
  });
  const found = pages.flatMap(({ requests }) => requests).filter(mayHaveValue);
  const reads = new Map<string, ClientRead>();
  for (const read of found.map(clientRead).sort((a, b) => a.logTimeMs - b.logTimeMs))
    reads.set(`${read.written} ${read.version} ${read.path}`, read);
  const cut: SearchGap[] = pages.some(({ more }) => more)
    ? [{ node: "", kind: "failed", message: "the client has read more paths than one search can list" }]
    : [];
  const allGaps = [...pages.flatMap((page) => page.gaps), ...gaps, ...cut];
  return { reads: [...reads.values()], gaps: allGaps, names: query.names ?? client.names };
}

export function clientRead(found: FoundRequest): ClientRead {
  const { path, version, time, role, mount, client, operation } = found;
  const written = operation === "read" ? undefined : operation === "patch" ? "patch" : "whole";
  const isWebhook = client === "webhook";
  return { path, version, time, logTimeMs: logTimeOf(found), role, mount, isWebhook, ...(written && { written }) };
}
