/** Encrypts a requester's token under the wrapping token of its request. The server stores neither of them in the clear. */
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import type { Entropy } from "@strongroom/runtime";

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns the nonce, the ciphertext and the tag in base64. */
export function sealToken(token: Uint8Array, wrappingToken: Uint8Array, entropy: Entropy): string {
  const nonce = entropy.bytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, keyOf(wrappingToken), nonce);
  return Buffer.concat([nonce, cipher.update(token), cipher.final(), cipher.getAuthTag()]).toString("base64");
}

export function openToken(sealed: string, wrappingToken: Uint8Array): Uint8Array {
  const bytes = Buffer.from(sealed, "base64");
  const decipher = createDecipheriv(CIPHER, keyOf(wrappingToken), bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
}

function keyOf(wrappingToken: Uint8Array): Uint8Array {
  return createHmac("sha256", wrappingToken).update("strongroom held request v1").digest();
}
