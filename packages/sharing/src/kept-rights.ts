/**
 * Keeps the wider rights that a rule of a share would override. Rules with one pattern add up, so a second policy repeats
 * these rights under the share's pattern. It goes to the group that gives them, and so ends with that membership.
 */
import type { MergedRule, RuleSet } from "@strongroom/policy/rules";
import { type Store, sectionsOf } from "./folder.ts";
import type { Layout, PlacedRule } from "./layout.ts";
import type { Login, Logins } from "./logins.ts";
import { hasConditions, lostTo, type Overrides, overridesOf, type WantedRule } from "./overrides.ts";
import { type NamedShare, named, type Recipient, type Rule, type Share } from "./share.ts";
import type { State } from "./state.ts";

export interface KeptShare {
  readonly share: Share;
  readonly rules: readonly Rule[];
}

export interface Keeping {
  readonly state: State;
  /** The share whose rules would override the rights. */
  readonly share: NamedShare;
  readonly layout: Layout;
  /** The folder in which the operator allows copies of a person's own rights. */
  readonly copiesIn?: string | undefined;
  /** For a share that moves, the engine that its stored rules were written for. */
  readonly formerStore?: Store | undefined;
}

export class KeptRights {
  readonly #keeping: Keeping;
  readonly #logins: Logins;
  /** By the ID of the holder. The rules are keyed by their JSON. */
  readonly #copies = new Map<string, { readonly to: Recipient; readonly rules: Map<string, Rule> }>();
  readonly #members = new Map<string, Promise<readonly Login[]>>();
  readonly #uniform = new Map<string, Promise<boolean>>();

  constructor(keeping: Keeping, logins: Logins) {
    this.#keeping = keeping;
    this.#logins = logins;
  }

  /** Keeps what each login would lose to a rule. Returns the reason if that is not possible, and then keeps nothing. */
  async keep(wanted: PlacedRule, losing: readonly (Login & Overrides)[]): Promise<string | undefined> {
    const copies: (readonly [Recipient, Rule])[] = [];
    for (const { who, met, replaced, hasGap } of losing) {
      const old = replaced.find((rule) => lostTo(wanted, rule).length > 0);
      if (old === undefined) continue;
      const copy = copyOf(wanted, old);
      // A copy of a rule for a part of the folder would grant it for the whole.
      const isWhole = !hasGap && met.length === 1;
      const to = isWhole ? ((await this.#groupOf(who, wanted, old)) ?? this.#personOf(who, wanted)) : undefined;
      if (to === undefined) {
        const source = `the rule ${JSON.stringify(old.pattern.key)} of the policy ${old.sources[0]?.policy}`;
        const loss = `${named(who)} would lose rights that ${source} gives`;
        if (!isWhole || who.kind !== "person") return `${loss}. Write a policy by hand`;
        return `${loss}. Give that policy through a group, or allow a copy of these rights`;
      }
      copies.push([to, copy]);
    }
    for (const [to, copy] of copies) this.#add(to, copy);
    return undefined;
  }

  /** Gives the pattern `at` the copies that the pattern `stored` has now. */
  repeat({ stored, at }: { readonly stored: string; readonly at: string }): void {
    const { state, share } = this.#keeping;
    for (const { name, to } of state.shares.filter(({ of }) => of === share.name)) {
      for (const { capabilities, gate } of state.policy(name).rules.filter(({ pattern }) => pattern === stored))
        this.#add(to, { pattern: at, capabilities: [...capabilities], gates: gate ? [gate] : [] });
    }
  }

  shares(): readonly KeptShare[] {
    const { folder, name } = this.#keeping.share;
    return [...this.#copies.values()].map(({ to, rules }) => ({
      share: { folder, role: "kept", to, of: name },
      rules: [...rules.values()],
    }));
  }

  notes(): readonly string[] {
    return [...this.#copies.values()].map(
      ({ to }) => `A copy keeps the wider rights of ${named(to)} in this folder. Share again if those change.`,
    );
  }

  #add(to: Recipient, copy: Rule): void {
    const { rules } = this.#copies.get(to.id) ?? { rules: new Map<string, Rule>() };
    this.#copies.set(to.id, { to, rules: rules.set(JSON.stringify(copy), copy) });
  }

  /** Finds a group of the login whose members all have just this rule there, so that a copy changes nothing for them. */
  async #groupOf(who: Recipient, wanted: WantedRule, old: MergedRule): Promise<Recipient | undefined> {
    for (const { id, name } of old.sources.flatMap(({ policy }) => this.#logins.holding(policy, "group"))) {
      const group = { kind: "group", id, name } as const;
      const members = this.#members.get(id) ?? this.#logins.of(group);
      this.#members.set(id, members);
      if (!(await members).some((member) => member.who.id === who.id)) continue;
      const text = JSON.stringify(copyOf(wanted, old));
      const isUniform =
        this.#uniform.get(id + text) ?? allHave(new Set((await members).map(({ rules }) => rules)), wanted, text);
      this.#uniform.set(id + text, isUniform);
      if (await isUniform) return group;
    }
    return undefined;
  }

  /** A copy for a person outlives the policy that it came from, so the operator must have allowed it in that folder. */
  #personOf(who: Recipient, { folder }: PlacedRule): Recipient | undefined {
    const { state, share, layout, copiesIn } = this.#keeping;
    const copies = state.shares.filter(({ of, to }) => of === share.name && to.id === who.id);
    const copied = new Set(copies.flatMap(({ name }) => state.policy(name).rules.map(({ pattern }) => pattern)));
    const earlier = layout.rules
      .filter((rule) => [rule.pattern, ...this.#formerPatterns(rule)].some((pattern) => copied.has(pattern)))
      .map((rule) => rule.folder);
    const isAllowed = [copiesIn ?? [], earlier].flat().some((allowed) => folder.startsWith(allowed));
    return who.kind === "person" && isAllowed ? who : undefined;
  }

  /** Returns the patterns that the folder of a rule had before the share moved. */
  #formerPatterns({ place, folder }: PlacedRule): readonly string[] {
    const { state, share, formerStore } = this.#keeping;
    const stored = state.stored(share.name);
    if (formerStore === undefined || stored === undefined || place === "above") return [];
    const path = stored.folder + folder.slice(share.folder.length);
    return sectionsOf({ ...formerStore, path }).map((section) => `${section.path}*`);
  }
}

function copyOf({ pattern, rights }: WantedRule, old: MergedRule): Rule {
  return { pattern, capabilities: rights.filter((right) => old.grants(right)), gates: old.gates ?? [] };
}

/** `copy` is the JSON of a rule. */
async function allHave(sets: ReadonlySet<RuleSet>, wanted: WantedRule, copy: string): Promise<boolean> {
  for (const rules of sets) {
    const { met, hasGap } = await overridesOf(rules, wanted);
    if (hasGap || met.some((rule) => hasConditions(rule) || JSON.stringify(copyOf(wanted, rule)) !== copy))
      return false;
  }
  return true;
}
