/** The certificates of a node's listeners: read from the configured files, or created by the node itself. */

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { createSecureContext, getCACertificates } from "node:tls";
import { certificateSource, hasSnapshotState, isWildcardHost, readNodeCertificate } from "@strongroom/cluster/node";
import { asError, type Clock, decodeTextLoosely, type Entropy } from "@strongroom/runtime";
import { EncryptedPemError, type PemKind, plainPem, type ReadBlock, readPem } from "@strongroom/x509/pem";
import type { ListenerConfig, ServerConfig, TlsFilesConfig } from "../config/index.ts";
import { nodeAddresses } from "./node-addresses.ts";
import { SettingsError } from "./settings-error.ts";

export interface TlsSettings {
  readonly certPem: string;
  readonly keyPem: string;
  readonly minVersion: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion: "TLSv1.2" | "TLSv1.3";
  readonly clientCaPem: string | undefined;
  readonly requireClientCert: boolean;
  readonly disableClientCerts?: boolean;
}

/** Reads a listener's current certificates; undefined for plain text. Throws `SettingsError`, which names the file. */
export type ReadTls = (listener: ListenerConfig) => TlsSettings | undefined;

interface World {
  readonly clock: Clock;
  readonly entropy: Entropy;
}

export function tlsReader(config: ServerConfig, world: World): ReadTls {
  return ({ tls, disableClientCerts }) => {
    if (tls === "disabled") return undefined;
    return {
      ...(tls === "generated" ? generatedTlsSettings(generatedCertificate(config, world)) : readTlsFiles(tls)),
      disableClientCerts,
    };
  };
}

/** SHA-256 of the CA of generated certificates; undefined if no listener uses them. */
export function generatedCaFingerprint(config: ServerConfig, world: World): string | undefined {
  return usesGenerated(config) ? generatedCertificate(config, world).fingerprint : undefined;
}

/**
 * The event at which this node replaces the CA that it created by that of its cluster; undefined if the CA stays. A
 * node that founds a cluster keeps its CA.
 */
export function endOfGeneratedCa({ storage }: ServerConfig, hasJoinToken: boolean): string | undefined {
  if (certificateSource(storage.path) !== "founding") return undefined;
  if (hasJoinToken) return "it has joined a cluster";
  if (hasSnapshotState(storage.path)) return "it is unsealed";
  return storage.retryJoin.length > 0 ? "it has joined a cluster" : undefined;
}

/** The names that the generated certificate covers; undefined if no listener uses it. */
export function generatedHosts(config: ServerConfig): readonly string[] | undefined {
  return usesGenerated(config) ? listenerHosts(config) : undefined;
}

function usesGenerated({ listeners, grpcListeners }: ServerConfig): boolean {
  return [...listeners, ...grpcListeners].some(({ tls }) => tls === "generated");
}

/** The node's certificate in the data directory. */
function generatedCertificate(config: ServerConfig, world: World): ReturnType<typeof readNodeCertificate> {
  return readNodeCertificate({ directory: config.storage.path, hosts: listenerHosts(config) }, world);
}

export function generatedTlsSettings({ certPem, keyPem }: Pick<TlsSettings, "certPem" | "keyPem">): TlsSettings {
  return {
    certPem,
    keyPem,
    minVersion: "TLSv1.2",
    maxVersion: "TLSv1.3",
    clientCaPem: undefined,
    requireClientCert: false,
  };
}

/** The names and addresses in a certificate that the node creates itself. */
function listenerHosts(config: ServerConfig): readonly string[] {
  const [first] = config.listeners;
  if (first === undefined) throw new SettingsError("the configuration has no listener");
  const { apiHost, clusterAddress } = nodeAddresses(config, first);
  const listeners = [...config.listeners, ...config.grpcListeners];
  const names = [
    apiHost,
    clusterAddress.replace(/:\d+$/, ""),
    ...listeners.map(({ host }) => host),
    hostname(),
    "localhost",
    "127.0.0.1",
    "::1",
    ...listeners.flatMap(({ altNames = [] }) => altNames),
  ];
  return [...new Set(names.map((host) => host.replace(/^\[|\]$/g, "")))].filter((host) => !isWildcardHost(host));
}

