/** Signed messages (RFC 8555 §6.2), and the keys of accounts. */
import { createPublicKey, hash, type KeyObject } from "node:crypto";
import { type JsonNode, parseJson } from "@strongroom/logical";
import { fromUtf8, orUndefined } from "@strongroom/runtime";
import { AcmeProblem } from "./problem.ts";

export interface Jws {
  readonly encoded: { readonly protected: string; readonly payload: string; readonly signature: string };
  readonly header: JsonNode;
  /** Undefined for a request that only reads (POST-as-GET). */
  readonly payload: JsonNode | undefined;
}

const SIGNATURES = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"];
const MACS = ["HS256", "HS384", "HS512"];
/** The upper limits bound the work that an anonymous client can cause. */
const RSA = { minBits: 2048, maxBits: 8192, minExponent: 3n, maxExponent: 2n ** 32n };

/** Does not verify the signature. Throws `AcmeProblem`. */
export function parseJws(message: JsonNode | undefined): Jws {
  const part = (name: string): string => {
    const text = message?.at(name)?.asString();
    if (text === undefined || !/^[\w-]*$/.test(text))
      throw new AcmeProblem("malformed", `the JWS needs "${name}" in base64url`);
    return text;
  };
  const encoded = { protected: part("protected"), payload: part("payload"), signature: part("signature") };
  const header = decodeObject(encoded.protected);
  if (message?.at("header") ?? message?.at("signatures") ?? header.at("crit")) {
    throw new AcmeProblem("malformed", "the JWS must have one signature, no unprotected header and no extensions");
  }
  return { encoded, header, payload: encoded.payload === "" ? undefined : decodeObject(encoded.payload) };
}

/** A member of the protected header, or "". */
export function headerText({ header }: Jws, name: "alg" | "kid" | "nonce" | "url"): string {
  return header.at(name)?.asString() ?? "";
}

/** Accepts a MAC only with a secret key, and a signature only with a public one. Throws `AcmeProblem`. */
export async function verifyJws(jws: Jws, key: KeyObject): Promise<void> {
  const algorithms = key.type === "secret" ? MACS : SIGNATURES;
  if (!algorithms.includes(headerText(jws, "alg")))
    throw new AcmeProblem("badSignatureAlgorithm", "the algorithm of the JWS is not supported", { algorithms });
  const { flattenedVerify } = await import("jose/jws/flattened/verify");
  await flattenedVerify(jws.encoded, key, { algorithms }).catch(() => {
    throw key.type === "secret"
      ? new AcmeProblem("unauthorized", "the MAC of the JWS is wrong")
      : new AcmeProblem("malformed", "the signature of the JWS is wrong");
  });
}

/** Parses a public key. Throws `AcmeProblem` for an invalid or unsupported one. */
export function parseJwk(jwk: JsonNode | undefined): KeyObject {
  if (jwk === undefined) throw new AcmeProblem("malformed", "the request lacks a public key as a JWK");
  try {
    const key = createPublicKey({ format: "jwk", key: JSON.parse(fromUtf8(jwk.bytes())) });
    if (jwk.at("d") === undefined && isAcceptable(key)) return key;
  } catch {
    // Refused below.
  }
  throw new AcmeProblem(
    "badPublicKey",
    `the JWK must be a public key: ECDSA, Ed25519, or RSA of ${RSA.minBits} to ${RSA.maxBits} bits`,
  );
}

/** RFC 7638. Node exports exactly the required members. */
export function thumbprintOf(key: KeyObject): string {
  const jwk = key.export({ format: "jwk" });
  return hash("sha256", JSON.stringify(jwk, Object.keys(jwk).sort()), "base64url");
}

export function isSameKey(one: KeyObject, other: KeyObject): boolean {
  return one.asymmetricKeyType === other.asymmetricKeyType && one.equals(other);
}

function isAcceptable({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (type !== "rsa") return type === "ec" || type === "ed25519";
  const { modulusLength: bits = 0, publicExponent: exponent = 0n } = details ?? {};
  return bits >= RSA.minBits && bits <= RSA.maxBits && exponent >= RSA.minExponent && exponent <= RSA.maxExponent;
}

function decodeObject(base64: string): JsonNode {
  const object = orUndefined(() => parseJson(Buffer.from(base64, "base64url")).object());
  if (object !== undefined) return object;
  throw new AcmeProblem("malformed", "the header and the payload of a JWS must be JSON objects");
}
