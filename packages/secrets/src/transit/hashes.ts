/** The hash functions by the names that clients use. */
import { hash as hashOnce } from "node:crypto";
import { LogicalError } from "@strongroom/logical";

export interface HashFunction {
  /** As OpenSSL names it. */
  readonly name: string;
  readonly bytes: number;
  /**
   * What stands before the hash in an RSA signature by PKCS #1 v1.5: a DigestInfo in DER (RFC 8017 §9.2; the object
   * identifiers of SHA-3 are in FIPS 202's NIST registry).
   */
  readonly digestInfo: Uint8Array;
}

/** A SEQUENCE of the algorithm with NULL parameters, and the head of an OCTET STRING. */
function digestInfo(identifier: string, bytes: number): Uint8Array {
  const oid = Buffer.from(identifier, "hex");
  const algorithm = [0x30, oid.length + 4, 0x06, oid.length, ...oid, 0x05, 0x00];
  return Uint8Array.from([0x30, algorithm.length + 2 + bytes, ...algorithm, 0x04, bytes]);
}

const nist = (name: string, bytes: number, last: number): HashFunction => ({
  name,
  bytes,
  digestInfo: digestInfo(`6086480165030402${last.toString(16).padStart(2, "0")}`, bytes),
});

const HASHES: ReadonlyMap<string, HashFunction> = new Map([
  ["sha1", { name: "sha1", bytes: 20, digestInfo: digestInfo("2b0e03021a", 20) }],
  ["sha2-224", nist("sha224", 28, 4)],
  ["sha2-256", nist("sha256", 32, 1)],
  ["sha2-384", nist("sha384", 48, 2)],
  ["sha2-512", nist("sha512", 64, 3)],
  ["sha3-224", nist("sha3-224", 28, 7)],
  ["sha3-256", nist("sha3-256", 32, 8)],
  ["sha3-384", nist("sha3-384", 48, 9)],
  ["sha3-512", nist("sha3-512", 64, 10)],
]);

export const HASH_NAMES: readonly string[] = [...HASHES.keys()];

export function hashFunction(name: string): HashFunction | undefined {
  return HASHES.get(name);
}

/** Returns the hash function of a name. Throws `LogicalError` for an unknown name. */
export function requireHash(name: string): HashFunction {
  const hash = HASHES.get(name);
  if (hash === undefined) throw new LogicalError("invalid_request", `unsupported algorithm ${name.slice(0, 64)}`);
  return hash;
}

export function digestOf({ name }: HashFunction, input: Uint8Array): Buffer {
  return hashOnce(name, input, "buffer");
}
