/** The fields of a role. */
import { KEY_TYPES } from "@strongroom/x509";
import { SIGNATURE_FIELDS, SUBJECT_FIELDS, USAGE_FIELDS } from "../x509/fields.ts";

const OWN_FIELDS = {
  issuer_ref: { type: "string", description: "The id or name of the issuer that signs.", default: "default" },
  ttl: { type: "duration", description: "The default lifetime; 0 for the mount's." },
  max_ttl: { type: "duration", description: "The maximum lifetime; 0 for the mount's." },
  not_before_duration: { type: "duration", description: "How far the start of validity is backdated.", default: 30 },
  not_before: { type: "string", meaning: "time", description: "A fixed start of validity (RFC 3339)." },
  not_after: { type: "string", meaning: "time", description: "A fixed end of validity (RFC 3339)." },
  not_before_bound: {
    type: "string",
    choices: ["permit", "duration", "forbid"],
    description: "The rule for a request's not_before: permit, duration or forbid.",
    default: "permit",
  },
  not_after_bound: {
    type: "string",
    description: "The rule for a request's not_after: permit, ttl-limited, forbid, or the latest timestamp.",
    default: "ttl-limited",
  },

  allowed_domains: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "The domains of host names and email addresses.",
  },
  allowed_domains_template: { type: "bool", description: "allowed_domains may contain identity templates." },
  allow_bare_domains: { type: "bool", description: "Allow the domains themselves." },
  allow_subdomains: { type: "bool", description: "Allow names below the domains, at any depth." },
  allow_glob_domains: { type: "bool", description: "A * in allowed_domains matches any text, dots included." },
  allow_wildcard_certificates: { type: "bool", description: "Allow a * in a name's first label.", default: true },
  allow_localhost: { type: "bool", description: "Allow localhost and localdomain.", default: true },
  allow_any_name: { type: "bool", description: "Allow names in all domains." },
  enforce_hostnames: { type: "bool", description: "Allow only valid host names.", default: true },
  require_cn: { type: "bool", description: "Require a common name.", default: true },
  cn_validations: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "The kinds of common name: email and hostname (the default), or disabled for any text.",
  },
  allow_ip_sans: { type: "bool", description: "Allow the IP addresses of allowed_ip_sans_cidr.", default: true },
  allowed_ip_sans_cidr: {
    type: "comma-string-slice",
    description:
      "The networks of IP addresses. Without any it is loopback, or all if allow_ip_sans or allow_any_name is given as true. A read shows all as an empty list.",
  },
  allowed_uri_sans: { type: "comma-string-slice", description: "The allowed URIs; * matches any text." },
  allowed_uri_sans_template: { type: "bool", description: "allowed_uri_sans may contain identity templates." },
  allowed_other_sans: { type: "comma-string-slice", description: "Other names as <oid>;UTF8:<glob>, or * for all." },
  allowed_serial_numbers: { type: "comma-string-slice", description: "Globs for the subject's serial number." },
  serial_number_source: {
    type: "string",
    choices: ["json-csr", "json"],
    description:
      "The source of the subject's serial number: json-csr for the request or else the CSR, json for the request.",
    default: "json-csr",
  },
  allowed_user_ids: { type: "comma-string-slice", description: "Globs for the subject's user ids." },
  use_csr_common_name: { type: "bool", description: "Take the common name from the CSR.", default: true },
  use_csr_sans: { type: "bool", description: "Take the alternative names from the CSR.", default: true },

  key_type: {
    type: "string",
    choices: [...KEY_TYPES, "any"] as readonly string[],
    description: "The type of the key: rsa, ec, ed25519, or any to let the client choose.",
    default: "rsa",
  },
  key_bits: { type: "int", description: "The size of new keys, and the minimum for CSRs; 0 for the default." },
  server_flag: { type: "bool", description: "Certificates are for TLS servers.", default: true },
  client_flag: { type: "bool", description: "Certificates are for TLS clients.", default: true },
  code_signing_flag: { type: "bool", description: "Certificates are for code signing." },
  email_protection_flag: { type: "bool", description: "Certificates are for email protection." },
  policy_identifiers: {
    type: "string-slice",
    meaning: "comma-separated",
    size: "medium",
    description: "Policy OIDs, or a JSON list with oid, cps and notice.",
  },
  basic_constraints_valid_for_non_ca: { type: "bool", description: "Add basic constraints with CA:FALSE." },
  generate_lease: { type: "bool", description: "Attach a lease whose revocation revokes the certificate." },
  no_store: { type: "bool", description: "Do not store certificates. Revoking one then requires its PEM." },
} as const;

export const ROLE_FIELDS: typeof OWN_FIELDS & typeof SUBJECT_FIELDS & typeof USAGE_FIELDS & typeof SIGNATURE_FIELDS = {
  ...OWN_FIELDS,
  ...SUBJECT_FIELDS,
  ...USAGE_FIELDS,
  ...SIGNATURE_FIELDS,
};
