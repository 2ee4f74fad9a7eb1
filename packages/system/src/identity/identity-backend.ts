/** The endpoints below `identity/`. */
import type { SystemPath } from "@strongroom/core/endpoint";
import type { ReviewServices } from "../access/review.ts";
import { acceptInvitationPaths } from "./accept-invitation.ts";
import { entityPaths } from "./entity.ts";
import { entityAliasPaths } from "./entity-alias.ts";
import { entityMergePath } from "./entity-merge.ts";
import { groupPaths } from "./group.ts";
import { groupAliasPaths } from "./group-alias.ts";
import { importIdentityPaths } from "./import-identity.ts";
import { invitationPaths } from "./invitation.ts";
import { lookupPaths } from "./lookup.ts";
import { membershipPath } from "./membership.ts";
import { mfaEnforcementPaths } from "./mfa-enforcement.ts";
import { mfaEnrolmentPath } from "./mfa-enrolment.ts";
import { mfaMethodPaths } from "./mfa-method.ts";
import { mfaProviderPaths } from "./mfa-providers.ts";
import { mfaTotpPaths } from "./mfa-totp.ts";
import { importKeyPaths } from "./oidc/import-key.ts";
import { providerPaths } from "./oidc/provider.ts";
import { providerSettingsPaths } from "./oidc/provider-settings.ts";
import { identityTokenPaths } from "./oidc/token.ts";
import { tokenSettingsPaths } from "./oidc/token-settings.ts";
import { ownPasswordPath } from "./own-password.ts";

export function identityPaths(services: ReviewServices): readonly SystemPath[] {
  const makers = [
    entityPaths,
    entityMergePath,
    entityAliasPaths,
    groupPaths,
    groupAliasPaths,
    importIdentityPaths,
    invitationPaths,
    acceptInvitationPaths,
    ownPasswordPath,
    membershipPath,
    mfaMethodPaths,
    mfaTotpPaths,
    mfaProviderPaths,
    mfaEnforcementPaths,
    mfaEnrolmentPath,
    lookupPaths,
    tokenSettingsPaths,
    importKeyPaths,
    identityTokenPaths,
    providerSettingsPaths,
    providerPaths,
  ];
  return makers.flatMap((make) => make(services));
}
