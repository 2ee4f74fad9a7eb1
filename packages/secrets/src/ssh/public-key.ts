/** Public keys in OpenSSH's format: `ssh-ed25519 AAAA… comment` (RFC 4253 §6.6, RFC 5656 §3.1, RFC 8709 §4). */
import type { KeyObject } from "node:crypto";
import { LogicalError } from "@strongroom/logical";
import { concatBytes, equalBytes, ShortInputError } from "@strongroom/runtime";
import { mpint, string, WireError, WireReader } from "./wire.ts";

export type KeyFamily = "ecdsa" | "ed25519" | "rsa";

export interface SshPublicKey {
  /** As in the key: `ecdsa-sha2-nistp256`. */
  readonly type: string;
  readonly family: KeyFamily;
  readonly bits: number;
  /** Type and key. */
  readonly blob: Uint8Array;
  /** The key without its type. */
  readonly fields: Uint8Array;
}

interface KeyType {
  readonly family: KeyFamily;
  /** Of the curve. */
  readonly bits?: number;
  /** The key is in a security token, and names the application that it is for. */
  readonly hardware?: true;
}

const TYPES: ReadonlyMap<string, KeyType> = new Map<string, KeyType>([
  ["ssh-rsa", { family: "rsa" }],
  ["ssh-ed25519", { family: "ed25519", bits: 256 }],
  ["ecdsa-sha2-nistp256", { family: "ecdsa", bits: 256 }],
  ["ecdsa-sha2-nistp384", { family: "ecdsa", bits: 384 }],
  ["ecdsa-sha2-nistp521", { family: "ecdsa", bits: 521 }],
  ["sk-ssh-ed25519@openssh.com", { family: "ed25519", bits: 256, hardware: true }],
  ["sk-ecdsa-sha2-nistp256@openssh.com", { family: "ecdsa", bits: 256, hardware: true }],
]);

const CURVES: Readonly<Record<string, string>> = { "P-256": "nistp256", "P-384": "nistp384", "P-521": "nistp521" };
/** OpenSSH refuses shorter ones. */
const RSA_BITS_MIN = 1024;
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/;
const RFC_4716 = "---- BEGIN SSH2 PUBLIC KEY ----";

/**
 * Parses a `.pub` file, a line of `authorized_keys` or `known_hosts`, the format of RFC 4716, or the base64 alone. Throws
 * `LogicalError`.
 */
export function parsePublicKey(text: string): SshPublicKey {
  const { name, body } = encodedKey(text);
  const type = TYPES.get(name);
  if (type === undefined) throw invalid(`the type ${JSON.stringify(name.slice(0, 64))} is not supported`);
  const blob = new Uint8Array(Buffer.from(body, "base64"));
  try {
    const reader = new WireReader(blob);
    if (reader.text() !== name) throw invalid("the name before the key is not that of its type");
    const fields = blob.subarray(blob.length - reader.remaining);
    const bits = bitsOf(reader, type);
    if (type.hardware) reader.bytes();
    if (reader.remaining > 0) throw invalid("there are bytes after the key");
    return { type: name, family: type.family, bits, blob, fields };
  } catch (error) {
    if (error instanceof ShortInputError) throw invalid("it ends too early");
    if (error instanceof WireError) throw invalid(error.message);
    throw error;
  }
}

export function publicKeyOf(key: KeyObject): SshPublicKey {
  const jwk = key.export({ format: "jwk" }) as Readonly<Record<"crv" | "e" | "n" | "x" | "y", string | undefined>>;
  const bytes = (name: keyof typeof jwk): Uint8Array => Buffer.from(jwk[name] ?? "", "base64url");
  const curve = CURVES[jwk.crv ?? ""];
  const [type, fields] =
    jwk.n !== undefined
      ? (["ssh-rsa", concatBytes([mpint(bytes("e")), mpint(bytes("n"))])] as const)
      : curve === undefined
        ? (["ssh-ed25519", string(bytes("x"))] as const)
        : ([
            `ecdsa-sha2-${curve}`,
            concatBytes([string(curve), string(concatBytes([Uint8Array.of(4), bytes("x"), bytes("y")]))]),
          ] as const);
  return parsePublicKey(textOf(type, concatBytes([string(type), fields])));
}

/** The line of a `.pub` file. */
export function publicKeyText({ type, blob }: SshPublicKey): string {
  return `${textOf(type, blob)}\n`;
}

/**
 * The line for `TrustedUserCAKeys`: `text` if it is that of a `.pub` file. sshd does not read the other forms, and would
 * trust a key on a further line. Throws `LogicalError`.
 */
export function trustedLine(text: string): string {
  const key = parsePublicKey(text);
  const bare = textOf(key.type, key.blob);
  return text.startsWith(bare) && /^(?:[ \t].*)?\r?\n?$/.test(text.slice(bare.length)) ? text : publicKeyText(key);
}

export function textOf(type: string, blob: Uint8Array): string {
  return `${type} ${Buffer.from(blob).toString("base64")}`;
}

export function isSameKey(a: SshPublicKey, b: SshPublicKey): boolean {
  return equalBytes(a.blob, b.blob);
}

/** Options, host names and comments are ignored. */
function encodedKey(text: string): { readonly name: string; readonly body: string } {
  const lines = text
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));
  if (lines.some((line) => line.includes("PRIVATE KEY-----"))) throw invalid("it is a private key");
  // A header has a colon, and continues after a backslash (RFC 4716 §3.3).
  const isBody = (line: string, i: number): boolean => !/:|^----/.test(line) && lines[i - 1]?.endsWith("\\") !== true;
  const isBare = lines[0] === RFC_4716 || lines.every((line) => BASE64.test(line));
  for (const line of isBare ? [lines.filter(isBody).join("")] : lines) {
    // A quoted option may contain anything, also the text of another key.
    const words = line
      .replaceAll('\\"', "")
      .split('"')
      .filter((_, i) => i % 2 === 0)
      .join("")
      .split(/\s+/);
    const at = words.findIndex((word) => word.startsWith("AAAA") && BASE64.test(word));
    const body = words[at];
    if (body === undefined) continue;
    const blob = Buffer.from(body, "base64");
    return { name: words[at - 1] ?? blob.toString("latin1", 4, 4 + (blob[3] ?? 0)), body };
  }
  throw invalid("give the text of a .pub file, such as ssh-ed25519 AAAA…");
}

/** Reads the key's own fields. */
function bitsOf(reader: WireReader, { family, bits = 0 }: KeyType): number {
  if (family === "rsa") {
    reader.mpint();
    const modulus = reader.mpint();
    const length = modulus.length * 8 - Math.clz32(modulus[0] ?? 0) + 24;
    if (length < RSA_BITS_MIN) throw invalid(`an RSA key needs at least ${RSA_BITS_MIN} bits`);
    return length;
  }
  if (family === "ecdsa" && reader.text() !== `nistp${bits}`) throw invalid("its curve is not that of its type");
  const length = reader.bytes().length;
  const wanted = family === "ed25519" ? 32 : 1 + 2 * Math.ceil(bits / 8);
  if (length !== wanted) throw invalid("its length is not that of its type");
  return bits;
}

function invalid(reason: string): LogicalError {
  return new LogicalError("invalid_request", `failed to parse public_key as SSH key: ${reason}`);
}
