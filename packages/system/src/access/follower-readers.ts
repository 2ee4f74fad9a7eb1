/** The clients that get a secret's values by reading the secrets that follow it. */
import { isBehindSeal, isWithin, type Namespace } from "@strongroom/core/common";
import { commonPath, matchesPattern, parsePattern } from "@strongroom/policy";
import type { Asked, Home } from "./asked-path.ts";
import { Candidates } from "./candidates.ts";
import { followersOf } from "./followers.ts";
import { type Access, HolderAccess, sourceOf, unionOf } from "./holder-access.ts";
import type { HolderList } from "./holder-list.ts";
import { PathQuestion } from "./path-question.ts";
import type { Review } from "./review.ts";

/** Each needs a view of the policies of its own. */
const MAX_FOLLOWERS = 1000;

/** Returns the API paths of the followers of the asked secrets in a home's own mounts, other than the asked ones. */
export async function followerPaths(
  review: Review,
  { namespace, path }: Home,
  asked: Asked,
): Promise<readonly string[]> {
  if (asked.operation !== "read" || isBehindSeal(namespace)) return [];
  const pattern = parsePattern(path);
  const table = review.services.mounts.all(review.tx, "read").of(namespace.id);
  const paths = new Set<string>();
  for (const uuid of table.uuids) {
    const mount = table.byUuid.get(uuid);
    const data = `${mount?.info.path}data/`;
    if (mount === undefined || commonPath(pattern, parsePattern(`${data}*`)) === undefined) continue;
    const name = asked.isPattern ? "" : path.slice(data.length);
    const covers = (secret: string): boolean => matchesPattern(pattern, data + secret);
    for (const follower of await followersOf(review.services, review, { namespace, mount, name, covers }))
      paths.add(`${follower.mount.info.path}data/${follower.name}`);
  }
  return [...paths].filter((each) => !matchesPattern(pattern, each)).sort();
}

/** Lists the holders that may read one of the followers in `namespace`, each once with these followers as `via`. */
export async function addFollowerReaders(
  { review, list, within, asked }: { review: Review; list: HolderList; within: Namespace; asked: Asked },
  namespace: Namespace,
  all: readonly string[],
): Promise<void> {
  if (all.length === 0) return;
  if (all.length > MAX_FOLLOWERS)
    list.warn(`only the readers of ${MAX_FOLLOWERS} of ${all.length} followers are listed`, "doubts");
  const followers = all.slice(0, MAX_FOLLOWERS);
  const membersOf = (reached: readonly string[]): object => {
    const via = reached.map((path) => list.placeOf(namespace) + path);
    return asked.isPattern ? { via, reaches: via, except: [] } : { via };
  };
  for (let home: Namespace | undefined = namespace; home && isWithin(home, within); home = home.parent) {
    const [own, prefix] = [home, namespace.path.slice(home.path.length)];
    const questions = followers.map((path) => {
      const question = new PathQuestion({ path: prefix + path, operation: "read" });
      return { path, scopes: question.scopes, access: new HolderAccess(review, own, question) };
    });
    const scopes = questions.flatMap((each) => each.scopes ?? parsePattern("*"));
    await list.addHolders(home, await Candidates.reaching(review, home, scopes), async (holder) => {
      const found = new Map<string, Access>();
      for (const { path, access } of questions) {
        const granted = await access.of(holder);
        if (granted !== undefined) found.set(path, granted);
      }
      await review.pacer.step(questions.length);
      if (found.size === 0) return undefined;
      const { rules, conditions } = unionOf([...found.values()]);
      const isFree = [...found.values()].some((each) => each.conditions.length === 0);
      return {
        rules: rules.map((rule) => ({ ...rule, from: sourceOf(holder, rule) })),
        conditions: isFree ? [] : conditions,
        ...membersOf([...found.keys()]),
      };
    });
  }
  await list.addStanding(namespace, (standing) => {
    const reached = followers.filter((path) => standing.permission(path, "read") === "always");
    return reached.length === 0 ? undefined : { rules: [], conditions: [], ...membersOf(reached) };
  });
}
