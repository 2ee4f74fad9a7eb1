/** The types of keys, and what each can do. */
import { invalid } from "@strongroom/logical";

interface AnyKeyType {
  readonly name: string;
  /** Identifies the type in stored rows and in backups, where Vault's format sets the numbers. */
  readonly code: number;
}

export interface AeadKeyType extends AnyKeyType {
  readonly family: "aead";
  /** OpenSSL's name. XChaCha20 uses ChaCha20 with a derived key. */
  readonly cipher: "aes-128-gcm" | "aes-256-gcm" | "chacha20-poly1305";
  readonly keyBytes: 16 | 32;
  readonly nonceBytes: 12 | 24;
}

export interface EcdsaKeyType extends AnyKeyType {
  readonly family: "ecdsa";
  /** As in RFC 7518, which is also the name that clients are shown. */
  readonly curve: "P-256" | "P-384" | "P-521";
  /** The length of a coordinate, and of each half of a signature. */
  readonly fieldBytes: 32 | 48 | 66;
}

export interface RsaKeyType extends AnyKeyType {
  readonly family: "rsa";
  readonly bits: 2048 | 3072 | 4096;
}

export interface SeededKeyType extends AnyKeyType {
  readonly family: "ed25519" | "mldsa";
  /** Node's name for such keys. */
  readonly kind: string;
  /** The bytes of the algorithm's object identifier, in hexadecimal. */
  readonly identifier: string;
  readonly publicBytes: number;
}

interface HmacKeyType extends AnyKeyType {
  readonly family: "hmac";
}

export type KeyType = AeadKeyType | EcdsaKeyType | RsaKeyType | SeededKeyType | HmacKeyType;

const AES_128 = { family: "aead", cipher: "aes-128-gcm", keyBytes: 16, nonceBytes: 12 } as const;
const AES_256 = { family: "aead", cipher: "aes-256-gcm", keyBytes: 32, nonceBytes: 12 } as const;
const CHACHA = { family: "aead", cipher: "chacha20-poly1305", keyBytes: 32, nonceBytes: 12 } as const;

const KEY_TYPES: readonly KeyType[] = [
  { name: "aes256-gcm96", code: 0, ...AES_256 },
  { name: "ecdsa-p256", code: 1, family: "ecdsa", curve: "P-256", fieldBytes: 32 },
  { name: "ed25519", code: 2, family: "ed25519", kind: "ed25519", identifier: "2b6570", publicBytes: 32 },
  { name: "rsa-2048", code: 3, family: "rsa", bits: 2048 },
  { name: "rsa-4096", code: 4, family: "rsa", bits: 4096 },
  { name: "chacha20-poly1305", code: 5, ...CHACHA },
  { name: "ecdsa-p384", code: 6, family: "ecdsa", curve: "P-384", fieldBytes: 48 },
  { name: "ecdsa-p521", code: 7, family: "ecdsa", curve: "P-521", fieldBytes: 66 },
  { name: "aes128-gcm96", code: 8, ...AES_128 },
  { name: "rsa-3072", code: 9, family: "rsa", bits: 3072 },
  { name: "hmac", code: 10, family: "hmac" },
  { name: "xchacha20-poly1305", code: 11, ...CHACHA, nonceBytes: 24 },
  { name: "mldsa-44", code: 12, ...mldsa(44, "11", 1312) },
  { name: "mldsa-65", code: 13, ...mldsa(65, "12", 1952) },
  { name: "mldsa-87", code: 14, ...mldsa(87, "13", 2592) },
];

/** FIPS 204; `last` ends the object identifier (RFC 9881 §2). */
function mldsa(size: number, last: string, publicBytes: number): Omit<SeededKeyType, "name" | "code"> {
  return { family: "mldsa", kind: `ml-dsa-${size}`, identifier: `6086480165030403${last}`, publicBytes };
}

export const KEY_TYPE_NAMES: readonly string[] = KEY_TYPES.map(({ name }) => name);
export const AEAD_TYPE_NAMES: readonly string[] = KEY_TYPES.flatMap(({ name, family }) =>
  family === "aead" ? name : [],
);

const BY_NAME: ReadonlyMap<string, KeyType> = new Map(KEY_TYPES.map((type) => [type.name, type]));
const BY_CODE: ReadonlyMap<number, KeyType> = new Map(KEY_TYPES.map((type) => [type.code, type]));

/** Returns the key type of a name. Throws `LogicalError` invalid_request for an unknown name. */
export function keyTypeOf(name: string): KeyType {
  const type = BY_NAME.get(name);
  if (type === undefined) throw invalid(`unknown key type ${name.slice(0, 64)}`);
  return type;
}

export function keyTypeOfCode(code: number): KeyType | undefined {
  return BY_CODE.get(code);
}

export function supportsEncryption(type: KeyType): boolean {
  return type.family === "aead" || type.family === "rsa";
}

export function supportsSigning(type: KeyType): boolean {
  return type.family === "ecdsa" || type.family === "rsa" || isSeeded(type);
}

/** Whether the private key is a seed. */
export function isSeeded(type: KeyType): type is SeededKeyType {
  return type.family === "ed25519" || type.family === "mldsa";
}

/** Whether keys for single contexts can be derived from one of this type. */
export function supportsDerivation(type: KeyType): boolean {
  return type.family === "aead" || type.family === "ed25519";
}
