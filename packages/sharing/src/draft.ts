/** Fits the rules of a share to those that its recipient has, so that it lifts no deny or gate and takes no right away. */
import { type Gate, type MergedRule, mergeRules, type PathRule, RuleSet } from "@strongroom/policy/rules";
import { type Keeping, KeptRights, type KeptShare } from "./kept-rights.ts";
import { isOfApprovers, mayOverride, type PlacedRule } from "./layout.ts";
import { isSharedRole, type Login, Logins, meets } from "./logins.ts";
import {
  addsGate,
  covers,
  forbids,
  hasConditions,
  hidesNames,
  lostTo,
  type Overrides,
  overridesOf,
  withholds,
} from "./overrides.ts";
import { givesAccess, type NamedShare, named, type Rule } from "./share.ts";

export interface Draft {
  readonly rules: readonly Rule[];
  /** The further shares that restore what `rules` override. */
  readonly kept: readonly KeptShare[];
  /** The reasons for which the share may not be made. Of the rules in question, `rules` has only those that are stored. */
  readonly obstacles: readonly string[];
  /** The reasons for which the share of a subfolder would take rights of this one away. */
  readonly conflicts: readonly string[];
  readonly notes: readonly string[];
}

interface Drafting extends Keeping {
  /** The shares of the namespace as they are to be. */
  readonly all: readonly NamedShare[];
  /** The share is written again only because another one changes. It then gives what it gave before. */
  readonly isNeighbour?: boolean;
}

/** A set of rules, with what a new rule does to it. */
interface Met extends Login, Overrides {}

const SELF: readonly Rule[] = [
  { pattern: "auth/token/lookup-self", capabilities: ["read"] },
  { pattern: "auth/token/renew-self", capabilities: ["update"] },
  { pattern: "auth/token/revoke-self", capabilities: ["update"] },
];

export async function draftOf(drafting: Drafting): Promise<Draft> {
  const { state, share, layout } = drafting;
  // An application has no other policy, not even `default`.
  if (share.to.kind === "application") {
    const notes = state.handWritten().flatMap(({ rules }) => rules.flatMap((rule) => unheldGate(rule, drafting)));
    const gated = layout.rules.find(({ gates = [] }) => gates.length > 0);
    if (gated) notes.push(`An application cannot ask for approval, so it cannot write in ${gated.folder}.`);
    return { rules: [...layout.rules, ...SELF], kept: [], obstacles: [], conflicts: [], notes: [...new Set(notes)] };
  }
  const logins = await Logins.read(state, (rule) => layout.rules.some((wanted) => matters(rule, wanted)));
  return new Drafter(drafting, logins, await logins.of(share.to)).draft();
}

class Drafter {
  readonly #drafting: Drafting;
  readonly #all: Logins;
  readonly #logins: readonly Login[];
  readonly #kept: KeptRights;
  readonly #rules: Rule[] = [];
  /** The patterns that the share has now. */
  readonly #stored: readonly string[];
  /** Those that stay with their copies, whatever the recipient's wider rules have become. */
  readonly #staying: string[];
  readonly #obstacles = new Set<string>();
  readonly #conflicts = new Set<string>();
  readonly #notes = new Set<string>();

  constructor(drafting: Drafting, all: Logins, logins: readonly Login[]) {
    this.#drafting = drafting;
    this.#all = all;
    this.#logins = logins;
    this.#kept = new KeptRights(drafting, all);
    this.#stored = drafting.state.policy(drafting.share.name).rules.map(({ pattern }) => pattern);
    this.#staying = drafting.isNeighbour ? this.#stored.filter((pattern) => pattern.endsWith("*")) : [];
  }

