/** Certificates (RFC 5280 §4.1) and certificate signing requests (RFC 2986). */
import { elementsOf, equalBytes, toHex } from "@strongroom/runtime";
import { ABSENT, DER_TAG, EXPLICIT, IMPLICIT, integerContents, time } from "./asn1.ts";
import { extensionsIn, memberOf, membersOf, required } from "./der-values.ts";
import { invalid } from "./errors.ts";
import {
  authorityKeyId,
  EXTENSION,
  type Extension,
  type ExtensionList,
  encodeExtensions,
  subjectKeyId,
} from "./extensions.ts";
import { keyHashOf, publicObjectOf } from "./key-pair.ts";
import { build } from "./library.ts";
import { MAX_CERTIFICATE_BYTES } from "./limits.ts";
import { toPem } from "./pem.ts";
import { isSignedBy, type Signer, signed } from "./signature.ts";
import { Stencil } from "./stencil.ts";

export const EXTENSION_REQUEST = "1.2.840.113549.1.9.14";

export interface CsrTemplate {
  /** Name in DER. */
  readonly subject: Uint8Array;
  readonly spki: Uint8Array;
  readonly extensions: ExtensionList;
}

export interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

export interface CertificateTemplate extends CsrTemplate {
  readonly validity: Validity;
  /** The hash of the key by default. */
  readonly keyIdentifier?: Uint8Array | undefined;
}

/** A signer, and how the documents that it signs refer to it. */
export interface CaSigner extends Signer {
  /** Name in DER. */
  readonly subject: Uint8Array;
  readonly keyIdentifier: Uint8Array;
}

type Der = Uint8Array;

const BODY = new Stencil<[Der, Der, Der, Der, Der, Der, Der, Der]>(
  (x509, [serial, algorithm, issuer, notBefore, notAfter, subject, spki, extensions]) => {
    const validity = new x509.Validity();
    validity.notBefore = x509.encoded(notBefore);
    validity.notAfter = x509.encoded(notAfter);
    return new x509.TBSCertificate({
      version: x509.Version.v3,
      serialNumber: x509.bufferOf(serial),
      signature: x509.encoded(algorithm),
      issuer: x509.encoded(issuer),
      validity,
      subject: x509.encoded(subject),
      subjectPublicKeyInfo: x509.encoded(spki),
      extensions: x509.encoded(extensions),
    });
  },
);

/** Adds both key identifiers, which the template's extensions cannot replace. Throws `X509Error`. */
export function writeCertificate(serial: string, template: CertificateTemplate, ca: CaSigner): Uint8Array {
  const { subject, spki, validity, keyIdentifier = keyHashOf(spki) } = template;
  const extensions = encodeExtensions([
    subjectKeyId(keyIdentifier),
    authorityKeyId(ca.keyIdentifier),
    ...template.extensions,
  ]);
  const body = BODY.fill([
    integerContents(serial),
    ca.algorithm.identifier,
    ca.subject,
    time(validity.notBeforeMs),
    time(validity.notAfterMs),
    subject,
    spki,
    extensions,
  ]);
  const der = signed(body, ca);
  if (der.length > MAX_CERTIFICATE_BYTES) throw invalid("the certificate would be larger than 64 KiB");
  return der;
}

export function writeCsr({ subject, spki, extensions }: CsrTemplate, signer: Signer): Uint8Array {
  const encoded = encodeExtensions(extensions);
  const attributes =
    encoded.length === 0
      ? ABSENT
      : build((x509) => new x509.Attribute({ type: EXTENSION_REQUEST, values: [x509.bufferOf(encoded)] }));
  return signed(requestBody(subject, spki, attributes), signer);
}

/** Takes the members of the request in DER. */
export function signedRequest(
  { subject, spki, attributes }: Readonly<Record<"subject" | "spki" | "attributes", Uint8Array>>,
  signer: Signer,
): Uint8Array {
  return signed(requestBody(subject, spki, required(elementsOf(attributes, 1)?.[0]).contents), signer);
}

/** `attributes` contains any number of encoded attributes. */
function requestBody(subject: Der, spki: Der, attributes: Der): Der {
  return build(
    (x509) =>
      new x509.CertificationRequestInfo({
        subject: x509.encoded(subject),
        subjectPKInfo: x509.encoded(spki),
        attributes: new x509.Attributes(attributes.length === 0 ? [] : [x509.encoded(attributes)]),
      }),
  );
}

/** Returns a certificate in PEM, without a final line feed, as in most responses. */
export function certificatePem(der: Uint8Array): string {
  return toPem("CERTIFICATE", der).trimEnd();
}

/** Members of a certificate as their original bytes, by which chains are matched. */
export interface CertificateParts {
  /** The INTEGER with its tag and length. */
  readonly serial: Uint8Array;
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly spki: Uint8Array;
}

/** Splits a certificate into its parts. Throws `X509Error` for a malformed one. */
export function partsOf(der: Uint8Array): CertificateParts {
  const members = membersOf(memberOf(der, 0).bytes);
  const serialAt = members[0]?.tag === EXPLICIT ? 1 : 0;
  const part = (offset: number): Uint8Array => required(members[serialAt + offset]).bytes;
  return { serial: part(0), issuer: part(2), subject: part(4), spki: part(5) };
}

/** The extensions of a certificate, with their values still encoded. Throws `X509Error`. */
export function extensionsOf(der: Uint8Array): readonly Extension[] {
  return distinctExtensions(extensionsIn(membersOf(memberOf(der, 0).bytes), 3));
}

/** Returns extensions that are all different. Throws `X509Error` if two readers could choose different values. */
export function distinctExtensions(extensions: readonly Extension[]): readonly Extension[] {
  if (new Set(extensions.map(({ id }) => id)).size < extensions.length) throw invalid("an extension occurs twice");
  return extensions;
}

/** True if the basic constraints among these extensions are a CA's. Throws `X509Error`. */
export function makesCa(extensions: ExtensionList): boolean {
  const found = extensions.find((extension) => extension?.id === EXTENSION.basicConstraints);
  const [flag] = found === undefined ? [] : membersOf(found.value);
  return flag?.tag === DER_TAG.boolean && flag.contents.some((byte) => byte !== 0);
}

/** Both identifiers are hexadecimal, and empty if absent or malformed. */
export function keyIdsOf(
  extensions: readonly Extension[],
): Readonly<Record<"subjectKeyId" | "authorityKeyId", string>> {
  const contentsOf = (wanted: string): Uint8Array =>
    elementsOf(extensions.find(({ id }) => id === wanted)?.value ?? ABSENT, 1)?.[0]?.contents ?? ABSENT;
  const authority = elementsOf(contentsOf(EXTENSION.authorityKeyId))?.find(({ tag }) => tag === IMPLICIT);
  return {
    subjectKeyId: toHex(contentsOf(EXTENSION.subjectKeyId)),
    authorityKeyId: toHex(authority?.contents ?? ABSENT),
  };
}

/** The signer for the CA certificate `der` and its key. Throws `X509Error`. */
export function caSignerOf(der: Uint8Array, signer: Signer): CaSigner {
  const { subject, spki } = partsOf(der);
  const keyId = extensionsOf(der).find(({ id }) => id === EXTENSION.subjectKeyId)?.value;
  return { ...signer, subject, keyIdentifier: (keyId && elementsOf(keyId, 1)?.[0]?.contents) ?? keyHashOf(spki) };
}

export function isIssuedBy(der: Uint8Array, ca: CertificateParts): boolean {
  return equalBytes(partsOf(der).issuer, ca.subject) && isSignedBy(der, publicObjectOf(ca.spki), { allowsSha1: true });
}
