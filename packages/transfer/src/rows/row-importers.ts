/** All importers. Those of one stage run in this order. */

import { ACME_ROWS } from "./acme-accounts.ts";
import { AUDIT_NAMES } from "./audit-names.ts";
import { AUDIT_ROWS } from "./audit-salts.ts";
import { CLOUD_ROWS } from "./cloud-objects.ts";
import { CREDENTIALS } from "./credentials.ts";
import { ID_ROWS } from "./ids.ts";
import { FORMER_ACCOUNTS, LIBRARY_ROWS } from "./library-sets.ts";
import { MFA_ROWS } from "./mfa.ts";
import { OIDC_ROWS } from "./oidc.ts";
import { PKI_ROWS } from "./pki-keys.ts";
import { PLUGIN_ROWS } from "./plugin-rows.ts";
import { RABBITMQ_ROWS } from "./rabbitmq-connection.ts";
import { REVOCATION_LIST_ROWS } from "./revocation-lists.ts";
import type { RowImporter } from "./row-importer.ts";
import { SECRET_SETTINGS } from "./secret-settings.ts";
import { SSH_ROWS } from "./ssh-keys.ts";
import { STATIC_ROLE_ROWS } from "./static-roles.ts";
import { TOTP_ROWS } from "./totp-keys.ts";
import { TRANSIT_ROWS } from "./transit-keys.ts";
import { USERPASS_ROWS } from "./user-passwords.ts";

export const ROW_IMPORTERS: readonly RowImporter[] = [
  // Engines, logins and identity.
  SSH_ROWS,
  MFA_ROWS,
  TRANSIT_ROWS,
  TOTP_ROWS,
  FORMER_ACCOUNTS,
  STATIC_ROLE_ROWS,
  RABBITMQ_ROWS,
  OIDC_ROWS,
  SECRET_SETTINGS,
  USERPASS_ROWS,
  REVOCATION_LIST_ROWS,
  PKI_ROWS,
  ACME_ROWS,
  ID_ROWS,
  CLOUD_ROWS,
  AUDIT_NAMES,
  AUDIT_ROWS,
  PLUGIN_ROWS,

  // Tokens and what belongs to them.
  CREDENTIALS,
  // It looks at the loans that the leases have brought.
  LIBRARY_ROWS,
];
