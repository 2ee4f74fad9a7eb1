/** `cert/:serial`: a stored certificate, without a token. */
import type { Fields, PathDefinition, RowReader } from "@strongroom/logical";
import { certificatePem, parseSerial, withColons } from "@strongroom/x509";
import { authorityKeyIdOf, certReply, download, MEDIA_TYPE, publicPath } from "../downloads.ts";
import { allIssuers } from "../issuers/issuer-row.ts";
import { revocationOf, revocationTimes } from "../revocation/revocation-row.ts";
import { readCertificate, type StoredCertificate } from "./certificate-row.ts";

const fields = {
  serial: { type: "string", description: "The serial number, with colons or hyphens.", default: "" },
} as const;

export const certPaths: readonly PathDefinition[] = [
  serialPath(
    { pattern: "cert/:serial", noun: "a certificate and its revocation time", fields },
    ({ storage }, _request, given) => {
      const found = find(storage, given);
      if (found === undefined) return { kind: "not-found" };
      const revocation = revocationOf(storage, found);
      if (revocation === undefined) return certReply(certificatePem(found.der), authorityKeyIdOf(found.der));
      const issuer = allIssuers(storage).find(({ authority }) => authority === found.authority);
      return certReply(certificatePem(found.der), {
        ...authorityKeyIdOf(found.der),
        ...revocationTimes(revocation.revokedMs),
        ...(issuer && { issuer_id: issuer.id }),
      });
    },
  ),
  serialPath({ pattern: "cert/:serial/raw", noun: "a certificate in DER", fields }, ({ storage }, _request, given) =>
    download(MEDIA_TYPE.certificate, find(storage, given)?.der),
  ),
  serialPath(
    { pattern: "cert/:serial/raw/pem", noun: "a certificate in PEM", fields },
    ({ storage }, _request, given) => {
      const found = find(storage, given);
      return download(MEDIA_TYPE.certificatePem, found && certificatePem(found.der));
    },
  ),
];

/** A public path whose serial number may be written in any of the usual forms. */
function serialPath(...[path, handler]: Parameters<typeof publicPath<typeof fields>>): PathDefinition {
  const serial = (given: string): string => withColons(parseSerial(given) ?? "") || given;
  return { ...publicPath(path, handler), names: { serial } };
}

function find(storage: RowReader, given: Fields<typeof fields>): StoredCertificate | undefined {
  const serial = parseSerial(given.get("serial"));
  return serial === undefined ? undefined : readCertificate(storage, serial);
}
