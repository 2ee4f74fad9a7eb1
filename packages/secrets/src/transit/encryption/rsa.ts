/** The encryption schemes of PKCS #1 (RFC 8017 §7). Each function throws `LogicalError`. */
import { constants, privateDecrypt, publicEncrypt, type RsaPrivateKey } from "node:crypto";
import { invalid, refused } from "@strongroom/logical";
import type { VersionKey } from "../keys/version-key.ts";

type Padding = Omit<RsaPrivateKey, "key">;

const OAEP: Padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256" };
/**
 * An error for wrong padding, or only its timing, would let a client decrypt and sign with the key (Bleichenbacher, Marvin).
 * OpenSSL from 3.2 on returns bytes derived from the key and the ciphertext instead. Node refuses this padding without that.
 */
const PKCS1_V15: Padding = { padding: constants.RSA_PKCS1_PADDING };

export function encryptRsa(
  key: VersionKey,
  plaintext: Uint8Array,
  scheme: string | undefined,
  associatedData: Buffer | undefined,
): Buffer {
  const padding = paddingOf(scheme, associatedData);
  try {
    return publicEncrypt({ key: key.publicObject, ...padding }, plaintext);
  } catch (cause) {
    throw invalid("the plaintext is too long for the RSA key", cause);
  }
}

export function decryptRsa(
  key: VersionKey,
  sealed: Uint8Array,
  scheme: string | undefined,
  associatedData: Buffer | undefined,
): Buffer {
  if (!key.hasSecret) throw refused("the key has no private part");
  const padding = paddingOf(scheme, associatedData);
  if (padding === PKCS1_V15) checkLength(key, sealed);
  // Otherwise a rewrap that is run twice would replace the data with meaningless bytes.
  if (padding === PKCS1_V15 && isOaep(key, sealed)) throw invalid("the ciphertext has the padding oaep, not pkcs1v15");
  try {
    return privateDecrypt({ key: key.privateObject, ...padding }, sealed);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ERR_INVALID_ARG_VALUE")
      throw invalid("this node cannot decrypt pkcs1v15 safely: its Node.js needs OpenSSL 3.2 or newer", cause);
    throw invalid("failed to RSA decrypt the ciphertext", cause);
  }
}

/** The label of OAEP is the associated data. */
function paddingOf(scheme: string | undefined, oaepLabel: Buffer | undefined): Padding {
  if (!scheme || scheme === "oaep") return { ...OAEP, ...(oaepLabel && { oaepLabel }) };
  if (scheme !== "pkcs1v15") throw invalid("the padding scheme must be oaep or pkcs1v15");
  if (oaepLabel !== undefined) throw invalid("pkcs1v15 cannot authenticate associated_data");
  return PKCS1_V15;
}

/** OpenSSL would decrypt a truncated ciphertext to meaningless bytes. The length is no secret (RFC 8017 §7.2.2). */
function checkLength(key: VersionKey, sealed: Uint8Array): void {
  const bytes = Math.ceil((key.privateObject.asymmetricKeyDetails?.modulusLength ?? 0) / 8);
  if (sealed.length < bytes)
    throw invalid(
      `the ciphertext has ${sealed.length} of ${bytes} bytes: it is truncated, or has lost its leading zeros`,
    );
}

/** Tells the client no more than a request with that padding does. */
function isOaep(key: VersionKey, sealed: Uint8Array): boolean {
  try {
    privateDecrypt({ key: key.privateObject, ...OAEP }, sealed).fill(0);
    return true;
  } catch {
    return false;
  }
}
