/** The names for which a CA may issue (RFC 5280 §4.2.1.10). */
import { addressBytes, addressText, asciiName, textName, uriName } from "./alt-names.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { invalid } from "./invalid.ts";
import { build, checkCount, checkNames } from "./library.ts";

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
  const all = Object.keys(CONSTRAINT_FIELDS).flatMap((name) => given[name as keyof typeof given]);
  checkCount("name constraints", all);
  checkNames(all);
  const subtrees = (["permitted", "excluded"] as const).flatMap((kind) => {
    const names = [
      ...given[`${kind}_dns_domains`].map((name) => textName("dNSName", asciiName(name))),
      ...given[`${kind}_ip_ranges`].map(addressRange),
      ...given[`${kind}_email_addresses`].map((name) => textName("rfc822Name", name)),
      ...given[`${kind}_uri_domains`].map(uriName),
    ];
    return names.length === 0 ? [] : [{ kind, names }];
  });
  if (subtrees.length === 0) return undefined;
  const value = build((x509) => {
    const constraints = new x509.NameConstraints();
    for (const { kind, names } of subtrees) {
      const bases = names.map((name) => new x509.GeneralSubtree({ base: x509.encoded(name) }));
      constraints[`${kind}Subtrees`] = new x509.GeneralSubtrees(bases);
    }
    return constraints;
  });
  return { id: EXTENSION.nameConstraints, critical: true, value };
}

function addressRange(block: string): Uint8Array {
  const [, address, prefix] = /^([^/]+)\/(\d{1,3})$/.exec(block) ?? [];
  const bytes = address === undefined ? undefined : addressBytes(address);
  if (bytes === undefined || Number(prefix) > bytes.length * 8) throw invalid(`"${block}" is not a CIDR block`);
  const network = bytes.map((byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, Number(prefix) - 8 * i))));
  return build((x509) => new x509.GeneralName({ iPAddress: `${addressText(network)}/${prefix}` }));
}
