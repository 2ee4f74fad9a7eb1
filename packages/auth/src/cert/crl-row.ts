/** Revocation lists are replicated rows, so every node knows them from its first request on (CVE-2022-41316). */
import { NamedRows, type PrepareContext } from "@strongroom/logical";
import type { PeerCertificate } from "@strongroom/x509";
import type { Crl } from "./crl-text.ts";

export interface CrlRow extends Crl {
  /** Empty for a list that was uploaded. */
  readonly url: string;
}

/** Stands for the issuer of a list that came as serial numbers. No name has this text. */
export const ANY_ISSUER = "*";

export const CRLS: NamedRows<CrlRow> = new NamedRows({
  folder: "crl/",
  noun: "revocation list",
  version: 1,
  cached: true,
});

/** True if a list of its issuer names one of `certificates`. */
export async function isListed(
  storage: PrepareContext["storage"],
  certificates: readonly Pick<PeerCertificate, "issuerName" | "serialNumber">[],
): Promise<boolean> {
  const crls = await CRLS.all(storage);
  return certificates.some(({ issuerName, serialNumber }) =>
    crls.some(
      ([, crl]) =>
        (crl.issuerName === issuerName || crl.issuerName === ANY_ISSUER) && crl.serials.includes(serialNumber),
    ),
  );
}
