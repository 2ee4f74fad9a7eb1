/**
 * The certificate of a node's listeners if its configuration names no files. A new node creates a CA of its own, because
 * its listener must work before there is a cluster. The first such CA becomes the cluster's: its key moves into the
 * encrypted state, and unsealed members certify all others. A node of a cluster from before that keeps its own CA
 * (`https-ca.key`), since its clients trust that one.
 */
import { createPrivateKey, createPublicKey } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type Clock, type Entropy, present } from "@strongroom/runtime";
import { readTextIfPresent, writeFileDurably } from "../disk/durable-file.ts";
import { caFingerprint, type HttpsCa, parseCertificate, type ServerCertificates } from "./certificates.ts";
import { createServerCertificates, FILES, isUsable, readPems } from "./certificates-files.ts";

/** The key of a CA that the cluster has not taken over yet. */
const FOUNDING_KEY = "https-ca.founding.key";
const LISTENER_FILES = { certPem: FILES.certPem, keyPem: FILES.keyPem, caPem: FILES.caPem };

/**
 * Who signs the node's certificate: `own`, its CA from before there was one for the cluster; `founding`, its CA until the
 * cluster has one; `cluster`, an unsealed member.
 */
export type CertificateSource = "own" | "founding" | "cluster";

export type NodeCertificate = Omit<ServerCertificates, "caKeyPem">;

interface Hosts {
  readonly directory: string;
  /** DNS names and IP addresses that clients may use. */
  readonly hosts: readonly string[];
}

/** Reads the node's certificate; one from its own CA is created and renewed here. Throws `CertificateError`. */
export function readNodeCertificate(
  { directory, hosts }: Hosts,
  world: { readonly clock: Clock; readonly entropy: Entropy },
): NodeCertificate {
  const source = certificateSource(directory);
  if (source !== "cluster") {
    const caKeyFile = source === "own" ? FILES.caKeyPem : FOUNDING_KEY;
    return createServerCertificates({ directory, hosts, caKeyFile, ...world });
  }
  const pems = present(readPems(directory, LISTENER_FILES), "a node with a certificate of its cluster has all files");
  return { ...pems, fingerprint: caFingerprint(parseCertificate(pems.caPem).raw) };
}

export function certificateSource(directory: string): CertificateSource {
  if (readTextIfPresent(directory, FILES.caKeyPem) !== undefined) return "own";
  const isComplete = readPems(directory, LISTENER_FILES) !== undefined;
  return isComplete && readTextIfPresent(directory, FOUNDING_KEY) === undefined ? "cluster" : "founding";
}

/** The certificate of the CA that the node's clients trust, as PEM. */
export function storedHttpsCa(directory: string): string | undefined {
  return readTextIfPresent(directory, FILES.caPem);
}

/** The same, but undefined while the node has its founding CA, or is in the middle of replacing it. */
export function lastingHttpsCa(directory: string, nowMs: number): string | undefined {
  const isReplaced = certificateSource(directory) === "founding" || needsCertificate({ directory, hosts: [] }, nowMs);
  return isReplaced ? undefined : storedHttpsCa(directory);
}

/** The node's own CA, if it has one. */
export function ownHttpsCa(directory: string): HttpsCa | undefined {
  const caPem = readTextIfPresent(directory, FILES.caPem);
  const caKeyPem = readTextIfPresent(directory, FILES.caKeyPem) ?? readTextIfPresent(directory, FOUNDING_KEY);
  return caPem === undefined || caKeyPem === undefined ? undefined : { caPem, caKeyPem };
}

/** True if a member must certify the node's key anew. */
export function needsCertificate({ directory, hosts }: Hosts, nowMs: number): boolean {
  const pems = readPems(directory, LISTENER_FILES);
  return pems === undefined || !isUsable(pems, { hosts, nowMs, caPem: pems.caPem });
}

/** The public key that a member certifies (SubjectPublicKeyInfo). It stays when the certificate is renewed. */
export function listenerPublicKey(directory: string): Uint8Array {
  const keyPem = present(readTextIfPresent(directory, FILES.keyPem), "a node has a key for its listeners");
  return Uint8Array.from(createPublicKey(createPrivateKey(keyPem)).export({ format: "der", type: "spki" }));
}

/**
 * Stores a certificate of the cluster's CA and gives up the node's founding CA. After a crash at any moment the node has
 * a certificate that fits its key, and the next call completes the rest.
 */
export function adoptCertificate(
  directory: string,
  { certPem, caPem }: Pick<NodeCertificate, "certPem" | "caPem">,
): void {
  writeFileDurably(join(directory, FILES.certPem), certPem);
  rmSync(join(directory, FOUNDING_KEY), { force: true });
  writeFileDurably(join(directory, FILES.caPem), caPem);
}
