/**
 * Merges all rules with the same pattern from all policies of a token: capabilities add up, `deny` removes them all.
 */

import type { ListFilter } from "./list-filter.ts";
import type { ParameterRules } from "./parameters.ts";
import { matchesPattern, type PathPattern, parsePattern } from "./path-pattern.ts";
import {
  CAPABILITIES,
  type Capability,
  type Gate,
  type ParameterValue,
  type ParameterValues,
  type PathRule,
  type RuleOrigin,
} from "./policy.ts";

/** One bit each, in the order of `CAPABILITIES`. */
export type CapabilityMask = number;

export const CAPABILITY_BIT: Readonly<Record<Capability, CapabilityMask>> = Object.fromEntries(
  CAPABILITIES.map((capability, i) => [capability, 1 << i]),
) as Record<Capability, CapabilityMask>;

/** Returns the capabilities of a mask in alphabetical order. */
export function capabilitiesOf(mask: CapabilityMask): readonly Capability[] {
  return CAPABILITIES.filter((capability) => (mask & CAPABILITY_BIT[capability]) !== 0);
}

type MergedValues = Map<string, ParameterValue[]>;

export class MergedRule {
  readonly pattern: PathPattern;
  /** The gates of all merged rules, so that no rule lifts that of another. Only compilation may set it. */
  gates: Gate[] | undefined;
  #mask: CapabilityMask = 0;
  #allowed: MergedValues | undefined;
  #denied: MergedValues | undefined;
  readonly #required = new Set<string>();
  #minWrappingTtlSeconds = 0;
  #maxWrappingTtlSeconds = 0;
  #rules: PathRule[] = [];
  #limit: MergedRule | undefined;

  /** `key`: the pattern after its templates were replaced. */
  constructor(key: string) {
    this.pattern = parsePattern(key);
  }

  /** Merges a rule into this one. Only compilation may call it. */
  add(rule: PathRule): void {
    if (this.denies) {
      if (rule.capabilities.has("deny")) this.#rules.push(rule);
      return;
    }
    if (rule.capabilities.has("deny")) {
      this.#mask = CAPABILITY_BIT.deny;
      this.#rules = [rule];
      // Conditions are meaningless for requests that are denied anyway.
      this.gates = undefined;
      this.#allowed = undefined;
      this.#denied = undefined;
      this.#required.clear();
      this.#minWrappingTtlSeconds = 0;
      this.#maxWrappingTtlSeconds = 0;
      return;
    }
    this.#rules.push(rule);
    if (rule.gate !== undefined) {
      this.gates ??= [];
      this.gates.push(rule.gate);
    }
    for (const capability of rule.capabilities) this.#mask |= CAPABILITY_BIT[capability];
    this.#minWrappingTtlSeconds = smallest(this.#minWrappingTtlSeconds, rule.minWrappingTtlSeconds);
    this.#maxWrappingTtlSeconds = smallest(this.#maxWrappingTtlSeconds, rule.maxWrappingTtlSeconds);
    this.#allowed = mergeParameters(this.#allowed, rule.allowedParameters);
    this.#denied = mergeParameters(this.#denied, rule.deniedParameters);
    for (const name of rule.requiredParameters) this.#required.add(name);
  }

  /** Returns a rule with the same conditions that withholds no capability. A rule that grants nothing stays as it is. */
  asLimit(): MergedRule {
    if (this.#limit !== undefined) return this.#limit;
    this.#limit = new MergedRule(this.pattern.key);
    for (const rule of this.#rules) this.#limit.add(rule);
    if (this.grantsSomething) this.#limit.#mask = ~CAPABILITY_BIT.deny;
    return this.#limit;
  }

  /** False if a request that satisfies all of `others` satisfies this rule too. */
  narrows(others: readonly MergedRule[]): boolean {
    const common = others.reduce((mask, other) => mask & other.#mask, ~0);
    if ((common & ~this.#mask) !== 0) return true;
    const isSame = ({ sources }: MergedRule): boolean =>
      sources.length === this.#rules.length && sources.every((source, i) => source === this.#rules[i]);
    const needsWrapping = this.#minWrappingTtlSeconds + this.#maxWrappingTtlSeconds > 0;
    const hasConditions =
      needsWrapping || this.restrictsParameters || this.gates !== undefined || this.listFilter !== undefined;
    return hasConditions && !others.some(isSame);
  }

  get mask(): CapabilityMask {
    return this.#mask;
  }

  get denies(): boolean {
    return this.#mask === CAPABILITY_BIT.deny;
  }

  grants(capability: Capability): boolean {
    return (this.#mask & CAPABILITY_BIT[capability]) !== 0;
  }

  /** True if any capability is granted. */
  get grantsSomething(): boolean {
    return this.#mask !== 0 && !this.denies;
  }

  /** 0: no limit. */
  get minWrappingTtlSeconds(): number {
    return this.#minWrappingTtlSeconds;
  }

  get maxWrappingTtlSeconds(): number {
    return this.#maxWrappingTtlSeconds;
  }

  get parameters(): ParameterRules {
    return { allowed: this.#allowed, denied: this.#denied, required: [...this.#required] };
  }

  get restrictsParameters(): boolean {
    return this.#allowed !== undefined || this.#denied !== undefined || this.#required.size > 0;
  }

  /** The filter of the first rule that has one, as in OpenBao. */
  get listFilter(): ListFilter | undefined {
    return this.#rules.find((rule) => rule.listFilter !== undefined)?.listFilter;
  }

  /** The merged rules; if the result is a deny, only those that deny. */
  get sources(): readonly PathRule[] {
    return this.#rules;
  }

  /** The places of the `sources` in their policies. */
  get origins(): readonly RuleOrigin[] {
    return this.#rules.map(({ policy, pattern, at, share }) => ({ policy, pattern, at, ...(share && { share }) }));
  }

  /** Names of the policies that grant `capability`, without duplicates. */
  grantingPolicies(capability: Capability): readonly string[] {
    const granting = this.#rules.filter(({ capabilities }) => capabilities.has(capability));
    return [...new Set(granting.map(({ policy }) => policy))];
  }

  matches(path: string): boolean {
    return matchesPattern(this.pattern, path);
  }
}

/** The smaller value, where 0 means none. */
function smallest(a: number, b: number): number {
  return a === 0 || b === 0 ? Math.max(a, b) : Math.min(a, b);
}

/** Adds to `merged` in place. Values of the same name add up; the empty list, which means any value, stays empty. */
function mergeParameters(
  merged: MergedValues | undefined,
  added: ParameterValues | undefined,
): MergedValues | undefined {
  if (added === undefined) return merged;
  const all: MergedValues = merged ?? new Map();
  for (const [name, values] of added) {
    const others = all.get(name);
    if (others === undefined || values.length === 0) all.set(name, [...values]);
    else if (others.length > 0) for (const value of values) others.push(value);
  }
  return all;
}
