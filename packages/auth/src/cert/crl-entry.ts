/** Revocation lists are replicated rows, so every node knows them from its first request on (CVE-2022-41316). */
import type { LogicalStorage, PrepareContext } from "@strongroom/logical";
import { readSharedRow } from "../common/rows.ts";
import type { Certificate } from "./x509/certificate.ts";
import type { Crl } from "./x509/crl.ts";

export interface CrlEntry extends Crl {
  /** Empty for a list that was uploaded. */
  readonly url: string;
}

export const CRLS = "crl/";

export function readCrl(storage: Pick<LogicalStorage, "decoded">, name: string): CrlEntry | undefined {
  return readSharedRow<CrlEntry>(storage, CRLS + name);
}

/** True if a list of its issuer names one of `certificates`. */
export async function isRevoked(
  storage: PrepareContext["storage"],
  certificates: readonly Certificate[],
): Promise<boolean> {
  const crls = (await storage.list(CRLS)).flatMap((name) => readCrl(storage, name) ?? []);
  return certificates.some(({ issuerName, serialNumber }) =>
    crls.some((crl) => crl.issuerName === issuerName && crl.serials.includes(serialNumber)),
  );
}
