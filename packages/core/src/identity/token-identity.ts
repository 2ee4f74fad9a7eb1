/** Combines what a token has of its own with what its identity adds. */
import { ROOT_POLICY } from "@strongroom/policy";
import type { AuthInfo } from "../request/request.ts";
import { EMPTY_IDENTITY, type Identity } from "./identity.ts";

/** The same list for the same token and identity: it is a key of caches. */
const combined = new WeakMap<
  readonly string[],
  { readonly identity: Identity; readonly policies: readonly string[] }
>();

/** Returns the identity whose policies and shares a token has: its own, or none. */
export function grantingIdentity(
  token: { readonly noIdentityPolicies?: true | undefined },
  identity: Identity,
): Identity {
  return token.noIdentityPolicies ? EMPTY_IDENTITY : identity;
}

/** The policies of a token and of its identity, sorted. A root token needs no others. */
export function allPolicies(own: readonly string[], identity: Identity): readonly string[] {
  if (identity.policies.length === 0 || own.includes(ROOT_POLICY)) return own;
  let known = combined.get(own);
  if (known?.identity !== identity) {
    known = { identity, policies: [...new Set([...own, ...identity.policies])].sort() };
    combined.set(own, known);
  }
  return known.policies;
}

/** A token's response with the policies of its identity. */
export function withIdentity(auth: AuthInfo, identity: Identity): AuthInfo {
  return {
    ...auth,
    policies: allPolicies(auth.tokenPolicies, identity),
    identityPolicies: auth.tokenPolicies.includes(ROOT_POLICY) ? [] : identity.policies,
  };
}
