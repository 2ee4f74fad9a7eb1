/** Verifies where a backup comes from, with the keys of an open barrier. */
import { SealedError, SharedCommandAuthenticator, type SharedKeys } from "@strongroom/barrier";
import { type Replay, snapshotMacInput } from "@strongroom/cluster";

/** Returns the part that the keyring has not signed, if any. An unsigned snapshot passes. Throws `SealedError`. */
export function findWrongSignature(
  keys: SharedKeys,
  { trailer, signature }: Pick<Replay, "trailer"> & Partial<Pick<Replay, "signature">>,
): "snapshot" | "archived log" | undefined {
  const isValid = ({ keyId, message, mac }: NonNullable<Replay["signature"]>): boolean => {
    const verdict = new SharedCommandAuthenticator(keys).verify(keyId, message, mac, "snapshot");
    if (verdict === "sealed") throw new SealedError();
    return verdict === "ok";
  };
  if (trailer.mac.length > 0 && !isValid({ ...trailer, message: snapshotMacInput(trailer) })) return "snapshot";
  return signature === undefined || isValid(signature) ? undefined : "archived log";
}
