/**
 * A compiled set of policies: finds the one rule that applies to a path, and what it grants. The default is deny. Only
 * the winning pattern applies, never a union over patterns. Immutable, so it can be shared and cached as long as its
 * policies are unchanged.
 *
 * The rules of shares are a second set. They decide only what the policies do not grant, and under the denies, gates and limits
 * of the policies' rule for the path (ADR 93).
 */

import { respelled, type Spelling, spellingBelow } from "@strongroom/logical";
import { commonPath } from "./common-paths.ts";
import type { Acl, AclOperation, AclQuery, Decision, EffectPath, RequestParameters } from "./decision.ts";
import { MixedRootPolicyError } from "./errors.ts";
import { gateOf, joinedGate } from "./gate.ts";
import type { ListFilter } from "./list-filter.ts";
import { CAPABILITY_BIT, type CapabilityMask, capabilitiesOf, type MergedRule } from "./merged-rule.ts";
import { NarrowingRules } from "./narrowing-rules.ts";
import { parsePattern } from "./path-pattern.ts";
import type { Capability, Gate, PathRule, Policy } from "./policy.ts";
import { decisionOf, denied, withParameters } from "./rule-decision.ts";
import { mergeRules, RuleSet } from "./rule-set.ts";
import { renderLiterally, renderTemplate } from "./template.ts";
import type { TemplateContext } from "./template-context.ts";

export const ROOT_POLICY = "root";

/**
 * Skips a rule if its template has no value for `identity`. With an unsafe value, a rule only takes permissions away.
 * Throws `MixedRootPolicyError` if root is combined with other policies. `prefix` is put before every path that is
 * checked: the way from the namespace of the policies to that of the request.
 */
export function compileAcl(policies: readonly Policy[], identity: TemplateContext, prefix = ""): CompiledAcl {
  if (policies.some(({ name }) => name === ROOT_POLICY)) {
    if (policies.length !== 1) throw new MixedRootPolicyError();
    return new CompiledAcl("root");
  }
  const plain: (readonly [string, PathRule])[] = [];
  const unsafe: PathRule[] = [];
  const shared: (readonly [string, PathRule])[] = [];
  for (const rule of policies.flatMap(({ rules }) => rules)) {
    const key = renderTemplate(rule.template, identity);
    if (key !== undefined) (rule.share === undefined ? plain : shared).push([key, rule]);
    else if (renderLiterally(rule.template, identity) !== undefined) unsafe.push(rule);
  }
  const narrowing = unsafe.length === 0 ? undefined : new NarrowingRules(policies, unsafe, identity);
  const acl = new CompiledAcl(mergeRules(plain), prefix, narrowing);
  return shared.length === 0 ? acl : acl.withShares(new RuleSet(mergeRules(shared)));
}

/** The capability that each operation needs. */
export const NEEDED: Readonly<Record<Exclude<AclOperation, "help">, Capability>> = {
  read: "read",
  list: "list",
  create: "create",
  update: "update",
  patch: "patch",
  delete: "delete",
  scan: "scan",
  recover: "recover",
  renew: "update",
  revoke: "update",
  rollback: "update",
};

/** The operations that a share can grant. */
export const SHARED_OPERATIONS = ["read", "list", "scan", "create", "update", "patch", "delete"] as const;

/** Operations whose parameters can be restricted by rules. */
const WITH_PARAMETERS: ReadonlySet<AclOperation> = new Set(["read", "create", "update", "patch"]);

/** Each suggestion costs a decision, which can visit all rules. */
const SUGGESTIONS_MAX = 100;

const UNRULED = { rules: [], grantingPolicies: [], minWrappingTtlSeconds: 0, maxWrappingTtlSeconds: 0 } as const;
const ROOT_DECISION: Decision = {
  ...UNRULED,
  outcome: "allowed",
  sudo: true,
  reason: { type: "root" },
  grantingPolicies: [ROOT_POLICY],
};
const HELP_DECISION: Decision = { ...UNRULED, outcome: "allowed", sudo: false, reason: { type: "help" } };
const NO_RULE_DECISION: Decision = { ...UNRULED, outcome: "denied", sudo: false, reason: { type: "no-rule" } };

