/** Signature algorithms, and the envelope that certificates, requests, CRLs and OCSP responses share. */
import { constants, type KeyObject, type SignKeyObjectInput, sign, verify } from "node:crypto";
import { promisify } from "node:util";
import { equalBytes, present } from "@strongroom/runtime";
import { explicit, integer, NULL, oid, sequence } from "./asn1.ts";
import { memberOf, membersOf } from "./der-values.ts";
import { invalid } from "./errors.ts";
import type { KeySpec, KeyType } from "./key-pair.ts";
import { Stencil } from "./stencil.ts";

export interface SignatureAlgorithm {
  /** As in `revocation_signature_algorithm`. */
  readonly name: string;
  readonly keyType: KeyType | "ed448";
  readonly hash: string | null;
  readonly pss: boolean;
  /** AlgorithmIdentifier in DER. */
  readonly identifier: Uint8Array;
}

export interface Signer {
  readonly key: KeyObject;
  readonly algorithm: Pick<SignatureAlgorithm, "hash" | "pss" | "identifier">;
}

export interface SignatureOptions {
  readonly signature_bits: number;
  readonly use_pss: boolean;
}

const HASH_IDS: ReadonlyMap<string, string> = new Map([
  ["sha1", "1.3.14.3.2.26"],
  ["sha256", "2.16.840.1.101.3.4.2.1"],
  ["sha384", "2.16.840.1.101.3.4.2.2"],
  ["sha512", "2.16.840.1.101.3.4.2.3"],
]);
const PKCS1 = "1.2.840.113549.1.1";
const HASH_BITS = [256, 384, 512];

const ALGORITHMS: readonly SignatureAlgorithm[] = [
  ...HASH_BITS.flatMap((size, i) => [rsa(size, 11 + i), rsaPss(size), ecdsa(size, `3.${2 + i}`)]),
  { name: "Ed25519", keyType: "ed25519", hash: null, pss: false, identifier: sequence(oid("1.3.101.112")) },
];
const BY_NAME = new Map(ALGORITHMS.map((algorithm) => [algorithm.name.toLowerCase(), algorithm]));
/** Nothing is signed with SHA-1 or Ed448. */
const VERIFIED: readonly SignatureAlgorithm[] = [
  ...ALGORITHMS,
  rsa(1, 5),
  ecdsa(1, "1"),
  { name: "Ed448", keyType: "ed448", hash: null, pss: false, identifier: sequence(oid("1.3.101.113")) },
];

const ENVELOPE = new Stencil<[Uint8Array, Uint8Array, Uint8Array]>(
  (x509, [body, algorithm, signature]) =>
    new x509.Certificate({
      tbsCertificate: x509.encoded(body),
      signatureAlgorithm: x509.encoded(algorithm),
      signatureValue: x509.bufferOf(signature),
    }),
);

/** The options apply to RSA only: a curve determines its hash. Throws `X509Error`. */
export function algorithmFor(
  key: KeySpec,
  { signature_bits = 0, use_pss }: Partial<SignatureOptions> = {},
): SignatureAlgorithm {
  switch (key.type) {
    case "rsa":
      if (!isSignatureBits(signature_bits))
        throw invalid(`unsupported hash signature algorithm: ${signature_bits}; set signature_bits to 256, 384 or 512`);
      return algorithmNamed(`SHA${signature_bits || 256}WithRSA${use_pss === true ? "PSS" : ""}`);
    case "ec":
      return algorithmNamed(`ECDSAWithSHA${Math.min(512, Math.max(256, key.bits))}`);
    case "ed25519":
      return algorithmNamed("Ed25519");
  }
}

export function isSignatureBits(size: number): boolean {
  return size === 0 || HASH_BITS.includes(size);
}

/** Returns the signature algorithm of a name. Throws `X509Error` for an unknown name. */
export function algorithmNamed(given: string): SignatureAlgorithm {
  const wanted = given.toLowerCase().replace(/^pure/, "");
  const found = BY_NAME.get(wanted);
  if (found !== undefined) return found;
  throw invalid(`unknown signature algorithm ${given}; use one of ${ALGORITHMS.map(({ name }) => name).join(", ")}`);
}

