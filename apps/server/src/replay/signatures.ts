/** Verifies where a backup comes from, with the keys of an open barrier. */
import type { Signature } from "@strongroom/backup";
import { SealedError, SharedCommandAuthenticator, type SharedKeys } from "@strongroom/barrier";
import { type Replay, snapshotMacInput } from "@strongroom/cluster";

/** Returns the part that the keyring has not signed, if any. An unsigned snapshot passes. Throws `SealedError`. */
export function findWrongSignature(
  keys: SharedKeys,
  { trailer, signature }: Pick<Replay, "trailer"> & Partial<Pick<Replay, "signature">>,
  moment?: { readonly signatures: readonly Signature[] },
): "snapshot" | "archived log" | undefined {
  if (trailer.mac.length > 0 && !isSigned(keys, { ...trailer, message: snapshotMacInput(trailer) })) return "snapshot";
  const signatures = [signature ?? [], moment?.signatures ?? []].flat();
  return signatures.every((each) => isSigned(keys, each)) ? undefined : "archived log";
}

/** Throws `SealedError`. */
export function isSigned(keys: SharedKeys, { keyId, message, mac }: Signature): boolean {
  const verdict = new SharedCommandAuthenticator(keys).verify(keyId, message, mac, "snapshot");
  if (verdict === "sealed") throw new SealedError();
  return verdict === "ok";
}
