/** The certificate by which one process of a plugin knows its host, as a client and as a server. */
import { DAY_MS, type Entropy } from "@strongroom/runtime";
import {
  algorithmFor,
  altNames,
  caConstraints,
  commonNameSubject,
  extendedKeyUsage,
  generateEcKey,
  KEY_USAGE,
  keyHashOf,
  keyUsage,
  NO_NAMES,
  newSerial,
  privateKeyOf,
  purposesOf,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

/** Both sides expect this name in the other's certificate. */
export const PEER_NAME = "localhost";

/** It ends with its process, and must not depend on a clock that may be set meanwhile. */
const VALIDITY = { notBeforeMs: DAY_MS, notAfterMs: Date.UTC(9999, 0) };

/** The host's certificate and its private key, both in PEM. */
export interface HostIdentity {
  readonly certificate: string;
  readonly key: string;
}

export function createHostIdentity(entropy: Entropy): HostIdentity {
  const pair = generateEcKey(256);
  const subject = commonNameSubject(PEER_NAME);
  const extensions = [
    caConstraints(0),
    keyUsage(KEY_USAGE.digitalSignature | KEY_USAGE.certSign),
    extendedKeyUsage(purposesOf(["ServerAuth", "ClientAuth"], [])),
    altNames({ ...NO_NAMES, dns: [PEER_NAME] }, subject),
  ];
  const der = writeCertificate(
    newSerial(entropy),
    { subject, spki: pair.spki, validity: VALIDITY, extensions },
    { key: privateKeyOf(pair.secret), algorithm: algorithmFor(pair), subject, keyIdentifier: keyHashOf(pair.spki) },
  );
  return { certificate: toPem("CERTIFICATE", der), key: toPem(pair.secret.label, pair.secret.der) };
}
