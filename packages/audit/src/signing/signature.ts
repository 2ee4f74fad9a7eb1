/** The Ed25519 signature of a stream's head, and the record that carries it. docs/formats/audit.md defines both. */
import { createPrivateKey, createPublicKey, hash, hkdfSync, type KeyObject, sign, verify } from "node:crypto";
import type { SaltSource } from "../salt.ts";
import { closeLine, type Link } from "../stream/chain.ts";
import type { AuditPublicKey } from "./heads.ts";

/** Returns the record that signs everything before `link`, as JSON without the closing brace. */
export type SignHead = (time: string, link: Link) => string;

/** The DER of a PKCS #8 Ed25519 key up to its seed (RFC 8410 §7). */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");
const KEY_LABEL = "strongroom audit signing key 1";

/** Returns the cluster's public key. Throws while sealed. */
export function auditPublicKey(source: SaltSource): AuditPublicKey {
  const key = createPublicKey(privateKey(source));
  return { id: keyId(key), public_key: key.export({ type: "spki", format: "pem" }).toString() };
}

/** Returns undefined while sealed. The key is derived for each signature, so a sealed node retains none. */
export function headSigner(source: SaltSource): SignHead | undefined {
  if (source.sealed) return undefined;
  const key = privateKey(source);
  const id = keyId(createPublicKey(key));
  return (time, link) => signedRecord(time, id, sign(null, message(time, link), key).toString("base64"));
}

/** Returns a check that `line` is exactly a record that one of `keys` signed at the position `link`. */
export function signatureCheck(
  keys: readonly AuditPublicKey[],
): (line: string, record: Readonly<Record<string, unknown>>, link: Link) => "valid" | "invalid" | "unknown-key" {
  const byId = new Map(keys.map(({ id, public_key }) => [id, createPublicKey(public_key)]));
  return (line, { time, key: id, signature }, link) => {
    if (typeof time !== "string" || typeof id !== "string" || typeof signature !== "string") return "invalid";
    const key = byId.get(id);
    if (key === undefined) return "unknown-key";
    const exact = line === closeLine(signedRecord(time, id, signature), link);
    return exact && verify(null, message(time, link), key, Buffer.from(signature, "base64")) ? "valid" : "invalid";
  };
}

function signedRecord(time: string, id: string, signature: string): string {
  return `{"time":"${time}","type":"stream","event":"signed","key":"${id}","signature":"${signature}"`;
}

function message(time: string, { stream, seq, prev }: Link): Buffer {
  return Buffer.from(`strongroom audit head 1\n${stream}\n${seq}\n${prev}\n${time}`);
}

function keyId(key: KeyObject): string {
  return hash("sha256", key.export({ type: "spki", format: "der" }), "hex").slice(0, 16);
}

/**
 * Derives the signing key. `sys/audit-hash` computes HMACs under the audit key for any input, so the seed must not be
 * such an HMAC. HKDF's extraction takes the audit key as its message instead.
 */
export function privateKey(source: SaltSource): KeyObject {
  const auditKey = source.auditKey();
  const seed = new Uint8Array(hkdfSync("sha256", auditKey.expose(), KEY_LABEL, "", 32));
  const der = Buffer.alloc(PKCS8_PREFIX.length + seed.length);
  try {
    der.set(PKCS8_PREFIX);
    der.set(seed, PKCS8_PREFIX.length);
    return createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  } finally {
    auditKey.wipe();
    seed.fill(0);
    der.fill(0);
  }
}
