/**
 * Ed25519 and ML-DSA keys: a private key is a seed of 32 bytes, and clients see public keys as raw bytes (RFC 8410,
 * RFC 9881).
 */
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { concatBytes, copyBytes, element, fromHex } from "@strongroom/runtime";
import { DER_TAG, IMPLICIT } from "@strongroom/x509";
import type { SeededKeyType } from "./key-types.ts";

export type KeyParts = Readonly<Record<"secret" | "publicKey", Uint8Array>>;

export const SEED_BYTES = 32;

const VERSION = element(DER_TAG.integer, Uint8Array.of(0));

export function seededMaterial(type: SeededKeyType, seed: Uint8Array): KeyParts {
  const publicKey = rawPublicKey(type, createPublicKey(seededPrivateKey(type, seed)));
  // As in Vault's backups and exports.
  return { secret: type.family === "ed25519" ? concatBytes([seed, publicKey]) : copyBytes(seed), publicKey };
}

/** `secret` begins with the seed. */
export function seededPrivateKey({ family, identifier }: SeededKeyType, secret: Uint8Array): KeyObject {
  const seed = element(family === "ed25519" ? DER_TAG.octetString : IMPLICIT, secret.subarray(0, SEED_BYTES));
  const key = element(DER_TAG.sequence, VERSION, algorithmIdentifier(identifier), element(DER_TAG.octetString, seed));
  return createPrivateKey({ key: Buffer.from(key), format: "der", type: "pkcs8" });
}

export function seededPublicKey(type: SeededKeyType, publicKey: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([spkiHead(type), publicKey]), format: "der", type: "spki" });
}

export function rawPublicKey(type: SeededKeyType, key: KeyObject): Uint8Array {
  return copyBytes(key.export({ format: "der", type: "spki" }).subarray(spkiHead(type).length));
}

/** The seed of a key that was imported. Throws if it has none. */
export function seedOf(key: KeyObject): Buffer {
  const jwk = key.export({ format: "jwk" }) as { readonly d?: string; readonly priv?: string };
  const seed = Buffer.from(jwk.d ?? jwk.priv ?? "", "base64url");
  if (seed.length !== SEED_BYTES) throw new TypeError("the key has no seed");
  return seed;
}

/** Encodes an algorithm identifier from the bytes of the algorithm's object identifier in hexadecimal. */
export function algorithmIdentifier(identifier: string): Uint8Array {
  return element(DER_TAG.sequence, element(DER_TAG.objectIdentifier, fromHex(identifier)));
}

/** What stands before the public key in its SPKI. */
function spkiHead({ identifier, publicBytes }: SeededKeyType): Uint8Array {
  const bits = element(DER_TAG.bitString, new Uint8Array(publicBytes + 1));
  const spki = element(DER_TAG.sequence, algorithmIdentifier(identifier), bits);
  return spki.subarray(0, spki.length - publicBytes);
}
