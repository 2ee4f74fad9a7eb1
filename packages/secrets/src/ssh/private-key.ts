/**
 * Private keys as OpenSSH writes them: PEM for RSA and ECDSA, and its own format for Ed25519 (OpenSSH's PROTOCOL.key).
 * Encrypted keys are refused.
 */
import { createPrivateKey, type KeyObject, type webcrypto } from "node:crypto";
import { invalid, readPemField } from "@strongroom/logical";
import { asError, concatBytes, type Entropy, equalBytes, toHex, utf8 } from "@strongroom/runtime";
import { plainPem, toPem } from "@strongroom/x509/pem";
import { publicKeyOf } from "./public-key.ts";
import { string, u32, WireReader } from "./wire.ts";

const OPENSSH = "OPENSSH PRIVATE KEY";
const MAGIC = utf8("openssh-key-v1\0");
/** Of a file that is not encrypted. */
const BLOCK_BYTES = 8;
const SEED_BYTES = 32;
const CURVES: Readonly<Record<string, { readonly crv: string; readonly bytes: number }>> = {
  nistp256: { crv: "P-256", bytes: 32 },
  nistp384: { crv: "P-384", bytes: 48 },
  nistp521: { crv: "P-521", bytes: 66 },
};

/** Parses a private key. Throws `LogicalError` for an invalid or unsupported one. */
export function parsePrivateKey(text: string): KeyObject {
  const blocks = readPemField("private_key", text, ["private key"], ["public key"]);
  const [block] = blocks;
  try {
    const key = block?.label === OPENSSH ? openSshKey(block.der) : createPrivateKey(plainPem(blocks));
    publicKeyOf(key);
    return key;
  } catch (cause) {
    const reason = /passphrase|encrypted/i.test(asError(cause).message)
      ? "is encrypted: remove its passphrase first"
      : "must hold an RSA, ECDSA or Ed25519 key";
    throw invalid(`private_key ${reason}`, cause);
  }
}

/** The text of the private key's file. */
export function privateKeyText(key: KeyObject, entropy: Entropy): string {
  if (key.asymmetricKeyType === "rsa") return String(key.export({ format: "pem", type: "pkcs1" }));
  if (key.asymmetricKeyType === "ec") return String(key.export({ format: "pem", type: "sec1" }));
  const { blob, type } = publicKeyOf(key);
  const publicBytes = blob.subarray(blob.length - SEED_BYTES);
  const seed = Buffer.from(String((key.export({ format: "jwk" }) as { readonly d?: string }).d), "base64url");
  const check = entropy.bytes(4);
  const content = concatBytes([
    check,
    check,
    string(type),
    string(publicBytes),
    string(concatBytes([seed, publicBytes])),
    string(""),
  ]);
  const padding = Uint8Array.from({ length: -content.length & (BLOCK_BYTES - 1) }, (_, i) => i + 1);
  const none = [string("none"), string("none"), string("")];
  return toPem(OPENSSH, concatBytes([MAGIC, ...none, u32(1), string(blob), string(concatBytes([content, padding]))]));
}

function openSshKey(bytes: Uint8Array): KeyObject {
  const file = new WireReader(bytes);
  if (!equalBytes(file.raw(MAGIC.length), MAGIC)) throw new TypeError("an unknown format");
  if (file.text() !== "none") throw new TypeError("encrypted");
  file.bytes();
  file.bytes();
  if (file.u32() !== 1) throw new TypeError("several keys");
  file.bytes();
  const content = new WireReader(file.bytes());
  content.raw(8);
  return createPrivateKey({ format: "jwk", key: jwkOf(content) });
}

function jwkOf(content: WireReader): webcrypto.JsonWebKey {
  const base64url = (digits: Uint8Array): string => Buffer.from(digits).toString("base64url");
  const type = content.text();
  if (type === "ssh-ed25519") {
    const x = base64url(content.bytes());
    return { kty: "OKP", crv: "Ed25519", x, d: base64url(content.bytes().subarray(0, SEED_BYTES)) };
  }
  if (type === "ssh-rsa") return rsaJwk(content);
  const { crv, bytes } = CURVES[content.text()] ?? { crv: "", bytes: 0 };
  const point = content.bytes();
  const scalar = Buffer.alloc(bytes);
  const digits = content.mpint();
  scalar.set(digits, bytes - digits.length);
  return {
    kty: "EC",
    crv,
    x: base64url(point.subarray(1, 1 + bytes)),
    y: base64url(point.subarray(1 + bytes)),
    d: base64url(scalar),
  };
}

/** The file has the coefficient, but not the exponents of the primes. */
function rsaJwk(content: WireReader): webcrypto.JsonWebKey {
  const [n, e, d, qi, p, q] = ["n", "e", "d", "qi", "p", "q"].map(() => BigInt(`0x${toHex(content.mpint()) || "0"}`));
  const parts = { n, e, d, qi, p, q, dp: (d ?? 0n) % ((p ?? 0n) - 1n), dq: (d ?? 0n) % ((q ?? 0n) - 1n) };
  const digits = Object.entries(parts).map(([name, value]) => {
    const hex = (value ?? 0n).toString(16);
    return [name, Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex").toString("base64url")];
  });
  return { kty: "RSA", ...Object.fromEntries(digits) };
}
