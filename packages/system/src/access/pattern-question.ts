/** The question on which of the paths of a pattern a holder has an operation. */
import { respelled } from "@strongroom/logical";
import {
  type CompiledAcl,
  commonPath,
  compileAcl,
  NEEDED,
  type PathPattern,
  type PathRule,
  Patterns,
  type Policy,
  parsePattern,
  renderLiterally,
  widestPattern,
} from "@strongroom/policy";
import { type Access, accessTo, granting, isTemplated, type Query, type Question, unionOf } from "./holder-access.ts";
import type { Holder } from "./holders.ts";
import { pacerOfAcl, type Review } from "./review.ts";

/** Resolves a path as a request's. */
type Resolve = (path: string) => Omit<Query, "operation">;

export class PatternQuestion implements Question {
  /** The names of the policies with a gate among those that `relevantRules` has seen. */
  readonly gatedPolicies: Set<string> = new Set();
  readonly pattern: string;
  readonly operation: Query["operation"];
  readonly resolve: Resolve;
  readonly #review: Review;
  readonly #spelling: Query["spelling"];
  readonly #isListing: boolean;
  /** The pattern, for a list also in the other forms in which rules name a folder. */
  readonly #scopes: readonly PathPattern[];

  constructor(
    review: Review,
    { pattern, operation }: { readonly pattern: string; readonly operation: Query["operation"] },
    resolve: Resolve,
  ) {
    this.#review = review;
    this.pattern = pattern;
    this.operation = operation;
    this.resolve = resolve;
    this.#spelling = resolve(pattern).spelling;
    this.#isListing = operation === "list" || operation === "scan";
    const bare = pattern.replace(/\/\*?$/, "");
    const forms = this.#isListing ? [pattern, bare, bare.endsWith("*") ? bare : `${bare}/`] : [pattern];
    this.#scopes = [...new Set(forms)].map((form) => this.#spelled(parsePattern(form)));
  }

  /** The patterns that every relevant rule overlaps. Undefined if a rule may spell them differently. */
  get scopes(): readonly PathPattern[] | undefined {
    return this.#spelling === undefined ? this.#scopes : undefined;
  }

  relevantRules({ name, rules }: Policy): readonly PathRule[] {
    if (rules.some(({ gate }) => gate !== undefined)) this.gatedPolicies.add(name);
    return rules.filter((rule) => this.#partOf(rule) !== undefined);
  }

  async answer(
    policies: readonly Policy[],
    { templates, isShared }: Pick<Holder, "templates" | "isShared">,
  ): Promise<Access | undefined> {
    const own = await this.#within(compileAcl(policies, templates));
    const open = isShared
      ? policies.flatMap(({ rules }) =>
          rules.filter((rule) => isTemplated(rule) && renderLiterally(rule.template, templates) === undefined),
        )
      : [];
    const useful = open.filter(({ capabilities }) => capabilities.has(NEEDED[this.operation]));
    if (useful.length === 0) return own;
    const parts = { reaches: useful.flatMap((rule) => this.#partOf(rule) ?? []), except: [] };
    return unionOf([
      ...(own ? [own] : []),
      { rules: granting(useful, this.operation), conditions: ["identity"], parts },
    ]);
  }

  async #within(acl: CompiledAcl): Promise<Access | undefined> {
    const pacer = pacerOfAcl(this.#review, "ask about a narrower path");
    const reached = new Set<string>();
    const except = new Set<string>();
    const patterns = new Patterns(acl.allRules.map(({ pattern }) => this.#spelled(pattern)));
    // Many paths can have the same rule, which can merge thousands.
    const byRule = new Map<string, Access>();
    await patterns.visit<boolean>(this.#scopes, pacer, (path, shorter) => {
      const asked = this.#isListing && !path.endsWith("/") ? `${path}/` : path;
      // The ACL lacks the rules of other paths, so `TwinGates` judges the effect.
      const query = { ...this.resolve(asked), effect: [], operation: this.operation };
      const access = accessTo(acl, query) ?? withoutSudo(acl, query, path);
      const shown = path.endsWith("*") ? path : asked;
      if (access === undefined) {
        if (shorter !== false && acl.matching(query).some((rule) => rule.grants(NEEDED[this.operation])))
          except.add(shown);
        return false;
      }
      byRule.set(JSON.stringify([access.conditions, ...acl.deciding(query).map(({ pattern }) => pattern.key)]), access);
      if (shorter !== true) reached.add(shown);
      return true;
    });
    if (reached.size === 0) return undefined;
    return { ...unionOf([...byRule.values()]), parts: { reaches: [...reached].sort(), except: [...except].sort() } };
  }

  /** Returns the most general path of the pattern that the rule matches for some identity. */
  #partOf(rule: PathRule): string | undefined {
    const pattern = this.#spelled(widestPattern(rule));
    return this.#scopes.map((scope) => commonPath(scope, pattern)).find((path) => path !== undefined);
  }

  #spelled(pattern: PathPattern): PathPattern {
    return this.#spelling === undefined ? pattern : parsePattern(respelled(this.#spelling, pattern.key));
  }
}

/** The route of a path with wildcards may need sudo, while that of a name in their place does not. */
function withoutSudo(acl: CompiledAcl, query: Query, path: string): Access | undefined {
  const access = query.sudo === true && /[*+]/.test(path) ? accessTo(acl, { ...query, sudo: false }) : undefined;
  return access && { ...access, conditions: [...access.conditions, "sudo"] };
}