type AskedPath = Pick<AclQuery, "path" | "canonicalPath" | "spelling" | "possibleSpelling" | "operation">;

interface Paths {
  readonly written: string;
  readonly canonical: string;
  readonly spelling: Spelling | undefined;
}

interface Derivation {
  readonly acl: CompiledAcl;
  readonly creator?: CompiledAcl;
  readonly denier?: CompiledAcl;
  readonly shares?: RuleSet;
  readonly ceiling?: CompiledAcl;
}

export class CompiledAcl implements Acl {
  readonly root: boolean;
  /** Leads from the namespace of the policies to that of the request. */
  readonly prefix: string;
  /** The rules of the policies, one per pattern. */
  readonly rules: readonly MergedRule[];
  /** The rules that have a gate, with those of `withGatesOf` and `withShares`. */
  readonly gated: readonly MergedRule[];
  readonly #rules: RuleSet;
  readonly #shares: RuleSet | undefined;
  readonly #narrowing: NarrowingRules | undefined;
  /** Cached decisions that depend only on the rule and the capability, which is nearly all of them. */
  readonly #granted = new Map<MergedRule, Map<Capability, Decision>>();
  /** The ACLs whose gates apply too. */
  readonly #creators: readonly CompiledAcl[];
  /** The ACLs whose denies apply too. */
  readonly #deniers: readonly CompiledAcl[];
  /** The ACL that must allow each request too. */
  readonly #ceiling: CompiledAcl | undefined;
  readonly #derived = new WeakMap<CompiledAcl | RuleSet, CompiledAcl>();
  #byCeiling: WeakMap<CompiledAcl, CompiledAcl> | undefined;
  #byDenier: WeakMap<CompiledAcl, CompiledAcl> | undefined;

  /** `base` is for the methods that derive an ACL: one with the same rules, and what is added to it. */
  constructor(rules: readonly MergedRule[] | "root", prefix = "", narrowing?: NarrowingRules, base?: Derivation) {
    this.prefix = prefix;
    this.root = rules === "root";
    this.rules = rules === "root" ? [] : rules;
    this.#rules = base === undefined ? new RuleSet(this.rules) : base.acl.#rules;
    this.#narrowing = narrowing;
    this.#shares = base && (base.shares ?? base.acl.#shares);
    this.#ceiling = base && (base.ceiling ?? base.acl.#ceiling);
    this.#creators = base === undefined ? [] : base.acl.#creators.concat(base.creator ?? []);
    this.#deniers = base === undefined ? [] : base.acl.#deniers.concat(base.denier ?? []);
    const added = base === undefined ? [...this.rules, ...(narrowing?.rules ?? [])] : (base.shares?.rules ?? []);
    const gated = added.filter(({ gates }) => gates !== undefined);
    this.gated = [...(base?.acl.gated ?? []), ...((base?.creator ?? base?.ceiling)?.gated ?? []), ...gated];
  }

