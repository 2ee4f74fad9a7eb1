/**
 * A named key that signs tokens. The key after the current one exists in advance and is published, so that applications
 * which cache the public keys know it when it begins to sign.
 */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPair,
  type JsonWebKeyInput,
  type KeyObject,
  sign,
  verify,
} from "node:crypto";
import { promisify } from "node:util";
import type { JsonValue } from "@strongroom/logical";
import { orUndefined, present, utf8 } from "@strongroom/runtime";

export interface SigningKey {
  readonly algorithm: Algorithm;
  readonly rotationSeconds: number;
  /** How long a public key can be used after its key has stopped signing. */
  readonly verificationTtlSeconds: number;
  /** `*`: all. */
  readonly allowedClientIds: readonly string[];
  readonly nextRotationMs: number;
  readonly current: PrivateKey;
  readonly next: PrivateKey;
  readonly retired: readonly RetiredKey[];
  /** Present if the keys came from another server. While `paused`, that server rotates them. */
  readonly imported?: { readonly from: string; readonly paused: boolean };
}

/** A member of a key set, as in RFC 7517. */
export type PublicKey = { readonly [member: string]: JsonValue };

interface PrivateKey {
  readonly id: string;
  /** PKCS #8 in base64. */
  readonly pkcs8: string;
}

interface RetiredKey {
  readonly id: string;
  readonly algorithm: Algorithm;
  readonly publicKey: PublicKey;
  readonly expiresMs: number;
}

/** RFC 7518 §3.1 and RFC 8037 §3.1. */
export const ALGORITHMS = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "EdDSA"] as const;
export type Algorithm = (typeof ALGORITHMS)[number];

const CURVES: Readonly<Record<string, string>> = { ES256: "P-256", ES384: "P-384", ES512: "P-521" };
const RSA_BITS = 2048;

export async function createPrivate(algorithm: Algorithm, id: string): Promise<PrivateKey> {
  const generate = promisify(generateKeyPair);
  const pair = algorithm.startsWith("RS")
    ? await generate("rsa", { modulusLength: RSA_BITS })
    : algorithm === "EdDSA"
      ? await generate("ed25519")
      : await generate("ec", { namedCurve: present(CURVES[algorithm], "the algorithm has a curve") });
  return { id, pkcs8: pair.privateKey.export({ type: "pkcs8", format: "der" }).toString("base64") };
}

/** `next` replaces the key that has been published as the next one. */
export function rotated(
  key: SigningKey,
  { next, nowMs, verificationTtlSeconds }: { next: PrivateKey; nowMs: number; verificationTtlSeconds: number },
): SigningKey {
  const old: RetiredKey = {
    id: key.current.id,
    algorithm: key.algorithm,
    publicKey: publicOf(key.current),
    expiresMs: Math.floor(nowMs) + verificationTtlSeconds * 1000,
  };
  return {
    ...key,
    current: key.next,
    next,
    retired: [...key.retired.filter(({ expiresMs }) => expiresMs > nowMs), old],
    nextRotationMs: Math.floor(nowMs) + key.rotationSeconds * 1000,
  };
}

/** Returns the stored form of a private JWK, or undefined if it is no key for the algorithm. */
export function privateFromJwk(algorithm: Algorithm, jwk: PublicKey): PrivateKey | undefined {
  try {
    const key = createPrivateKey({ key: jwk as JsonWebKeyInput["key"], format: "jwk" });
    const { kty, crv } = key.export({ format: "jwk" });
    const fits = algorithm.startsWith("RS") ? kty === "RSA" : crv === (CURVES[algorithm] ?? "Ed25519");
    const id = jwk["kid"];
    if (!fits || typeof id !== "string" || id === "") return undefined;
    return { id, pkcs8: key.export({ type: "pkcs8", format: "der" }).toString("base64") };
  } catch {
    return undefined;
  }
}

