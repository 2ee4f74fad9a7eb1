/** The names for which a CA may issue (RFC 5280 §4.2.1.10). */
import { concatBytes } from "@strongroom/runtime";
import { addressBytes, asciiName, NAME_TAG, textName } from "./alt-names.ts";
import { explicit, implicit, sequence } from "./asn1.ts";
import { EXTENSION, type Extension, listExtension } from "./extensions.ts";
import { invalid } from "./invalid.ts";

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

/** Throws `LogicalError`. */
export function nameConstraints(
  given: Readonly<Record<keyof typeof CONSTRAINT_FIELDS, readonly string[]>>,
): Extension | undefined {
  const subtrees = (["permitted", "excluded"] as const).flatMap((kind, tag) => {
    const names = [
      ...given[`${kind}_dns_domains`].map((name) => textName(NAME_TAG.dns, asciiName(name))),
      ...given[`${kind}_ip_ranges`].map(addressRange),
      ...given[`${kind}_email_addresses`].map((name) => textName(NAME_TAG.email, name)),
      ...given[`${kind}_uri_domains`].map((name) => textName(NAME_TAG.uri, name)),
    ];
    return names.length === 0 ? [] : [explicit(tag, ...names.map((name) => sequence(name)))];
  });
  return listExtension(EXTENSION.nameConstraints, subtrees, true);
}

function addressRange(block: string): Uint8Array {
  const [, address, prefix] = /^([^/]+)\/(\d{1,3})$/.exec(block) ?? [];
  const bytes = address === undefined ? undefined : addressBytes(address);
  if (bytes === undefined || Number(prefix) > bytes.length * 8) throw invalid(`"${block}" is not a CIDR block`);
  const mask = bytes.map((_, i) => 0xff00 >> Math.min(8, Math.max(0, Number(prefix) - 8 * i)));
  return implicit(NAME_TAG.ip, concatBytes([bytes.map((byte, i) => byte & (mask[i] ?? 0)), mask]));
}