  /** Returns an ACL that also grants what `shares` do. This one must have none. */
  withShares(shares: RuleSet): CompiledAcl {
    if (this.root) return this;
    let derived = this.#derived.get(shares);
    if (derived === undefined) {
      derived = new CompiledAcl(this.rules, this.prefix, this.#narrowing, { acl: this, shares });
      this.#derived.set(shares, derived);
    }
    return derived;
  }

  get hasShares(): boolean {
    return this.#shares !== undefined;
  }

  /** The rules of the policies and those of the shares. A pattern can occur in both. */
  get allRules(): readonly MergedRule[] {
    return this.#shares === undefined ? this.rules : [...this.rules, ...this.#shares.rules];
  }

  /** Returns one rule for each pattern, with what policies and shares grant there together. It is only for display. */
  flattened(): readonly MergedRule[] {
    const keyed = [...Map.groupBy(this.allRules, ({ pattern }) => pattern.key)].flatMap(([path, own]) => {
      const decide = (operation: AclOperation): readonly MergedRule[] => {
        const all = this.deciding({ path, operation }, "");
        return allGrant(all, operation) ? all : this.deciding({ path, operation }, "", "policies");
      };
      const rules = this.#shares?.deciding(path, "read").length ? SHARED_OPERATIONS.flatMap(decide) : own;
      return [...new Set(rules.flatMap(({ sources }) => sources))].map((source) => [path, source] as const);
    });
    return mergeRules(keyed);
  }

  /** Returns an ACL that grants the same, and needs an approval also where `creator` needs one. No own rule lifts that. */
  withGatesOf(creator: CompiledAcl): CompiledAcl {
    if (creator.gated.length === 0 || creator === this || this.root) return this;
    let derived = this.#derived.get(creator);
    if (derived === undefined) {
      derived = new CompiledAcl(this.rules, this.prefix, this.#narrowing, { acl: this, creator });
      this.#derived.set(creator, derived);
    }
    return derived;
  }

  /** Returns an ACL that refuses a path also where a deny decides for `denier`. No own rule lifts that. */
  withDeniesOf(denier: CompiledAcl): CompiledAcl {
    if (denier === this || this.root) return this;
    this.#byDenier ??= new WeakMap();
    return this.#byDenier.getOrInsertComputed(denier, () =>
      [...denier.rules, ...denier.narrowingRules].some(({ denies }) => denies)
        ? new CompiledAcl(this.rules, this.prefix, this.#narrowing, { acl: this, denier })
        : this,
    );
  }

  /**
   * Returns an ACL that allows only what `ceiling` allows too, under the conditions of both. `ceiling` is made of the same policies and
   * shares, and of further ones.
   */
  within(ceiling: CompiledAcl): CompiledAcl {
    if (ceiling === this || ceiling.root) return this;
    this.#byCeiling ??= new WeakMap();
    return this.#byCeiling.getOrInsertComputed(
      ceiling,
      () => new CompiledAcl(this.rules, this.prefix, this.#narrowing, { acl: this, ceiling }),
    );
  }

  /** The rules that a request must satisfy besides `rules`: those of `NarrowingRules`, `within` and `withDeniesOf`. */
  get narrowingRules(): readonly MergedRule[] {
    const own = this.#narrowing?.rules ?? [];
    const others = this.#deniers.concat(this.#ceiling ?? []);
    return others.length === 0 ? own : [...own, ...others.flatMap((acl) => [...acl.rules, ...acl.narrowingRules])];
  }

  check(query: AclQuery): Decision {
    return this.#decide(query, (rule, granted) => {
      if (!rule.restrictsParameters) return granted;
      return query.parameters === undefined
        ? { ...granted, outcome: "parameters", reason: { type: "parameters-unread" } }
        : withParameters(rule, granted, query, query.parameters);
    });
  }

  checkParameters(query: AclQuery, parameters: RequestParameters | undefined): Decision {
    return this.#decide(query, (rule, granted) => withParameters(rule, granted, query, parameters));
  }

  capabilities(
    path: string,
    canonicalPath: string = path,
    spelling?: Spelling,
    possibleSpelling?: Spelling,
  ): readonly string[] {
    if (this.root) return ["root"];
    const asked = { path, canonicalPath, spelling, possibleSpelling };
    const listing = CAPABILITY_BIT.list | CAPABILITY_BIT.scan;
    const maskFor = (operation: AclOperation): CapabilityMask => {
      const masks = this.deciding({ ...asked, operation }, this.prefix, "policies").map(({ mask }) => mask);
      return masks.reduce((common, mask) => common & mask, masks[0] ?? 0);
    };
    let mask = (maskFor("read") & ~listing) | (maskFor("list") & listing);
    if (this.#shares !== undefined || this.#ceiling?.hasShares) {
      for (const operation of SHARED_OPERATIONS)
        if (allGrant(this.deciding({ ...asked, operation }), operation)) mask |= CAPABILITY_BIT[operation];
    }
    const granted = capabilitiesOf(mask & ~CAPABILITY_BIT.deny);
    return granted.length === 0 ? ["deny"] : granted;
  }

