/** The encryption of the cache files of `run` and the agent. See docs/formats/run-cache.md and agent-cache.md. */
import { createCipheriv, createDecipheriv } from "node:crypto";
import { type Entropy, orUndefined } from "@strongroom/runtime";

/** What differs between the files. */
export interface CacheKey {
  readonly saltBytes: number;
  /** A file opens only with the same associated data. */
  readonly associated: Uint8Array;
  /** Derives `length` bytes from the secret. Each write has a new salt, and so a new key. */
  derive(salt: Uint8Array, length: number): Uint8Array;
}

const CIPHER = "aes-256-gcm";
const BYTES = { key: 32, nonce: 12, tag: 16 } as const;

/** Returns the salt, the encrypted JSON of `contents`, and the tag. */
export function encryptCache(contents: unknown, key: CacheKey, entropy: Entropy): Buffer {
  const salt = entropy.bytes(key.saltBytes);
  const cipher = createCipheriv(CIPHER, ...keyAndNonce(key, salt)).setAAD(key.associated);
  return Buffer.concat([salt, cipher.update(JSON.stringify(contents)), cipher.final(), cipher.getAuthTag()]);
}

/** Returns undefined if the bytes are damaged or were written with another key. */
export function decryptCache(sealed: Uint8Array, key: CacheKey): unknown {
  return orUndefined(() => {
    const secrets = keyAndNonce(key, sealed.subarray(0, key.saltBytes));
    const decipher = createDecipheriv(CIPHER, ...secrets, { authTagLength: BYTES.tag });
    decipher.setAAD(key.associated).setAuthTag(sealed.subarray(-BYTES.tag));
    const plain = Buffer.concat([decipher.update(sealed.subarray(key.saltBytes, -BYTES.tag)), decipher.final()]);
    return JSON.parse(plain.toString());
  });
}

function keyAndNonce(key: CacheKey, salt: Uint8Array): [Uint8Array, Uint8Array] {
  const derived = key.derive(salt, BYTES.key + BYTES.nonce);
  return [derived.subarray(0, BYTES.key), derived.subarray(BYTES.key)];
}
