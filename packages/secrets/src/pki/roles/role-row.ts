/** A role: the rules for the certificates that are issued under its name. Its members are named as in the API. */
import { defaultSettings, NamedRows, type SettingsOf } from "@strongroom/logical";
import { ROLE_FIELDS } from "./role-fields.ts";

export type Role = SettingsOf<typeof ROLE_FIELDS> & {
  /** No write has named `allow_ip_sans` or `allowed_ip_sans_cidr`. The API does not show this member. */
  readonly hasDefaultNetworks?: true;
};

export const DEFAULT_ROLE: Role = {
  ...defaultSettings(ROLE_FIELDS),
  key_usage: ["DigitalSignature", "KeyAgreement", "KeyEncipherment"],
  cn_validations: ["email", "hostname"],
};

/** Takes any `not_after`. It is for requests without a role, and completes the rows of earlier releases. */
export const UNLIMITED_ROLE: Role = { ...DEFAULT_ROLE, not_after_bound: "permit" };

/** Allows every name and key, and adds no extended key usage. */
export const VERBATIM_ROLE: Role = {
  ...UNLIMITED_ROLE,
  allow_any_name: true,
  enforce_hostnames: false,
  require_cn: false,
  cn_validations: ["disabled"],
  allowed_uri_sans: ["*"],
  allowed_other_sans: ["*"],
  allowed_serial_numbers: ["*"],
  allowed_user_ids: ["*"],
  key_type: "any",
  server_flag: false,
  client_flag: false,
};

export const ROLES: NamedRows<Role> = new NamedRows({
  folder: "roles/",
  noun: "role",
  format: 1,
  cached: true,
  defaults: UNLIMITED_ROLE,
  isName: (name) => /^[\w.-]{1,512}$/.test(name),
});