  /** Returns a text that differs between two sets of rules which decide differently on a read or a list without parameters. */
  describe(): string {
    const lines = (rules: readonly MergedRule[]): string[] =>
      rules
        .map(({ pattern, mask, parameters, gates = [], minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max }) =>
          JSON.stringify([pattern.key, mask, parameters.required.toSorted(), min, max, ...gates]),
        )
        .sort();
    const creators = this.#creators.map((creator) => creator.describe());
    const shares = lines(this.#shares?.rules ?? []);
    return JSON.stringify([this.root, lines(this.rules), lines(this.narrowingRules), ...creators, ...shares]);
  }

  reaches(mountPath: string): boolean {
    const granted = this.capabilities(mountPath);
    if (granted[0] !== "deny") return true;
    return this.allRules.some((rule) => rule.grantsSomething && liesBelow(rule, this.prefix + mountPath));
  }

  /**
   * True if any path below `folder`, which ends in a slash, may be read. Each rule suggests one path: the part of its
   * pattern that lies deeper than the folder, with the wildcards as names. False if the first hundred rules that grant reads
   * there are all overruled.
   */
  readsBelow(folder: string): boolean {
    const depth = (this.prefix + folder).split("/").length - 1;
    const suggestsReadable = ({ pattern }: MergedRule): boolean => {
      const path = folder + (pattern.key.split("/").slice(depth).join("/") || "*");
      return this.checkParameters({ path, operation: "read" }, undefined).outcome === "allowed";
    };
    const below = this.prefix + folder;
    const mayGrant = (rule: MergedRule): boolean =>
      rule.grants("read") && (liesBelow(rule, below) || rule.matches(`${below}*`));
    return this.root || this.allRules.filter(mayGrant).slice(0, SUGGESTIONS_MAX).some(suggestsReadable);
  }

  /** The filters of a list or a scan. A key must pass all of them. */
  listFilters(asked: AskedPath): readonly ListFilter[] {
    if (asked.operation !== "list" && asked.operation !== "scan") return [];
    return this.deciding(asked).flatMap(({ listFilter }) => listFilter ?? []);
  }

  /** The rules that decide. All of them must grant the request. `prefix` leads from the policies to the path. */
  deciding(asked: AskedPath, prefix: string = this.prefix, only?: "policies"): readonly MergedRule[] {
    for (const denier of this.#deniers) {
      const denies = denier.deciding(asked, prefix, "policies").filter((rule) => rule.denies);
      if (denies.length > 0) return denies;
    }
    const own = this.#inEachReading(asked, prefix, only);
    if (this.#ceiling === undefined) return own;
    if (own.length === 0 || (only === undefined && !allGrant(own, asked.operation))) {
      // A deny is the better reason to report, since no further policy would help.
      const denies = this.#ceiling.deciding(asked, prefix, "policies").filter((rule) => rule.denies);
      return denies.length === 0 || own.some((rule) => rule.denies) ? own : denies;
    }
    const limits = this.#ceiling.deciding(asked, prefix, only);
    return limits.length === 0 ? [] : [...limits.filter((rule) => rule.narrows(own)), ...own];
  }

  #inEachReading(asked: AskedPath, prefix: string, only: "policies" | undefined): readonly MergedRule[] {
    const { path, operation, possibleSpelling: spelling } = asked;
    const literal = this.#ownDeciding(asked, prefix, only);
    if (spelling === undefined || literal.length === 0) return literal;
    const canonicalPath = respelled(spelling, withoutLeadingSlashes(path));
    const other = this.#ownDeciding({ path, canonicalPath, spelling, operation }, prefix, only);
    return [...other.filter((rule) => rule.narrows(literal)), ...literal];
  }

  #ownDeciding(asked: AskedPath, prefix: string, only: "policies" | undefined): readonly MergedRule[] {
    const { operation } = asked;
    const { spelling, written, canonical } = this.#pathsOf(asked, prefix);
    const rules = spelling === undefined ? this.#rules : this.#rules.spelledAs(spelling);
    let found = rules.deciding(written, operation);
    if (canonical !== written) {
      // Rules for the canonical path apply. A rule for the written one applies only if there are none, or if it denies.
      const others = rules.deciding(canonical, operation);
      if (others.length > 0 && !found.some((rule) => rule.denies)) found = others;
    }
    const narrowing = this.#narrowing?.deciding([written, canonical], operation, spelling);
    const own = narrowing === undefined || found.length === 0 ? found : [...narrowing, ...found];
    if (this.#shares === undefined || only !== undefined || allGrant(own, operation)) return own;
    const shared = this.#shares.deciding(canonical, operation);
    if (operation === "help" || !allGrant(shared, operation)) return own;
    if (found.length === 0) found = limitsAt(rules, canonical, operation);
    // A rule that only grants other capabilities must not hide a deny or a gate from the share.
    const outranked = found.length === 0 ? [] : limitsAt(rules.about(NEEDED[operation]), canonical, operation);
    return [...new Set([...(narrowing ?? []), ...found, ...outranked].map((rule) => rule.asLimit())), ...shared];
  }

  /** Joins the gates on the paths of an effect. A rule that does not grant the operation there has no say. */
  gateOn(effect: readonly EffectPath[]): Gate | undefined {
    const gates = effect.flatMap(({ exemptAt, ...asked }) => {
      const needed = NEEDED[asked.operation];
      const own = exemptAt === undefined ? [] : this.deciding(exemptAt, "", "policies");
      const narrower = own.map(({ pattern }) => pattern.key);
      // A share brings no gate to a request that needs no share, and takes none from one that does.
      const needsShare = this.#shares !== undefined && !(exemptAt && allGrant(own, exemptAt.operation));
      const isExempt = (rule: MergedRule): boolean =>
        !needsShare && !narrower.includes(rule.pattern.key) && narrower.some((key) => rule.matches(key));
      return this.#pathsWithin(asked).map((each) => {
        const rules = this.deciding(each, "", needsShare ? undefined : "policies").filter(
          (rule) => rule.gates && rule.grants(needed) && !isExempt(rule),
        );
        return gateOf(rules, needed);
      });
    });
    const others = this.#creators.map((creator) => creator.gateOn(effect));
    return joinedGate([...gates, ...others, this.#ceiling?.gateOn(effect)]);
  }

  /** Returns the reason that a share gives for not granting a request, if it gives one. */
  refusalOfShares(asked: AskedPath): string | undefined {
    const rules = this.#shares?.deciding(this.#pathsOf(asked, this.prefix).canonical, asked.operation) ?? [];
    return rules.flatMap(({ sources }) => sources).find(({ refusal }) => refusal !== undefined)?.refusal;
  }

  /** All matching rules, including those that do not apply. */
  matching(asked: AskedPath): readonly MergedRule[] {
    const { spelling, written, canonical } = this.#pathsOf(asked, this.prefix);
    const { rules } = spelling === undefined ? this.#rules : this.#rules.spelledAs(spelling);
    const paths = [written, canonical].flatMap((each) => (each.endsWith("/") ? [each, each.slice(0, -1)] : each));
    return rules.concat(this.#shares?.rules ?? []).filter((rule) => paths.some((each) => rule.matches(each)));
  }

  /** Returns a path, and if it has wildcards, what it has in common with each gate. */
  #pathsWithin(asked: EffectPath): readonly AskedPath[] {
    const { canonicalPath = asked.path, spelling, operation } = asked;
    const scope = parsePattern(canonicalPath);
    if (scope.kind === "exact") return [asked];
    const paths = this.gated.flatMap(({ pattern }) => {
      const common = commonPath(scope, spelling ? parsePattern(respelled(spelling, pattern.key)) : pattern);
      if (common === undefined) return [];
      // Another rule may win on the shortest path only.
      return scope.glob && pattern.glob ? [common, `${common}/*`] : common;
    });
    return [asked, ...paths.map((path) => ({ path, spelling, operation }))];
  }

  #withShared(gate: Gate, query: AclQuery, needed: Capability): Gate {
    return joinedGate([gate, this.#gateOfCreators(query, needed), query.effect && this.gateOn(query.effect)]) ?? gate;
  }

  #gateOfCreators(query: AclQuery, needed: Capability): Gate | undefined {
    const rules = this.#creators.flatMap((creator) => creator.deciding(query));
    return gateOf(
      rules.filter((rule) => rule.grants(needed)),
      needed,
    );
  }

  /** The paths as the policies name them. If the rules are respelled too, only a trailing slash tells the two apart. */
  #pathsOf({ path, canonicalPath = path, spelling }: AskedPath, prefix: string): Paths {
    const canonical = prefix + withoutLeadingSlashes(canonicalPath);
    if (spelling === undefined) {
      const written = path === canonicalPath ? canonical : prefix + withoutLeadingSlashes(path);
      return { written, canonical, spelling };
    }
    const written = path.endsWith("/") && !canonical.endsWith("/") ? `${canonical}/` : canonical;
    return { written, canonical, spelling: spellingBelow(prefix, spelling) };
  }

