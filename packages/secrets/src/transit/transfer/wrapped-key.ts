/**
 * Keys on their way between servers: an ephemeral AES key under RSA-OAEP, then the key itself under that AES key with AES
 * key wrap with padding (RFC 5649).
 */
import {
  constants,
  createCipheriv,
  createDecipheriv,
  type KeyObject,
  privateDecrypt,
  publicEncrypt,
} from "node:crypto";
import { invalid } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import { WRAPPING_KEY_BYTES } from "./wrapping-key.ts";

const WRAP = "id-aes256-wrap-pad";
/** RFC 5649 §3: the constant half of the initial value; OpenSSL adds the length. */
const INITIAL_VALUE = Uint8Array.of(0xa6, 0x59, 0x59, 0xa6);
const AES_KEY_BYTES = 32;

const HASHES = ["sha1", "sha224", "sha256", "sha384", "sha512"];

export const OAEP_HASH = {
  type: "string",
  meaning: "upper-case",
  description: "The hash function of RSA-OAEP: SHA1, SHA224, SHA256, SHA384 or SHA512.",
  default: "SHA256",
} as const;

/** Returns the hash function of RSA-OAEP. Throws `LogicalError` for an unsupported name. */
export function oaepHashOf(name: string): string {
  const hash = HASHES.find((known) => known.toUpperCase() === name.toUpperCase());
  if (hash === undefined) throw invalid(`unknown hash function: ${name.slice(0, 64)}`);
  return hash;
}

export function wrapKey(target: Uint8Array, recipient: KeyObject, oaepHash: string, entropy: Entropy): Buffer {
  const ephemeral = entropy.bytes(AES_KEY_BYTES);
  const cipher = createCipheriv(WRAP, ephemeral, INITIAL_VALUE);
  const wrapped = Buffer.concat([cipher.update(target), cipher.final()]);
  const sealed = publicEncrypt(
    { key: recipient, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash },
    Buffer.from(ephemeral),
  );
  ephemeral.fill(0);
  return Buffer.concat([sealed, wrapped]);
}

/** `own` is the mount's wrapping key. Throws `LogicalError`. */
export function unwrapKey(wrapped: Uint8Array, own: KeyObject, oaepHash: string): Buffer {
  if (wrapped.length <= WRAPPING_KEY_BYTES) throw invalid("provided ciphertext is too short");
  try {
    const ephemeral = privateDecrypt(
      { key: own, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash },
      wrapped.subarray(0, WRAPPING_KEY_BYTES),
    );
    const decipher = createDecipheriv(WRAP, ephemeral, INITIAL_VALUE);
    const target = Buffer.concat([decipher.update(wrapped.subarray(WRAPPING_KEY_BYTES)), decipher.final()]);
    ephemeral.fill(0);
    return target;
  } catch (cause) {
    const message = "the ciphertext does not decrypt: it must be wrapped for this mount's wrapping_key";
    throw invalid(message, cause);
  }
}
