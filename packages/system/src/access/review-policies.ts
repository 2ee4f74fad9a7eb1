/** The policies of one namespace during a review, parsed once, and the results for equal sets of them. */

import { inNamespace, type Namespace } from "@strongroom/core/common";
import { EMPTY_IDENTITY } from "@strongroom/core/identity";
import { isOversized, selectorsOf } from "@strongroom/core/policies";
import { formatTimestamp } from "@strongroom/logical";
import type { Policy, TemplateContext, TemplateSelector } from "@strongroom/policy";
import type { Holder } from "./holders.ts";
import type { Review } from "./review.ts";

interface Loaded {
  readonly characters: number;
  readonly part: Policy | undefined;
  readonly expiration: string | undefined;
}

interface Collected {
  /** The index of the next name. */
  readonly from: number;
  readonly parts: Policy[];
  readonly characters: number;
}

/** A review has its own cache, so that it does not displace the ACLs of running requests. */
export class ReviewPolicies {
  readonly #review: Review;
  readonly #home: Namespace;
  readonly #relevantPart: (policy: Policy) => Policy | undefined;
  readonly #shares = new Map<string, Policy | undefined>();
  readonly #byName = new Map<string, Loaded>();

  constructor(review: Review, home: Namespace, relevantPart: (policy: Policy) => Policy | undefined = (all) => all) {
    this.#review = review;
    this.#home = home;
    this.#relevantPart = relevantPart;
  }

  /**
   * Returns the relevant parts of the policies that exist; none if a token with them is refused for their size. The result is
   * a promise only if a policy must be loaded.
   */
  named(names: readonly string[]): readonly Policy[] | Promise<readonly Policy[]> {
    return this.#collect(names, { from: 0, parts: [], characters: 0 });
  }

  /** Returns the relevant part of the shares that a holder has with these policies, in the form of a policy. */
  sharesOf(holder: Pick<Holder, "entity" | "templates" | "ceiling">, policies: readonly string[]): readonly Policy[] {
    const { services, tx, endedShares: without } = this.#review;
    if (!services.shares.isUsed(tx, this.#home)) return [];
    const identity = holder.ceiling === undefined ? holder : EMPTY_IDENTITY;
    const { digest, rulesOf } = services.shares.heldBy(tx, { home: this.#home, policies, identity, without });
    if (digest !== "" && !this.#shares.has(digest)) {
      const rules = rulesOf();
      tx.pacer.charge(rules.length);
      // No name of a policy has a comma.
      this.#shares.set(digest, this.#relevantPart({ name: `,${digest}`, text: "", rules }));
    }
    const part = this.#shares.get(digest);
    return part === undefined ? [] : [part];
  }

  /** Returns the end of a policy that `named` has returned, if it has one. */
  expirationOf(name: string): string | undefined {
    return this.#byName.get(name)?.expiration;
  }

  #collect(names: readonly string[], { from, parts, characters }: Collected): ReturnType<ReviewPolicies["named"]> {
    for (let at = from; at < names.length; at++) {
      const name = names[at] as string;
      const known = this.#byName.get(name);
      if (known === undefined)
        return this.#load(name).then(() => this.#collect(names, { from: at, parts, characters }));
      characters += known.characters;
      if (isOversized(this.#home, characters)) return [];
      if (known.part !== undefined) parts.push(known.part);
    }
    return parts;
  }

  async #load(name: string): Promise<void> {
    const { services, tx, pacer } = this.#review;
    const { policy, expiresMs } = inNamespace(tx, this.#home, () => services.policies.withExpiry(tx, name));
    const characters = policy?.text.length ?? 0;
    await pacer.step(characters);
    const expiration = expiresMs === undefined ? undefined : formatTimestamp(expiresMs);
    this.#byName.set(name, { characters, part: policy && this.#relevantPart(policy), expiration });
    await pacer.step(characters);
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
