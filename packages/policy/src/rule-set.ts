/** Merged rules with their index: finds the rules that decide about a path. */
import { BySpelling, respelled, type Spelling } from "@strongroom/logical/spelling";
import type { AclOperation } from "./decision.ts";
import { MergedRule } from "./merged-rule.ts";
import { PatternIndex } from "./pattern-index.ts";
import type { Capability, PathRule } from "./policy.ts";

/** Merges the rules that have the same pattern. Each rule comes with its pattern after templates were replaced. */
export function mergeRules(rules: Iterable<readonly [string, PathRule]>): readonly MergedRule[] {
  const merged = new Map<string, MergedRule>();
  for (const [key, rule] of rules) {
    const same = merged.get(key) ?? new MergedRule(key);
    merged.set(key, same);
    same.add(rule);
  }
  return [...merged.values()];
}

export class RuleSet {
  readonly rules: readonly MergedRule[];
  readonly #index: PatternIndex<MergedRule>;
  #bySpelling: BySpelling<RuleSet> | undefined;
  #byCapability: { [key in Capability]?: RuleSet } | undefined;

  constructor(rules: readonly MergedRule[]) {
    this.rules = rules;
    this.#index = new PatternIndex(rules);
  }

  /** The same rules with their names in the canonical spelling. Rules for two spellings of one name are merged. */
  spelledAs(spelling: Spelling): RuleSet {
    this.#bySpelling ??= new BySpelling((each) => {
      const keyOf = ({ pattern }: MergedRule): string => respelled(each, pattern.key);
      if (this.rules.every((rule) => keyOf(rule) === rule.pattern.key)) return this;
      return new RuleSet(mergeRules(this.rules.flatMap((rule) => rule.sources.map((source) => [keyOf(rule), source]))));
    });
    return this.#bySpelling.get(spelling);
  }

  /** Leaves out the rules that only grant other capabilities. */
  about(needed: Capability): RuleSet {
    this.#byCapability ??= {};
    this.#byCapability[needed] ??= new RuleSet(
      this.rules.filter((rule) => rule.grants(needed) || !rule.grantsSomething),
    );
    return this.#byCapability[needed];
  }

  /** No rule, one, or two that must both grant, for a path with a trailing slash that is not listed. */
  deciding(path: string, operation: AclOperation): readonly MergedRule[] {
    if (hasAmbiguousSegment(path)) return [];
    if (operation !== "list" && operation !== "scan") return this.#forAccess(path);
    const rule = this.#forListing(path);
    return rule === undefined ? [] : [rule];
  }

  /**
   * A path to be listed ends with a slash, and rules are written with and without it. Exact rules come first in both
   * forms, then patterns for the path as it is, then for the path without the slash. In this order a narrower deny with
   * a `*` is never overruled by a broader grant. For the same reason a deny also applies if it matches only without the
   * slash.
   */
  #forListing(path: string): MergedRule | undefined {
    const slash = path.endsWith("/");
    const trimmed = slash ? path.slice(0, -1) : path;
    const exact = this.#index.exact(path) ?? this.#index.exact(trimmed);
    if (exact !== undefined) return exact;
    const found = this.#index.best(path);
    if (!slash) return found?.value;
    const without = this.#index.best(trimmed);
    if (found === undefined || without === undefined) return (found ?? without)?.value;
    return without.value.denies && without.rank > found.rank ? without.value : found.value;
  }

  /**
   * A path with a trailing slash that is not being listed may be served like the one without it, so the rule for that
   * one must grant it as well.
   */
  #forAccess(path: string): readonly MergedRule[] {
    const found = this.#winning(path);
    const without = path.endsWith("/") ? this.#winning(path.slice(0, -1)) : undefined;
    if (without === undefined || without === found) return found === undefined ? [] : [found];
    // If nothing grants the path itself, a deny is still the reason to report.
    if (found === undefined) return without.denies ? [without] : [];
    return found.denies ? [found, without] : [without, found];
  }

  #winning(path: string): MergedRule | undefined {
    return this.#index.exact(path) ?? this.#index.best(path)?.value;
  }
}

/** True if the path contains `.`, `..` or an empty segment. Listeners reject these, and no rule may match them. */
function hasAmbiguousSegment(path: string): boolean {
  return path.includes("//") || ((path.startsWith(".") || path.includes("/.")) && /(?:^|\/)\.\.?(?:\/|$)/.test(path));
}
