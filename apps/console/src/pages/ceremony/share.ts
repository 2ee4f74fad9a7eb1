/** The calculations with shares and tokens that happen in the browser. */

/** The challenge of a drill. */
export interface Challenge {
  readonly barrier_id: string;
  readonly generation: number;
  readonly time: number;
}

type Bytes = Uint8Array<ArrayBuffer>;

/** What precedes the seed of an Ed25519 key in PKCS #8 (RFC 8410 §7). */
const PKCS8_PREFIX = "302e020100300506032b657004220420";
/** A share has 44 characters in base64 and 66 in hexadecimal. A PGP message has hundreds. */
const MAX_SHARE_CHARACTERS = 128;

/** Parses a share in hexadecimal or base64. Throws an error with advice for its custodian. */
export function parseShare(text: string): Bytes {
  if (text.length > MAX_SHARE_CHARACTERS) {
    throw new Error("This is too long for a key share. If yours is encrypted to your PGP key, decrypt it first.");
  }
  try {
    return /^(?:[0-9a-f]{2})+$/i.test(text) ? fromHex(text) : fromBase64(text);
  } catch {
    throw new Error("This is not a key share. Copy the whole line that you were given, without its heading.");
  }
}

/** Signs a challenge with the key that the cluster derived from the share. The result reveals nothing about the share. */
export async function proveShare(
  share: Bytes,
  { barrier_id, generation, time }: Challenge,
): Promise<{ commitment: string; signature: string; time: number }> {
  const { subtle } = crypto;
  const salt = fromHex(barrier_id);
  const info = joined(utf8("strongroom share commitment v1"), integer(generation, 4));
  const material = await subtle.importKey("raw", share, "HKDF", false, ["deriveBits"]);
  const seed = new Uint8Array(await subtle.deriveBits({ name: "HKDF", hash: "SHA-256", salt, info }, material, 256));
  const key = await subtle.importKey("pkcs8", joined(fromHex(PKCS8_PREFIX), seed), "Ed25519", true, ["sign"]);
  const { x = "" } = await subtle.exportKey("jwk", key);
  const fields = [utf8("strongroom share proof v1"), salt, integer(generation, 4), integer(time, 8)];
  const message = joined(...fields.flatMap((field) => [integer(field.length, 4), field]));
  return {
    commitment: toHex(fromBase64(x.replaceAll("-", "+").replaceAll("_", "/"))),
    signature: toHex(new Uint8Array(await subtle.sign("Ed25519", key, message))),
    time,
  };
}

/** A generated root token travels as its XOR with a one-time password. */
export function decodeRootToken(encoded: string, otp: string): string {
  return String.fromCharCode(...fromBase64(encoded).map((byte, i) => byte ^ otp.charCodeAt(i)));
}

/** Returns a public PGP key as the API takes it: armored, or in base64. */
export async function readPgpKey(file: Blob): Promise<string> {
  const text = Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join("");
  if (text.includes("PRIVATE KEY BLOCK")) throw new Error("This file holds a private key. Choose the public one.");
  return text.includes("-----BEGIN PGP") || /^[\s\w+/=]+$/.test(text) ? text.trim() : btoa(text);
}

function integer(value: number, bytes: number): Bytes {
  return fromHex(value.toString(16).padStart(2 * bytes, "0"));
}

function joined(...parts: readonly Bytes[]): Bytes {
  return Uint8Array.from(parts.flatMap((part) => [...part]));
}

function utf8(text: string): Bytes {
  return new TextEncoder().encode(text);
}

function fromHex(text: string): Bytes {
  return Uint8Array.from(text.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

function toHex(bytes: Bytes): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function fromBase64(text: string): Bytes {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}
