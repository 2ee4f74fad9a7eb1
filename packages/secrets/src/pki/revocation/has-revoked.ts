/** Answers the question of a certificate login. A certificate of another CA costs only cached rows. */
import type { CertificateName, RowReader } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { isIssuedBy } from "@strongroom/x509";
import { formerRevoked, formerSigners } from "../issuers/former-issuers.ts";
import { allIssuers } from "../issuers/issuer-row.ts";
import { readRevocation } from "./revocation-row.ts";

/** Only issuers with their private key count, also deleted ones. Any mount can import a CA's certificate, and must not lock out its clients. */
export function hasRevoked(storage: RowReader, { serial, authorityKeyId, der }: CertificateName): boolean {
  const issuers = allIssuers(storage).filter(({ keyId }) => keyId !== "");
  const revokedIssuers = [
    ...issuers.flatMap((issuer) => (issuer.revokedMs !== undefined && issuer.serial === serial ? [issuer.der] : [])),
    ...formerRevoked(storage, serial),
  ];
  if (revokedIssuers.some((each) => der === undefined || equalBytes(each, der))) return true;
  const present = issuers.filter(({ keyIdentifier }) => authorityKeyId === "" || keyIdentifier === authorityKeyId);
  const signers = present.length > 0 ? present : formerSigners(storage, authorityKeyId);
  const revocation = signers.length === 0 ? undefined : readRevocation(storage, serial);
  return signers.some(
    ({ authority, parts }) => authority === revocation?.authority && (der === undefined || isIssuedBy(der, parts)),
  );
}
