/**
 * Makes the RSA keys of the quick tests from shared primes. The search for a key's two primes takes up to seconds, and 20
 * primes give 190 keys. Each key is valid and differs from all others. Servers and the tests with services use Node's own.
 */
import crypto, { createPrivateKey, createPublicKey, generatePrime, type KeyObject } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";

const EXPONENT = 65_537n;
const SHARED_SIZES = [2048, 3072, 4096];

type Encoding = Parameters<KeyObject["export"]>[0];
interface Options {
  readonly modulusLength?: number;
  readonly publicExponent?: number;
  readonly publicKeyEncoding?: Encoding;
  readonly privateKeyEncoding?: Encoding;
}

/** By the bits of a key. */
const pairsOfSize = new Map<number, AsyncGenerator<readonly [bigint, bigint], never>>();

/** Replaces the form of `generateKeyPair` that returns a promise. It affects the modules that call `promisify` later. */
export function sharePrimes(): void {
  if (promisify.custom in crypto.generateKeyPair) return;
  const generate = promisify(crypto.generateKeyPair) as (type: string, options?: Options) => Promise<unknown>;
  const shared = async (type: string, options?: Options): Promise<unknown> => {
    const { modulusLength = 0, publicExponent, publicKeyEncoding, privateKeyEncoding } = options ?? {};
    if (type !== "rsa" || !SHARED_SIZES.includes(modulusLength) || publicExponent) return generate(type, options);
    const privateKey = await newRsaKey(modulusLength);
    const encoded = (key: KeyObject, encoding: Encoding) => (encoding ? key.export(encoding) : key);
    return {
      publicKey: encoded(createPublicKey(privateKey), publicKeyEncoding),
      privateKey: encoded(privateKey, privateKeyEncoding),
    };
  };
  Object.defineProperty(crypto.generateKeyPair, promisify.custom, { value: shared });
}

/** Returns a private key with the members of RFC 7518 §6.3. */
export async function newRsaKey(bits: number): Promise<KeyObject> {
  // Node's own generation never ends in the same turn.
  await nextTurn();
  const [p, q] = (await pairsOfSize.getOrInsertComputed(bits, () => pairsOfPrimes(bits / 2)).next()).value;
  const d = inverse(EXPONENT, (p - 1n) * (q - 1n));
  const numbers = { n: p * q, e: EXPONENT, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) };
  const members = Object.entries(numbers).map(([name, value]) => [name, base64Url(value)]);
  return createPrivateKey({ format: "jwk", key: { kty: "RSA", ...Object.fromEntries(members) } });
}

/** Yields each pair once. OpenSSL sets the two highest bits of a prime, so a product has twice the bits. */
async function* pairsOfPrimes(bits: number): AsyncGenerator<readonly [bigint, bigint], never> {
  const primes: bigint[] = [];
  for (;;) {
    const prime = await new Promise<bigint>((resolve, reject) =>
      generatePrime(bits, { bigint: true }, (error, found) => (error ? reject(error) : resolve(found))),
    );
    if (prime % EXPONENT === 1n) continue;
    for (const earlier of primes) yield [prime, earlier];
    primes.push(prime);
  }
}

/** The extended Euclidean algorithm. */
function inverse(value: bigint, modulus: bigint): bigint {
  let [rest, nextRest] = [modulus, value];
  let [factor, nextFactor] = [0n, 1n];
  while (nextRest !== 0n) {
    const quotient = rest / nextRest;
    [rest, nextRest] = [nextRest, rest - quotient * nextRest];
    [factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
  }
  return (factor + modulus) % modulus;
}

function base64Url(value: bigint): string {
  const hex = value.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex").toString("base64url");
}
