/** Certificates, requests, CRLs and OCSP messages as another CA would make them. Subjects and extensions are in `notation.ts`. */

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { equalBytes, toHex } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import {
  ABSENT,
  bits,
  DER_TAG,
  explicit,
  generalizedTime,
  implicit,
  integer,
  NULL,
  octets,
  oid,
  sequence,
  tagged,
  time,
} from "../asn1.ts";
import { EXTENSION_REQUEST, partsOf } from "../certificate.ts";
import { children, memberOf } from "../der-values.ts";
import { keyHashOf } from "../key-pair.ts";
import { toPem } from "../pem.ts";
import { encodeExtension, encodeName } from "./notation.ts";

export interface Issued {
  /** PEM, like the key. */
  readonly cert: string;
  readonly key: string;
  readonly x509: X509Certificate;
}

interface CertificateOptions {
  /** Default: self-signed. */
  readonly by?: Issued | undefined;
  readonly extensions?: readonly string[];
  /** In PEM. Default: a new one on P-256. */
  readonly key?: string;
  readonly serial?: number;
  /** Default: from now, for 30 days. */
  readonly fromMs?: number;
  readonly days?: number;
  readonly digest?: Digest;
}

interface OcspOptions {
  readonly signer: Issued;
  readonly good?: readonly Issued[];
  readonly revoked?: readonly Issued[];
  /** Default: from now, for an hour. `Infinity` leaves out nextUpdate. */
  readonly fromMs?: number;
  readonly minutes?: number;
}

type Digest = "sha1" | "sha256";

export const CA = "basicConstraints=critical,CA:TRUE";

const DAY_MS = 86_400_000;
const SHA1 = sequence(oid("1.3.14.3.2.26"), NULL);
const ECDSA = { sha1: "1.2.840.10045.4.1", sha256: "1.2.840.10045.4.3.2" };

/** Returns a private key in PEM. */
export function newEcKey(namedCurve = "P-256"): string {
  return generateKeyPairSync("ec", { namedCurve }).privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

export function newCertificate(subject: string, options: CertificateOptions = {}): Issued {
  const { by, extensions = [], key = newEcKey(), serial = `7f${toHex(randomBytes(15))}` } = options;
  const { fromMs = nodeClock.wallMs(), days = 30, digest } = options;
  const own = { subject: encodeName(subject), spki: spkiOf(key) };
  const issuer = by === undefined ? own : partsOf(by.x509.raw);
  const hasKeyId = extensions.some((text) => text.startsWith("subjectKeyIdentifier="));
  const all = [
    ...(hasKeyId ? [] : [`subjectKeyIdentifier=${toHex(keyHashOf(own.spki))}`]),
    `2.5.29.35=DER:${toHex(sequence(implicit(0, keyHashOf(issuer.spki))))}`,
    ...extensions,
  ];
  const validity = sequence(time(fromMs), time(fromMs + days * DAY_MS));
  const rest = [issuer.subject, validity, own.subject, own.spki, explicit(3, extensionList(all))];
  const der = signed((algorithm) => [explicit(0, integer(2)), integer(serial), algorithm, ...rest], by?.key ?? key, {
    digest,
  });
  return { cert: toPem("CERTIFICATE", der), key, x509: new X509Certificate(der) };
}

/** Returns a certificate signing request in DER. */
export function newRequest(subject: string, extensions: readonly string[] = [], key: string = newEcKey()): Buffer {
  const requested = sequence(oid(EXTENSION_REQUEST), tagged(DER_TAG.set, extensionList(extensions)));
  const attributes = explicit(0, extensions.length === 0 ? ABSENT : requested);
  return signed(() => [integer(0), encodeName(subject), spkiOf(key), attributes], key);
}

/** Returns a CRL in PEM that is valid for a day. */
export function newCrl(
  issuer: Issued,
  revoked: readonly Issued[],
  { fromMs = nodeClock.wallMs(), extensions = [] }: Pick<CertificateOptions, "fromMs" | "extensions"> = {},
): string {
  const entries = revoked.map(({ x509 }) => sequence(partsOf(x509.raw).serial, time(0)));
  const rest = [
    partsOf(issuer.x509.raw).subject,
    time(fromMs),
    time(fromMs + DAY_MS),
    entries.length === 0 ? ABSENT : sequence(...entries),
    extensions.length === 0 ? ABSENT : explicit(0, extensionList(extensions)),
  ];
  return toPem(
    "X509 CRL",
    signed((algorithm) => [integer(1), algorithm, ...rest], issuer.key),
  );
}

/** Takes the certificates in PEM, and the nonce in hexadecimal. */
export function newOcspRequest(issuer: string, certificates: readonly string[], nonce?: string): Buffer {
  const { subject, spki } = partsOf(new X509Certificate(issuer).raw);
  const hashes = [hash("sha1", subject, "buffer"), keyHashOf(spki)].map(octets);
  const ids = certificates.map((pem) => sequence(SHA1, ...hashes, partsOf(new X509Certificate(pem).raw).serial));
  const extensions = nonce === undefined ? ABSENT : explicit(2, extensionList([`1.3.6.1.5.5.7.48.1.2=DER:${nonce}`]));
  return Buffer.from(sequence(sequence(sequence(...ids.map((id) => sequence(id))), extensions)));
}

/** Answers the first question of a request, and encloses the signer's certificate. */
export function newOcspResponse(request: Uint8Array, options: OcspOptions): Uint8Array {
  const { signer, good = [], revoked = [], fromMs = nodeClock.wallMs(), minutes = 60 } = options;
  const id = memberOf(memberOf(memberOf(memberOf(request, 0).bytes, 0).bytes, 0).bytes, 0);
  const isAsked = ({ x509 }: Issued): boolean => equalBytes(partsOf(x509.raw).serial, children(id)[3]?.bytes ?? ABSENT);
  const status = revoked.some(isAsked) ? explicit(1, generalizedTime(0)) : implicit(good.some(isAsked) ? 0 : 2, ABSENT);
  const now = generalizedTime(fromMs);
  const next = minutes === Infinity ? ABSENT : explicit(0, generalizedTime(fromMs + minutes * 60_000));
  const data = [explicit(1, partsOf(signer.x509.raw).subject), now, sequence(sequence(id.bytes, status, now, next))];
  const basic = signed(() => data, signer.key, { after: explicit(0, sequence(signer.x509.raw)) });
  const success = tagged(DER_TAG.enumerated, Uint8Array.of(0));
  return sequence(success, explicit(0, sequence(oid("1.3.6.1.5.5.7.48.1.1"), octets(basic))));
}

function spkiOf(key: string): Uint8Array {
  return createPublicKey(key).export({ type: "spki", format: "der" });
}

function extensionList(extensions: readonly string[]): Uint8Array {
  return sequence(...extensions.map(encodeExtension));
}

function signed(
  members: (algorithm: Uint8Array) => readonly Uint8Array[],
  pem: string,
  { digest = "sha256", after = ABSENT }: { readonly digest?: Digest | undefined; readonly after?: Uint8Array } = {},
): Buffer {
  const key = createPrivateKey(pem);
  const algorithm = algorithmOf(key, digest);
  const body = sequence(...members(algorithm));
  const signature = sign(key.asymmetricKeyType === "ed25519" ? null : digest, body, key);
  return Buffer.from(sequence(body, algorithm, bits(signature), after));
}

function algorithmOf({ asymmetricKeyType: type }: KeyObject, digest: Digest): Uint8Array {
  return sequence(oid(type === "ed25519" ? "1.3.101.112" : ECDSA[digest]));
}
