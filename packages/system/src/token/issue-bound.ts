/** Issues a created token, which ends with a group membership that its creation depends on (ADR 66). */
import { leastOf } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { AuthInfo } from "@strongroom/core/request";
import type { NewToken } from "@strongroom/core/token";
import { type LogicalRequest, refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { boundOf } from "../identity/membership-end.ts";

/** Throws `LogicalError` if the token would have less than a second. */
export function issueBound(
  services: Pick<CoreServices, "identities" | "policies" | "tokens">,
  { transaction: tx, bearer, nowMs, request: { path, wrapTtlSeconds }, sudo }: SystemContext,
  { body, query }: LogicalRequest,
  token: NewToken,
): { readonly auth: AuthInfo; readonly warnings: readonly string[] } {
  const { issuer, store } = services.tokens;
  const asked = { path, sudo, parameters: body ?? query, ...(wrapTtlSeconds !== undefined && { wrapTtlSeconds }) };
  const bound =
    bearer.identity.endMs === undefined
      ? undefined
      : boundOf({ services, tx, nowMs, bearer }, { ...asked, operation: "update" });
  if (bound === undefined) return { auth: issuer.issue(tx, token, nowMs), warnings: [] };
  const left = Math.floor((bound.endMs - Math.floor(nowMs)) / 1000);
  if (left < 1) throw refused("the group membership that allows this token ends within a second");
  const ttlSeconds = leastOf(token.ttlSeconds, left);
  const isBatch = token.type === "batch";
  const explicitMaxTtlSeconds = isBatch ? 0 : leastOf(token.explicitMaxTtlSeconds, left);
  const auth = issuer.issue(tx, { ...token, ttlSeconds, explicitMaxTtlSeconds }, nowMs);
  if (!isBatch) bound.bind(present(store.lookup(tx, store.hash(auth.clientToken), "write"), "it is new").leaseHandle);
  return { auth, warnings: [bound.warning] };
}