  #decide(query: AclQuery, granted: (rule: MergedRule, decision: Decision) => Decision): Decision {
    if (this.root) return ROOT_DECISION;
    if (query.operation === "help") return HELP_DECISION;
    const needed = NEEDED[query.operation];
    let decision = NO_RULE_DECISION;
    const rules = this.deciding(query);
    for (const rule of rules) {
      decision = this.#grant(rule, needed, query);
      if (decision.outcome === "denied") return decision;
      if (WITH_PARAMETERS.has(query.operation)) decision = granted(rule, decision);
      if (decision.outcome !== "allowed") break;
    }
    if (decision.outcome !== "denied" && query.pastGates !== true) {
      for (const rule of rules) {
        const gate = rule.gates && gateOf(rules, needed);
        if (gate)
          return denied(
            { ...decision, rules: rule.origins },
            { type: "approval", gate: this.#withShared(gate, query, needed) },
          );
      }
      const inherited = this.#creators.length > 0 && this.#gateOfCreators(query, needed);
      if (inherited) return denied(decision, { type: "approval", gate: this.#withShared(inherited, query, needed) });
      const gate = query.effect && this.gateOn(query.effect);
      if (gate !== undefined) return denied(decision, { type: "approval", gate, isShared: true });
    }
    const lacksSudo = decision.sudo && rules.length > 1 && !rules.every((rule) => rule.grants("sudo"));
    return lacksSudo ? { ...decision, sudo: false } : decision;
  }

  /** Checks everything except parameters. */
  #grant(rule: MergedRule, needed: Capability, query: AclQuery): Decision {
    let byCapability = this.#granted.get(rule);
    if (byCapability === undefined) {
      byCapability = new Map();
      this.#granted.set(rule, byCapability);
    }
    let decision = byCapability.get(needed);
    if (decision === undefined) {
      decision = decisionOf(rule, needed);
      byCapability.set(needed, decision);
    }
    if (decision.outcome === "denied") return decision;
    if (query.sudo === true && !decision.sudo)
      return denied(decision, { type: "missing-capability", capability: "sudo" });
    const { minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max } = rule;
    if (min === 0 && max === 0) return decision;
    const wrap = query.wrapTtlSeconds;
    const fits = wrap !== undefined && wrap >= min && (max === 0 || wrap <= max);
    return fits ? decision : denied(decision, { type: "wrapping", minTtlSeconds: min, maxTtlSeconds: max });
  }
}

/** True if the rules that decide about a path grant the operation, perhaps under conditions. */
export function allGrant(rules: readonly MergedRule[], operation: AclOperation): boolean {
  return operation !== "help" && rules.length > 0 && rules.every((rule) => rule.grants(NEEDED[operation]));
}

/** A path with a slash at its end may be served like the one without it. */
function limitsAt(rules: RuleSet, path: string, operation: AclOperation): readonly MergedRule[] {
  const found = rules.deciding(path, operation);
  return found.length === 0 && path.endsWith("/") ? rules.deciding(path.slice(0, -1), operation) : found;
}

/** Listeners reject leading slashes, but a path in a body may have them. */
function withoutLeadingSlashes(path: string): string {
  let at = 0;
  while (path.charCodeAt(at) === 0x2f) at++;
  return at === 0 ? path : path.slice(at);
}

/** True if any path below `mountPath` can match. */
function liesBelow({ pattern }: MergedRule, mountPath: string): boolean {
  if (pattern.kind !== "segments") return pattern.literal.startsWith(mountPath);
  const mount = mountPath.split("/").slice(0, -1);
  const wanted = pattern.literal.split("/", mount.length + 1);
  return wanted.length > mount.length && mount.every((segment, i) => wanted[i] === "+" || wanted[i] === segment);
}
