/**
 * The key material of one version, and its row: format (1), type (u8), HMAC key, private part, public part (u32 length
 * and bytes each). Requests share a decoded version, so OpenSSL parses an asymmetric key once.
 */
import { createHmac, createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { assert, ByteReader, ByteWriter, copyBytes, present } from "@strongroom/runtime";
import { isSeeded, type KeyType, keyTypeOfCode } from "./key-types.ts";
import { SEED_BYTES, seededMaterial, seededPrivateKey, seededPublicKey } from "./seeded-key.ts";

/**
 * `secret` is the key itself for AEADs and HMAC, seed and public key for Ed25519, the seed for ML-DSA, and PKCS#8 in
 * DER for ECDSA and RSA; empty if only the public key was imported. `publicKey` is SPKI in DER, or raw for Ed25519 and
 * ML-DSA; empty for symmetric keys.
 */
export interface KeyMaterial {
  readonly hmacKey: Uint8Array;
  readonly secret: Uint8Array;
  readonly publicKey: Uint8Array;
}

const FORMAT = 1;
const NO_SALT = new Uint8Array(32);

export class VersionKey implements KeyMaterial {
  readonly type: KeyType;
  readonly hmacKey: Uint8Array;
  readonly secret: Uint8Array;
  readonly publicKey: Uint8Array;
  #privateObject: KeyObject | undefined;
  #publicObject: KeyObject | undefined;
  #extracted: Uint8Array | undefined;

  constructor(type: KeyType, { hmacKey, secret, publicKey }: KeyMaterial) {
    this.type = type;
    this.hmacKey = hmacKey;
    this.secret = secret;
    this.publicKey = publicKey;
  }

  encode(): Uint8Array {
    return new ByteWriter(this.hmacKey.length + this.secret.length + this.publicKey.length + 14)
      .u8(FORMAT)
      .u8(this.type.code)
      .bytes(this.hmacKey)
      .bytes(this.secret)
      .bytes(this.publicKey)
      .view();
  }

  get hasSecret(): boolean {
    return this.secret.length > 0;
  }

  /** Of an asymmetric key with a private part. */
  get privateObject(): KeyObject {
    this.#privateObject ??= isSeeded(this.type)
      ? seededPrivateKey(this.type, this.secret)
      : createPrivateKey({ key: Buffer.from(this.secret), format: "der", type: "pkcs8" });
    return this.#privateObject;
  }

  /** Of an asymmetric key. */
  get publicObject(): KeyObject {
    this.#publicObject ??= isSeeded(this.type)
      ? seededPublicKey(this.type, this.publicKey)
      : createPublicKey({ key: Buffer.from(this.publicKey), format: "der", type: "spki" });
    return this.#publicObject;
  }

  /** The key for `context`, in a new buffer. */
  derive(context: Uint8Array, length: number): Uint8Array {
    this.#extracted ??= hkdfExtract(this.secret);
    return hkdfExpand(this.#extracted, context, length);
  }

  /** The signing key for `context`. */
  deriveSigningKey(context: Uint8Array): VersionKey {
    const { type, hmacKey } = this;
    assert(isSeeded(type), "signing keys are derived as seeds only");
    return new VersionKey(type, { ...seededMaterial(type, this.derive(context, SEED_BYTES)), hmacKey });
  }
}

/** HKDF with SHA-256 and without a salt (RFC 5869). Node's own limits `info` to 1,024 bytes. */
export function hkdf(secret: Uint8Array, info: Uint8Array, length: number): Uint8Array {
  return hkdfExpand(hkdfExtract(secret), info, length);
}

function hkdfExtract(secret: Uint8Array): Uint8Array {
  return createHmac("sha256", NO_SALT).update(secret).digest();
}

function hkdfExpand(extracted: Uint8Array, info: Uint8Array, length: number): Uint8Array {
  const derived = new Uint8Array(Math.ceil(length / 32) * 32);
  let block: Uint8Array = new Uint8Array(0);
  for (let i = 1; i <= derived.length / 32; i++) {
    block = createHmac("sha256", extracted).update(block).update(info).update(Uint8Array.of(i)).digest();
    derived.set(block, (i - 1) * 32);
  }
  return derived.subarray(0, length);
}

export function decodeVersionKey(row: Uint8Array): VersionKey {
  const reader = new ByteReader(row);
  assert(reader.u8() === FORMAT, "a version of a transit key has an unknown format");
  const type = present(keyTypeOfCode(reader.u8()), "a version of a transit key has an unknown type");
  // The row's bytes belong to the transaction; this object outlives it.
  const next = (): Uint8Array => copyBytes(reader.bytes());
  return new VersionKey(type, { hmacKey: next(), secret: next(), publicKey: next() });
}
