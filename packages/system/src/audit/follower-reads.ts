/** A read of a secret that follows another one counts as a read of that source. */

import { type FoundRequest, OtherNameIndex, type SearchGap, type SearchQuery } from "@strongroom/audit";
import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import { SecretHistory } from "@strongroom/core/history";
import { isExactPath, pathMatcher } from "@strongroom/runtime/typed-path";
import { Flows } from "../access/flows.ts";
import type { Review } from "../access/review.ts";
import { type SearchedNamespace, searchedNamespaces } from "./searched-namespaces.ts";

const FOLLOWERS_MAX = 10_000;

export interface FollowerReads {
  /** The paths of the followers that the query does not select itself; undefined if there are none. */
  readonly alsoRead: readonly string[] | undefined;
  readonly gaps: readonly SearchGap[];
  /** Gives the read of a follower the path of its source, and its own as `via`. */
  asReadOfSource(found: FoundRequest): FoundRequest;
}

/**
 * `query` has the other names of its secrets, which may have followers too. `values` are as for `movedPaths`. Sealed
 * namespaces are left out.
 */
export async function followerReads(
  review: Review,
  within: Namespace,
  query: SearchQuery,
  values: readonly string[],
): Promise<FollowerReads> {
  const matchers = values.map(pathMatcher);
  const isAsked = (path: string): boolean => matchers.some((matches) => matches(path));
  const otherNames = new OtherNameIndex(query.otherNames);
  const askedAs = (path: string): string | undefined =>
    [path, ...otherNames.presentPaths(path).map((each) => each.path)].find(isAsked);
  const sources = new Map<string, string>();
  const isOfReads = query.operations.length === 0 || query.operations.includes("read");
  for await (const searched of isOfReads ? searchedNamespaces(review, within, values) : []) {
    const { namespace, prefix } = searched;
    if (isBehindSeal(namespace) || (query.otherNames === undefined && !mayHaveSource(review, searched))) continue;
    const flows = await Flows.of(review, namespace);
    const history = new SecretHistory(review.services, review.tx, namespace);
    for (const { secret, start } of await flows.followersOf((path) => askedAs(prefix + path) !== undefined)) {
      const [source = ""] = flows.pathsOf(start).flatMap((path) => askedAs(prefix + path) ?? []);
      for (const path of await withLaterPaths(history, flows.pathsOf(secret)))
        if (!isAsked(prefix + path)) sources.set(prefix + path, source);
    }
  }
  const message = `only ${FOLLOWERS_MAX} of ${sources.size} followers were searched`;
  const paths = [...sources.keys()].slice(0, FOLLOWERS_MAX);
  const patterns = paths.filter((path) => !isExactPath(path)).map((path) => ({ path, matches: pathMatcher(path) }));
  return {
    alsoRead: paths.length === 0 ? undefined : paths,
    gaps: sources.size > FOLLOWERS_MAX ? [{ node: "", kind: "untraced", message }] : [],
    asReadOfSource(found) {
      if (isAsked(found.path)) return found;
      const path =
        sources.get(found.path) ?? sources.get(patterns.find(({ matches }) => matches(found.path))?.path ?? "");
      return path === undefined ? found : { ...found, path, via: found.path, version: 0 };
    },
  };
}

/** A follower that is moved or copied takes the values of its source along. */
async function withLaterPaths(history: SecretHistory, paths: readonly string[]): Promise<readonly string[]> {
  const all = [...paths];
  for (const path of paths) for (const stay of await history.pathsAfter(path)) all.push(stay.path);
  return all;
}

function mayHaveSource({ services, tx }: Review, { namespace, mayReach }: SearchedNamespace): boolean {
  const table = services.mounts.all(tx, "read").of(namespace.id);
  return table.state.mounts.some(
    ({ uuid, path, formerPaths }) => [path, ...formerPaths].some(mayReach) && table.byUuid.get(uuid)?.backend.standing,
  );
}
