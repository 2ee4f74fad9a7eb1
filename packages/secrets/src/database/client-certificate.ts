/** Certificates that database users log in with (RFC 5280), signed by the authority of the role. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { refused } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import {
  algorithmNamed,
  caSignerOf,
  commonNameSubject,
  constrainedNames,
  extendedKeyUsage,
  extensionsOf,
  forbiddenName,
  KEY_USAGE,
  keyUsage,
  leafConstraints,
  nameRulesOf,
  newSerial,
  purposesOf,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

export interface CertificateRequest {
  readonly commonName: string;
  readonly publicKey: KeyObject;
  readonly issuer: { readonly certificate: X509Certificate; readonly key: KeyObject };
  /** In DER, the certificates whose name constraints bind: the issuer's, and those above it. */
  readonly chain: readonly Uint8Array[];
  /** Of the hash: 256, 384 or 512. Keys of the type Ed25519 have their own. */
  readonly signatureBits: number;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly entropy: Entropy;
}

/** Returns the certificate in PEM. Throws `LogicalError` if the CA may not certify the name. */
export function signClientCertificate(request: CertificateRequest): string {
  const {
    issuer: { certificate, key },
    signatureBits: bits,
  } = request;
  const type = key.asymmetricKeyType;
  const algorithm = algorithmNamed(
    type === "ed25519" ? "Ed25519" : type === "ec" ? `ECDSAWithSHA${bits}` : `SHA${bits}WithRSA`,
  );
  const template = {
    subject: commonNameSubject(request.commonName),
    spki: request.publicKey.export({ format: "der", type: "spki" }),
    validity: request,
    extensions: [
      leafConstraints(),
      keyUsage(KEY_USAGE.digitalSignature),
      extendedKeyUsage(purposesOf(["ClientAuth"], [])),
    ],
  };
  const names = constrainedNames(template, { isCa: false });
  for (const ca of request.chain) {
    const name = forbiddenName(nameRulesOf(extensionsOf(ca)), names);
    if (name !== undefined) throw refused(`the name constraints of ca_cert do not permit ${JSON.stringify(name.text)}`);
  }
  return toPem(
    "CERTIFICATE",
    writeCertificate(newSerial(request.entropy), template, caSignerOf(certificate.raw, { key, algorithm })),
  );
}
