/** Finds the last reads of a secret in the audit trail. */
import { EVERY_REQUEST, type FoundRequest, parseSearchQuery, type SearchGap } from "@strongroom/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { searchMembers, tenantOf } from "../audit/search-members.ts";
import type { Consumed } from "./reports.ts";

interface Reads {
  readonly since: string;
  /** The last reads of each token, address and consumer, the latest first. Their paths begin at the secret's namespace. */
  readonly reads: readonly FoundRequest[];
  readonly gaps: readonly SearchGap[];
}

const READS_MAX = 50_000;

export const TOO_MANY_READERS: SearchGap = {
  node: "",
  kind: "failed",
  message: "there are more readers than one search can list",
};

/** Searches the audit trail of all members. Throws `LogicalError` if `since` is no time. */
export async function searchReads(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys" | "namespaces">,
  asked: Consumed,
  followers: readonly Consumed[],
  since: string,
): Promise<Reads> {
  const pathOf = ({ mount, dataPrefix, name }: Consumed): string => mount.info.path + dataPrefix + name;
  const period = { ...EVERY_REQUEST, since, tenant: tenantOf(services, asked.namespace) };
  const query = parseSearchQuery(period, services.dependencies.clock.wallMs());
  const pages = await searchMembers(services, {
    ...query,
    path: pathOf(asked) + (asked.isSecret ? "" : "*"),
    alsoRead: followers.length === 0 ? undefined : followers.map(pathOf),
    operations: ["read"],
    only: "readers",
    limit: READS_MAX,
  });
  return {
    since: query.since,
    reads: pages
      .flatMap(({ requests }) => requests)
      .sort((a, b) => (a.time < b.time ? 1 : a.time > b.time ? -1 : b.seq - a.seq)),
    gaps: [...pages.flatMap(({ gaps }) => gaps), ...(pages.some(({ more }) => more) ? [TOO_MANY_READERS] : [])],
  };
}
