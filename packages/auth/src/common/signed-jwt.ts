/**
 * The signature of a JSON Web Token. Only asymmetric algorithms are accepted, and only keys that the caller passes: keys
 * and addresses in a token's own header are ignored (RFC 8725 §3.1, §3.10). The caller checks the claims.
 * The tests keep `jose` as the model.
 */
import { constants, type KeyObject, type SigningOptions, verify } from "node:crypto";
import { promisify } from "node:util";
import { fromUtf8, orUndefined } from "@strongroom/runtime";

export type Claims = Readonly<Record<string, unknown>>;

interface Algorithm {
  readonly digest: string | null;
  readonly options: SigningOptions;
  readonly fits: (key: KeyObject) => boolean;
}

/** RFC 7518 §3.3. */
const MIN_RSA_BITS = 2048;
const MAX_QUICK_RSA_BITS = 4096;
const CURVES = { 256: "prime256v1", 384: "secp384r1", 512: "secp521r1" } as const;
const BITS = [256, 384, 512] as const;

const ALGORITHMS: ReadonlyMap<string, Algorithm> = new Map([
  ...family("RS", () => ({ options: {}, fits: isStrongRsa })),
  ...family("ES", (bits) => ({
    options: { dsaEncoding: "ieee-p1363" },
    fits: (key) => key.asymmetricKeyDetails?.namedCurve === CURVES[bits],
  })),
  ...family("PS", (bits) => ({
    options: { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: bits / 8 },
    fits: isStrongRsa,
  })),
  ["EdDSA", { digest: null, options: {}, fits: (key) => key.asymmetricKeyType === "ed25519" }],
]);

export const JWT_ALGORITHMS: readonly string[] = [...ALGORITHMS.keys()];

const verifyInPool = promisify(verify);

/** The claims, if one of `keys` has signed `jwt` with one of `algorithms`. */
export async function verifiedClaims(
  jwt: string,
  keys: readonly KeyObject[],
  algorithms: readonly string[] = JWT_ALGORITHMS,
): Promise<Claims | undefined> {
  const parts = jwt.split(".", 4);
  const [head, payload, signature] = parts.length === 3 ? parts.map(decoded) : [];
  const algorithm = head && algorithmOf(head, algorithms);
  if (algorithm === undefined || payload === undefined || signature === undefined) return undefined;
  const signed = Buffer.from(jwt.slice(0, jwt.lastIndexOf(".")), "latin1");
  for (const [i, key] of keys.filter(algorithm.fits).entries()) {
    const question = [algorithm.digest, signed, { key, ...algorithm.options }, signature] as const;
    // One quick check costs less than a trip to the thread pool. A client without a token must not hold this thread for more.
    const isValid =
      i === 0 && isQuick(key)
        ? orUndefined(() => verify(...question))
        : await verifyInPool(...question).catch(() => false);
    if (isValid === true) return parseClaims(payload);
  }
  return undefined;
}

/** Some providers send null for a member that they do not set. */
export function withoutNulls(members: Claims): Claims {
  if (!Object.values(members).includes(null)) return members;
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== null));
}

/** Undefined unless `json` is a JSON object. Members that are null are left out. */
export function parseClaims(json: Uint8Array): Claims | undefined {
  const members = objectOf(json);
  return members && withoutNulls(members);
}

function family(
  prefix: string,
  describe: (bits: (typeof BITS)[number]) => Omit<Algorithm, "digest">,
): [string, Algorithm][] {
  return BITS.map((bits) => [`${prefix}${bits}`, { digest: `sha${bits}`, ...describe(bits) }]);
}

function isStrongRsa({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  return asymmetricKeyType === "rsa" && (asymmetricKeyDetails?.modulusLength ?? 0) >= MIN_RSA_BITS;
}

function isQuick({ asymmetricKeyDetails: details = {} }: KeyObject): boolean {
  const { modulusLength = 0, namedCurve = CURVES[256] } = details;
  return modulusLength <= MAX_QUICK_RSA_BITS && namedCurve === CURVES[256];
}

function decoded(part: string): Uint8Array | undefined {
  return orUndefined(() => Uint8Array.fromBase64(part, { alphabet: "base64url" }));
}

function algorithmOf(head: Uint8Array, allowed: readonly string[]): Algorithm | undefined {
  const header = objectOf(head) ?? {};
  const { alg } = header;
  return typeof alg === "string" && allowed.includes(alg) && isUnderstood(header) ? ALGORITHMS.get(alg) : undefined;
}

/** The only critical extension that is supported is `b64`, which a JWT must not turn off (RFC 7515 §4.1.11, RFC 7797 §7). */
function isUnderstood({ crit, b64 }: Claims): boolean {
  if (crit === undefined) return true;
  return Array.isArray(crit) && crit.length > 0 && crit.every((name) => name === "b64") && b64 === true;
}

function objectOf(json: Uint8Array): Claims | undefined {
  const value: unknown = orUndefined(() => JSON.parse(fromUtf8(json)));
  return typeof value !== "object" || value === null || Array.isArray(value) ? undefined : (value as Claims);
}
