/** The question whether a holder has one operation on one path. */
import {
  commonPath,
  compileAcl,
  matchesPattern,
  NO_IDENTITY,
  type PathPattern,
  type PathRule,
  type Policy,
  parsePattern,
  widestPattern,
} from "@strongroom/policy";
import {
  type Access,
  accessTo,
  granting,
  isTemplated,
  meetsEffect,
  type Query,
  type Question,
} from "./holder-access.ts";
import type { Holder } from "./holders.ts";

export class PathQuestion implements Question {
  /** True once a policy had a rule for paths below this one only, which suggests that a folder was meant. */
  hasRulesBelow = false;
  readonly #query: Query;
  /** The answers for policies with plain rules only, by the patterns and capabilities that they contain. */
  readonly #byShape = new Map<string, Access | undefined>();

  constructor(query: Query) {
    this.#query = query;
  }

  /** A pattern that every rule for the path or below it overlaps. Undefined if a rule may spell the path differently. */
  get scopes(): readonly PathPattern[] | undefined {
    const { path } = this.#query;
    return this.#hasOneSpelling() ? [parsePattern(`${path.replace(/\/$/, "")}*`)] : undefined;
  }

  relevantRules(policy: Policy): readonly PathRule[] {
    const own = this.#rulesOfPath(policy);
    const { effect = [] } = this.#query;
    if (effect.length === 0) return own;
    const kept = new Set(own);
    return policy.rules.filter((rule) => kept.has(rule) || meetsEffect(rule, effect));
  }

  #rulesOfPath(policy: Policy): readonly PathRule[] {
    const { path } = this.#query;
    const near = policy.rules.filter((rule) => this.#mayMeet(rule));
    if (near.length === 0) return near;
    const below = parsePattern(`${path}/*`);
    this.hasRulesBelow ||= near.some((rule) => {
      const pattern = widestPattern(rule);
      return !matchesPattern(pattern, path) && commonPath(pattern, below) !== undefined;
    });
    const plain = compileAcl([{ ...policy, rules: near }], NO_IDENTITY).matching(this.#query);
    const matching = new Set(plain.flatMap(({ sources }) => sources));
    return near.filter((rule) => (isTemplated(rule) ? this.#mayBegin(rule) : matching.has(rule)));
  }

  rulesOut(policies: readonly Policy[], { templates, isShared }: Pick<Holder, "templates" | "isShared">): boolean {
    const { path, canonicalPath = path, spelling } = this.#query;
    if (isShared || spelling !== undefined || canonicalPath !== path) return false;
    const isElsewhere = (part: PathRule["template"][number]): boolean =>
      typeof part !== "string" && !path.includes(part.resolve(templates) ?? "");
    return policies.every(({ rules }) => rules.every(({ template }) => template.some(isElsewhere)));
  }

  isQuick(policies: readonly Policy[]): boolean {
    return policies.every((policy) => shapeOf(policy) !== undefined);
  }

  answer(policies: readonly Policy[], holder: Pick<Holder, "templates" | "isShared">): Access | undefined {
    const own = policies.map(shapeOf);
    if (!own.includes(undefined)) return this.#forShape([...new Set(own)].join(), policies);
    const { templates, isShared } = holder;
    return (
      accessTo(compileAcl(policies, templates), this.#query) ?? (isShared ? this.#forSomeIdentity(policies) : undefined)
    );
  }

  /** Many policies repeat one rule, such as that for a shared folder. Their holders get one decision, with their own rules. */
  #forShape(shape: string, policies: readonly Policy[]): Access | undefined {
    if (!this.#byShape.has(shape)) this.#byShape.set(shape, accessTo(compileAcl(policies, NO_IDENTITY), this.#query));
    const access = this.#byShape.get(shape);
    if (access === undefined) return undefined;
    const deciding: PathRule[] = [];
    for (const { rules } of policies)
      for (const rule of rules) if (access.rules.some(({ path }) => path === rule.pattern)) deciding.push(rule);
    return { rules: granting(deciding, this.#query.operation), conditions: access.conditions };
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

  #hasOneSpelling(): boolean {
    const { path, canonicalPath = path, spelling } = this.#query;
    return spelling === undefined && canonicalPath === path && !path.startsWith("/");
  }

  /** False if the rule leads away from the path and from all that lies below it. Most rules do, and need no compiling. */
  #mayMeet({ template: [start] }: PathRule): boolean {
    const { path } = this.#query;
    if (!this.#hasOneSpelling() || typeof start !== "string") return true;
    const own = start.split("/").slice(0, -1);
    return path.split("/", own.length).every((segment, i) => own[i] === "+" || own[i] === segment);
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

const shapes = new WeakMap<Policy, string | undefined>();

/** Returns the patterns and capabilities of a policy's rules, or undefined if a decision depends on more than these. */
function shapeOf(policy: Policy): string | undefined {
  return shapes.getOrInsertComputed(policy, () => {
    const parts = policy.rules.map(({ pattern, capabilities }) => [pattern, ...capabilities]);
    return policy.rules.every(isPlain) ? JSON.stringify(parts) : undefined;
  });
}

function isPlain(rule: PathRule): boolean {
  const limits = [rule.allowedParameters, rule.deniedParameters, rule.requiredParameters[0], rule.gate, rule.share];
  const isWrapped = rule.minWrappingTtlSeconds + rule.maxWrappingTtlSeconds > 0;
  return !isTemplated(rule) && !isWrapped && limits.every((limit) => limit === undefined);
}
