/** Reads and writes PEM (RFC 7468). The client library uses this file too. */
import { type DerElement, elementsOf, toHex } from "@strongroom/runtime";
import { invalid, X509Error } from "./errors.ts";

/** A block is protected by a passphrase. */
export class EncryptedPemError extends X509Error {}

export { X509Error } from "./errors.ts";

export type PemKind = "certificate" | "request" | "crl" | "public key" | "private key" | "parameters";

export interface PemBlock {
  readonly label: string;
  readonly der: Uint8Array;
}

export interface ReadBlock extends PemBlock {
  readonly kind: PemKind;
}

/** `body` is undefined for a block that lacks its first or last line. */
interface Span {
  readonly label: string;
  readonly body: string | undefined;
  readonly endLabel?: string;
}

const KINDS: ReadonlyMap<string, PemKind> = new Map<string, PemKind>([
  ...["CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE", "PKCS7"].map(
    (label) => [label, "certificate"] as const,
  ),
  ...["", "NEW "].map((prefix) => [`${prefix}CERTIFICATE REQUEST`, "request"] as const),
  ...["", "RSA "].map((prefix) => [`${prefix}PUBLIC KEY`, "public key"] as const),
  ...["", "RSA ", "EC ", "OPENSSH "].map((prefix) => [`${prefix}PRIVATE KEY`, "private key"] as const),
  ...["EC", "DH"].map((prefix) => [`${prefix} PARAMETERS`, "parameters"] as const),
  ["X509 CRL", "crl"],
]);
const BOUNDARY = /-----(BEGIN|END) (?:([A-Z0-9 ]{1,40})-----)?/g;
/** Line breaks also arrive escaped, from JSON or from a shell. */
const SPACE = /\s+|\\[nr]/g;
const MAX_BLOCKS = 4096;
/** The object identifiers of TLS servers, TLS clients and any purpose. */
const TLS_PURPOSES = ["2b06010505070301", "2b06010505070302", "551d2500"];

export function toPem(label: string, der: Uint8Array): string {
  const text = Buffer.from(der.buffer, der.byteOffset, der.length).toString("base64");
  let lines = "";
  for (let at = 0; at < text.length; at += 64) lines += `${text.slice(at, at + 64)}\n`;
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}

/** Returns the blocks in the one form that OpenSSL and every other reader accept. */
export function plainPem(blocks: readonly ReadBlock[]): string {
  return blocks.map(({ kind, label, der }) => toPem(kind === "certificate" ? "CERTIFICATE" : label, der)).join("");
}

/**
 * Returns the blocks of the kinds `used`, in order; a PKCS #7 bundle yields a block for each certificate. Parameters, the
 * kinds `harmless` and text around the blocks are ignored. Throws `X509Error`, with the label, for any other block and for
 * one that is damaged or encrypted.
 */
export function readPem(text: string, used: readonly PemKind[], harmless: readonly PemKind[] = []): ReadBlock[] {
  const blocks: ReadBlock[] = [];
  let position = 0;
  for (const { label, body, endLabel } of spansOf(text)) {
    const name = `PEM block ${++position} ${label}`.trimEnd();
    if (label.startsWith("ENCRYPTED ") || body?.includes(",ENCRYPTED") === true)
      throw new EncryptedPemError(`${name} is encrypted`);
    const base64 = body?.replace(SPACE, "") ?? "";
    if (label === "" || endLabel !== label || base64 === "" || /[^A-Za-z0-9+/=]|=[^=]/.test(base64)) {
      throw invalid(`${name} is damaged or cut off`);
    }
    const kind = KINDS.get(label);
    if (kind === undefined || ![...used, ...harmless, "parameters"].includes(kind)) {
      throw invalid(`${name} does not belong here (expected: ${used.join(", ")})`);
    }
    if (!used.includes(kind)) continue;
    const found = blocksOf(label, kind, base64);
    if (found.length === 0) throw invalid(`${name} ${reasonFor(label)}`);
    if (blocks.push(...found) > MAX_BLOCKS) throw invalid(`a text has at most ${MAX_BLOCKS} PEM blocks`);
  }
  return blocks;
}

/**
 * Reads like `readPem`, but skips what that refuses: for a text that was stored earlier, or that no operator has
 * written.
 */
export function usablePem(text: string, used: readonly PemKind[]): ReadBlock[] {
  return [...spansOf(text)].flatMap(({ label, body }) => {
    const kind = KINDS.get(label);
    return kind === undefined || body === undefined || !used.includes(kind) || body.includes(",ENCRYPTED")
      ? []
      : blocksOf(label, kind, body.replace(SPACE, ""));
  });
}

function* spansOf(text: string): Generator<Span> {
  let open: { readonly label: string; readonly at: number } | undefined;
  for (const { 0: boundary, 1: side, 2: label = "", index } of text.matchAll(BOUNDARY)) {
    if (side === "END")
      yield { label: open?.label ?? label, body: open && text.slice(open.at, index), endLabel: label };
    else if (open !== undefined) yield { label: open.label, body: undefined };
    open = side === "END" ? undefined : { label, at: index + boundary.length };
  }
  if (open !== undefined) yield { label: open.label, body: undefined };
}

function blocksOf(label: string, kind: PemKind, base64: string): ReadBlock[] {
  const bytes = Buffer.from(base64, "base64");
  return (kind === "certificate" ? certificatesIn(label, bytes) : [bytes]).map((der) => ({ label, kind, der }));
}

function certificatesIn(label: string, bytes: Uint8Array): readonly Uint8Array[] {
  const [first, trust] = elementsOf(bytes, 2) ?? [];
  if (first === undefined) return [];
  if (label !== "PKCS7") return trust === undefined || isTrustedForTls(trust.contents) ? [first.bytes] : [];
  // ContentInfo, its SignedData, and that one's certificates (RFC 5652 §3, §5.1).
  const [signedData] = inside(inside(first)[1]);
  const certificates = inside(inside(signedData).find(({ tag }) => tag === 0xa0));
  return certificates.map((certificate) => certificate.bytes);
}

/** OpenSSL appends the trusted and the rejected purposes. They would be lost, so they must not restrict TLS. */
function isTrustedForTls(settings: Uint8Array): boolean {
  return inside({ contents: settings }).every((list) => {
    const namesTls = (): boolean => inside(list).some(({ contents }) => TLS_PURPOSES.includes(toHex(contents)));
    return list.tag === 0x30 ? namesTls() : list.tag !== 0xa0 || !namesTls();
  });
}

function inside(element: { readonly contents: Uint8Array } | undefined): readonly DerElement[] {
  return (element && elementsOf(element.contents, MAX_BLOCKS)) ?? [];
}

function reasonFor(label: string): string {
  if (label === "PKCS7") return "has no certificates in DER: convert it with openssl pkcs7 -print_certs";
  return label === "TRUSTED CERTIFICATE" ? "is damaged, or not trusted for TLS" : "is damaged or cut off";
}
