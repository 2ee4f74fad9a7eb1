/** The endpoints that serve certificates and CRLs without a token. */
import {
  definePath,
  type FieldSchemas,
  type LogicalResponse,
  type OperationDefinition,
  type PathDefinition,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { extensionsOf, keyIdsOf, withColons } from "@strongroom/x509";

export const MEDIA_TYPE = {
  certificate: "application/pkix-cert",
  certificatePem: "application/pem-certificate-chain",
  crl: "application/pkix-crl",
  crlPem: "application/x-pem-file",
} as const;

/** A path that can only be read. `noun` completes "Read …". */
export function publicPath<const S extends FieldSchemas>(
  { pattern, noun, fields }: { readonly pattern: string; readonly noun: string; readonly fields: S },
  handler: OperationDefinition<S>["handler"],
): PathDefinition {
  const operations = { read: { summary: `Read ${noun}.`, handler } };
  return definePath({
    pattern,
    access: "login",
    fields,
    operations,
    synopsis: `Serves ${noun}.`,
    description: "No token is needed.",
  });
}

/** Status 204 without a body, as in Vault. */
export function download(contentType: string, body: Uint8Array | string | undefined): LogicalResponse {
  if (body === undefined) return { kind: "empty" };
  return { kind: "raw", contentType, body: typeof body === "string" ? utf8(body) : body };
}

/** The response of `cert/…`, which has the same members for CRLs and chains. */
export function certReply(pem: string, more: Readonly<Record<string, string | number>> = {}): LogicalResponse {
  return { kind: "data", data: { certificate: pem, revocation_time: 0, revocation_time_rfc3339: "", ...more } };
}

/** The member of that response which names the key of a certificate's signer. */
export function authorityKeyIdOf(der: Uint8Array): { readonly authority_key_id: string } {
  return { authority_key_id: withColons(keyIdsOf(extensionsOf(der)).authorityKeyId) };
}
