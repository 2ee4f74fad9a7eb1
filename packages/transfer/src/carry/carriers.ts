/** All carriers. Those of one stage run in this order. */

import { ACME_CARRIER } from "./acme-accounts.ts";
import type { Carrier } from "./carrier.ts";
import { CREDENTIALS } from "./credentials.ts";
import { ID_CARRIER } from "./ids.ts";
import { LIBRARY_CARRIER } from "./library-sets.ts";
import { MFA_CARRIER } from "./mfa.ts";
import { OIDC_CARRIER } from "./oidc.ts";
import { PKI_CARRIER } from "./pki-keys.ts";
import { RABBITMQ_CARRIER } from "./rabbitmq-connection.ts";
import { REVOCATION_LIST_CARRIER } from "./revocation-lists.ts";
import { SETTINGS_CARRIER } from "./secret-settings.ts";
import { SETTINGS_ROWS } from "./settings-rows.ts";
import { SSH_CARRIER } from "./ssh-keys.ts";
import { STATIC_ROLE_CARRIER } from "./static-roles.ts";
import { TOTP_CARRIER } from "./totp-keys.ts";
import { TRANSIT_CARRIER } from "./transit-keys.ts";
import { USERPASS_CARRIER } from "./user-passwords.ts";

export const CARRIERS: readonly Carrier[] = [
  // Engines, logins and identity.
  SETTINGS_ROWS,
  SSH_CARRIER,
  MFA_CARRIER,
  TRANSIT_CARRIER,
  TOTP_CARRIER,
  STATIC_ROLE_CARRIER,
  RABBITMQ_CARRIER,
  OIDC_CARRIER,
  SETTINGS_CARRIER,
  USERPASS_CARRIER,
  REVOCATION_LIST_CARRIER,
  PKI_CARRIER,
  ACME_CARRIER,
  ID_CARRIER,

  // Tokens and what belongs to them.
  CREDENTIALS,
  // It looks at the loans that the leases have brought.
  LIBRARY_CARRIER,
];
