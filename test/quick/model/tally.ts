/** Counts what the runs have reached. A run in which nothing leaves, or nothing is refused, proves nothing. */

import { REASONS, type Reason } from "./rules/access.ts";
import { WAYS, type Way } from "./ways.ts";

/** The situations that the runs must reach, besides the ways and the reasons. */
const CASES = [
  "a token ends with the membership of a creator",
  "a merge moves a membership that a token depends on",
  "a renewal stops at the end of a membership",
  "a lease ends with a membership under a lock",
  "a merge is refused because it would lift a gate",
  "a creator cannot approve",
  "a gated write runs after its approval",
  "an offboarding ends the access",
  "a secret ID keeps the access from ending",
  "a gate keeps the access from ending",
  "a secret that was read from a follower is due",
  "a reader of a follower is found from the source",
  "a reader is found under the present name of a moved secret",
  "the approvals webhook is notified",
  "an invitation is accepted",
  "an invitation ends with its inviter's authority",
  "a share gives access",
  "a lead connects an application",
  "a lead is refused a credential",
  "a proposer sees keys, and no value",
  "a deny holds against a share",
  "a share ends by itself",
  "a folder's switch gates a write",
  "an object returns from the trash",
  "a restore is refused",
  "a secret is due after its restore",
] as const;

export class Tally {
  steps = 0;
  readonly #cases = new Map<string, number>();
  readonly #delivered = new Map<string, number>();
  readonly #refused = new Map<string, Map<Reason, number>>();

  delivered(way: Way): void {
    this.#delivered.set(way, (this.#delivered.get(way) ?? 0) + 1);
  }

  /** The model forbids an access, and the server has withheld the value. */
  refused(way: Way, reason: Reason): void {
    const reasons = this.#refused.get(way) ?? new Map<Reason, number>();
    this.#refused.set(way, reasons.set(reason, (reasons.get(reason) ?? 0) + 1));
  }

  reached(situation: (typeof CASES)[number]): void {
    this.#cases.set(situation, (this.#cases.get(situation) ?? 0) + 1);
  }

  /** Describes each way that never delivered or was never refused, and each reason or case that never applied. */
  gaps(): readonly string[] {
    const ways = Object.keys(WAYS);
    const met = new Set([...this.#refused.values()].flatMap((reasons) => [...reasons.keys()]));
    return [
      ...ways.filter((way) => !this.#delivered.has(way)).map((way) => `${way} never delivered`),
      ...ways.filter((way) => !this.#refused.has(way)).map((way) => `${way} was never refused`),
      ...REASONS.filter((reason) => !met.has(reason)).map((reason) => `nothing was refused because ${reason}`),
      ...CASES.filter((each) => !this.#cases.has(each)).map((each) => `never reached: ${each}`),
    ];
  }

  lines(): readonly string[] {
    const ways = Object.keys(WAYS).flatMap((way) => [
      `${way}: ${this.#delivered.get(way) ?? 0} delivered`,
      ...[...(this.#refused.get(way) ?? [])]
        .map(([reason, count]) => `  ${count} refused because ${reason}`)
        .sort(byCount),
    ]);
    return [...ways, ...[...this.#cases].map(([each, count]) => `${count} times ${each}`).sort(byCount)];
  }
}

function byCount(a: string, b: string): number {
  return Number.parseInt(b, 10) - Number.parseInt(a, 10);
}
