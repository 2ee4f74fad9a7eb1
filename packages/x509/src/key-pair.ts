/** The keys of issuers and certificates: their types, generation and encodings. */
import {
  createECDH,
  createPrivateKey,
  createPublicKey,
  type ECDH,
  generateKeyPair,
  generateKeyPairSync,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from "node:crypto";
import { promisify } from "node:util";
import { element, orUndefined, present } from "@strongroom/runtime";
import { bits, DER_TAG, explicit, integer, oid, sequence } from "./asn1.ts";
import { memberOf } from "./der-values.ts";
import { invalid } from "./errors.ts";
import { type PemBlock, toPem } from "./pem.ts";

export const KEY_TYPES = ["rsa", "ec", "ed25519"] as const;
export type KeyType = (typeof KEY_TYPES)[number];

export interface KeySpec {
  readonly type: KeyType;
  /** 0 for Ed25519. */
  readonly bits: number;
}

export interface PublicKey extends KeySpec {
  /** SubjectPublicKeyInfo in DER. */
  readonly spki: Uint8Array;
}

export interface KeyPair extends PublicKey {
  /** PKCS #1 for RSA, SEC 1 for EC, PKCS #8 for Ed25519. */
  readonly secret: PemBlock;
}

const MIN_RSA_BITS = 2048;
/** Verifying a signature of a larger key would occupy a worker. */
const MAX_RSA_BITS = 16_384;
const RSA_BITS = [2048, 3072, 4096, 8192];
const EC_PUBLIC_KEY = "1.2.840.10045.2.1";
const CURVES = [
  { size: 224, name: "secp224r1", id: "1.3.132.0.33" },
  { size: 256, name: "prime256v1", id: "1.2.840.10045.3.1.7" },
  { size: 384, name: "secp384r1", id: "1.3.132.0.34" },
  { size: 521, name: "secp521r1", id: "1.3.132.0.35" },
];
const SPKI = { type: "spki", format: "der" } as const;
const PKCS8 = { type: "pkcs8", format: "der" } as const;
/** By curve. Setting up a curve costs almost as much as generating a key on it. */
const generators = new Map<string, ECDH>();

/** A `size` of 0 selects the type's default. Throws `X509Error`. */
export function keySpecOf(type: string, size: number): KeySpec {
  switch (type) {
    case "rsa":
      if (size === 0 || RSA_BITS.includes(size)) return { type, bits: size || MIN_RSA_BITS };
      throw invalid(`unsupported bit length for RSA key: ${size}; use 2048, 3072, 4096 or 8192`);
    case "ec":
      if (size === 0 || CURVES.some((curve) => curve.size === size)) return { type, bits: size || 256 };
      throw invalid(`unsupported bit length for EC key: ${size}; use 224, 256, 384 or 521`);
    case "ed25519":
      return { type, bits: 0 };
    default:
      throw invalid(`unknown key type ${type}; use rsa, ec or ed25519`);
  }
}

/** Runs in the thread pool, because it can take seconds. */
export async function generateRsaKey(size: number): Promise<KeyPair> {
  const { publicKey, privateKey } = await promisify(generateKeyPair)("rsa", {
    modulusLength: size,
    publicKeyEncoding: SPKI,
    privateKeyEncoding: { type: "pkcs1", format: "der" },
  });
  return { type: "rsa", bits: size, spki: publicKey, secret: { label: "RSA PRIVATE KEY", der: privateKey } };
}

export function generateEd25519Key(): KeyPair {
  const pair = generateKeyPairSync("ed25519", { publicKeyEncoding: SPKI, privateKeyEncoding: PKCS8 });
  return { type: "ed25519", bits: 0, spki: pair.publicKey, secret: { label: "PRIVATE KEY", der: pair.privateKey } };
}

/** Encodes the numbers here (RFC 5480, RFC 5915): OpenSSL's encoders take twice as long as the generation. */
export function generateEcKey(size: number): KeyPair {
  const { name, id } = present(
    CURVES.find((curve) => curve.size === size),
    "the size is that of a curve",
  );
  const generator = generators.getOrInsertComputed(name, () => createECDH(name));
  const scalar = chooseScalar(generator, size);
  const point = bits(generator.getPublicKey());
  // These are not allocated from a slab, because they are secret.
  const secret = element(DER_TAG.octetString, scalar);
  const der = element(DER_TAG.sequence, integer(1), secret, explicit(0, oid(id)), explicit(1, point));
  scalar.fill(0);
  secret.fill(0);
  const spki = sequence(sequence(oid(EC_PUBLIC_KEY), oid(id)), point);
  return { type: "ec", bits: size, spki, secret: { label: "EC PRIVATE KEY", der } };
}

/** Parses a private key. Throws `X509Error` unless the block is an unencrypted private key. */
export function privateKeyOf({ label, der }: PemBlock): KeyObject {
  try {
    return createPrivateKey({ key: toPem(label, der), passphrase: "" });
  } catch {
    throw invalid("the private key could not be parsed; it must be unencrypted PKCS #1, SEC 1 or PKCS #8");
  }
}

export function pkcs8Of(key: KeyObject): Buffer {
  return key.export(PKCS8);
}

/** The public half of a private key. Throws `X509Error` for an unsupported type. */
export function publicKeyOf(key: KeyObject): PublicKey {
  return { ...specOf(key), spki: createPublicKey(key).export(SPKI) };
}

/** Decides by a signature: an encoded private key states its public key, and nothing checks that statement. */
export function isPrivateKeyOf(key: KeyObject, spki: Uint8Array): boolean {
  const digest = specOf(key).type === "ed25519" ? null : "sha256";
  return orUndefined(() => verify(digest, spki, publicObjectOf(spki), sign(digest, spki, key))) ?? false;
}

export function publicObjectOf(spki: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.from(spki), ...SPKI });
}

/** Returns the type and size of a key. Throws `X509Error` for an unsupported type. */
export function specOf({ asymmetricKeyType: type, asymmetricKeyDetails: details = {} }: KeyObject): KeySpec {
  const { modulusLength = 0, namedCurve } = details;
  if (type === "ed25519") return { type, bits: 0 };
  if (type === "rsa" && modulusLength <= MAX_RSA_BITS) return { type, bits: modulusLength };
  const curve = CURVES.find(({ name }) => name === namedCurve);
  if (curve === undefined) throw invalid("unsupported key: use RSA, Ed25519, or EC on P-224, P-256, P-384 or P-521");
  return { type: "ec", bits: curve.size };
}

/** Throws `X509Error` for a key that is too weak. */
export function checkStrength(key: KeySpec): void {
  if (key.type === "rsa" && key.bits < MIN_RSA_BITS) throw invalid("RSA keys < 2048 bits are unsafe and not supported");
}

/** The hash of the key's bits. With SHA-1 this is the key identifier of RFC 5280 §4.2.1.2. */
export function keyHashOf(spki: Uint8Array, algorithm = "sha1"): Uint8Array {
  return Buffer.from(hash(algorithm, memberOf(spki, 1).contents.subarray(1), "latin1"), "latin1");
}

/** Rejection sampling (FIPS 186-5 §A.2.2): `setPrivateKey` refuses zero and numbers that are not below the curve's order. */
function chooseScalar(generator: ECDH, size: number): Buffer {
  for (;;) {
    const scalar = randomBytes(Math.ceil(size / 8));
    scalar[0] = (scalar[0] ?? 0) >> (8 * scalar.length - size);
    try {
      generator.setPrivateKey(scalar);
      return scalar;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_CRYPTO_INVALID_KEYTYPE") throw error;
    }
  }
}
