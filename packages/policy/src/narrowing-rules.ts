/**
 * Rules whose templates have an unsafe value, such as the name `a+b`. Such a rule must not grant anything, because users
 * often choose their own names. To skip it would lift a deny or a restriction. It therefore matches its value literally,
 * and where it wins, a request needs its permission in addition to that of the other rules.
 */
import type { Spelling } from "@strongroom/logical";
import type { AclOperation } from "./decision.ts";
import type { MergedRule } from "./merged-rule.ts";
import type { PathRule, Policy } from "./policy.ts";
import { mergeRules, RuleSet } from "./rule-set.ts";
import { escapeWildcards, renderLiterally } from "./template.ts";
import type { TemplateContext } from "./template-context.ts";

export class NarrowingRules {
  /** The rules that `deciding` chooses from. */
  readonly rules: readonly MergedRule[];
  /** Includes the safe rules, which compete with the unsafe ones by the usual priority. */
  readonly #all: RuleSet;
  readonly #unsafe: ReadonlySet<PathRule>;

  constructor(policies: readonly Policy[], unsafe: readonly PathRule[], identity: TemplateContext) {
    const keyed = policies
      .flatMap(({ rules }) => rules)
      .flatMap((rule) => {
        const key = renderLiterally(rule.template, identity);
        return key === undefined ? [] : [[key, rule] as const];
      });
    this.rules = mergeRules(keyed);
    this.#all = new RuleSet(this.rules);
    this.#unsafe = new Set(unsafe);
  }

  /** The unsafe rules that win for one of the paths. */
  deciding(paths: readonly string[], operation: AclOperation, spelling: Spelling | undefined): readonly MergedRule[] {
    const rules =
      spelling === undefined
        ? this.#all
        : this.#all.spelledAs({ ...spelling, prefix: escapeWildcards(spelling.prefix) });
    const winners = new Set(paths.flatMap((path) => rules.deciding(escapeWildcards(path), operation)));
    return [...winners].filter(({ sources }) => sources.some((rule) => this.#unsafe.has(rule)));
  }
}