/** The hash that an AlgorithmIdentifier names, if it is supported. */
export function hashNamedBy(identifier: Uint8Array): string | undefined {
  const { bytes } = memberOf(identifier, 0);
  return [...HASH_IDS].find(([, id]) => equalBytes(oid(id), bytes))?.[0];
}

/** `body` with its algorithm and signature. */
export function signed(body: Uint8Array, signer: Signer): Uint8Array {
  const { hash, identifier } = signer.algorithm;
  return ENVELOPE.fill([body, identifier, sign(hash, body, signingInput(signer))]);
}

/** Signs like `signed`, but in the thread pool, for a body of megabytes. */
export async function signedInPool(body: Uint8Array, signer: Signer): Promise<Uint8Array> {
  const { hash, identifier } = signer.algorithm;
  return ENVELOPE.fill([body, identifier, await promisify(sign)(hash, body, signingInput(signer))]);
}

/**
 * Whether `key` signed the certificate, request, CRL or OCSP response; false also for malformed bytes. SHA-1 has
 * collisions, so it counts only with `allowsSha1`, for old roots and requests.
 */
export function isSignedBy(
  der: Uint8Array,
  key: KeyObject,
  { allowsSha1 = false }: { readonly allowsSha1?: boolean } = {},
): boolean {
  try {
    const algorithm = algorithmOf(memberOf(der, 1).bytes);
    if (algorithm === undefined || (algorithm.hash === "sha1" && !allowsSha1)) return false;
    if (algorithm.keyType !== key.asymmetricKeyType?.replace("-pss", "")) return false;
    const input = algorithm.pss ? { key, padding: constants.RSA_PKCS1_PSS_PADDING } : key;
    const { contents } = memberOf(der, 2);
    return contents[0] === 0 && verify(algorithm.hash, memberOf(der, 0).bytes, input, contents.subarray(1));
  } catch {
    return false;
  }
}

function algorithmOf(identifier: Uint8Array): SignatureAlgorithm | undefined {
  const id = memberOf(identifier, 0).bytes;
  const candidates = VERIFIED.filter((known) => equalBytes(memberOf(known.identifier, 0).bytes, id));
  if (candidates[0]?.pss !== true) return candidates[0];
  const [first] = membersOf(memberOf(identifier, 1).bytes);
  return first?.tag === 0xa0 ? candidates.find(({ hash }) => hash === hashNamedBy(first.contents)) : undefined;
}

function signingInput({ key, algorithm }: Signer): KeyObject | SignKeyObjectInput {
  return algorithm.pss
    ? { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
    : key;
}

function rsa(size: number, arc: number): SignatureAlgorithm {
  const identifier = sequence(oid(`${PKCS1}.${arc}`), NULL);
  return { name: `SHA${size}WithRSA`, keyType: "rsa", hash: `sha${size}`, pss: false, identifier };
}

/** RFC 4055 §3.1, with MGF1 and a salt as long as the hash. */
function rsaPss(size: number): SignatureAlgorithm {
  const hash = sequence(oid(present(HASH_IDS.get(`sha${size}`), "the hash is known")), NULL);
  const mask = sequence(oid(`${PKCS1}.8`), hash);
  const parameters = sequence(explicit(0, hash), explicit(1, mask), explicit(2, integer(size / 8)));
  const identifier = sequence(oid(`${PKCS1}.10`), parameters);
  return { name: `SHA${size}WithRSAPSS`, keyType: "rsa", hash: `sha${size}`, pss: true, identifier };
}

function ecdsa(size: number, arcs: string): SignatureAlgorithm {
  const identifier = sequence(oid(`1.2.840.10045.4.${arcs}`));
  return { name: `ECDSAWithSHA${size}`, keyType: "ec", hash: `sha${size}`, pss: false, identifier };
}
