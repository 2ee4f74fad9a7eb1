/** Finds the last reads of a secret in the audit trail. */
import {
  EVERY_REQUEST,
  type FoundRequest,
  logTimeOf,
  parseSearchQuery,
  type SearchGap,
  underOwnName,
} from "@strongroom/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { searchMembers, tenantOf } from "../access/search-members.ts";
import { type MovedPaths, movedPaths } from "../audit/moved-paths.ts";
import type { SearchScope } from "../audit/searched-namespaces.ts";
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

/** Returns the earlier paths of the asked secrets. A copy has its own readers. */
export async function earlierPaths(scope: SearchScope, asked: Consumed): Promise<MovedPaths> {
  const { otherNames, gaps } = await movedPaths(scope, asked.namespace, { ...EVERY_REQUEST, path: patternOf(asked) });
  return { otherNames: otherNames?.filter(({ isCopy }) => !isCopy), gaps };
}

/** Searches the audit trail of all members. Throws `LogicalError` if `since` is no time. */
export async function searchReads(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys" | "namespaces">,
  asked: Consumed,
  { followers, earlier }: { readonly followers: readonly Consumed[]; readonly earlier: MovedPaths },
  since: string,
): Promise<Reads> {
  const period = { ...EVERY_REQUEST, since, tenant: tenantOf(services, asked.namespace) };
  const query = parseSearchQuery(period, services.dependencies.clock.wallMs());
  const pages = await searchMembers(services, {
    ...query,
    path: patternOf(asked),
    otherNames: earlier.otherNames,
    alsoRead: followers.length === 0 ? undefined : followers.map(patternOf),
    operations: ["read"],
    only: "readers",
    limit: READS_MAX,
  });
  return {
    since: query.since,
    reads: pages
      .flatMap(({ requests }) => requests.map(underOwnName))
      .sort((a, b) => logTimeOf(b) - logTimeOf(a) || b.seq - a.seq),
    gaps: [
      ...earlier.gaps,
      ...pages.flatMap(({ gaps }) => gaps),
      ...(pages.some(({ more }) => more) ? [TOO_MANY_READERS] : []),
    ],
  };
}

function patternOf({ mount, dataPrefix, name, isSecret }: Consumed): string {
  return mount.info.path + dataPrefix + name + (isSecret ? "" : "*");
}
