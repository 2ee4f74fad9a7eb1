/** The names of this folder that `@strongroom/system` uses. */

export type { Bearer } from "./authenticator.ts";
export { cubbyholeOf } from "./cubbyhole.ts";
export { joinOrigins, putJoinOrigin } from "./join-origins.ts";
export { liveAccessors, liveTokens, selectedLiveTokens } from "./live-accessors.ts";
export type { LoginStart } from "./login-ends.ts";
export { completeLogin } from "./mfa-login.ts";
export { cleanPolicies, DEFAULT_POLICY, WRAPPING_POLICY } from "./policy-names.ts";
export { renewToken } from "./renew-token.ts";
export { createRootToken, generateRootToken } from "./root-token.ts";
export {
  clientOfSubject,
  clientSubjects,
  credentialSubject,
  entitySubjects,
  pathInMethod,
  pathSubject,
  recordSubject,
  roleSubject,
} from "./subjects.ts";
export type { Closing } from "./token-closing.ts";
export { decodeTokenEntry, encodeTokenEntry, isLoggedOut, PLAIN_TOKEN, type TokenEntry } from "./token-entry.ts";
export { isBatchId, SERVICE_TOKEN_CHARACTERS } from "./token-id.ts";
export type { NewToken } from "./token-issuer.ts";
export { ACCESSOR_RANGE, childHashOf, childrenRange } from "./token-keys.ts";
export { creatorsWith, gatesOfChild, joinedCreators, ORIGIN_LIST_MAX, ownerOfCredential } from "./token-origin.ts";
export { allowedBy, allowsAllOthers, givesOwnPolicies, grantPolicies, isBounded, matcher } from "./token-policies.ts";
export type { Commands } from "./token-revoker.ts";
export { NEW_ROLE, restricts, type TokenRole } from "./token-role.ts";
export type { TokenServices } from "./token-services.ts";
export { hasExpired, type StoredToken, TokenStore } from "./token-store.ts";
export { TokenTidier } from "./token-tidier.ts";
