/** Decides whether a holder of policies has one operation on one path, with the evaluator that decides about requests. */

import type { Namespace } from "@strongroom/core/common";
import {
  type AclQuery,
  compileAcl,
  matchesPattern,
  NEEDED,
  NO_IDENTITY,
  type PathRule,
  type Policy,
  ROOT_POLICY,
  widestPattern,
} from "@strongroom/policy";
import type { Holder, Review } from "./holders.ts";
import { aclKeyOf, ReviewPolicies } from "./review-policies.ts";

export interface Access {
  /** The rules that grant it; `line` is 0 for the root policy. */
  readonly rules: readonly { readonly policy: string; readonly path: string; readonly line: number }[];
  /**
   * What the access also depends on: the request's `parameters`, its `wrapping`, the `identity` that logs in, or the
   * `claims` from which a login computes policies.
   */
  readonly conditions: readonly ("parameters" | "wrapping" | "identity" | "claims")[];
}

type Query = AclQuery & { readonly operation: keyof typeof NEEDED };

export class PathAccess {
  readonly #query: Query;
  readonly #policies: ReviewPolicies;
  readonly #decided = new Map<string, Access | undefined>();

  /** `query` names the path as the policies of `home` do. */
  constructor(review: Review, home: Namespace, query: Query) {
    this.#query = query;
    this.#policies = new ReviewPolicies(review, home, (policy) => this.#relevantPart(policy));
  }

  /** Undefined if none of the holder's tokens has the access. */
  of({ policySets, templates, isShared, computesPolicies }: Holder): Access | undefined {
    const found = policySets.flatMap((names) => {
      const policies = this.#policies.named(names);
      const key = `${isShared}${aclKeyOf(policies, templates)}`;
      if (!this.#decided.has(key)) {
        this.#decided.set(
          key,
          this.#decide(policies, templates) ?? (isShared ? this.#forSomeIdentity(policies) : undefined),
        );
      }
      return this.#decided.get(key) ?? [];
    });
    const best = found.find(({ conditions }) => conditions.length === 0) ?? found[0];
    return best ?? (computesPolicies ? { rules: [], conditions: ["claims"] } : undefined);
  }

  #decide(policies: readonly Policy[], templates: Holder["templates"]): Access | undefined {
    const acl = compileAcl(policies, templates);
    if (acl.root) return { rules: [{ policy: ROOT_POLICY, path: "*", line: 0 }], conditions: [] };
    const plain = acl.check(this.#query);
    const isWrapped = plain.reason.type === "wrapping";
    const wrapTtlSeconds = Math.max(1, plain.minWrappingTtlSeconds);
    const { outcome } = isWrapped ? acl.check({ ...this.#query, wrapTtlSeconds }) : plain;
    if (outcome === "denied") return undefined;
    const sources = acl.deciding(this.#query).flatMap((rule) => rule.sources);
    return {
      rules: this.#granting(sources),
      conditions: [
        ...(outcome === "parameters" ? ["parameters" as const] : []),
        ...(isWrapped ? ["wrapping" as const] : []),
      ],
    };
  }

  #forSomeIdentity(policies: readonly Policy[]): Access | undefined {
    const { path, canonicalPath = path } = this.#query;
    const paths = [path, canonicalPath].flatMap((each) => [each, each.replace(/\/$/, "")]);
    const matching = policies
      .flatMap(({ rules }) => rules.filter(isTemplated))
      .filter((rule) => paths.some((each) => matchesPattern(widestPattern(rule), each)));
    const rules = this.#granting(matching);
    return rules.length === 0 ? undefined : { rules, conditions: ["identity"] };
  }

  #granting(rules: readonly PathRule[]): Access["rules"] {
    return rules
      .filter(({ capabilities }) => capabilities.has(NEEDED[this.#query.operation]))
      .map(({ policy, pattern, at }) => ({ policy, path: pattern, line: at.line }));
  }

  /**
   * Returns the policy with only the rules that may match the path; undefined if it has none. Without the other rules, most
   * holders have equal policies and share a decision.
   */
  #relevantPart(policy: Policy): Policy | undefined {
    if (policy.name === ROOT_POLICY) return policy;
    const plain = compileAcl([policy], NO_IDENTITY).matching(this.#query);
    const matching = new Set(plain.flatMap(({ sources }) => sources));
    const rules = policy.rules.filter((rule) => (isTemplated(rule) ? this.#mayBegin(rule) : matching.has(rule)));
    return rules.length === 0 ? undefined : { ...policy, rules };
  }

  /** Compares the whole segments before a rule's first template. Where names have several spellings, only the first. */
  #mayBegin({ template: [start] }: PathRule): boolean {
    const { path, spelling } = this.#query;
    const own = typeof start === "string" ? start.split("/").slice(0, -1) : [];
    const asked = path.split("/");
    const compared = spelling === undefined ? own : own.slice(0, 1);
    return compared.every((segment, i) => segment === "+" || segment === asked[i]);
  }
}

function isTemplated({ template }: PathRule): boolean {
  return template.some((part) => typeof part !== "string");
}
