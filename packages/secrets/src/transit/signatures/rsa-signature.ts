/**
 * RSA signatures of a hash that the client computed (RFC 8017 §8.1 and §8.2), which OpenSSL's interface in Node does not
 * make: the encoding is done here, the exponentiation by OpenSSL.
 */
import { constants, type KeyObject, privateEncrypt, publicDecrypt, timingSafeEqual } from "node:crypto";
import { concatBytes, orUndefined } from "@strongroom/runtime";
import { digestOf, type HashFunction } from "../hashes.ts";

const RAW = { padding: constants.RSA_NO_PADDING } as const;
const V15 = { padding: constants.RSA_PKCS1_PADDING } as const;
const TRAILER = 0xbc;
/** The encoded message is one bit shorter than the modulus, which for all key types is a whole number of bytes. */
const TOP_MASK = 0x7f;

/** Signs a digest with PKCS #1 v1.5. Without `hash`, the digest is signed as it is. */
export function signDigestV15(key: KeyObject, hash: HashFunction | undefined, digest: Uint8Array): Buffer {
  return privateEncrypt({ key, ...V15 }, encodeV15(hash, digest));
}

export function verifyDigestV15(
  key: KeyObject,
  hash: HashFunction | undefined,
  digest: Uint8Array,
  signature: Uint8Array,
): boolean {
  const encoded = orUndefined(() => publicDecrypt({ key, ...V15 }, signature));
  const expected = encodeV15(hash, digest);
  return encoded?.length === expected.length && timingSafeEqual(encoded, expected);
}

function encodeV15(hash: HashFunction | undefined, digest: Uint8Array): Uint8Array {
  return hash === undefined ? digest : concatBytes([hash.digestInfo, digest]);
}

/** `salt` has at most `maxSaltBytes`. */
export function signDigestPss(key: KeyObject, hash: HashFunction, digest: Uint8Array, salt: Uint8Array): Buffer {
  const proof = pssHash(hash, digest, salt);
  const data = new Uint8Array(modulusBytes(key) - hash.bytes - 1);
  data[data.length - salt.length - 1] = 1;
  data.set(salt, data.length - salt.length);
  applyMask(hash, proof, data);
  data[0] = (data[0] as number) & TOP_MASK;
  const encoded = concatBytes([data, proof, Uint8Array.of(TRAILER)]);
  return privateEncrypt({ key, ...RAW }, encoded);
}

/** `saltBytes` undefined accepts any length. */
export function verifyDigestPss(
  key: KeyObject,
  hash: HashFunction,
  digest: Uint8Array,
  signature: Uint8Array,
  saltBytes: number | undefined,
): boolean {
  const encoded = orUndefined(() => publicDecrypt({ key, ...RAW }, signature));
  if (encoded === undefined || encoded.at(-1) !== TRAILER) return false;
  const proof = encoded.subarray(encoded.length - 1 - hash.bytes, -1);
  const data = encoded.subarray(0, encoded.length - 1 - hash.bytes);
  if ((data[0] as number) > TOP_MASK) return false;
  applyMask(hash, proof, data);
  data[0] = (data[0] as number) & TOP_MASK;
  const mark = data.findIndex((byte) => byte !== 0);
  if (mark === -1 || data[mark] !== 1) return false;
  const salt = data.subarray(mark + 1);
  return (saltBytes === undefined || salt.length === saltBytes) && timingSafeEqual(proof, pssHash(hash, digest, salt));
}

/** The longest salt that a signature has room for; negative if the key is too short for the hash. */
export function maxSaltBytes(key: KeyObject, hash: HashFunction): number {
  return modulusBytes(key) - hash.bytes - 2;
}

function modulusBytes(key: KeyObject): number {
  return (key.asymmetricKeyDetails?.modulusLength ?? 0) / 8;
}

function pssHash(hash: HashFunction, digest: Uint8Array, salt: Uint8Array): Buffer {
  return digestOf(hash, concatBytes([new Uint8Array(8), digest, salt]));
}

/** MGF1 (RFC 8017 §B.2.1) of `seed`, combined with `data`. */
function applyMask(hash: HashFunction, seed: Uint8Array, data: Uint8Array): void {
  for (let block = 0; block * hash.bytes < data.length; block++) {
    const counter = Uint8Array.of(0, 0, block >>> 8, block);
    const mask = digestOf(hash, concatBytes([seed, counter]));
    for (let i = 0; i < mask.length && block * hash.bytes + i < data.length; i++) {
      const at = block * hash.bytes + i;
      data[at] = (data[at] as number) ^ (mask[i] as number);
    }
  }
}
