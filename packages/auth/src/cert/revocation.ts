/** Finds a certificate in the mount's revocation lists, and among the revocations of the cluster's own CAs. */
import { type CertificateName, type HeldLogin, type PrepareContext, refused } from "@strongroom/logical";
import { keyIdsOf, type PeerCertificate, parseSerial, plainHex } from "@strongroom/x509";
import { isListed } from "./crl-row.ts";

/** What a token remembers of a certificate in its chain. The first two members are those of `PeerCertificate`. */
export type ChainLink = { readonly serialNumber: string; readonly issuerName: string; readonly authorityKeyId: string };

export const REVOKED = "the certificate or one of its issuers is revoked";

export function linkOf({ serialNumber, issuerName, extensions }: PeerCertificate): ChainLink {
  return { serialNumber, issuerName, authorityKeyId: keyIdsOf(extensions).authorityKeyId };
}

export async function isRevoked(
  { storage, isAnyRevoked }: PrepareContext,
  chain: readonly (ChainLink & Pick<CertificateName, "der">)[],
): Promise<boolean> {
  if (await isListed(storage, chain)) return true;
  const names = chain.flatMap(({ serialNumber, authorityKeyId, der }) => {
    const digits = BigInt(serialNumber).toString(16);
    const serial = parseSerial(digits.length % 2 === 0 ? digits : `0${digits}`);
    return serial === undefined ? [] : { serial, authorityKeyId, der };
  });
  return (await isAnyRevoked?.(names)) === true;
}

/** Checks a renewal that shows no certificate. Throws `LogicalError` if one of the login's has been revoked since. */
export async function checkRemembered(context: PrepareContext, { internal, metadata }: HeldLogin): Promise<void> {
  const chain = (internal["chain"] as readonly ChainLink[] | undefined) ?? leafIn(metadata);
  if (await isRevoked(context, chain)) throw refused(REVOKED);
}

/** The token of an earlier release or of a move names only the client's own certificate, without the name of its issuer. */
function leafIn(metadata: HeldLogin["metadata"]): readonly ChainLink[] {
  const serialNumber = metadata.get("serial_number") ?? "";
  const authorityKeyId = plainHex(metadata.get("authority_key_id") ?? "");
  return /^\d+$/.test(serialNumber) ? [{ serialNumber, issuerName: "", authorityKeyId }] : [];
}
