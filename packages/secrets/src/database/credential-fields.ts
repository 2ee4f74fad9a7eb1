/** `credential_type` and `credential_config`, which dynamic and static roles have in common. */
import {
  type FieldSchemas,
  type Fields,
  type JsonValue,
  type PublicPart,
  publicMembers,
  refused,
} from "@strongroom/logical";
import type { ConnectionRow } from "./connection-row.ts";
import { CREDENTIAL_TYPES, credentialConfig, PUBLIC_SETTINGS, shownSettings } from "./credential-config.ts";
import { driverOf } from "./drivers/index.ts";
import type { CredentialConfig } from "./role-row.ts";

export const CREDENTIAL_TYPE = {
  type: "string",
  choices: [...CREDENTIAL_TYPES] as readonly string[],
  description: "The kind of credential: password (default), rsa_private_key or client_certificate.",
} as const;

export const CREDENTIAL_CONFIG = {
  type: "kv-pairs",
  secret: publicMembers(PUBLIC_SETTINGS) as PublicPart,
  size: "large",
  description:
    "Settings of the kind. password: password_policy. rsa_private_key: key_bits. client_certificate: ca_cert, ca_private_key, key_type (rsa, ec or ed25519), key_bits, signature_bits, common_name_template.",
} as const;

interface CredentialFields extends FieldSchemas {
  readonly credential_type: typeof CREDENTIAL_TYPE;
  readonly credential_config: typeof CREDENTIAL_CONFIG;
}

/** The credential after a request. Throws `LogicalError`. */
export function mergeCredential(before: CredentialConfig, fields: Fields<CredentialFields>): CredentialConfig {
  const type = fields.get("credential_type") ?? before.type;
  const given = fields.get("credential_config");
  const old = type === before.type ? before.settings : {};
  if (given === undefined) return credentialConfig(type, old);
  // Clients that write back what they have read do not have the key.
  const { ca_private_key } = old;
  const kept = ca_private_key === undefined ? {} : { ca_private_key };
  return credentialConfig(type, { ...kept, ...Object.fromEntries(given) });
}

/** Throws `LogicalError` if the database of the connection has no credentials of this type. */
export function requireSupported(row: ConnectionRow, { type }: CredentialConfig): void {
  if (driverOf(row).credentialTypes.some((name) => name === type)) return;
  throw refused(`unsupported credential_type: "${type}" for ${row.plugin}`);
}

export function shownCredential(credential: CredentialConfig): { readonly [name: string]: JsonValue } {
  const settings = shownSettings(credential);
  return {
    credential_type: credential.type,
    ...(Object.keys(settings).length === 0 ? {} : { credential_config: settings }),
  };
}
