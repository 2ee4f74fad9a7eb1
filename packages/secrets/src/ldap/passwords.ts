/** Generates passwords as the mount's settings require. */

import { PASSWORD_LENGTH } from "@strongroom/ldap";
import { randomAlphanumeric } from "@strongroom/logical";
import { type Entropy, present } from "@strongroom/runtime";
import type { ConfigRow } from "./config-row.ts";

/** `T` is a string in a request's transaction, and a promise of one outside. */
export function newPassword<T>(
  context: { readonly entropy: Entropy; generatePassword?(policy: string): T },
  { password_policy: policy, length }: ConfigRow,
): T | string {
  if (policy === "") return randomAlphanumeric(context.entropy, length || PASSWORD_LENGTH);
  return present(context.generatePassword?.(policy), "requests can use password policies");
}