/** Returns the stored form of a JWK that no longer signs, or undefined if it is no key. A private part is dropped. */
export function retiredFromJwk(jwk: PublicKey, expiresMs: number): RetiredKey | undefined {
  const [id, algorithm] = [jwk["kid"], ALGORITHMS.find((name) => name === jwk["alg"])];
  if (typeof id !== "string" || algorithm === undefined) return undefined;
  try {
    const key = createPublicKey({ key: jwk as JsonWebKeyInput["key"], format: "jwk" });
    return { id, algorithm, publicKey: key.export({ format: "jwk" }) as PublicKey, expiresMs };
  } catch {
    return undefined;
  }
}

/** The public keys that tokens can be verified with, as a set of RFC 7517 contains them. */
export function publicKeys(key: SigningKey, nowMs: number): readonly PublicKey[] {
  const published = (id: string, alg: string, publicKey: PublicKey): PublicKey => {
    return { use: "sig", kid: id, alg, ...publicKey };
  };
  return [
    ...key.retired
      .filter(({ expiresMs }) => expiresMs > nowMs)
      .map(({ id, algorithm, publicKey }) => published(id, algorithm, publicKey)),
    ...[key.current, key.next].map((each) => published(each.id, key.algorithm, publicOf(each))),
  ];
}

/** True if a key or a provider may be used by this client. */
export function allows({ allowedClientIds }: Pick<SigningKey, "allowedClientIds">, clientId: string): boolean {
  return allowedClientIds.includes("*") || allowedClientIds.includes(clientId);
}

/** A signed JWT in the compact form; undefined if the key does not allow the client that the claims are for. */
export async function signToken(
  key: SigningKey,
  claims: Readonly<Record<string, unknown>> & { readonly aud: string },
): Promise<string | undefined> {
  if (!allows(key, claims.aud)) return undefined;
  const header = { alg: key.algorithm, kid: key.current.id };
  const text = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = await promisify(sign)(digestOf(key.algorithm), utf8(text), {
    key: privateOf(key.current),
    dsaEncoding: "ieee-p1363",
  });
  return `${text}.${signature.toString("base64url")}`;
}

/** The claims of a token that one of `keys` has signed; undefined for any other text. Does not check the claims. */
export function verifiedClaims(
  token: string,
  keys: readonly PublicKey[],
): Readonly<Record<string, unknown>> | undefined {
  const [head = "", body = "", signature = "", ...rest] = token.split(".");
  const header = rest.length === 0 ? objectOf(head) : undefined;
  const algorithm = ALGORITHMS.find((name) => name === header?.["alg"]);
  const key = keys.find(({ kid, alg }) => kid === header?.["kid"] && alg === algorithm);
  if (key === undefined || algorithm === undefined || signature === "") return undefined;
  const publicKey = createPublicKey({ key: key as JsonWebKeyInput["key"], format: "jwk" });
  const valid = verify(
    digestOf(algorithm),
    utf8(`${head}.${body}`),
    { key: publicKey, dsaEncoding: "ieee-p1363" },
    Buffer.from(signature, "base64url"),
  );
  return valid ? objectOf(body) : undefined;
}

/** The digest of the key's algorithm, whose left half OpenID Connect's `at_hash` and `c_hash` contain. */
export function digestName(algorithm: Algorithm): string {
  return algorithm === "EdDSA" ? "sha512" : `sha${algorithm.slice(2)}`;
}

function digestOf(algorithm: Algorithm): string | null {
  return algorithm === "EdDSA" ? null : `sha${algorithm.slice(2)}`;
}

function objectOf(part: string): Readonly<Record<string, unknown>> | undefined {
  const value: unknown = orUndefined(() => JSON.parse(Buffer.from(part, "base64url").toString("utf8")));
  return typeof value === "object" && value !== null ? (value as Readonly<Record<string, unknown>>) : undefined;
}

/** By the stored key, which caches keep as one object. */
const parsed = new WeakMap<PrivateKey, KeyObject>();

function privateOf(stored: PrivateKey): KeyObject {
  return parsed.getOrInsertComputed(stored, () =>
    createPrivateKey({ key: Buffer.from(stored.pkcs8, "base64"), format: "der", type: "pkcs8" }),
  );
}

function publicOf(stored: PrivateKey): PublicKey {
  return createPublicKey(privateOf(stored)).export({ format: "jwk" }) as PublicKey;
}