  async draft(): Promise<Draft> {
    const { layout, isNeighbour } = this.#drafting;
    const isGiven = ({ pattern }: PlacedRule): boolean =>
      this.#stored.includes(pattern) || this.#staying.some((old) => pattern.startsWith(old.slice(0, -1)));
    for (const wanted of isNeighbour ? layout.rules.filter(isGiven) : layout.rules) {
      const bySet = new Map<RuleSet, Overrides>();
      const met: Met[] = [];
      for (const login of this.#logins) {
        const overrides = bySet.get(login.rules) ?? (await overridesOf(login.rules, wanted));
        bySet.set(login.rules, overrides);
        met.push({ ...login, ...overrides });
      }
      await (wanted.place === "above" ? this.#addFinding(wanted, met) : this.#addRoute(wanted, met));
    }
    this.#noteOtherRules();
    const [obstacles, conflicts, notes] = [[...this.#obstacles], [...this.#conflicts], [...this.#notes]];
    return {
      rules: this.#rules,
      kept: this.#kept.shares(),
      obstacles,
      conflicts,
      notes: [...notes, ...this.#kept.notes()],
    };
  }

  /** The list of an enclosing folder is only a convenience, so it gives way to every rule that it would disturb. */
  async #addFinding(wanted: PlacedRule, met: readonly Met[]): Promise<void> {
    const disturbs = (rule: MergedRule): boolean =>
      forbids(rule) || hasConditions(rule) || rule.gates !== undefined || this.#isFiltered(rule);
    const own = this.#drafting.layout.rules.find(({ place, isFiltered }) => place === "own" && isFiltered) ?? wanted;
    const isDisturbing = met.some((each) => each.met.some(disturbs)) || (await this.#hides(met, wanted.pattern, own));
    if (!isDisturbing) this.#rules.push(wanted);
    else if (!met.every((each) => !each.hasGap && each.met.every((rule) => rule.grants("list")))) {
      this.#notes.add(
        `The share does not let its recipient list ${wanted.folder}, since other policies have rules for that.`,
      );
    }
  }

  async #addRoute(asked: PlacedRule, met: readonly Met[]): Promise<void> {
    const hides = asked.isFiltered === true && (await this.#hides(met, asked.pattern.slice(0, -1), asked));
    const capabilities = asked.capabilities.filter((each) => !hides || each !== "scan");
    const gated = met.flatMap(({ replaced }) => replaced.filter(({ gates }) => gates !== undefined));
    const gates = [...new Set(gated)].flatMap((rule) => rule.gates ?? []);
    const wanted = { ...asked, capabilities, isFiltered: asked.isFiltered === true && !hides };
    const rule = { ...wanted, gates: [...gates, ...(asked.gates ?? [])] };
    if (this.#addWithinStaying(rule, met)) return;
    const denial = firstOf(met, (old) => old.denies || (forbids(old) && old.pattern.key !== asked.pattern));
    const limit = firstOf(met, (old) => hasConditions(old) && old.pattern.key !== asked.pattern);
    const slowed =
      firstOf(met, (old) => addsGate(gates, wanted, old)) ??
      (gates.length > 0 ? await this.#slowedShare(gates, wanted) : undefined);
    const losing = met.filter(({ replaced }) => replaced.some((old) => lostTo(wanted, old).length > 0));
    const isCovered =
      denial === undefined && (limit ?? slowed ?? losing[0]) && met.every((each) => covers(each, wanted));
    if (isCovered && (await this.#settleCovered(rule, met))) return;
    const isNarrower = this.#narrowerThanShare(asked);
    const lifted = firstOf(met, (old) => isNarrower(old) && withholds(old, wanted));
    // The approval must hold the other editors, so its rule is written all the same.
    const mayLift = (asked.gates ?? []).length > 0;
    let obstacle: string | undefined;
    if (denial) obstacle = `${denial.rule} denies that to ${denial.who}`;
    else if (limit) obstacle = `${limit.rule} sets conditions for ${limit.who}, which the share would lift`;
    else if (slowed)
      obstacle = `the gate of ${policiesOf(gated)} would then also hold what ${slowed.rule} allows ${slowed.who}`;
    else if (lifted && !mayLift) obstacle = `${lifted.rule} limits ${lifted.who}, which the share would lift`;
    else obstacle = await this.#kept.keep(wanted, losing);
    if (obstacle === undefined) {
      this.#rules.push(rule);
      if (lifted)
        this.#conflicts.add(
          `${lifted.rule} no longer limits ${lifted.who}, who can ask for changes in ${asked.folder}`,
        );
      if (gates.length > 0) this.#notes.add(`The share keeps the gate of ${policiesOf(gated)}.`);
    } else if (asked.isOptional && denial === undefined) {
      if (asked.place === "own")
        this.#notes.add(`The share leaves out ${asked.pattern}, so that other policies still apply there.`);
    } else if (asked.place === "own") {
      this.#obstacles.add(obstacle);
      if (this.#stored.includes(asked.pattern)) this.#rules.push(rule);
    } else if (
      !met.every((each) => each.met.every((old) => forbids(old) || (lifted && isNarrower(old))) && !each.hasGap) &&
      (await this.#isOverridden(asked.folder))
    ) {
      this.#conflicts.add(`${named(this.#drafting.share.to)} would lose rights in ${asked.folder}: ${obstacle}`);
    }
  }

  /** Returns a test for the rules that apply in place of the share now, where a new rule for a subfolder would. */
  #narrowerThanShare({ place, pattern, folder }: PlacedRule): (rule: MergedRule) => boolean {
    if (place !== "below" || this.#stored.includes(pattern)) return () => false;
    const own = `${pattern.slice(0, this.#drafting.share.folder.length - folder.length - 1)}*`;
    const around = this.#rules.findLast(
      (rule) => rule.pattern.endsWith("*") && pattern.startsWith(rule.pattern.slice(0, -1)),
    );
    const nearest = around?.pattern ?? own;
    return ({ pattern: { key } }) => key !== nearest && key.startsWith(nearest.slice(0, -1));
  }

  /** Adds a rule that lies within a staying one, with the same copies. Returns false if it would lift a further rule. */
  #addWithinStaying(rule: PlacedRule, met: readonly Met[]): boolean {
    const around = this.#staying.filter((pattern) => rule.pattern.startsWith(pattern.slice(0, -1)));
    const [nearest] = around.sort((a, b) => b.length - a.length);
    if (nearest === undefined) return false;
    const stillApplies = ({ pattern }: MergedRule): boolean => pattern.key.startsWith(nearest.slice(0, -1));
    const isLifted = (old: MergedRule): boolean =>
      old.pattern.key === rule.pattern ? withholds(old, rule) : stillApplies(old);
    if (nearest !== rule.pattern && met.some((each) => each.met.some(isLifted))) return false;
    this.#rules.push(this.#drafting.isNeighbour ? { ...rule, gates: this.#gatesWithin(nearest, rule) } : rule);
    this.#kept.repeat({ stored: nearest, at: rule.pattern });
    return true;
  }

  /** Returns the gates of a rule, with those that the pattern `stored` has kept in place of the recipient's present ones. */
  #gatesWithin(stored: string, { gates = [] }: PlacedRule): readonly Gate[] {
    const { state, share } = this.#drafting;
    const { gate } = state.policy(share.name).rules.find(({ pattern }) => pattern === stored) ?? {};
    const factors = gate?.factors.filter((factor) => !isOfApprovers(factor)) ?? [];
    const ofApprovers = gates.filter((each) => each.factors.every(isOfApprovers));
    if (gate === undefined || factors.length === 0) return ofApprovers;
    // The stored lifetime may be the shorter one of an approval that has ended.
    const present = gates.filter((each) => !ofApprovers.includes(each)).map((each) => each.ttlSeconds);
    const ttlSeconds = present.length > 0 ? Math.min(...present) : gate.ttlSeconds;
    return [{ ttlSeconds, factors }, ...ofApprovers];
  }

  /** Leaves the paths of a rule to wider ones that give as much. Returns false for a new rule that is needed all the same. */
  async #settleCovered(rule: PlacedRule, met: readonly Met[]): Promise<boolean> {
    if (await this.#isNarrowed(rule)) {
      if (!this.#stored.includes(rule.pattern)) return false;
      this.#staying.push(rule.pattern);
      return this.#addWithinStaying(rule, met);
    }
    const { share } = this.#drafting;
    const policies = policiesOf(met.flatMap((each) => each.met));
    this.#notes.add(
      `The share leaves out what ${named(share.to)} has through ${policies}. Share again if that is taken away.`,
    );
    return true;
  }

  /** True if other shares of one of the logins override the wider rules there, and give less than this one would. */
  async #isNarrowed(wanted: PlacedRule): Promise<boolean> {
    const { state, share, all } = this.#drafting;
    const held = new Map<string, readonly string[]>();
    for (const { name, of, folder, to } of all) {
      if (name === share.name || of === share.name || !wanted.folder.startsWith(folder)) continue;
      const { people, groups } = await state.directory.membersOf(to);
      for (const id of [...people, ...groups]) held.set(id, [...(held.get(id) ?? []), name]);
    }
    const sets = this.#logins.map(({ who }) => held.get(who.id) ?? []);
    for (const names of new Map(sets.map((each) => [each.join(), each])).values()) {
      const overrides = await overridesOf(this.#rulesOf(names), wanted);
      if (!covers({ ...overrides, hasGap: false }, wanted)) return true;
    }
    return false;
  }

  #rulesOf(policies: readonly string[]): RuleSet {
    const rules = policies.flatMap((name) => this.#drafting.state.policy(name).rules);
    return new RuleSet(mergeRules(rules.map((rule) => [rule.pattern, rule])));
  }

  /** Finds another share of one of the logins whose rights the gates would hold, and do not hold now. */
  async #slowedShare(gates: readonly Gate[], wanted: PlacedRule): Promise<ReturnType<typeof firstOf>> {
    const { state, share } = this.#drafting;
    for (const other of state.shares) {
      if (other.name === share.name || !givesAccess(other) || !wanted.folder.startsWith(other.folder)) continue;
      const rules = this.#rulesOf([other.name]);
      if (!(await overridesOf(rules, wanted)).met.some((old) => addsGate(gates, wanted, old))) continue;
      const { people, groups } = await state.directory.membersOf(other.to);
      const login = this.#logins.find(({ who }) => people.has(who.id) || groups.has(who.id));
      if (login !== undefined) return { who: named(login.who), rule: `the share of ${other.folder}` };
    }
    return undefined;
  }

  /** True if a filter would hide names that one of the logins can list now. */
  async #hides(met: readonly Met[], folder: string, own: PlacedRule): Promise<boolean> {
    const listing = met.filter((each) => each.met.some((rule) => rule.grants("list") || rule.grants("scan")));
    for (const rules of new Set(listing.map((each) => each.rules)))
      if (await hidesNames(rules, folder, own)) return true;
    return false;
  }

  #isFiltered({ sources }: MergedRule): boolean {
    return sources.some(({ policy, pattern }) => this.#drafting.state.policy(policy).filtered.has(pattern));
  }

  /** True if someone has both this share and one of the subfolder that gives less. */
  async #isOverridden(folder: string): Promise<boolean> {
    const { state, share, all } = this.#drafting;
    for (const other of all.filter((each) => each.folder === folder && mayOverride(each, share))) {
      const { people, groups } = await state.directory.membersOf(other.to);
      if (this.#logins.some(({ who }) => people.has(who.id) || groups.has(who.id))) return true;
    }
    return false;
  }

  /** Names the restrictions that the recipient does not have now, but that an operator may count on. */
  #noteOtherRules(): void {
    const { share, layout } = this.#drafting;
    const held = new Set(this.#logins.flatMap(({ rules }) => rules.rules.flatMap(({ sources }) => sources)));
    for (const rule of this.#all.policies.flatMap(({ rules }) => rules).filter((each) => !held.has(each))) {
      for (const note of unheldGate(rule, this.#drafting)) this.#notes.add(note);
      const roles = rule.capabilities.has("deny") ? this.#all.holding(rule.policy, "role").filter(isSharedRole) : [];
      if (roles.length > 0 && layout.rules.some((wanted) => encloses(rule, wanted))) {
        const through = roles.map(({ id }) => id).join(" or ");
        this.#notes.add(
          `If ${named(share.to)} logs in with ${through}, the share overrides a deny of the policy ${rule.policy}.`,
        );
      }
    }
  }
}

/** A filtered list also depends on the rules that withhold a name in it. */
function matters(rule: PathRule, { pattern, place }: PlacedRule): boolean {
  // A list also meets the rules for its path without the slash.
  if (meets(rule, pattern) || meets(rule, pattern.replace(/\/\*?$/, ""))) return true;
  const hides = (capability: "read" | "list", name: string): boolean =>
    !rule.capabilities.has(capability) && meets(rule, pattern + name);
  return place === "above" && (hides("read", "+") || hides("list", "+/"));
}

function encloses(rule: PathRule, { place, pattern }: PlacedRule): boolean {
  return (
    place === "own" &&
    rule.template.every((part) => typeof part === "string") &&
    meets(rule, `${pattern.slice(0, -1)}\0`)
  );
}

function unheldGate(rule: PathRule, { share, layout }: Drafting): readonly string[] {
  if (rule.gate === undefined || !layout.rules.some((wanted) => encloses(rule, wanted))) return [];
  return [`The policy ${rule.policy} has a gate here. It does not hold ${named(share.to)}, who lacks that policy.`];
}

/** Describes the first rule that `test` accepts, and the login that has it. */
function firstOf(met: readonly Met[], test: (rule: MergedRule) => boolean): { who: string; rule: string } | undefined {
  for (const { who, met: rules } of met) {
    const rule = rules.find(test);
    if (rule !== undefined)
      return { who: named(who), rule: `the rule ${JSON.stringify(rule.pattern.key)} of ${policiesOf([rule])}` };
  }
  return undefined;
}

function policiesOf(rules: readonly MergedRule[]): string {
  const names = [...new Set(rules.flatMap(({ sources }) => sources.map(({ policy }) => policy)))];
  return `the ${names.length === 1 ? "policy" : "policies"} ${names.join(", ")}`;
}