/**
 * Reads the certificate files of a listener. Throws `SettingsError` for files with which every handshake would fail.
 */
export function readTlsFiles(tls: TlsFilesConfig): TlsSettings {
  const { certFile, keyFile, clientCaFile, minVersion, maxVersion, requireClientCert } = tls;
  const chain = certificatesIn(`tls_cert_file ${certFile}`, readFileOf("tls_cert_file", certFile));
  const { key, keyPem } = privateKeyIn(`tls_key_file ${keyFile}`, readFileOf("tls_key_file", keyFile));
  const certPem = chain.map(String).join("");
  requireOwnCertificateFirst(chain, key, { certFile, keyFile });
  try {
    createSecureContext({ cert: certPem, key: keyPem, minVersion, maxVersion });
  } catch (cause) {
    throw new SettingsError(`tls_cert_file ${certFile} cannot be used: ${asError(cause).message}`, { cause });
  }
  return {
    certPem,
    keyPem,
    minVersion,
    maxVersion,
    clientCaPem: clientCas(clientCaFile, requireClientCert),
    requireClientCert,
  };
}

/** Without a file the system's CAs are used, as in Vault. */
function clientCas(file: string | undefined, isRequired: boolean): string | undefined {
  if (file === undefined) return isRequired ? getCACertificates("system").join("\n") : undefined;
  return certificatesIn(`tls_client_ca_file ${file}`, readFileOf("tls_client_ca_file", file)).map(String).join("");
}

/** One file may serve several settings, so blocks of the other known kinds are harmless. */
function blocksIn(file: string, pem: string, kind: PemKind): readonly ReadBlock[] {
  try {
    return readPem(pem, [kind], ["certificate", "private key", "public key", "request", "crl"]);
  } catch (cause) {
    const { message } = asError(cause);
    const problem =
      cause instanceof EncryptedPemError
        ? `${file} is protected by a passphrase, which the server cannot prompt for: store the key without one, as printed by "openssl pkey -in FILE"`
        : `${file}: ${message}`;
    throw new SettingsError(problem, { cause });
  }
}

function certificatesIn(file: string, pem: string): readonly X509Certificate[] {
  const blocks = blocksIn(file, pem, "certificate");
  if (blocks.length === 0) throw new SettingsError(`${file} contains no certificate in PEM format`);
  return blocks.map((block, i) => {
    try {
      return new X509Certificate(plainPem([block]));
    } catch (cause) {
      throw new SettingsError(`certificate ${i + 1} in ${file} is damaged`, { cause });
    }
  });
}

function privateKeyIn(file: string, pem: string): { readonly key: KeyObject; readonly keyPem: string } {
  const keyPem = plainPem(blocksIn(file, pem, "private key"));
  if (keyPem === "") throw new SettingsError(`${file} contains no private key in PEM format`);
  try {
    return { key: createPrivateKey(keyPem), keyPem };
  } catch (cause) {
    throw new SettingsError(`the private key in ${file} is damaged`, { cause });
  }
}

function requireOwnCertificateFirst(
  chain: readonly X509Certificate[],
  key: KeyObject,
  { certFile, keyFile }: { readonly certFile: string; readonly keyFile: string },
): void {
  const own = chain.findIndex((certificate) => certificate.checkPrivateKey(key));
  if (own === 0) return;
  throw new SettingsError(
    own < 0
      ? `the key in tls_key_file ${keyFile} does not belong to the certificate in tls_cert_file ${certFile}`
      : `tls_cert_file ${certFile} does not begin with the server's own certificate: put it first, followed by those of its CAs`,
  );
}

function readFileOf(key: string, path: string): string {
  try {
    return decodeTextLoosely(readFileSync(path));
  } catch (cause) {
    throw new SettingsError(`${key} ${path} cannot be read: ${asError(cause).message}`, { cause });
  }
}
