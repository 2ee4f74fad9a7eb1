/** The names for which a CA may issue (RFC 5280 §4.2.1.10). */
import { addressBytes, addressText, asciiName, textName, uriName } from "./alt-names.ts";
import { invalid } from "./errors.ts";
import { EXTENSION, type Extension } from "./extensions.ts";
import { build } from "./library.ts";
import { checkCount, checkNames } from "./limits.ts";

type Constraints = Readonly<Record<`${"permitted" | "excluded"}_${(typeof KINDS)[number]}`, readonly string[]>>;

const KINDS = ["dns_domains", "ip_ranges", "email_addresses", "uri_domains"] as const;
const DOMAIN = /^\.?[\w-]+(?:\.[\w-]+)*$/;

/** Builds the extension with the name constraints. Throws `X509Error` for an invalid one. */
export function nameConstraints(given: Constraints): Extension | undefined {
  const all = KINDS.flatMap((kind) => [...given[`permitted_${kind}`], ...given[`excluded_${kind}`]]);
  checkCount("name constraints", all);
  checkNames(all);
  const [useless] = uselessConstraints(given, "excluded");
  if (useless !== undefined) throw invalid(useless);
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

/** Describes the names that match nothing. Verifiers compare the text as it is, also that of a pattern or a URL. */
export function uselessConstraints(given: Constraints, kind: "excluded" | "permitted"): readonly string[] {
  const isDomain = (name: string): boolean => DOMAIN.test(asciiName(name));
  const advice = "write a domain as shop.test, or as .shop.test for the names below it";
  return [
    ...[...given[`${kind}_dns_domains`], ...given[`${kind}_uri_domains`]].filter((name) => !isDomain(name)),
    ...given[`${kind}_email_addresses`].filter((name) => !isDomain(name.replace(/^[^*]*@/, ""))),
  ].map((name) => `${JSON.stringify(name)} ${kind === "excluded" ? "would exclude" : "permits"} nothing: ${advice}`);
}

function addressRange(block: string): Uint8Array {
  const [, address, prefix] = /^([^/]+)\/(\d{1,3})$/.exec(block) ?? [];
  const bytes = address === undefined ? undefined : addressBytes(address);
  if (bytes === undefined || Number(prefix) > bytes.length * 8) throw invalid(`"${block}" is not a CIDR block`);
  const network = bytes.map((byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, Number(prefix) - 8 * i))));
  return build((x509) => new x509.GeneralName({ iPAddress: `${addressText(network)}/${prefix}` }));
}
