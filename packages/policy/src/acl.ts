/**
 * A compiled set of policies: finds the one rule that applies to a path, and what it grants. The default is deny. Only
 * the winning pattern applies, never a union over patterns. Immutable, so it can be shared and cached as long as its
 * policies are unchanged.
 */
import type { Acl, AclOperation, AclQuery, Decision, DecisionReason, RequestParameters } from "./decision.ts";
import { MixedRootPolicyError } from "./errors.ts";
import { CAPABILITY_BIT, type CapabilityMask, capabilitiesOf, MergedRule } from "./merged-rule.ts";
import { refuseParameters } from "./parameters.ts";
import { PatternIndex } from "./pattern-index.ts";
import type { Capability, Policy } from "./policy.ts";
import { renderTemplate } from "./template.ts";
import type { TemplateContext } from "./template-context.ts";

export const ROOT_POLICY = "root";

/**
 * Skips a rule if its template has no value for `identity`. Throws `MixedRootPolicyError` if root is combined with
 * other policies. `prefix` is put before every path that is checked: the way from the namespace of the policies to that
 * of the request.
 */
export function compileAcl(policies: readonly Policy[], identity: TemplateContext, prefix = ""): CompiledAcl {
  if (policies.some(({ name }) => name === ROOT_POLICY)) {
    if (policies.length !== 1) throw new MixedRootPolicyError();
    return new CompiledAcl("root");
  }
  const rules = new Map<string, MergedRule>();
  for (const policy of policies) {
    for (const rule of policy.rules) {
      const key = renderTemplate(rule.template, identity);
      if (key === undefined) continue;
      let merged = rules.get(key);
      if (merged === undefined) {
        merged = new MergedRule(key);
        rules.set(key, merged);
      }
      merged.add(rule);
    }
  }
  return new CompiledAcl([...rules.values()], prefix);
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
  renew: "update",
  revoke: "update",
  rollback: "update",
};

/** Operations whose parameters can be restricted by rules. */
const WITH_PARAMETERS: ReadonlySet<AclOperation> = new Set(["read", "create", "update", "patch"]);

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

type AskedPath = Pick<AclQuery, "path" | "canonicalPath" | "operation">;

export class CompiledAcl implements Acl {
  readonly root: boolean;
  /** All rules, one per pattern. */
  readonly rules: readonly MergedRule[];
  readonly #index: PatternIndex<MergedRule>;
  readonly #prefix: string;
  /** Cached decisions that depend only on the rule and the capability, which is nearly all of them. */
  readonly #granted = new Map<MergedRule, Map<Capability, Decision>>();

  constructor(rules: readonly MergedRule[] | "root", prefix = "") {
    this.#prefix = prefix;
    this.root = rules === "root";
    this.rules = rules === "root" ? [] : rules;
    this.#index = new PatternIndex(this.rules);
  }

