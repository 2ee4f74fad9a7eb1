/** The names and extensions that a role requires of a client's certificate. */
import { checkMatchCost, matchesGlob, refused } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import type { PeerCertificate } from "@strongroom/x509";
import type { CertRole } from "./role-row.ts";

const REQUIRED_EXTENSION = /^(hex:)?(\d+(?:\.\d+)+):(.*)$/s;

export function checkExtensions(role: CertRole): void {
  if (!role.required_extensions.every((required) => REQUIRED_EXTENSION.test(required)))
    throw refused("each of 'required_extensions' must be oid:value or hex:oid:value");
}

/** Every list of the role that is not empty needs a match. */
export function meetsConstraints(certificate: PeerCertificate, role: CertRole): boolean {
  const { commonName, organizations, organizationalUnits } = certificate;
  const [dnsNames, emails] = [certificate.alternativeNames("dns"), certificate.alternativeNames("email")];
  return (
    allows(role.allowed_names, [commonName, ...dnsNames, ...emails]) &&
    allows(role.allowed_common_names, [commonName]) &&
    allows(role.allowed_dns_sans, dnsNames) &&
    allows(role.allowed_email_sans, emails) &&
    allows(role.allowed_uri_sans, certificate.alternativeNames("uri")) &&
    allows(role.allowed_organizations, organizations) &&
    allows(role.allowed_organizational_units, organizationalUnits) &&
    role.required_extensions.every((required) => hasExtension(certificate, required))
  );
}

function allows(globs: readonly string[], names: readonly string[]): boolean {
  checkMatchCost(globs, names);
  return globs.length === 0 || globs.some((glob) => names.some((name) => matchesGlob(glob, name)));
}

function hasExtension(certificate: PeerCertificate, required: string): boolean {
  const [, hex, id = "", glob = ""] = REQUIRED_EXTENSION.exec(required) ?? [];
  const value = certificate.extension(id)?.value;
  if (id === "" || value === undefined) return false;
  return hex === undefined
    ? matchesGlob(glob, certificate.extensionText(id) ?? "")
    : matchesGlob(glob.toLowerCase(), toHex(value));
}
