/** The names of this folder that `@strongroom/system` uses. */

export { administratorsGroup, nameAdministrators, requireRankFor } from "./administrators.ts";
export type { BindingCheck, ReportedName } from "./alias-names.ts";
export { Bounds, boundWarning, MEMBER_LEASE_ROW, MEMBER_LEASES, secondsUntil } from "./bounds.ts";
export { type Alias, type Entity, idsOf, spellingOf } from "./entity.ts";
export { aliasInUse, MEMBER_ENDS } from "./entity-store.ts";
export { ExpiringRows } from "./expiring-rows.ts";
export type { Group, GroupAccess, GroupAlias } from "./group.ts";
export { GroupStore } from "./group-store.ts";
export { Identities, identityOf, identityPolicies } from "./identities.ts";
export { EMPTY_IDENTITY, type Identity } from "./identity.ts";
export { IdentityRows } from "./identity-rows.ts";
export {
  entityOfLogin,
  freeName,
  GENERATED_NAME,
  newEntity,
  PLAIN_ENTITY,
  refuseLeaver,
  syncGroups,
  withRoleMetadata,
} from "./login-entity.ts";
export { MFA_PROVIDERS, type ProviderMethod, type ProviderType, parseUsernameFormat } from "./mfa/approvals.ts";
export type { Enforcement, MfaMethod, Passcodes, TotpMethod } from "./mfa/mfa-store.ts";
export { checkedTemplate, claimsOf } from "./oidc/claims-template.ts";
export type { Assignment, OidcClient, Provider } from "./oidc/oidc-store.ts";
export {
  ALGORITHMS,
  type Algorithm,
  allows,
  createPrivate,
  digestName,
  type PublicKey,
  privateFromJwk,
  publicKeys,
  retiredFromJwk,
  rotated,
  type SigningKey,
  signToken,
  verifiedClaims,
} from "./oidc/signing-key.ts";
export { allPolicies, grantingIdentity, withIdentity } from "./token-identity.ts";
