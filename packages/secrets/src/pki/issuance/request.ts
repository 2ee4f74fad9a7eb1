/** The names and the lifetime that a client requests. */
import { defaultSettings, invalid, type Meaning, type SettingsOf } from "@strongroom/logical";
import { type AltNames, asciiName, canonicalName, isHostname, parseOtherName } from "@strongroom/x509";

export const REQUEST_FIELDS = {
  common_name: { type: "string", meaning: canonicalName as Meaning, description: "The subject's common name (CN)." },
  alt_names: {
    type: "comma-string-slice",
    meaning: canonicalName as Meaning,
    description: "Further host names and email addresses.",
  },
  ip_sans: {
    type: "comma-string-slice",
    meaning: "address",
    description: "The IP addresses to include as alternative names.",
  },
  uri_sans: { type: "comma-string-slice", description: "The URIs to include as alternative names." },
  other_sans: { type: "comma-string-slice", description: "Other names, as <oid>;UTF8:<value>." },
  exclude_cn_from_sans: { type: "bool", description: "Do not repeat the common name as an alternative name." },
  serial_number: { type: "string", description: "The subject's serial number, not the certificate's." },
  user_ids: { type: "comma-string-slice", description: "The subject's user ids (UID)." },
  ttl: { type: "duration", description: "The lifetime; by default the role's or the mount's." },
  not_before: { type: "string", meaning: "time", description: "The start of validity (RFC 3339)." },
  not_after: { type: "string", meaning: "time", description: "The end of validity (RFC 3339), in place of ttl." },
} as const;

export const CSR_FIELD = {
  type: "string",
  size: "large",
  description: "The certificate signing request in PEM.",
} as const;

export type CertificateRequest = SettingsOf<typeof REQUEST_FIELDS>;

export const EMPTY_REQUEST: CertificateRequest = defaultSettings(REQUEST_FIELDS);

/** Some clients would accept it for every name of one label. */
export const ANY_HOST = "*";
const MAX_NAMES = 1000;
const MAX_NAME_LENGTH = 2048;

/** The alternative names in the request's fields. Throws `LogicalError`. */
export function requestedNames(request: CertificateRequest): AltNames {
  const { common_name, serial_number, user_ids, alt_names, ip_sans, uri_sans, other_sans } = request;
  checkSize([...user_ids, ...alt_names, ...ip_sans, ...uri_sans, ...other_sans]);
  checkSize([common_name, serial_number]);
  const names = distinct(alt_names.map(asciiName));
  return {
    dns: names.filter((name) => !name.includes("@")),
    emails: names.filter((name) => name.includes("@")),
    ips: distinct(ip_sans),
    uris: distinct(uri_sans),
    others: distinct(other_sans).map(parseOtherName),
  };
}

/** Puts the common name first, if it is a host name or an email address. */
export function withCommonName(names: AltNames, commonName: string): AltNames {
  const name = asciiName(commonName);
  if (isHostname(name) && name !== ANY_HOST) return { ...names, dns: distinct([name, ...names.dns]) };
  return /^[!-?A-~]+@[!-?A-~]+$/.test(name) ? { ...names, emails: distinct([name, ...names.emails]) } : names;
}

/** Throws `LogicalError` if the names exceed the limits of a request. */
export function checkSize(names: readonly string[]): void {
  if (names.length > MAX_NAMES || names.some(({ length }) => length > MAX_NAME_LENGTH)) {
    throw invalid(`a request has at most ${MAX_NAMES} names of at most ${MAX_NAME_LENGTH} characters`);
  }
}

function distinct(names: readonly string[]): readonly string[] {
  return names.length === 0 ? names : [...new Set(names)].filter((name) => name !== "");
}
