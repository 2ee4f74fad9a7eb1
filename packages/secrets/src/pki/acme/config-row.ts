/** The stored settings of ACME, and the key of its nonces. */
import { type RequestContext, type RowReader, type SettingsOf, SingleRow } from "@strongroom/logical";
import { SettingsRow } from "../settings.ts";
import { randomText } from "./ids.ts";

export const FIELDS = {
  enabled: { type: "bool", description: "Serve ACME. Requires path in config/cluster." },
  allowed_issuers: { type: "comma-string-slice", description: "The issuers that may sign; * for all (default)." },
  allowed_roles: { type: "comma-string-slice", description: "The roles that have a directory; * for all (default)." },
  allow_role_ext_key_usage: { type: "bool", description: "Use the role's extended key usage instead of ServerAuth." },
  default_directory_policy: {
    type: "string",
    description: "The policy of directories without a role: sign-verbatim, role:NAME or forbid.",
    default: "sign-verbatim",
  },
  dns_resolver: { type: "string", description: "The DNS server for challenges as ADDRESS:PORT (default: the node's)." },
  eab_policy: {
    type: "string",
    choices: ["not-required", "new-account-required", "always-required"],
    description: "When an external account binding is needed: not-required, new-account-required or always-required.",
    default: "not-required",
  },
  max_ttl: { type: "duration", description: "The longest lifetime of a certificate.", default: 7_776_000 },
  challenge_permitted_ip_ranges: {
    type: "comma-string-slice",
    description: "The only networks that validations connect to (default: all but loopback and link-local ones).",
  },
  challenge_excluded_ip_ranges: {
    type: "comma-string-slice",
    description: "Networks that validations never connect to.",
  },
  http_challenge_port: { type: "int", description: "The port of http-01.", default: 80 },
  tls_alpn_challenge_port: { type: "int", description: "The port of tls-alpn-01.", default: 443 },
} as const;

export type AcmeSettings = SettingsOf<typeof FIELDS>;

export interface AcmeConfig {
  readonly settings: AcmeSettings;
  /** Authenticates nonces, so that every node accepts those of the others. */
  readonly nonceKey: string;
}

export const ACME_SETTINGS: SettingsRow<typeof FIELDS> = new SettingsRow("config/acme", FIELDS, {
  allowed_issuers: ["*"],
  allowed_roles: ["*"],
});

const NONCE_KEY_BYTES = 32;

const NONCE_KEY = new SingleRow<{ readonly key: string }>({ path: "acme/nonce-key", format: 1, cached: true });

/** Undefined if ACME has never been configured. */
export function readAcmeConfig(storage: RowReader): AcmeConfig | undefined {
  const row = NONCE_KEY.read(storage);
  return row && { settings: ACME_SETTINGS.read(storage), nonceKey: row.key };
}

export function ensureNonceKey({ storage, entropy }: RequestContext): void {
  if (NONCE_KEY.read(storage) === undefined) NONCE_KEY.write(storage, { key: randomText(entropy, NONCE_KEY_BYTES) });
}
