/**
 * The certificate that carries a public key to kubeseal, which checks no signature. The private key must not sign, so an
 * Ed25519 key that is derived from the public key does. All replicas and clusters thus serve the same bytes.
 */
import { createHash, createPrivateKey, createPublicKey } from "node:crypto";
import {
  algorithmFor,
  commonNameSubject,
  KEY_USAGE,
  keyUsage,
  leafConstraints,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import type { KeyVersion } from "../upstream/transit-key.ts";

const LIFETIME_MS = 3650 * 86_400_000;
/** PKCS #8 of an Ed25519 key, up to its seed (RFC 8410 §7). */
const ED25519_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");

export function certificateOf({ version, createdMs, publicKey }: KeyVersion): string {
  const spki = createPublicKey(publicKey).export({ type: "spki", format: "der" });
  const digest = createHash("sha256").update(spki).digest();
  const issuer = {
    key: createPrivateKey({ key: Buffer.concat([ED25519_PREFIX, digest]), format: "der", type: "pkcs8" }),
    algorithm: algorithmFor({ type: "ed25519", bits: 0 }),
    subject: commonNameSubject("Strongroom"),
    keyIdentifier: digest.subarray(0, 20),
  };
  const template = {
    subject: commonNameSubject(`Sealing key, version ${version}`),
    spki,
    validity: { notBeforeMs: createdMs, notAfterMs: createdMs + LIFETIME_MS },
    extensions: [leafConstraints(), keyUsage(KEY_USAGE.keyEncipherment)],
  };
  return toPem("CERTIFICATE", writeCertificate(`01${digest.toString("hex", 0, 15)}`, template, issuer));
}
