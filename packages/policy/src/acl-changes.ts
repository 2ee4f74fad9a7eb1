/** Compares two ACLs: on which paths do their capabilities or conditions differ? */
import { isDeepStrictEqual } from "node:util";
import type { Pacer } from "@strongroom/logical";
import { type CompiledAcl, NEEDED, SHARED_OPERATIONS } from "./acl.ts";
import { Patterns } from "./common-paths.ts";
import { conditionsOf, type Weakening, weakenings } from "./conditions.ts";
import type { AclQuery } from "./decision.ts";
import type { MergedRule } from "./merged-rule.ts";
import { type PathPattern, parsePattern } from "./path-pattern.ts";

export interface AclChange {
  /** A path with `+` and `*` for any names. A narrower path may have a change of its own, or none. */
  readonly path: string;
  readonly gained: readonly string[];
  readonly lost: readonly string[];
  /** True if the path stays granted, with other conditions for parameters, wrapping, approval or the keys of a list. */
  readonly conditionsChanged: boolean;
  /** The conditions that no longer hold as strictly for what is granted now. */
  readonly weakened: readonly Weakening[];
}

/** Conditions apply to operations, so not to `sudo`. */
const OF_OPERATIONS = [...new Set(Object.values(NEEDED))];

interface Extent {
  /** Limits the comparison to the paths that these patterns match. */
  readonly scopes?: readonly PathPattern[];
  /** Also compares paths that end in a slash, about which the rules for `a` and `a/` decide together. It takes longer. */
  readonly folders?: true;
}

type Change = Omit<AclChange, "path">;
type Resolve = (path: string) => Pick<AclQuery, "path" | "canonicalPath" | "spelling" | "possibleSpelling">;

/**
 * Returns the changes, sorted by path. Only one pattern applies to a path, so a decision changes only where a changed
 * rule wins or loses against another rule.
 */
export async function aclChanges(
  { before, after }: { readonly before: CompiledAcl; readonly after: CompiledAcl },
  resolve: Resolve,
  pacer: Pacer,
  { scopes, folders }: Extent = {},
): Promise<readonly AclChange[]> {
  const conditions = new Conditions();
  const summaries = ({ rules }: CompiledAcl): ReadonlyMap<string, string> =>
    new Map(rules.map((rule) => [rule.pattern.key, `${rule.mask}${conditions.of(rule)}`]));
  const [old, current] = [summaries(before), summaries(after)];
  const patterns = [
    ...new Map([...before.allRules, ...after.allRules].map(({ pattern }) => [pattern.key, pattern])).values(),
  ];
  const changed = patterns.filter(({ key }) => old.get(key) !== current.get(key));
  await pacer.step(patterns.length);
  const changes = new Map<string, AclChange>();
  const at = (path: string): Change | undefined => changeAt({ before, after }, resolve(path), conditions);
  await new Patterns(patterns).visit<string>(scopes ?? changed, pacer, (path, shorter) => {
    const change = at(path);
    const text = JSON.stringify(change) ?? "";
    if (change !== undefined && text !== shorter) changes.set(path, { path, ...change });
    return text;
  });
  const folderScopes = folders ? (scopes ?? changed).flatMap(withFolder) : [];
  await new Patterns(patterns.flatMap(withFolder)).visit<void>(folderScopes, pacer, (path) => {
    const change = path.endsWith("/") ? undefined : at(`${path}/`);
    if (change === undefined || [path, `${path}/*`].some((near) => isDeepStrictEqual(at(near), change))) return;
    changes.set(`${path}/`, { path: `${path}/`, ...change });
  });
  return [...changes.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Returns the pattern, and for `a/`, `a/*` and `a/+`, which match `a/`, also `a`. */
function withFolder(pattern: PathPattern): readonly PathPattern[] {
  const { key } = pattern;
  const end = key.lastIndexOf("/");
  return end > 0 && ["", "*", "+"].includes(key.slice(end + 1))
    ? [pattern, parsePattern(key.slice(0, end))]
    : [pattern];
}

function changeAt(
  { before, after }: { readonly before: CompiledAcl; readonly after: CompiledAcl },
  asked: ReturnType<Resolve>,
  known: Conditions,
): Change | undefined {
  const granted = (acl: CompiledAcl): readonly string[] =>
    acl
      .capabilities(asked.path, asked.canonicalPath, asked.spelling, asked.possibleSpelling)
      .filter((capability) => capability !== "deny");
  // Without a share, the rules that decide a read also decide the writes.
  const operations = before.hasShares || after.hasShares ? SHARED_OPERATIONS : (["read", "list", "scan"] as const);
  const conditions = (acl: CompiledAcl): string =>
    operations
      .map((operation) => acl.deciding({ ...asked, operation }).map((rule) => known.of(rule)))
      .map((names) => names.join(""))
      .join();
  const [had, has] = [granted(before), granted(after)];
  const gained = has.filter((capability) => !had.includes(capability));
  const lost = had.filter((capability) => !has.includes(capability));
  const differ = conditions(before) !== conditions(after);
  const conditionsChanged = differ && has.length > gained.length;
  if (gained.length === 0 && lost.length === 0 && !conditionsChanged) return undefined;
  const weakened = weakenings(differ ? OF_OPERATIONS.filter((each) => has.includes(each)) : [], (capability) => {
    const query = { ...asked, operation: operations.find((each) => each === capability) ?? "read" };
    return { before: before.deciding(query), after: after.deciding(query) };
  });
  return { gained, lost, conditionsChanged, weakened };
}

/** Numbers the conditions of rules, which can be long and are compared on many paths. */
class Conditions {
  readonly #byText = new Map<string, string>([["", ""]]);
  readonly #byRule = new Map<MergedRule, string>();

  /** Returns a short text that is equal for equal conditions, and empty for none. */
  of(rule: MergedRule): string {
    let name = this.#byRule.get(rule);
    if (name === undefined) {
      const text = conditionsOf(rule);
      name = this.#byText.get(text) ?? `#${this.#byText.size}`;
      this.#byText.set(text, name);
      this.#byRule.set(rule, name);
    }
    return name;
  }
}
