/** The new key shares of a namespace on their way into a response. */
import type { SecretBytes } from "@strongroom/runtime";
import { encryptShares, type PgpKey } from "@strongroom/seal";

/** Calls `encode` with the shares, encrypted to the PGP keys if there are any. Wipes the shares. */
export async function deliverShares<T>(
  shares: readonly SecretBytes[],
  pgpKeys: readonly PgpKey[],
  encode: (shares: readonly Uint8Array[]) => T,
): Promise<T> {
  try {
    return encode(pgpKeys.length > 0 ? await encryptShares(shares, pgpKeys) : shares.map((share) => share.expose()));
  } finally {
    for (const share of shares) share.wipe();
  }
}
