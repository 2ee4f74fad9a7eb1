/** Extends a search to the paths that its secrets have had, and to their copies. */

import type { OtherNames, SearchGap, SearchQuery } from "@strongroom/audit";
import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import { SecretHistory, type Stay } from "@strongroom/core/history";
import { fixedStart, isExactPath, pathMatcher } from "@strongroom/runtime/typed-path";
import { secretAt } from "../access/secret-names.ts";
import { type SearchScope, searchedNamespaces } from "./searched-namespaces.ts";

export interface MovedPaths {
  readonly otherNames: SearchQuery["otherNames"];
  readonly gaps: readonly SearchGap[];
}

/** Another path of the one secret that a search names. */
export interface RelatedPath {
  /** `moved_to` is about a secret that has left the path. The last three kinds name present paths. */
  readonly kind: "moved_from" | "copied_from" | "moved_to" | "copied_to" | "promoted";
  readonly path: string;
  readonly timeMs: number;
}

/** The routes that serve a secret or a folder: `secret/`, its `data/` and `metadata/`, and `shop/db`. */
interface Routes {
  readonly mount: string;
  /** That of the values is first. */
  readonly sections: readonly [string, ...string[]];
  readonly name: string;
}

const PERIODS_MAX = 20_000;

/** `values` are the patterns of the query whose secrets are followed. */
export async function movedPaths(
  scope: SearchScope,
  within: Namespace,
  query: SearchQuery,
  values: readonly string[] = [query.path],
): Promise<MovedPaths> {
  const names = new NameGroups();
  const gaps: SearchGap[] = [];
  const addGap = (message: string): unknown => gaps.push({ node: "", kind: "untraced", message });
  const asked = [query.path, ...(query.alsoAt ?? [])].map(pathMatcher);
  for await (const { namespace, prefix, patterns } of searchedNamespaces(scope, within, values)) {
    if (isBehindSeal(namespace)) {
      if (query.operations.length === 0 || query.operations.includes("read"))
        addGap(`the namespace ${prefix} is sealed, so the moves and the followers of its secrets are unknown`);
      continue;
    }
    const history = new SecretHistory(scope.services, scope.tx, namespace);
    for await (const path of candidatesOf(history, patterns, prefix)) {
      if (!path.endsWith("/") && !asked.some((matches) => matches(prefix + path))) continue;
      const routes = routesOf(scope, within, prefix + path);
      const [, ...earlier] = await history.pathsOf(path);
      const others = await (query.withWrites ? history.relativesOf(path) : history.copiesOf(path));
      for (const stay of [...earlier, ...others]) names.add(prefix, stay, routes);
      if (names.count < PERIODS_MAX) continue;
      addGap(`only ${PERIODS_MAX} earlier paths and copies were searched: search each subfolder`);
      return { otherNames: names.groups, gaps };
    }
  }
  return { otherNames: names.count === 0 ? undefined : names.groups, gaps };
}

/** Returns nothing for a folder or a pattern. */
export async function relatedPaths(
  scope: SearchScope,
  within: Namespace,
  { path: asked, withWrites }: Pick<SearchQuery, "path" | "withWrites">,
): Promise<readonly RelatedPath[]> {
  const { namespace, path } = scope.services.namespaces.tree(scope.tx, "read").resolve(within, asked);
  if (!isExactPath(path) || namespace.closing || isBehindSeal(namespace)) return [];
  const history = new SecretHistory(scope.services, scope.tx, namespace);
  const [, ...earlier] = await history.pathsOf(path);
  const [left, copies] = [await history.pathsAfter(path), await history.copiesOf(path)];
  const isPresent = (stay: Stay): boolean => stay.untilMs === Infinity && stay.path !== path;
  const prefix = namespace.path.slice(within.path.length);
  const related = (kind: RelatedPath["kind"], stay: Pick<Stay, "path">, timeMs: number) => ({
    kind,
    path: prefix + stay.path,
    timeMs,
  });
  return [
    ...earlier
      .filter(({ leftBy }) => leftBy !== undefined)
      .map((stay) => related(stay.leftBy === "copy" ? "copied_from" : "moved_from", stay, stay.untilMs)),
    ...left.filter((stay) => isPresent(stay) && !stay.isCopy).map((stay) => related("moved_to", stay, stay.sinceMs)),
    ...copies.filter(isPresent).map((stay) => related("copied_to", stay, stay.sinceMs)),
    ...(withWrites ? await history.placesOf(path, Infinity) : []).flatMap(({ relation, ...place }) =>
      relation.kind === "promotion" ? related("promoted", place, relation.timeMs) : [],
    ),
  ];
}

/** Yields the paths of a namespace that a query may select, and that may have a history. */
async function* candidatesOf(
  history: SecretHistory,
  patterns: readonly string[],
  prefix: string,
): AsyncGenerator<string> {
  const folders = new Set<string>();
  for (const pattern of patterns) {
    const fixed = fixedStart(pattern);
    const start = fixed.startsWith(prefix) ? fixed.slice(prefix.length) : "";
    if (isExactPath(pattern)) yield start;
    else folders.add(start.slice(0, start.lastIndexOf("/") + 1));
  }
  for (const folder of folders) yield* history.movedBelow(folder);
}

function routesOf(scope: SearchScope, within: Namespace, path: string): Routes {
  const secret = secretAt(scope, within, path);
  if (!secret?.hasValues) return { mount: "", sections: [""], name: path };
  const { mount, section, sections, name } = secret;
  return { mount, name, sections: [section, ...new Set(sections.filter((each) => each !== section))] };
}

/** Groups the periods by their mounts, so that the query names each route of a mount only once. */
class NameGroups {
  count = 0;
  readonly #groups = new Map<string, OtherNames & { readonly periods: OtherNames["periods"][number][] }>();

  get groups(): readonly OtherNames[] {
    return [...this.#groups.values()];
  }

  add(prefix: string, { path, mount, sinceMs, untilMs, isCopy }: Stay, present: Routes): void {
    const [values] = present.sections;
    const mountPath = mount?.path ?? "";
    // The mount had no versions then, or it is no KV engine.
    const hasSections = path.startsWith(mountPath + values);
    const starts = (hasSections && !isCopy ? present.sections : [values]).map(
      (section) => [prefix + mountPath + (hasSections ? section : ""), present.mount + section] as const,
    );
    const key = JSON.stringify([starts, isCopy]);
    const group = this.#groups.getOrInsertComputed(key, () => ({ starts, isCopy, periods: [] }));
    group.periods.push({
      name: path.slice(mountPath.length + (hasSections ? values.length : 0)),
      presentName: present.name,
      ...(Number.isFinite(sinceMs) && { sinceMs }),
      ...(Number.isFinite(untilMs) && { untilMs }),
    });
    this.count++;
  }
}
