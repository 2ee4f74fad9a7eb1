/** Creates the certificates of the webhook, of a release's servers, and of its CA. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { KeyPair } from "@strongroom/network/tls";
import type { Entropy } from "@strongroom/runtime";
import {
  algorithmFor,
  altNames,
  type CaSigner,
  caConstraints,
  caSignerOf,
  commonNameSubject,
  extendedKeyUsage,
  generateEcKey,
  KEY_USAGE,
  keyHashOf,
  keyUsage,
  leafConstraints,
  NO_NAMES,
  newSerial,
  privateKeyOf,
  publicKeyOf,
  purposesOf,
  type Validity,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

/** A certificate and its key, in PEM. */
export type Identity = KeyPair;

interface IdentityRequest {
  /** The start of the common name. */
  readonly title: string;
  /** The names and addresses of a server. Without them the certificate is a CA's. */
  readonly hosts?: readonly string[];
  readonly validity: Validity;
  /** Without one the certificate is self-signed. */
  readonly issuer?: Identity;
}

export function createIdentity({ title, hosts, validity, issuer }: IdentityRequest, entropy: Entropy): Identity {
  const pair = generateEcKey(256);
  const serial = newSerial(entropy);
  // Some clients look up a trusted certificate by its subject, and try only the first.
  const subject = commonNameSubject(`${title} ${serial.slice(0, 16)}`);
  const extensions =
    hosts === undefined
      ? [caConstraints(0), keyUsage(KEY_USAGE.digitalSignature | KEY_USAGE.certSign)]
      : [
          leafConstraints(),
          keyUsage(KEY_USAGE.digitalSignature),
          extendedKeyUsage(purposesOf(["ServerAuth"], [])),
          altNames(
            {
              ...NO_NAMES,
              dns: hosts.filter((host) => isIP(host) === 0),
              ips: hosts.filter((host) => isIP(host) > 0),
            },
            subject,
          ),
        ];
  const signer = issuer
    ? signerOf(issuer)
    : { key: privateKeyOf(pair.secret), algorithm: algorithmFor(pair), subject, keyIdentifier: keyHashOf(pair.spki) };
  const der = writeCertificate(serial, { subject, spki: pair.spki, validity, extensions }, signer);
  return { cert: toPem("CERTIFICATE", der), key: toPem(pair.secret.label, pair.secret.der) };
}

function signerOf(ca: Identity): CaSigner {
  const key = createPrivateKey(ca.key);
  return caSignerOf(new X509Certificate(ca.cert).raw, { key, algorithm: algorithmFor(publicKeyOf(key)) });
}
