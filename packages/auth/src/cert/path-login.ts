/** `login`: exchanges the client certificate of the connection for a token. */
import { isDeepStrictEqual } from "node:util";
import {
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { keyIdsOf, type PeerCertificate, withColons } from "@strongroom/x509";
import { loginPath } from "../common/login-path.ts";
import { nameOf } from "../common/names.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { type Admission, admit, presentedChain } from "./admission.ts";
import type { OcspClient } from "./ocsp-client.ts";
import { readConfig } from "./path-config.ts";
import { ROLES } from "./role-row.ts";

const MAX_DESCRIBED_LENGTH = 100;

export function pathLogin(ocsp: OcspClient): PathDefinition {
  return loginPath({
    fields: { name: { type: "string", description: "The role (default: the first that admits the certificate)." } },
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: async (context, request, fields) => {
      const presented = presentedChain(request.clientCertificates);
      const name = fields.get("name");
      const names = name ? [nameOf(name, "role name")] : await context.storage.list(ROLES.folder);
      const namesClient = readConfig(context.storage).enable_metadata_on_failures;
      return admit(context, ocsp, presented, names).catch((error: unknown) => {
        if (!namesClient || !(error instanceof LogicalError) || error.code !== "invalid_request") throw error;
        throw refused(`${error.message} (${described(presented[0])})`);
      });
    },
    handler: login,
    synopsis: "Log in with a TLS client certificate.",
    description: "The common name of the certificate names the alias.",
  });
}

function login({ storage, prepared }: RequestContext, { remoteAddress }: LogicalRequest): LogicalResponse {
  const admission = prepared as Admission;
  const { name, role, certificate, chain } = admission;
  if (!isDeepStrictEqual(ROLES.read(storage, name), role)) return NEEDS_PREPARE;
  const metadata = metadataOf(admission);
  const grant = grantOf(loginSettings(role.token, [], remoteAddress), {
    displayName: role.display_name,
    aliasName: certificate.commonName,
    ...(readConfig(storage).enable_identity_alias_metadata && { aliasMetadata: metadata }),
    metadata,
    role: name,
    rolePath: `certs/${name}`,
    internal: { name, fingerprint: certificate.x509.fingerprint256, chain },
  });
  return { kind: "auth", grant };
}

/** Returns the metadata that identifies a certificate. */
export function identityOf({ commonName, serialNumber, extensions }: PeerCertificate): [string, string][] {
  const { subjectKeyId, authorityKeyId } = keyIdsOf(extensions);
  return Object.entries({
    common_name: commonName,
    serial_number: serialNumber,
    subject_key_id: withColons(subjectKeyId),
    authority_key_id: withColons(authorityKeyId),
  });
}

/** A stranger may have made up the certificate, so the values are cut short. */
function described(certificate: PeerCertificate): string {
  return identityOf(certificate)
    .map(([key, value]) => `${key}=${JSON.stringify(value.slice(0, MAX_DESCRIBED_LENGTH))}`)
    .join(" ");
}

function metadataOf({ name, role, certificate }: Admission): ReadonlyMap<string, string> {
  const metadata = new Map([["cert_name", name], ...identityOf(certificate)]);
  for (const id of role.allowed_metadata_extensions) {
    const text = certificate.extensionText(id);
    // A dot would end the key in a policy's template.
    if (text !== undefined) metadata.set(id.replaceAll(".", "-"), text);
  }
  return metadata;
}