  check(query: AclQuery): Decision {
    return this.#decide(query, (rule, granted) => {
      if (!rule.restrictsParameters) return granted;
      return query.parameters === undefined
        ? { ...granted, outcome: "parameters", reason: { type: "parameters-unread" } }
        : withParameters(rule, granted, query.parameters);
    });
  }

  checkParameters(query: AclQuery, parameters: RequestParameters | undefined): Decision {
    return this.#decide(query, (rule, granted) => withParameters(rule, granted, parameters));
  }

  capabilities(path: string, canonicalPath: string = path): readonly string[] {
    if (this.root) return ["root"];
    const listing = CAPABILITY_BIT.list | CAPABILITY_BIT.scan;
    const list = this.deciding({ path, canonicalPath, operation: "list" })[0]?.mask ?? 0;
    const others = this.deciding({ path, canonicalPath, operation: "read" }).reduce<CapabilityMask | undefined>(
      (mask, rule) => (mask === undefined ? rule.mask : mask & rule.mask),
      undefined,
    );
    const granted = capabilitiesOf((((others ?? 0) & ~listing) | (list & listing)) & ~CAPABILITY_BIT.deny);
    return granted.length === 0 ? ["deny"] : granted;
  }

  reaches(mountPath: string): boolean {
    const granted = this.capabilities(mountPath);
    if (granted[0] !== "deny") return true;
    return this.rules.some((rule) => rule.grantsSomething && liesBelow(rule, this.#prefix + mountPath));
  }

  /**
   * True if any path below `folder`, which ends in a slash, may be read. Each rule suggests one path: the part of its
   * pattern that lies deeper than the folder, with the wildcards as names.
   */
  readsBelow(folder: string): boolean {
    const depth = (this.#prefix + folder).split("/").length - 1;
    const suggestsReadable = ({ pattern }: MergedRule): boolean => {
      const path = folder + (pattern.key.split("/").slice(depth).join("/") || "*");
      return this.checkParameters({ path, operation: "read" }, undefined).outcome === "allowed";
    };
    return this.root || this.rules.some(suggestsReadable);
  }

  /**
   * The rules that decide: none, one, or two that must both grant, for a path with a trailing slash that is not listed.
   */
  deciding({ path, canonicalPath, operation }: AskedPath): readonly MergedRule[] {
    const written = this.#decidingOn(path, operation);
    if (canonicalPath === undefined || canonicalPath === path) return written;
    // Rules for the canonical names apply. A rule for this exact spelling applies only if there are none, or if it
    // denies.
    const canonical = this.#decidingOn(canonicalPath, operation);
    return canonical.length === 0 || written.some((rule) => rule.denies) ? written : canonical;
  }

  #decidingOn(given: string, operation: AclOperation): readonly MergedRule[] {
    const path = this.#prefix + withoutLeadingSlashes(given);
    if (hasAmbiguousSegment(path)) return [];
    if (operation !== "list" && operation !== "scan") return this.#forAccess(path);
    const rule = this.#forListing(path);
    return rule === undefined ? [] : [rule];
  }

  /** All matching rules, including those that do not apply. */
  matching({ path, canonicalPath = path }: AskedPath): readonly MergedRule[] {
    const given = [path, canonicalPath].map((each) => this.#prefix + withoutLeadingSlashes(each));
    const paths = [...given, ...given.filter((each) => each.endsWith("/")).map((each) => each.slice(0, -1))];
    return this.rules.filter((rule) => paths.some((each) => rule.matches(each)));
  }

  #decide(query: AclQuery, granted: (rule: MergedRule, decision: Decision) => Decision): Decision {
    if (this.root) return ROOT_DECISION;
    if (query.operation === "help") return HELP_DECISION;
    const needed = NEEDED[query.operation];
    let decision = NO_RULE_DECISION;
    for (const rule of this.deciding(query)) {
      decision = this.#grant(rule, needed, query);
      if (decision.outcome === "denied") return decision;
      if (WITH_PARAMETERS.has(query.operation)) decision = granted(rule, decision);
      if (decision.outcome !== "allowed") return decision;
    }
    return decision;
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

  /**
   * A path to be listed ends with a slash, and rules are written with and without it. Exact rules come first in both
   * forms, then patterns for the path as it is, then for the path without the slash. In this order a narrower deny with
   * a `*` is never overruled by a broader grant. For the same reason a deny also applies if it matches only without the
   * slash.
   */
  #forListing(path: string): MergedRule | undefined {
    const slash = path.endsWith("/");
    const trimmed = slash ? path.slice(0, -1) : path;
    const exact = this.#index.exact(path) ?? this.#index.exact(trimmed);
    if (exact !== undefined) return exact;
    const found = this.#index.best(path);
    if (!slash) return found?.value;
    const without = this.#index.best(trimmed);
    if (found === undefined || without === undefined) return (found ?? without)?.value;
    return without.value.denies && without.rank > found.rank ? without.value : found.value;
  }

  /**
   * A path with a trailing slash that is not being listed may be served like the one without it, so the rule for that
   * one must grant it as well.
   */
  #forAccess(path: string): readonly MergedRule[] {
    const found = this.#winning(path);
    const without = path.endsWith("/") ? this.#winning(path.slice(0, -1)) : undefined;
    if (without === undefined || without === found) return found === undefined ? [] : [found];
    // If nothing grants the path itself, a deny is still the reason to report.
    if (found === undefined) return without.denies ? [without] : [];
    return found.denies ? [found, without] : [without, found];
  }

  #winning(path: string): MergedRule | undefined {
    return this.#index.exact(path) ?? this.#index.best(path)?.value;
  }
}

function decisionOf(rule: MergedRule, needed: Capability): Decision {
  const { origins: rules, minWrappingTtlSeconds, maxWrappingTtlSeconds } = rule;
  const sudo = rule.grants("sudo");
  const rest = { sudo, rules, minWrappingTtlSeconds, maxWrappingTtlSeconds };
  if (rule.grants(needed)) {
    return {
      ...rest,
      outcome: "allowed",
      reason: { type: "granted" },
      grantingPolicies: rule.grantingPolicies(needed),
    };
  }
  const reason: DecisionReason = rule.denies
    ? { type: "explicit-deny" }
    : { type: "missing-capability", capability: needed };
  return { ...rest, outcome: "denied", reason, grantingPolicies: [] };
}

function denied(decision: Decision, reason: DecisionReason): Decision {
  return { ...decision, outcome: "denied", reason, grantingPolicies: [] };
}

function withParameters(rule: MergedRule, granted: Decision, parameters: RequestParameters | undefined): Decision {
  if (!rule.restrictsParameters) return granted;
  const refusal = refuseParameters(rule.parameters, parameters);
  return refusal === undefined ? granted : denied(granted, refusal);
}

/** Listeners reject leading slashes, but a path in a body may have them. */
function withoutLeadingSlashes(path: string): string {
  let at = 0;
  while (path.charCodeAt(at) === 0x2f) at++;
  return at === 0 ? path : path.slice(at);
}

/** True if the path contains `.`, `..` or an empty segment. Listeners reject these, and no rule may match them. */
function hasAmbiguousSegment(path: string): boolean {
  return path.includes("//") || ((path.startsWith(".") || path.includes("/.")) && /(?:^|\/)\.\.?(?:\/|$)/.test(path));
}

/** True if any path below `mountPath` can match. */
function liesBelow({ pattern }: MergedRule, mountPath: string): boolean {
  if (pattern.kind !== "segments") return pattern.literal.startsWith(mountPath);
  const wanted = pattern.literal.split("/");
  const mount = mountPath.split("/").slice(0, -1);
  return wanted.length > mount.length && mount.every((segment, i) => wanted[i] === "+" || wanted[i] === segment);
}
