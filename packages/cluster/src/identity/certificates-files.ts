/**
 * The certificates of a node's HTTPS and gRPC listeners if its configuration names no files: created at the first start
 * and kept in the data directory with mode 0600. The CA stays until it expires. The server certificate is renewed under
 * the same CA when a third of its lifetime is left, when it is not valid yet, or when it does not cover the node's hosts.
 */
import { createPrivateKey } from "node:crypto";
import { isIP } from "node:net";
import { join } from "node:path";
import { type Clock, DAY_MS, type Entropy } from "@strongroom/runtime";
import { makePrivateDirectory } from "@strongroom/storage";
import { readTextIfPresent, writeFileDurably } from "../disk/durable-file.ts";
import {
  caFingerprint,
  type HttpsCa,
  makeServerCertificates,
  parseCertificate,
  SERVER_CERTIFICATE_DAYS,
  type ServerCertificates,
} from "./certificates.ts";

export const FILES: Readonly<Record<"certPem" | "keyPem" | "caPem" | "caKeyPem", string>> = {
  certPem: "https.crt",
  keyPem: "https.key",
  caPem: "https-ca.crt",
  caKeyPem: "https-ca.key",
};
const RENEW_BEFORE_MS = (SERVER_CERTIFICATE_DAYS / 3) * DAY_MS;
/** A stored certificate that lasts longer is replaced. A new one is valid from the day before it is created. */
const LIFETIME_MS_MAX = (SERVER_CERTIFICATE_DAYS + 2) * DAY_MS;

/** The result of `makeServerCertificates` and its location. */
export interface StoredServerCertificates extends ServerCertificates {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

export interface ServerCertificateOptions {
  /** Created if missing. */
  readonly directory: string;
  /** DNS names and IP addresses that clients may use. */
  readonly hosts: readonly string[];
  readonly clock: Clock;
  readonly entropy: Entropy;
  /** An existing CA to use instead of creating one; its key is not written to the directory. */
  readonly ca?: HttpsCa | undefined;
  /** Name of the file with the CA's key. Default: `https-ca.key`. */
  readonly caKeyFile?: string;
}

/** Reads the certificates in `directory`; creates missing ones and renews old ones. Throws `CertificateError`. */
export function createServerCertificates(options: ServerCertificateOptions): StoredServerCertificates {
  const { directory, hosts, clock, entropy, caKeyFile = FILES.caKeyPem } = options;
  makePrivateDirectory(directory);
  const storedCa = readPems(directory, { caPem: FILES.caPem, caKeyPem: caKeyFile });
  const server = readPems(directory, { certPem: FILES.certPem, keyPem: FILES.keyPem });
  const nowMs = clock.wallMs();
  const ca = options.ca ?? (storedCa !== undefined && endOf(storedCa.caPem) > nowMs ? storedCa : undefined);
  const paths = {
    certFile: join(directory, FILES.certPem),
    keyFile: join(directory, FILES.keyPem),
    caFile: join(directory, FILES.caPem),
  };
  if (ca !== undefined && server !== undefined && isUsable(server, { hosts, nowMs, caPem: ca.caPem }))
    return { ...ca, ...server, ...paths, fingerprint: caFingerprint(parseCertificate(ca.caPem).raw) };
  const made = makeServerCertificates({ hosts, nowMs, entropy, ca });
  if (options.ca === undefined) writeFileDurably(join(directory, caKeyFile), made.caKeyPem);
  writeFileDurably(paths.caFile, made.caPem);
  writeFileDurably(paths.keyFile, made.keyPem);
  writeFileDurably(paths.certFile, made.certPem);
  return { ...made, ...paths };
}

/** Reads PEM files of `directory` under the keys of `names`. Undefined if one is missing. */
export function readPems<Key extends string>(
  directory: string,
  names: Record<Key, string>,
): Record<Key, string> | undefined {
  const pems = Object.entries<string>(names).map(([key, name]) => [key, readTextIfPresent(directory, name)] as const);
  return pems.every(([, pem]) => pem !== undefined) ? (Object.fromEntries(pems) as Record<Key, string>) : undefined;
}

/** True if the certificate is valid for all hosts, fits its key, and need not be renewed yet. */
export function isUsable(
  server: { readonly certPem: string; readonly keyPem: string },
  wanted: { readonly hosts: readonly string[]; readonly nowMs: number; readonly caPem: string },
): boolean {
  const certificate = parseCertificate(server.certPem);
  const endMs = certificate.validToDate.getTime();
  return (
    certificate.verify(parseCertificate(wanted.caPem).publicKey) &&
    certificate.validFromDate.getTime() <= wanted.nowMs &&
    // A certificate that ends with its CA cannot be renewed before the CA is.
    (endMs - wanted.nowMs > RENEW_BEFORE_MS || endMs === endOf(wanted.caPem)) &&
    endMs - certificate.validFromDate.getTime() <= LIFETIME_MS_MAX &&
    certificate.checkPrivateKey(createPrivateKey(server.keyPem)) &&
    wanted.hosts.every(
      (host) => (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined,
    )
  );
}

function endOf(pem: string): number {
  return parseCertificate(pem).validToDate.getTime();
}
