/** Says whether one ACL, or one text of a policy, may grant more than another. */
import type { Pacer } from "@strongroom/logical";
import { type Verdict, verdictOf } from "@strongroom/runtime";
import { type CompiledAcl, compileAcl } from "./acl.ts";
import { type AclChange, aclChanges } from "./acl-changes.ts";
import { commonPath, widestPattern } from "./common-paths.ts";
import { conditionsOf } from "./conditions.ts";
import { CAPABILITIES, type Policy } from "./policy.ts";
import { NO_IDENTITY } from "./template-context.ts";

interface Pair<T> {
  readonly before: T;
  readonly after: T;
}

/** "Yes" if `after` admits no request that `before` refuses, and none with fewer approvals. Paths count as they are written. */
export async function grantsNoMore(acls: Pair<CompiledAcl>, pacer: Pacer): Promise<Verdict> {
  const { before, after } = acls;
  if (before.root || after.root) return verdictOf({ against: before.root ? [] : ["it gains the root policy"] });
  const changes = await aclChanges(acls, (path) => ({ path }), pacer, { folders: true });
  const [had, has] = [before, after].map(({ narrowingRules }) =>
    JSON.stringify(narrowingRules.map((rule) => [rule.pattern.key, rule.mask, conditionsOf(rule)])),
  );
  const isNarrowedOtherwise = before.narrowingRules.length > 0 && had !== has;
  return verdictOf({
    against: changes.flatMap((change) => gainsOf(change, true)),
    doubts: [
      ...changes.flatMap((change) => gainsOf(change, false)),
      ...(isNarrowedOtherwise ? ["a template has a value with a wildcard or a slash, and the rules differ"] : []),
    ],
  });
}

/**
 * Works like `grantsNoMore` for a holder of a policy, who may also hold `others`. Not only `deny` restricts: a specific rule
 * overrides the wider rule of another policy, and a condition applies to all rules with its pattern. Rules with templates are
 * skipped.
 */
export async function replacementGrantsNoMore(
  { before, after }: Pair<Policy>,
  others: readonly Policy[],
  pacer: Pacer,
): Promise<Verdict> {
  const own = [...before.rules, ...after.rules].map(widestPattern);
  const overlaps = ({ rules }: Policy): boolean =>
    rules.map(widestPattern).some((pattern) => own.some((each) => commonPath(pattern, each) !== undefined));
  const doubts: string[] = [];
  for (const beside of [[], [companionOf(before)], ...others.filter(overlaps).map((other) => [other])]) {
    const aclWith = (policy: Policy): CompiledAcl => compileAcl([policy, ...beside], NO_IDENTITY);
    const verdict = await grantsNoMore({ before: aclWith(before), after: aclWith(after) }, pacer);
    if (verdict.answer === "no") return verdict;
    if (verdict.answer === "unknown") doubts.push(...verdict.reasons);
  }
  return verdictOf({ doubts: [...new Set(doubts)] });
}

/** Returns a policy that someone may write later: it grants everything wherever `policy` denies or has a condition. */
function companionOf(policy: Policy): Policy {
  const restricting = compileAcl([policy], NO_IDENTITY).rules.filter(
    (rule) => rule.denies || conditionsOf(rule) !== "",
  );
  const rules = restricting.flatMap(({ sources }) =>
    sources.slice(0, 1).map(({ pattern, template, at }) => ({
      policy: "",
      pattern,
      template,
      at,
      capabilities: new Set(CAPABILITIES.filter((capability) => capability !== "deny")),
      allowedParameters: undefined,
      deniedParameters: undefined,
      requiredParameters: [],
      minWrappingTtlSeconds: 0,
      maxWrappingTtlSeconds: 0,
    })),
  );
  return { name: "", text: "", rules };
}

function gainsOf({ path, gained, weakened }: AclChange, certain: boolean): readonly string[] {
  const conditions = weakened.filter(({ isCertain }) => isCertain === certain);
  return [
    ...(certain && gained.length > 0 ? [`it gains ${gained.join(", ")} on ${path}`] : []),
    ...conditions.map(({ condition }) => `${condition} on ${path} is ${certain ? "weaker or gone" : "different"}`),
  ];
}
