/** What the steps of an offboarding or its plan have found. The lists "Replace" and "Review" are made from it. */
import type { HeldLease } from "./held-leases.ts";
import type { History } from "./history.ts";
import type { HeldToken, Holdings } from "./holdings.ts";
import type { Target } from "./target.ts";

export interface Findings {
  readonly target: Target;
  /** Undefined if the caller may not search the audit trail. */
  readonly history: History | undefined;
  /** The last look at the state. */
  readonly holdings: Holdings;
  /** The tokens and leases that the client had, also those that have ended since. */
  readonly tokens: readonly HeldToken[];
  readonly leases: readonly HeldLease[];
  /** The policies that its role, or each of its users, gives to a login. */
  readonly rolePolicies: readonly (readonly string[])[];
}
