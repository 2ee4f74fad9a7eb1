/** The policies of one namespace during a review, parsed once, and the results for equal sets of them. */

import { inNamespace, type Namespace } from "@strongroom/core/common";
import { isOversized, selectorsOf } from "@strongroom/core/policies";
import type { Policy, TemplateContext, TemplateSelector } from "@strongroom/policy";
import type { Review } from "./review.ts";

interface Loaded {
  readonly characters: number;
  readonly part: Policy | undefined;
}

/** A review has its own cache, so that it does not displace the ACLs of running requests. */
export class ReviewPolicies {
  readonly #review: Review;
  readonly #home: Namespace;
  readonly #relevantPart: (policy: Policy) => Policy | undefined;
  readonly #byName = new Map<string, Loaded>();

  constructor(review: Review, home: Namespace, relevantPart: (policy: Policy) => Policy | undefined = (all) => all) {
    this.#review = review;
    this.#home = home;
    this.#relevantPart = relevantPart;
  }

  /** Returns the relevant parts of the policies that exist; none if a token with them is refused for their size. */
  async named(names: readonly string[]): Promise<readonly Policy[]> {
    const parts: Policy[] = [];
    let characters = 0;
    for (const name of names) {
      const known = this.#byName.get(name) ?? (await this.#load(name));
      characters += known.characters;
      if (isOversized(this.#home, characters)) return [];
      if (known.part !== undefined) parts.push(known.part);
    }
    return parts;
  }

  async #load(name: string): Promise<Loaded> {
    const { services, tx, pacer } = this.#review;
    const policy = inNamespace(tx, this.#home, () => services.policies.get(tx, name));
    const characters = policy?.text.length ?? 0;
    await pacer.step(characters);
    const loaded = { characters, part: policy && this.#relevantPart(policy) };
    this.#byName.set(name, loaded);
    await pacer.step(characters);
    return loaded;
  }
}

const selectors = new WeakMap<Policy, readonly TemplateSelector[]>();

/** Returns a text that is equal if the policies compile to equal ACLs. */
export function aclKeyOf(policies: readonly Policy[], templates: TemplateContext): string {
  const parts: (string | null)[] = [];
  for (const policy of policies) {
    if (!selectors.has(policy)) selectors.set(policy, selectorsOf([policy]));
    parts.push(policy.name);
    for (const selector of selectors.get(policy) ?? []) parts.push(selector.resolve(templates) ?? null);
  }
  return JSON.stringify(parts);
}
