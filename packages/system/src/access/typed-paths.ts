/** Turns a path that a person has typed into the patterns of the API's paths that it stands for. */
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import { refused } from "@strongroom/logical";
import { fixedStart, pathMatcher, readPath } from "@strongroom/runtime/typed-path";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";
import { namedSecret, otherPathsOf, type Scope, secretAt, storePathOf } from "./secret-names.ts";

export interface RecordedPaths {
  /** The paths of the values, or the paths as they are outside of a KV engine. The first is that of the typed text. */
  readonly values: readonly string[];
  /** The other paths that records of these secrets may have. */
  readonly others: readonly string[];
}

/** With `isOneRoute` it leaves out a secret's other routes, as for reads, which ask who has got the values. */
export function recordedPaths(
  scope: Scope,
  within: Namespace,
  covers: readonly string[],
  { isOneRoute }: { readonly isOneRoute: boolean },
): RecordedPaths {
  const named = covers
    .flatMap((each) => inEachMount(scope, within, each))
    .map((path) => ({ path, secret: namedSecret(scope, within, path) }));
  const values = named.map(({ path, secret }) => secret?.path ?? path);
  const others = [
    ...named.flatMap(({ path, secret }) => (secret?.isRecordedAsGiven ? path : [])),
    ...(isOneRoute ? [] : values.flatMap((path) => otherPathsOf(scope, within, path))),
  ];
  return { values, others: [...new Set(others)] };
}

/** Returns the pattern, and its form in each versioned KV mount whose path a `+` of it covers. */
export function inEachMount(scope: Scope, within: Namespace, pattern: string): readonly string[] {
  const { services, tx } = scope;
  const start = fixedStart(pattern);
  if (pattern[start.length] !== "+" || storePathOf(scope, within, start) !== undefined) return [pattern];
  const segments = pattern.split("/");
  const found = [pattern];
  for (const namespace of [within, ...services.namespaces.tree(tx, "read").descendants(within)]) {
    if (isBehindSeal(namespace)) continue;
    for (const { path } of services.mounts.all(tx, "read").of(namespace.id).state.mounts) {
      const mount = namespace.path.slice(within.path.length) + path;
      const depth = mount.split("/").length - 1;
      const head = segments.slice(0, depth).join("/");
      if (segments.length <= depth || head.includes("*") || !pathMatcher(head)(mount.slice(0, -1))) continue;
      const own = mount + segments.slice(depth).join("/");
      if (namedSecret(scope, within, own) !== undefined) found.push(own);
    }
  }
  return found;
}

/**
 * Says what a path of the API without a last slash stands for in a KV engine. A pattern may stand for both, and a name with
 * nothing stored for a secret. Returns undefined for any other path.
 */
export async function storedAt(
  scope: Scope,
  within: Namespace,
  { path, nowMs }: { readonly path: string; readonly nowMs: number },
): Promise<"secret" | "folder" | "both" | undefined> {
  const { services, tx } = scope;
  const typed = readPath(path);
  const store = storePathOf(scope, within, `${path}/`);
  if (typed.covers.length === 1 || store?.target.kind !== "engine") return undefined;
  if (typed.kind === "pattern") return "both";
  if (store.target.below === "") return "folder";
  const { engine } = store.target;
  const name = secretAt(scope, within, path)?.name ?? store.target.below.slice(0, -1);
  const { namespace } = services.namespaces.tree(tx, "read").resolve(within, path);
  const storage = inNamespace(tx, namespace, () => services.mounts.storage(tx, engine));
  if (!(await engine.backend.hasFolder?.(storage, `${name}/`))) return "secret";
  return engine.backend.currentVersion?.(storage, name, nowMs) === undefined ? "folder" : "both";
}

/** A member with the last release takes these wildcards for plain text, and would answer that nothing matches. */
export function requireKnownWildcards(tx: Transaction, wildcards: string): void {
  if (clusterVersionOf(tx) < VERSION_OF.pathPatterns)
    throw refused(`${wildcards} in this path needs cluster version ${VERSION_OF.pathPatterns}: upgrade all members`);
}
