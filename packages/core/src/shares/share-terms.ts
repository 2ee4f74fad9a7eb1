/** How long a share lasts. Each giver adds a term, and the share is in force while one of them is. */
import type { MembershipBound } from "@strongroom/logical";
import type { Owned } from "../common/namespace.ts";

/** A policy as an object. One that is created later under the same name has another incarnation. */
export interface PolicyBound extends Owned {
  readonly name: string;
  readonly incarnation?: number | undefined;
}

/** A term with `bounds` or `policies` always has an end, and also ends with the first of them. */
export interface Term {
  readonly endMs?: number | undefined;
  /** The timed memberships that its giver has needed. */
  readonly bounds?: readonly MembershipBound[] | undefined;
  /** The expiring policies that its giver has needed. */
  readonly policies?: readonly PolicyBound[] | undefined;
}

/** The term that ends last, with the others. */
export interface Terms extends Term {
  /** These count if a longer term ends early. The latest comes first. */
  readonly shorter?: readonly Term[] | undefined;
}

/** Bounds the row. */
const SHORTER_MAX = 7;

export function termsOf({ endMs, bounds, policies, shorter = [] }: Terms): readonly Term[] {
  return [{ endMs, bounds, policies }, ...shorter];
}

/** Joins at least one term, and drops those that another one is sure to outlast. */
export function joinTerms(terms: readonly Term[]): Terms {
  const sorted = terms.toSorted((a, b) => byEnd(b, a) || groundsOf(a).length - groundsOf(b).length);
  const isNeeded = (term: Term, at: number): boolean =>
    !sorted.slice(0, at).some((longer) => groundsOf(longer).every((each) => groundsOf(term).includes(each)));
  const [{ endMs, bounds, policies } = {}, ...shorter] = sorted.filter(isNeeded);
  return { endMs, bounds, policies, shorter: shorter.length === 0 ? undefined : shorter.slice(-SHORTER_MAX) };
}

/** Sorts those without an end last. */
export function byEnd(a: Term, b: Term): number {
  return (a.endMs ?? Number.MAX_SAFE_INTEGER) - (b.endMs ?? Number.MAX_SAFE_INTEGER);
}

/** Returns a key for each thing whose end would end the term early. */
function groundsOf({ bounds = [], policies = [] }: Term): readonly string[] {
  return [
    ...bounds.map(({ groupId, grant }) => `${groupId} ${grant}`),
    ...policies.map((each) => JSON.stringify(each)),
  ];
}
