/**
 * One sealed value, in base64: the length of the wrapped key in two bytes, a session key under RSA-OAEP with SHA-256, and
 * the value under AES-256-GCM. A session key is used once, so the nonce is zero.
 */
import { constants, createCipheriv, createDecipheriv, publicEncrypt } from "node:crypto";
import { type Entropy, orUndefined } from "@strongroom/runtime";

export interface Envelope {
  readonly wrappedKey: Buffer;
  /** The ciphertext and its tag. */
  readonly sealed: Buffer;
}

const KEY_BYTES = 32;
const TAG_BYTES = 16;
const NONCE = new Uint8Array(12);

/** Returns undefined if the text is no sealed value. */
export function parseEnvelope(text: string): Envelope | undefined {
  const base64 = text.replaceAll(/[\r\n]/g, "");
  const bytes = Buffer.from(base64, "base64");
  if (bytes.length < 2 || bytes.toString("base64") !== base64) return undefined;
  const end = 2 + bytes.readUInt16BE();
  return bytes.length < end + TAG_BYTES
    ? undefined
    : { wrappedKey: bytes.subarray(2, end), sealed: bytes.subarray(end) };
}

/** Returns undefined if the value has been changed. */
export function openEnvelope({ sealed }: Envelope, sessionKey: Uint8Array): Buffer | undefined {
  if (sessionKey.length !== KEY_BYTES) return undefined;
  const decipher = createDecipheriv("aes-256-gcm", sessionKey, NONCE).setAuthTag(sealed.subarray(-TAG_BYTES));
  return orUndefined(() => Buffer.concat([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()]));
}

/** `publicKey` is in PEM. */
export function seal(
  value: Uint8Array,
  { publicKey, label }: { readonly publicKey: string; readonly label: string },
  entropy: Entropy,
): string {
  const sessionKey = entropy.bytes(KEY_BYTES);
  const oaep = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256", oaepLabel: Buffer.from(label) };
  const wrappedKey = publicEncrypt({ key: publicKey, ...oaep }, sessionKey);
  const length = Buffer.alloc(2);
  length.writeUInt16BE(wrappedKey.length);
  const cipher = createCipheriv("aes-256-gcm", sessionKey, NONCE);
  sessionKey.fill(0);
  return Buffer.concat([length, wrappedKey, cipher.update(value), cipher.final(), cipher.getAuthTag()]).toString(
    "base64",
  );
}
