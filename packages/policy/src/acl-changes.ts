/** Compares two ACLs: on which paths do their capabilities or conditions differ? */
import type { Pacer } from "@strongroom/logical";
import type { CompiledAcl } from "./acl.ts";
import { Patterns } from "./common-paths.ts";
import type { AclQuery } from "./decision.ts";
import type { MergedRule } from "./merged-rule.ts";

export interface AclChange {
  /** A path with `+` and `*` for any names. A narrower path may have a change of its own, or none. */
  readonly path: string;
  readonly gained: readonly string[];
  readonly lost: readonly string[];
  /** True if the path stays granted, with other conditions for parameters, wrapping, approval or the keys of a list. */
  readonly conditionsChanged: boolean;
}

type Resolve = (path: string) => Pick<AclQuery, "path" | "canonicalPath" | "spelling">;

/**
 * Returns the changes, sorted by path. Only one pattern applies to a path, so a decision changes only where a changed
 * rule wins or loses against another rule.
 */
export async function aclChanges(
  { before, after }: { readonly before: CompiledAcl; readonly after: CompiledAcl },
  resolve: Resolve,
  pacer: Pacer,
): Promise<readonly AclChange[]> {
  const conditions = new Conditions();
  const summaries = ({ rules }: CompiledAcl): ReadonlyMap<string, string> =>
    new Map(rules.map((rule) => [rule.pattern.key, `${rule.mask}${conditions.of(rule)}`]));
  const [old, current] = [summaries(before), summaries(after)];
  const patterns = [
    ...new Map([...before.rules, ...after.rules].map(({ pattern }) => [pattern.key, pattern])).values(),
  ];
  const changed = patterns.filter(({ key }) => old.get(key) !== current.get(key));
  await pacer.step(patterns.length);
  const changes = new Map<string, AclChange>();
  await new Patterns(patterns).visit<string>(changed, pacer, (path, shorter) => {
    const change = changeAt({ before, after }, resolve(path), conditions);
    const text = JSON.stringify(change) ?? "";
    if (change !== undefined && text !== shorter) changes.set(path, { path, ...change });
    return text;
  });
  return [...changes.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

function changeAt(
  { before, after }: { readonly before: CompiledAcl; readonly after: CompiledAcl },
  asked: ReturnType<Resolve>,
  known: Conditions,
): Omit<AclChange, "path"> | undefined {
  const granted = (acl: CompiledAcl): readonly string[] =>
    acl.capabilities(asked.path, asked.canonicalPath, asked.spelling).filter((capability) => capability !== "deny");
  const conditions = (acl: CompiledAcl): string =>
    (["read", "list"] as const)
      .flatMap((operation) => acl.deciding({ ...asked, operation }))
      .map((rule) => known.of(rule))
      .join("");
  const [had, has] = [granted(before), granted(after)];
  const gained = has.filter((capability) => !had.includes(capability));
  const lost = had.filter((capability) => !has.includes(capability));
  const conditionsChanged = has.length > gained.length && conditions(before) !== conditions(after);
  return gained.length > 0 || lost.length > 0 || conditionsChanged ? { gained, lost, conditionsChanged } : undefined;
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

function conditionsOf(rule: MergedRule): string {
  const { restrictsParameters, listFilter, gates, minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max } = rule;
  if (!restrictsParameters && min === 0 && max === 0 && listFilter === undefined && gates === undefined) return "";
  return JSON.stringify([rule.parameters, min, max, listFilter?.text, gates], (_key, value: unknown) =>
    value instanceof Map ? [...value] : value,
  );
}
