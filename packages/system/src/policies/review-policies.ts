/** The policies of one namespace during a review, parsed once, and the results for equal sets of them. */

import { inNamespace, type Namespace } from "@strongroom/core/common";
import { selectorsOf } from "@strongroom/core/policies";
import type { Policy, TemplateContext, TemplateSelector } from "@strongroom/policy";
import type { Review } from "./holders.ts";

/** A review has its own cache, so that it does not displace the ACLs of running requests. */
export class ReviewPolicies {
  readonly #review: Review;
  readonly #home: Namespace;
  readonly #relevantPart: (policy: Policy) => Policy | undefined;
  readonly #byName = new Map<string, Policy | undefined>();

  constructor(review: Review, home: Namespace, relevantPart: (policy: Policy) => Policy | undefined = (all) => all) {
    this.#review = review;
    this.#home = home;
    this.#relevantPart = relevantPart;
  }

  /** Returns the relevant parts of the policies that exist. */
  named(names: readonly string[]): readonly Policy[] {
    const { services, tx } = this.#review;
    return names.flatMap((name) => {
      if (!this.#byName.has(name)) {
        const policy = inNamespace(tx, this.#home, () => services.policies.get(tx, name));
        this.#byName.set(name, policy && this.#relevantPart(policy));
      }
      return this.#byName.get(name) ?? [];
    });
  }
}

const selectors = new WeakMap<Policy, readonly TemplateSelector[]>();

/** Returns a text that is equal if the policies compile to equal ACLs. */
export function aclKeyOf(policies: readonly Policy[], templates: TemplateContext): string {
  return JSON.stringify(
    policies.map((policy) => {
      const own = selectors.get(policy) ?? selectorsOf([policy]);
      selectors.set(policy, own);
      return [policy.name, ...own.map((selector) => selector.resolve(templates) ?? null)];
    }),
  );
}
