/** A token or a lease ends with its authority: no later, and no sooner. Every one is tried, also if no client uses it. */

import { endOfLife, endOfToken } from "../rules/access.ts";
import { endOfBounds, hasLapsed } from "../rules/origin.ts";
import type { Bound, Lease, Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { nameOf, type Part, type World } from "../world.ts";

/** Lifetimes are granted in whole seconds. */
const ROUNDING_MS = 1000;

/** Throws `Violation` if a grant passes the end of a membership, or a new one is shorter than it could be. */
export function judgeLifetime(
  { state, tally }: World,
  name: string,
  grant: Bound & { readonly expiresMs: number },
  asked: { readonly ttlSeconds: number } | { readonly increment: number },
): void {
  const endMs = endOfBounds(grant);
  if (grant.expiresMs > endMs + ROUNDING_MS) throw new Violation(`${name} is granted beyond the end of a membership`);
  if ("increment" in asked) {
    if (state.nowMs + asked.increment * 1000 > endMs) tally.reached("a renewal stops at the end of a membership");
  } else if (grant.expiresMs < Math.min(state.nowMs + asked.ttlSeconds * 1000, endMs) - 2 * ROUNDING_MS) {
    throw new Violation(`${name} is granted for less time than it could be`);
  }
}

export class Lasting implements Part {
  readonly #world: World;
  /** The tokens that did not work when they were last tried. */
  readonly #ended = new Set<Token>();
  readonly #goneLeases = new Set<Lease>();
  #haveJobsRun = false;

  constructor(world: World) {
    this.#world = world;
  }

  /** Tries the tokens that the step has ended or restored. After jobs, it also tries those that they could have revoked. */
  async afterStep(): Promise<void> {
    const { state, home, tally } = this.#world;
    if (!this.#world.isOpen(home)) return;
    for (const token of state.tokens) {
      const reason = endOfToken(state, token);
      const isAtRisk = this.#haveJobsRun && reason === undefined && token.bounds.length > 0;
      if (this.#ended.has(token) === (reason !== undefined) && !isAtRisk) continue;
      const { result, text } = await this.#world.ask("read", `${home}auth/token/lookup-self`, { token: token.id });
      if (reason !== undefined && result !== undefined) throw new Violation(`${nameOf(token)} works, but ${reason}`);
      if (reason === undefined && result === undefined)
        throw new Violation(`${nameOf(token)} has ended early: ${text}`);
      if (reason === undefined) this.#ended.delete(token);
      else this.#ended.add(token);
      if (reason === "the membership has ended" && token.creator?.bounds.length)
        tally.reached("a token ends with the membership of a creator");
    }
    this.#haveJobsRun = false;
  }

  /** Looks for the credentials of the leases, once the leader has done its work. A seal delays that, but no lock does. */
  async afterJobs(): Promise<void> {
    const { state, cluster, tally } = this.#world;
    this.#haveJobsRun = true;
    const leases = state.leases.filter((lease) => !this.#goneLeases.has(lease));
    if (leases.length === 0 || state.isServerSealed || state.sealed.size > 0) return;
    await cluster.sweep();
    for (const lease of leases) {
      const { owner, credential } = lease;
      const [reason, works] = [this.#endOf(lease), cluster.outside.live.has(credential)];
      if (works && reason !== undefined) throw new Violation(`a lease of ${nameOf(owner)} works, but ${reason}`);
      if (works) continue;
      // The end of a batch token may or may not revoke its leases.
      if ((reason ?? endOfLife(state, owner)) === undefined)
        throw new Violation(`a lease of ${nameOf(owner)} has ended early`);
      this.#goneLeases.add(lease);
      if (hasLapsed(state, lease) && !this.#world.isOpen(this.#world.place))
        tally.reached("a lease ends with a membership under a lock");
    }
  }

  #endOf(lease: Lease): string | undefined {
    const { state } = this.#world;
    if (lease.isCutOff) return "its owner was offboarded";
    if (hasLapsed(state, lease)) return "the membership has ended";
    if (state.nowMs >= lease.expiresMs) return "it has expired";
    const holder = lease.owner.type === "batch" ? lease.owner.parent : lease.owner;
    return holder && endOfLife(state, holder);
  }
}
