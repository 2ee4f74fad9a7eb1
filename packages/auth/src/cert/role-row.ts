/** A role: the certificates that it trusts, what a client's certificate must contain, and the settings of its tokens. */

import {
  type Authority,
  flatMapPaced,
  type LogicalStorage,
  NamedRows,
  type PublicPart,
  publicAddress,
  type SettingsOf,
} from "@strongroom/logical";
import { PeerCertificate } from "@strongroom/x509";
import { usablePem } from "@strongroom/x509/pem";
import type { TokenSettings } from "../common/token-settings.ts";

export const ROLE_FIELDS = {
  certificate: {
    type: "string",
    size: "large",
    description: "CA certificates, or the certificate of one client, in PEM.",
  },
  display_name: {
    type: "string",
    restricts: false,
    description: "Display name of the tokens (default: the role's name).",
  },
  allowed_names: {
    type: "comma-string-slice",
    description: "Globs for the common name, DNS names or email addresses.",
  },
  allowed_common_names: { type: "comma-string-slice", description: "Globs for the common name." },
  allowed_dns_sans: { type: "comma-string-slice", description: "Globs, one of which a DNS name must match." },
  allowed_email_sans: { type: "comma-string-slice", description: "Globs, one of which an email address must match." },
  allowed_uri_sans: { type: "comma-string-slice", description: "Globs, one of which a URI must match." },
  allowed_organizations: {
    type: "comma-string-slice",
    description: "Globs, one of which an O must match.",
  },
  allowed_organizational_units: { type: "comma-string-slice", description: "Globs, one of which an OU must match." },
  required_extensions: { type: "comma-string-slice", description: "Required extensions, as oid:glob or hex:oid:glob." },
  allowed_metadata_extensions: { type: "comma-string-slice", description: "Extensions to copy into the metadata." },
  ocsp_enabled: {
    type: "bool",
    description: "Ask an OCSP responder whether the certificate is revoked (default: if the role names one).",
  },
  ocsp_servers_override: {
    type: "comma-string-slice",
    secret: publicAddress as PublicPart,
    description: "URLs of the responders.",
  },
  ocsp_ca_certificates: {
    type: "string",
    size: "large",
    description: "Further certificates that may sign responses, in PEM, or PEM in base64.",
  },
  ocsp_fail_open: { type: "bool", description: "Admit a certificate whose status cannot be determined." },
  ocsp_query_all_servers: { type: "bool", description: "Ask all responders, not only the first that answers." },
  ocsp_this_update_max_age: { type: "duration", description: "Maximum age of a response (0: until its nextUpdate)." },
} as const;

export type CertRole = SettingsOf<typeof ROLE_FIELDS> & {
  readonly token: TokenSettings;
  /** `ocsp_ca_certificates` as the client wrote it, if that was in base64. */
  readonly ocspCasAsWritten?: string | undefined;
};

/** By the cached row. */
const parsed = new WeakMap<CertRole, readonly PeerCertificate[]>();

export const ROLES: NamedRows<CertRole> = new NamedRows<CertRole>({
  folder: "cert/",
  noun: "role",
  version: 1,
  cached: true,
  defaults: { allowed_organizations: [] },
});

/** None if one is malformed. A write stores other labels as CERTIFICATE, so those in an older row stay ignored. */
export function storedCertificates(pem: string): readonly PeerCertificate[] {
  const blocks = usablePem(pem, ["certificate"]).filter(({ label }) => label === "CERTIFICATE");
  const all = blocks.map(({ der }) => PeerCertificate.parse(der));
  return all.every((certificate) => certificate !== undefined) ? all : [];
}

export function certificatesOf(role: CertRole): readonly PeerCertificate[] {
  return parsed.getOrInsertComputed(role, () => storedCertificates(role.certificate));
}

/** A client's certificate that was stored with its chain must not admit the other clients of its CA. */
export function trustedBy(role: CertRole): readonly PeerCertificate[] {
  const all = certificatesOf(role);
  return all[0]?.x509.ca === true ? all : all.filter(({ x509 }) => !x509.ca);
}

/** The certificates that the roles of a mount trust, for `sys/expiring`. */
export async function trustedCertificates(storage: LogicalStorage): Promise<readonly Authority[]> {
  return await flatMapPaced(storage.pacer, await ROLES.all(storage), ([name, role]) =>
    trustedBy(role).map(({ x509 }) => ({
      paths: [`certs/${name}`] as const,
      name: x509.subject?.replaceAll("\n", ", ") ?? "",
      notBeforeMs: x509.validFromDate.getTime(),
      notAfterMs: x509.validToDate.getTime(),
    })),
  );
}
