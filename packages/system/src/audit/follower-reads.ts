/** A read of a secret that follows another one counts as a read of that source. */
import { type FoundRequest, pathMatcher, type SearchGap, type SearchQuery } from "@strongroom/audit";
import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import { Flows } from "../flows.ts";
import type { Review } from "../policies/review.ts";

const FOLLOWERS_MAX = 10_000;

export interface FollowerReads {
  /** The paths of the followers that the query does not select itself; undefined if there are none. */
  readonly alsoRead: readonly string[] | undefined;
  readonly gaps: readonly SearchGap[];
  /** Gives the read of a follower the path of its source, and its own as `via`. */
  asReadOfSource(found: FoundRequest): FoundRequest;
}

export async function followerReads(review: Review, within: Namespace, query: SearchQuery): Promise<FollowerReads> {
  const isAsked = pathMatcher(query.path);
  const sources = new Map<string, string>();
  const gaps: SearchGap[] = [];
  const addGap = (message: string): unknown => gaps.push({ node: "", kind: "untraced", message });
  for await (const namespace of namespacesToTrace(review, within, query)) {
    const prefix = namespace.path.slice(within.path.length);
    if (isBehindSeal(namespace)) {
      addGap(`the namespace ${prefix} is sealed, so the followers of its secrets are unknown`);
      continue;
    }
    const flows = await Flows.of(review, namespace);
    const selects = (path: string): boolean => isAsked(prefix + path);
    for (const { secret, start } of await flows.followersOf(selects)) {
      const source = prefix + flows.pathsOf(start).find(selects);
      for (const path of flows.pathsOf(secret)) if (!selects(path)) sources.set(prefix + path, source);
      await review.pacer.step();
    }
  }
  if (sources.size > FOLLOWERS_MAX) addGap(`only ${FOLLOWERS_MAX} of ${sources.size} followers were searched`);
  const paths = [...sources.keys()].slice(0, FOLLOWERS_MAX);
  const patterns = paths.filter((path) => path.includes("*")).map((path) => ({ path, matches: pathMatcher(path) }));
  return {
    alsoRead: paths.length === 0 ? undefined : paths,
    gaps,
    asReadOfSource(found) {
      if (isAsked(found.path)) return found;
      const path =
        sources.get(found.path) ?? sources.get(patterns.find(({ matches }) => matches(found.path))?.path ?? "");
      return path === undefined ? found : { ...found, path, via: found.path, version: 0 };
    },
  };
}

/** Yields the namespaces in which the query may select a source, but not all secrets. */
async function* namespacesToTrace(
  { services, tx, pacer }: Review,
  within: Namespace,
  { path, operations }: SearchQuery,
): AsyncGenerator<Namespace> {
  if (path === "" || (operations.length > 0 && !operations.includes("read"))) return;
  const [start = "", ...rest] = (path.endsWith("/") ? `${path}*` : path).split("*");
  const tree = services.namespaces.tree(tx, "read");
  const { namespace: first } = tree.resolve(within, start);
  const mayReach = (folder: string): boolean =>
    start.startsWith(folder) || (rest.length > 0 && folder.startsWith(start));
  for (const namespace of [first, ...(rest.length > 0 ? tree.descendants(first) : [])]) {
    await pacer.step();
    const prefix = namespace.path.slice(within.path.length);
    const isWhole = rest.length > 0 && rest.join("") === "" && prefix.startsWith(start);
    if (namespace.closing || isWhole || !mayReach(prefix)) continue;
    const table = isBehindSeal(namespace) ? undefined : services.mounts.all(tx, "read").of(namespace.id);
    const mayHaveSource = table?.state.mounts.some(
      ({ uuid, path: now, formerPaths }) =>
        [now, ...formerPaths].some((mount) => mayReach(prefix + mount)) && table.byUuid.get(uuid)?.backend.standing,
    );
    if (mayHaveSource ?? true) yield namespace;
  }
}
