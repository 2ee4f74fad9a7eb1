/** A role: the rules for the certificates that are issued under its name. Its members are named as in the API. */
import { defaultSettings, type LogicalStorage, type SettingsOf } from "@strongroom/logical";
import { decodeRow, encodeRow } from "../../common/json-row.ts";
import { refused } from "../../common/refused.ts";
import type { Reader } from "../settings.ts";
import { ROLE_FIELDS } from "./role-fields.ts";

export type Role = SettingsOf<typeof ROLE_FIELDS>;

export const ROLES = "roles/";

export const DEFAULT_ROLE: Role = {
  ...defaultSettings(ROLE_FIELDS),
  key_usage: ["DigitalSignature", "KeyAgreement", "KeyEncipherment"],
  cn_validations: ["email", "hostname"],
};

/** Allows every name and key, and adds no extended key usage. */
export const VERBATIM_ROLE: Role = {
  ...DEFAULT_ROLE,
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

export function readRole(storage: Reader, name: string): Role | undefined {
  if (!/^[\w.-]{1,512}$/.test(name)) return undefined;
  return storage.decoded(ROLES + name, (row) => ({ ...DEFAULT_ROLE, ...decodeRow<Role>(row) }));
}

/** Throws `LogicalError`. */
export function requireRole(storage: Reader, name: string): Role {
  const role = readRole(storage, name);
  if (role === undefined) throw refused(`unknown role: ${name}`);
  return role;
}

export function writeRole(storage: LogicalStorage, name: string, role: Role): void {
  storage.put(ROLES + name, encodeRow(role));
}
