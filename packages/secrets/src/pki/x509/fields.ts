/** The request fields that roles and CAs share. */

/** The attributes that roles and CAs set. */
export const SUBJECT_FIELDS = {
  ou: { type: "comma-string-slice", description: "The subject's organizational units (OU)." },
  organization: { type: "comma-string-slice", description: "The subject's organizations (O)." },
  country: { type: "comma-string-slice", description: "The subject's countries (C)." },
  locality: { type: "comma-string-slice", description: "The subject's localities (L)." },
  province: { type: "comma-string-slice", description: "The subject's states or provinces (ST)." },
  street_address: { type: "comma-string-slice", description: "The subject's street addresses." },
  postal_code: { type: "comma-string-slice", description: "The subject's postal codes." },
} as const;

export const SIGNATURE_FIELDS = {
  signature_bits: { type: "int", description: "For an RSA signer, the size of the hash: 256, 384 or 512." },
  use_pss: { type: "bool", description: "For an RSA signer, use PSS in place of PKCS #1 v1.5." },
} as const;

export const USAGE_FIELDS = {
  key_usage: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "Key usages, such as DigitalSignature and KeyEncipherment.",
  },
  ext_key_usage: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "Extended key usages, such as ServerAuth and CodeSigning.",
  },
  ext_key_usage_oids: { type: "comma-string-slice", description: "Extended key usages as object identifiers." },
} as const;

export const CONSTRAINT_FIELDS = {
  permitted_dns_domains: { type: "comma-string-slice", description: "Domains to which the CA is limited." },
  excluded_dns_domains: { type: "comma-string-slice", description: "Domains for which the CA may not issue." },
  permitted_ip_ranges: { type: "comma-string-slice", description: "CIDR blocks to which the CA is limited." },
  excluded_ip_ranges: { type: "comma-string-slice", description: "CIDR blocks for which the CA may not issue." },
  permitted_email_addresses: { type: "comma-string-slice", description: "Mailboxes to which the CA is limited." },
  excluded_email_addresses: { type: "comma-string-slice", description: "Mailboxes for which the CA may not issue." },
  permitted_uri_domains: { type: "comma-string-slice", description: "URI hosts to which the CA is limited." },
  excluded_uri_domains: { type: "comma-string-slice", description: "URI hosts for which the CA may not issue." },
} as const;
