/** The identity that owns a consumer's reports. It stays the same from one login to the next. */

import { ownerId } from "@strongroom/core/common";
import type { TokenEntry } from "@strongroom/core/token";
import { shortHash } from "@strongroom/logical";
import { APPLICATION_PREFIX } from "../shares/share-holders.ts";

/**
 * Tokens without an entity are one client if they have the same policies, as for the `client_id` of audit records. `key` is safe
 * as a segment of a path. `name` is for display, and several identities may have the same one.
 */
export function identityOf(token: TokenEntry): { readonly key: string; readonly name: string } {
  const { entityId, displayName, policies, origin } = token;
  if (entityId === "") {
    const sorted = policies.toSorted();
    // `kv share -app` generates the name of the policy, and gives the token that of the application.
    const isShared = sorted.length === 1 && sorted[0]?.startsWith(APPLICATION_PREFIX);
    const name = isShared ? displayName : `token(${sorted.join(",")})`;
    return { key: shortHash(["policies", ownerId(token), ...sorted]), name };
  }
  return { key: shortHash(["entity", entityId]), name: origin?.role || displayName };
}
