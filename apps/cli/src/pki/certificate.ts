/** The parts of a CA certificate that Node's `X509Certificate` does not expose. */
import type { X509Certificate } from "node:crypto";
import {
  extensionsOf,
  keyIdsOf,
  loadLibrary,
  type PathRules,
  PeerCertificate,
  readCrl,
  type TypedName,
} from "@strongroom/x509";
import { readPem } from "@strongroom/x509/pem";
import { LocalError } from "../errors.ts";

const SUBJECT_FIELDS = {
  CN: "common_name",
  serialNumber: "serial_number",
  O: "organization",
  OU: "ou",
  C: "country",
  L: "locality",
  ST: "province",
  street: "street_address",
  postalCode: "postal_code",
};
/** The fields for each kind of name as an alternative name, and as a constraint. */
const NAME_FIELDS = {
  email: { name: "alt_names", constraint: "email_addresses" },
  dns: { name: "alt_names", constraint: "dns_domains" },
  uri: { name: "uri_sans", constraint: "uri_domains" },
  ip: { name: "ip_sans", constraint: "ip_ranges" },
};

export function keyIdsMatch(parent: X509Certificate, child: X509Certificate): boolean {
  const { subjectKeyId } = keyIdsOf(extensionsOf(parent.raw));
  return subjectKeyId !== "" && subjectKeyId === keyIdsOf(extensionsOf(child.raw)).authorityKeyId;
}

/** The request fields for a CA like this one. Throws `LocalError` for a name or constraint that no field can express. */
export async function fieldsLike(certificate: X509Certificate): Promise<Record<string, unknown>> {
  const { subject, bits } = certificate.toLegacyObject();
  const attributes = new Map(Object.entries(subject));
  const rules = await rulesOf(certificate);
  return {
    ...Object.fromEntries(Object.entries(SUBJECT_FIELDS).map(([label, field]) => [field, attributes.get(label)])),
    ...nameFields(rules),
    exclude_cn_from_sans: true,
    key_type: certificate.publicKey.asymmetricKeyType,
    key_bits: bits,
    ext_key_usage_oids: certificate.keyUsage,
    max_path_length: rules.maxPathLength,
    ttl: (certificate.validToDate.getTime() - certificate.validFromDate.getTime()) / 1000,
  };
}

/** `thisUpdate` and `nextUpdate` of a CRL in PEM, in milliseconds. */
export function crlTimes(pem: string): number[] {
  const { thisUpdateMs, nextUpdateMs = 0 } = readCrl(readPem(pem, ["crl"])[0]?.der ?? new Uint8Array());
  return [thisUpdateMs, nextUpdateMs];
}

function nameFields({ names, permitted, excluded }: PathRules): Record<string, string[]> {
  const lists: Record<string, string[]> = {};
  const add = ({ kind, text }: TypedName, subtrees?: "permitted" | "excluded"): void => {
    if (kind !== "dns" && kind !== "email" && kind !== "uri" && kind !== "ip")
      throw new LocalError("The template has a kind of name that cannot be copied. Use pki issue.");
    const field = subtrees === undefined ? NAME_FIELDS[kind].name : `${subtrees}_${NAME_FIELDS[kind].constraint}`;
    lists[field] = [...(lists[field] ?? []), text];
  };
  for (const name of names) add(name);
  for (const name of permitted) add(name, "permitted");
  for (const name of excluded) add(name, "excluded");
  return lists;
}

async function rulesOf({ raw }: X509Certificate): Promise<PathRules> {
  await loadLibrary();
  const certificate = PeerCertificate.parse(raw);
  if (certificate === undefined) throw new LocalError("The issuer's certificate is malformed.");
  return certificate.rules;
}
