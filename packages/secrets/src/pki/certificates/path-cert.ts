/** `cert/:serial`: a stored certificate, without a token. */
import type { LogicalResponse, PathDefinition, RowReader } from "@strongroom/logical";
import { certificatePem, parseSerial, withColons } from "@strongroom/x509";
import { authorityKeyIdOf, certReply, download, MEDIA_TYPE, publicPath } from "../downloads.ts";
import { allIssuers } from "../issuers/issuer-row.ts";
import { revocationOf, revocationTimes } from "../revocation/revocation-row.ts";
import { readCertificate, type StoredCertificate } from "./certificate-row.ts";

const fields = {
  serial: { type: "string", description: "The serial number, with colons or hyphens.", default: "" },
} as const;

export const certPaths: readonly PathDefinition[] = [
  serialPath("cert/:serial", "a certificate and its revocation time", (found, storage) => {
    if (found === undefined) return { kind: "not-found" };
    const revocation = revocationOf(storage, found);
    if (revocation === undefined) return certReply(certificatePem(found.der), authorityKeyIdOf(found.der));
    const issuer = allIssuers(storage).find(({ authority }) => authority === found.authority);
    return certReply(certificatePem(found.der), {
      ...authorityKeyIdOf(found.der),
      ...revocationTimes(revocation.revokedMs),
      ...(issuer && { issuer_id: issuer.id }),
    });
  }),
  serialPath("cert/:serial/raw", "a certificate in DER", (found) => download(MEDIA_TYPE.certificate, found?.der)),
  serialPath("cert/:serial/raw/pem", "a certificate in PEM", (found) =>
    download(MEDIA_TYPE.certificatePem, found && certificatePem(found.der)),
  ),
];

/** A public path whose serial number may be written in any of the usual forms. */
function serialPath(
  pattern: string,
  noun: string,
  reply: (found: StoredCertificate | undefined, storage: RowReader) => LogicalResponse,
): PathDefinition {
  const path = publicPath({ pattern, noun, fields }, ({ storage }, _request, given) => {
    const wanted = parseSerial(given.get("serial"));
    return reply(wanted === undefined ? undefined : readCertificate(storage, wanted), storage);
  });
  const serial = (given: string): string => withColons(parseSerial(given) ?? "") || given;
  return { ...path, names: { serial } };
}
