/** What a new rule does to the rules of a token. Only the most specific rule applies, so it takes the place of wider ones. */
import {
  type Capability,
  type Gate,
  gateOf,
  includesGate,
  MergedRule,
  Patterns,
  parsePattern,
  RuleSet,
} from "@strongroom/policy/rules";
import type { Rule } from "./share.ts";

/** A rule that a share asks for. */
export interface WantedRule extends Rule {
  /** All capabilities that mean something on its paths. */
  readonly rights: readonly Capability[];
}

export interface Overrides {
  /** The rules that decide now where the new one would, and those with its pattern. */
  readonly met: readonly MergedRule[];
  /** Those of `met` that would no longer apply. One with the same pattern is merged instead. */
  readonly replaced: readonly MergedRule[];
  /** True if no rule decides about a part of its paths now. */
  readonly hasGap: boolean;
}

const NO_PAUSE = { step: (): undefined => undefined };

export async function overridesOf(rules: RuleSet, { pattern, rights }: WantedRule): Promise<Overrides> {
  const others = rules.rules.filter((rule) => rule.pattern.key !== pattern);
  const added = new MergedRule(pattern);
  const after = new RuleSet([...others, added]);
  const met = new Set<MergedRule | undefined>();
  for (const [path, operation] of await requestsWithin(after, pattern)) {
    const isPossible = operation === "read" || rights.includes("list");
    if (isPossible && after.deciding(path, operation).includes(added)) met.add(rules.deciding(path, operation).at(-1));
  }
  const found = [...met].filter((rule) => rule !== undefined);
  return { met: found, replaced: found.filter((rule) => rule.pattern.key !== pattern), hasGap: met.has(undefined) };
}

/** True if the token may not open all that lies below a listed folder, apart from the paths of `except`. */
export async function hidesNames(rules: RuleSet, folder: string, except: WantedRule): Promise<boolean> {
  const added = new MergedRule(except.pattern);
  const after = new RuleSet([...rules.rules.filter((rule) => rule.pattern.key !== except.pattern), added]);
  const requests = await requestsWithin(after, `${folder}*`);
  return requests.some(([path, operation]) => {
    const rule = after.deciding(path, operation).at(-1);
    return path !== folder && rule !== added && rule?.grants(operation) !== true;
  });
}

/** True for a deny, and for a rule without capabilities, which has the same effect on wider ones. */
export function forbids(rule: MergedRule): boolean {
  return !rule.grantsSomething;
}

/** True if the rule limits the parameters of a request, or demands a wrapped response. */
export function hasConditions(rule: MergedRule): boolean {
  return rule.restrictsParameters || rule.minWrappingTtlSeconds + rule.maxWrappingTtlSeconds > 0;
}

/** Returns the capabilities that an existing rule has and the new one lacks. */
export function lostTo(wanted: WantedRule, rule: MergedRule): readonly Capability[] {
  return wanted.rights.filter((right) => rule.grants(right) && !wanted.capabilities.includes(right));
}

/** True if the existing rules give all that the new one would. A list of each folder does what a scan does. */
export function covers({ met, hasGap }: Overrides, { capabilities }: WantedRule): boolean {
  return !hasGap && met.every((rule) => capabilities.every((each) => each === "scan" || rule.grants(each)));
}

/** True if the new rule gives what the existing one does not. A deny is left out, since it wins if both are merged. */
export function withholds(rule: MergedRule, { capabilities }: WantedRule): boolean {
  return !rule.denies && capabilities.some((each) => each !== "scan" && !rule.grants(each));
}

/** True if `gates` ask for an approval that a right of the existing rule does not need now. */
export function addsGate(gates: readonly Gate[], { rights }: WantedRule, rule: MergedRule): boolean {
  return rights.some((right) => {
    const gate = right !== "sudo" && rule.grants(right) ? gateOf([{ gates }], right) : undefined;
    return gate !== undefined && !includesGate(gateOf([rule], right), gate);
  });
}

/** Returns a few requests that stand for all within a pattern. Every operation on a secret finds the rule that a read finds. */
export async function requestsWithin(
  rules: RuleSet,
  pattern: string,
): Promise<readonly (readonly [string, "read" | "list"])[]> {
  const scope = parsePattern(pattern);
  const paths = new Set([scope.literal]);
  await new Patterns([scope, ...rules.rules.map((rule) => rule.pattern)]).visit<void>([scope], NO_PAUSE, (path) => {
    paths.add(path);
    if (scope.glob && !path.endsWith("/")) paths.add(`${path}/`);
  });
  return [...paths].map((path) => [path, path.endsWith("/") ? "list" : "read"]);
}
