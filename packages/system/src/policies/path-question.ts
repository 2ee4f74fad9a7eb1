/** The question whether a holder has one operation on one path. */
import {
  commonPath,
  compileAcl,
  matchesPattern,
  NO_IDENTITY,
  type PathRule,
  type Policy,
  parsePattern,
  widestPattern,
} from "@strongroom/policy";
import { type Access, accessTo, granting, isTemplated, type Query, type Question } from "./holder-access.ts";
import type { Holder } from "./holders.ts";

export class PathQuestion implements Question {
  /** True once a policy had a rule for paths below this one only, which suggests that a folder was meant. */
  hasRulesBelow = false;
  readonly #query: Query;

  constructor(query: Query) {
    this.#query = query;
  }

  relevantRules(policy: Policy): readonly PathRule[] {
    const { path } = this.#query;
    const below = parsePattern(`${path}/*`);
    this.hasRulesBelow ||= policy.rules.some((rule) => {
      const pattern = widestPattern(rule);
      return !matchesPattern(pattern, path) && commonPath(pattern, below) !== undefined;
    });
    const plain = compileAcl([policy], NO_IDENTITY).matching(this.#query);
    const matching = new Set(plain.flatMap(({ sources }) => sources));
    return policy.rules.filter((rule) => (isTemplated(rule) ? this.#mayBegin(rule) : matching.has(rule)));
  }

  rulesOut(policies: readonly Policy[], { templates, isShared }: Pick<Holder, "templates" | "isShared">): boolean {
    const { path, canonicalPath = path, spelling } = this.#query;
    if (isShared || spelling !== undefined || canonicalPath !== path) return false;
    const isElsewhere = (part: PathRule["template"][number]): boolean =>
      typeof part !== "string" && !path.includes(part.resolve(templates) ?? "");
    return policies.every(({ rules }) => rules.every(({ template }) => template.some(isElsewhere)));
  }

  answer(
    policies: readonly Policy[],
    { templates, isShared }: Pick<Holder, "templates" | "isShared">,
  ): Access | undefined {
    return (
      accessTo(compileAcl(policies, templates), this.#query) ?? (isShared ? this.#forSomeIdentity(policies) : undefined)
    );
  }

  #forSomeIdentity(policies: readonly Policy[]): Access | undefined {
    const { path, canonicalPath = path, operation } = this.#query;
    const paths = [path, canonicalPath].flatMap((each) => [each, each.replace(/\/$/, "")]);
    const matching = policies
      .flatMap(({ rules }) => rules.filter(isTemplated))
      .filter((rule) => paths.some((each) => matchesPattern(widestPattern(rule), each)));
    const rules = granting(matching, operation);
    return rules.length === 0 ? undefined : { rules, conditions: ["identity"] };
  }

  /** Compares the whole segments before a rule's first template. Where names have several spellings, only the first. */
  #mayBegin({ template: [start] }: PathRule): boolean {
    const { path, spelling } = this.#query;
    const own = typeof start === "string" ? start.split("/").slice(0, -1) : [];
    const compared = spelling === undefined ? own : own.slice(0, 1);
    const asked = path.split("/", compared.length);
    return compared.every((segment, i) => segment === "+" || segment === asked[i]);
  }
}
