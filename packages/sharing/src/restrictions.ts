/**
 * Finds the restrictions that a move would lift. The rules that people have written stay at their paths, so a share that
 * moves can leave behind the deny or the gate that limited it.
 */
import { type Capability, gateOf, includesGate, MergedRule, RuleSet } from "@strongroom/policy/rules";
import { type Folder, valuesPath } from "./folder.ts";
import { layoutOf, type PlacedRule } from "./layout.ts";
import { Logins, meets } from "./logins.ts";
import { forbids, hasConditions, requestsWithin } from "./overrides.ts";
import { type NamedShare, named } from "./share.ts";
import type { State } from "./state.ts";

/** The rules of a share for one route, before and after a move. */
interface Pair {
  readonly from: PlacedRule;
  readonly to: PlacedRule;
}

/** What the rules of a login leave of a share at one path. */
interface Restraint {
  readonly rule: MergedRule | undefined;
  readonly withheld: readonly Capability[];
  readonly isLimited: boolean;
}

/** `from` is the folder of the share, and `to` its new place. Returns a sentence for each rule that would stop applying. */
export async function liftedBy(
  state: State,
  share: NamedShare,
  { from, to }: { readonly from: Folder; readonly to: Folder },
): Promise<readonly string[]> {
  const rulesAt = (folder: Folder): readonly PlacedRule[] =>
    layoutOf(folder, { ...share, folder: folder.path }, []).rules.filter(
      ({ place, pattern }) =>
        place === "own" && (from.hasVersions === to.hasVersions || pattern === `${valuesPath(folder)}*`),
    );
  const [before, after] = [rulesAt(from), rulesAt(to)];
  const logins = await Logins.read(state, (rule) => [...before, ...after].some(({ pattern }) => meets(rule, pattern)));
  const lifted = new Set<string>();
  for (const { who, rules } of await logins.of(share.to)) {
    for (const [i, old] of before.entries()) {
      for (const { pattern, sources } of await liftedRules(rules, { from: old, to: after[i] ?? old })) {
        const rule = `The rule ${JSON.stringify(pattern.key)} of the policy ${sources[0]?.policy}`;
        lifted.add(`${rule} restricts ${named(who)} in ${from.path}, and has no counterpart for ${valuesPath(to)}.`);
      }
    }
  }
  return [...lifted];
}

async function liftedRules(rules: RuleSet, { from, to }: Pair): Promise<ReadonlySet<MergedRule>> {
  const [restraintBefore, restraintAfter] = [restraints(rules, from), restraints(rules, to)];
  const lifted = new Set<MergedRule>();
  for (const [path, operation] of await requestsWithin(rules, from.pattern)) {
    if (operation === "list" && !(from.rights.includes("list") && to.rights.includes("list"))) continue;
    const was = restraintBefore(path, operation);
    const now = restraintAfter(to.pattern.slice(0, -1) + path.slice(from.pattern.length - 1), operation);
    const isFreed = (capability: Capability): boolean => {
      if (capability === "scan" || (capability === "list") !== (operation === "list")) return false;
      if (now.withheld.includes(capability)) return false;
      if (was.withheld.includes(capability) || (was.isLimited && !now.isLimited)) return true;
      const [gate, kept] = [was, now].map(({ rule }) => rule && gateOf([rule], capability));
      return gate !== undefined && !includesGate(kept, gate);
    };
    if (was.rule !== undefined && to.capabilities.some(isFreed)) lifted.add(was.rule);
  }
  return lifted;
}

/** A narrower rule applies in place of the share. Of a wider one, the share keeps only a deny and a gate. */
function restraints(rules: RuleSet, wanted: PlacedRule): (path: string, operation: "read" | "list") => Restraint {
  const added = new MergedRule(wanted.pattern);
  const withShare = new RuleSet([...rules.rules.filter(({ pattern }) => pattern.key !== wanted.pattern), added]);
  return (path, operation) => {
    const rule = rules.deciding(path, operation).at(-1);
    const applies = rule !== undefined && (forbids(rule) || !withShare.deciding(path, operation).includes(added));
    return {
      rule,
      withheld: applies ? wanted.capabilities.filter((each) => !rule.grants(each)) : [],
      isLimited: applies && hasConditions(rule),
    };
  };
}
