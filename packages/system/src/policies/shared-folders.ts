/**
 * Finds rules that a shared folder overrides. Only the most specific rule applies, and a share has taken account only of the
 * rules that existed when it was made.
 */
import {
  commonPath,
  comparePatterns,
  compileAcl,
  includesGate,
  NO_IDENTITY,
  type PathRule,
  type Policy,
  parsePattern,
  parsePolicy,
  widestPattern,
} from "@strongroom/policy";
import type { RuleCheck } from "./unrouted-rules.ts";

/** `strongroom kv share` names its policies so, and begins each with this comment and a JSON object. */
const SHARE_PREFIX = "share/";
const SHARE_HEADER = "# Share: ";
const MAX_WARNINGS = 10;
/** Shares are found among all policies. An import writes thousands of grants, which must not each take that long. */
const POLICIES_FOR_A_GRANT = 500;
const COMPARISONS_MAX = 500_000;
const INCOMPLETE = "there are too many shared folders to compare all of them with these rules: see strongroom kv share";
const ON_SECRETS = ["create", "delete", "list", "patch", "read", "update"] as const;

/** Looks only at the rules that `policy` adds to the text `replaced`. */
export async function overriddenWarnings(
  { services, tx }: RuleCheck,
  policy: Policy,
  replaced: string | undefined,
): Promise<readonly string[]> {
  const { policies } = services;
  if (policy.name.startsWith(SHARE_PREFIX)) return [];
  const broad = policy.rules.filter((rule) => widestPattern(rule).kind !== "exact");
  if (broad.length === 0) return [];
  const names = await policies.namesBelow(tx, SHARE_PREFIX, broad.some(restricts) ? undefined : POLICIES_FOR_A_GRANT);
  if (names.length === 0) return [];
  await tx.pacer.step(policy.text.length + (replaced?.length ?? 0));
  const before = new Set(replaced === undefined ? [] : parsePolicy(policy.name, replaced).rules.map(signatureOf));
  const later = broad.filter((rule) => !before.has(signatureOf(rule)));
  const widened = policy.rules.map((rule) => ({ ...rule, template: [widestPattern(rule).key] }));
  const own = compileAcl([{ ...policy, rules: widened }], NO_IDENTITY);
  const patterns = later.map((rule) => [rule, widestPattern(rule)] as const);
  const found = new Map<PathRule, Policy[]>();
  let comparisons = 0;
  for (const name of names) {
    const share = tx.unguarded(() => policies.get(tx, name));
    await tx.pacer.step(share?.text.length);
    const folders = (share?.rules ?? []).map((rule) => [rule, parsePattern(rule.pattern)] as const);
    for (const [rule, pattern] of comparisons < COMPARISONS_MAX ? patterns : []) {
      const isOverridden = folders.some(([shared, folder]) => {
        const path = folder.glob && comparePatterns(folder, pattern) > 0 ? commonPath(pattern, folder) : undefined;
        if (path === undefined || keeps(shared, rule)) return false;
        return own.deciding({ path, operation: "read" })[0]?.pattern.key === pattern.key;
      });
      if (share && isOverridden) found.set(rule, [...(found.get(rule) ?? []), share]);
      comparisons += folders.length;
      await tx.pacer.step(folders.length * pattern.key.length);
    }
  }
  const warnings = later.flatMap((rule) => warningOf(rule, found.get(rule) ?? [])).slice(0, MAX_WARNINGS);
  return comparisons < COMPARISONS_MAX ? warnings : [...warnings, INCOMPLETE];
}

function restricts(rule: PathRule): boolean {
  return rule.capabilities.has("deny") || rule.gate !== undefined || limitsOf(rule) !== "";
}

/** True if the rule of a share has the effect of `rule` too. */
function keeps(shared: PathRule, rule: PathRule): boolean {
  if (shared.capabilities.has("deny")) return true;
  if (rule.capabilities.has("deny") || (rule.gate !== undefined && !includesGate(shared.gate, rule.gate))) return false;
  const hasLimits = ["", limitsOf(shared)].includes(limitsOf(rule));
  return hasLimits && ON_SECRETS.every((each) => !rule.capabilities.has(each) || shared.capabilities.has(each));
}

function limitsOf(rule: PathRule): string {
  const { allowedParameters: allowed, deniedParameters: denied, requiredParameters: required, listFilter } = rule;
  const wrapping = [rule.minWrappingTtlSeconds, rule.maxWrappingTtlSeconds];
  if (!allowed && !denied && !listFilter && required.length === 0 && wrapping.every((each) => each === 0)) return "";
  return JSON.stringify([[...(allowed ?? [])], [...(denied ?? [])], required, wrapping, listFilter !== undefined]);
}

function signatureOf(rule: PathRule): string {
  return JSON.stringify([rule.pattern, [...rule.capabilities].sort(), rule.gate, limitsOf(rule)]);
}

function warningOf(rule: PathRule, [first, ...more]: readonly Policy[]): readonly string[] {
  if (first === undefined) return [];
  const folder = folderOf(first);
  const where = folder === undefined ? "a shared folder" : `the shared folder ${JSON.stringify(folder)}`;
  const others = more.length === 0 ? "" : ` (and in ${more.length} more ${more.length === 1 ? "share" : "shares"})`;
  return [
    `line ${rule.at.line}: path ${JSON.stringify(rule.pattern)} does not apply in ${where} to the holders of ${first.name}${others}, ` +
      "whose rules are more specific: run strongroom kv share on the folder, which says what is out of date",
  ];
}

/** An operator may have edited the comment. */
function folderOf({ text }: Policy): string | undefined {
  if (!text.startsWith(SHARE_HEADER)) return undefined;
  try {
    const { folder } = JSON.parse(text.slice(SHARE_HEADER.length, text.indexOf("\n"))) as { folder?: unknown };
    return typeof folder === "string" ? folder : undefined;
  } catch {
    return undefined;
  }
}
