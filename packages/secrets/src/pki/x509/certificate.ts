/** Certificates (RFC 5280 §4.1) and certificate signing requests (RFC 2986). */
import { equalBytes } from "@strongroom/runtime";
import { DER_TAG } from "../../common/der.ts";
import { toPem } from "../../common/pem.ts";
import { integerContents, memberOf, time } from "./asn1.ts";
import { authorityKeyId, type ExtensionList, encodeExtensions, subjectKeyId } from "./extensions.ts";
import { invalid } from "./invalid.ts";
import { keyHashOf, publicObjectOf } from "./key-pair.ts";
import { build, MAX_CERTIFICATE_BYTES } from "./library.ts";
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

/** Adds both key identifiers, which the template's extensions cannot replace. Throws `LogicalError`. */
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
  const body = build((x509) => {
    const requested = new x509.Attribute({ type: EXTENSION_REQUEST, values: [x509.bufferOf(encoded)] });
    return new x509.CertificationRequestInfo({
      subject: x509.encoded(subject),
      subjectPKInfo: x509.encoded(spki),
      attributes: new x509.Attributes(encoded.length === 0 ? [] : [requested]),
    });
  });
  return signed(body, signer);
}

/** Without a final line feed, as in most responses. */
export function certificatePem(der: Uint8Array): string {
  return toPem("CERTIFICATE", der).trimEnd();
}

/** Members of a certificate as their original bytes, by which chains are matched. */
export interface CertificateParts {
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly spki: Uint8Array;
}

export function partsOf(der: Uint8Array): CertificateParts {
  const body = memberOf(der, 0).bytes;
  const serialAt = memberOf(body, 0).tag === DER_TAG.certificateVersion ? 1 : 0;
  const part = (offset: number): Uint8Array => memberOf(body, serialAt + offset).bytes;
  return { issuer: part(2), subject: part(4), spki: part(5) };
}

export function isIssuedBy(der: Uint8Array, ca: CertificateParts): boolean {
  return equalBytes(partsOf(der).issuer, ca.subject) && isSignedBy(der, publicObjectOf(ca.spki));
}
