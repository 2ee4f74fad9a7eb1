/** All carriers. Those of one stage run in this order. */
import type { Carrier } from "./carrier.ts";
import { CREDENTIALS } from "./credentials.ts";

export const CARRIERS: readonly Carrier[] = [
  // Engines, logins and identity.
  // Tokens and what belongs to them.
  CREDENTIALS,
];
