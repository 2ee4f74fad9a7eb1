/** Creates the self-signed certificate of the webhook. The API server trusts it directly, so there is no CA key. */
import { isIP } from "node:net";
import type { Entropy } from "@strongroom/runtime";
import {
  algorithmFor,
  altNames,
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
  purposesOf,
  type Validity,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export function createIdentity(hosts: readonly string[], validity: Validity, entropy: Entropy): Identity {
  const pair = generateEcKey(256);
  const serial = newSerial(entropy);
  // Some clients look up a trusted certificate by its subject, and try only the first.
  const subject = commonNameSubject(`Strongroom injector ${serial.slice(0, 16)}`);
  const names = {
    ...NO_NAMES,
    dns: hosts.filter((host) => isIP(host) === 0),
    ips: hosts.filter((host) => isIP(host) > 0),
  };
  const extensions = [
    leafConstraints(),
    keyUsage(KEY_USAGE.digitalSignature),
    extendedKeyUsage(purposesOf(["ServerAuth"], [])),
    altNames(names, subject),
  ];
  const signer = {
    key: privateKeyOf(pair.secret),
    algorithm: algorithmFor(pair),
    subject,
    keyIdentifier: keyHashOf(pair.spki),
  };
  const der = writeCertificate(serial, { subject, spki: pair.spki, validity, extensions }, signer);
  return { cert: toPem("CERTIFICATE", der), key: toPem(pair.secret.label, pair.secret.der) };
}
