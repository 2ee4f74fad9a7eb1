/**
 * The two certificate authorities of a cluster, and the certificates that they sign.
 *
 * The *cluster CA* certifies nodes. Its key is part of the keyring, so only an unsealed worker can sign, and its
 * certificates are valid only on port 8201. A node certificate carries the node's id in a URI,
 * `strongroom://<cluster>/node/<id>`, and no expiry (RFC 5280 §4.1.2.5: 99991231235959Z), since a sealed cluster could
 * not renew it. Removed nodes are recognised by the replicated set of removed ids, not by a date.
 *
 * The *HTTPS CA* is for listeners without certificate files: each node creates one at its first start, in its data
 * directory. Neither authority accepts the other's certificates.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import { assert, DAY_MS, type Entropy, StrongroomError, toHex } from "@strongroom/runtime";
import {
  type AltNames,
  algorithmNamed,
  altNames,
  caConstraints,
  caSignerOf,
  commonNameSubject,
  exactAddressBytes,
  extendedKeyUsage,
  KEY_USAGE,
  keyUsage,
  leafConstraints,
  NO_NAMES,
  newSerial,
  purposesOf,
  type Validity,
  writeCertificate,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

/** The cluster CA as the keyring stores it. The private key is secret; its owner wipes it. */
export interface ClusterCa {
  readonly certificateDer: Uint8Array;
  /** ECDSA over P-256, PKCS #8, DER. */
  readonly privateKeyPkcs8: Uint8Array;
}

/** A certificate or key does not meet the requirements; the message says which one and why. */
export class CertificateError extends StrongroomError {
  readonly code = "bad_certificate";
}

/** The node that a certificate names. */
export interface NodeName {
  readonly clusterId: string;
  readonly nodeId: number;
}

const NO_END_MS = Date.UTC(9999, 11, 31, 23, 59, 59);
/** In the past, so that a node whose clock lags does not reject a new certificate as not valid yet. */
const NODE_START_MS = Date.UTC(2000, 0, 1);

const CA_NAME = "Strongroom cluster ";

/** Creates the authority that certifies the nodes of one cluster. */
export function createClusterCa(options: { readonly clusterId: string; readonly entropy: Entropy }): ClusterCa {
  const validity = { notBeforeMs: NODE_START_MS, notAfterMs: NO_END_MS };
  return newCa(`${CA_NAME}${options.clusterId}`, newSerial(options.entropy), validity);
}

/** The id of the cluster that the authority belongs to. Throws `CertificateError`. */
export function clusterOfCa(certificateDer: Uint8Array): string {
  const name = commonNameOf(parseCertificate(certificateDer));
  if (!name.startsWith(CA_NAME)) throw new CertificateError("the certificate is not that of a cluster CA");
  return name.slice(CA_NAME.length);
}

/**
 * Issues the certificate (DER) of node `nodeId`. `publicKeySpki` is the node's identity key as SubjectPublicKeyInfo.
 * Throws `CertificateError` unless it is an ECDSA key over P-256.
 */
export function signNodeCertificate(
  ca: ClusterCa,
  subject: NodeName & { readonly publicKeySpki: Uint8Array; readonly entropy: Entropy },
): Uint8Array {
  assert(Number.isSafeInteger(subject.nodeId) && subject.nodeId > 0, "a node id is a positive safe integer");
  const caCertificate = parseCertificate(ca.certificateDer);
  const signer = createPrivateKey({ key: Buffer.from(ca.privateKeyPkcs8), format: "der", type: "pkcs8" });
  assert(caCertificate.checkPrivateKey(signer), "the CA's certificate and key belong together");
  return signLeaf(caCertificate, signer, {
    serial: newSerial(subject.entropy),
    commonName: `Strongroom node ${subject.nodeId}`,
    spki: spkiOf(parseIdentityKey(subject.publicKeySpki)),
    validity: { notBeforeMs: NODE_START_MS, notAfterMs: NO_END_MS },
    purposes: ["ServerAuth", "ClientAuth"],
    names: { ...NO_NAMES, uris: [nodeUri(subject)] },
  });
}

/** The URI that names a node in its certificate. */
function nodeUri(name: NodeName): string {
  return `strongroom://${name.clusterId}/node/${name.nodeId}`;
}

/**
 * Returns the node that `certificate` names if the cluster CA signed it; throws `CertificateError` otherwise. TLS
 * proves that the peer *holds* the certificate's key; the caller checks that the id was not removed.
 */
export function verifyNodeCertificate(certificate: X509Certificate, caCertificate: X509Certificate): NodeName {
  if (!caCertificate.ca) throw new CertificateError("the cluster's certificate is not a CA certificate");
  if (certificate.ca) throw new CertificateError("the certificate is a CA certificate, not a node's");
  if (!certificate.checkIssued(caCertificate) || !certificate.verify(caCertificate.publicKey))
    throw new CertificateError("the certificate was not signed by this cluster's CA");
  const match = /^URI:strongroom:\/\/([0-9a-f-]{1,64})\/node\/([1-9][0-9]{0,15})$/.exec(
    certificate.subjectAltName ?? "",
  );
  const nodeId = Number(match?.[2]);
  if (match?.[1] === undefined || !Number.isSafeInteger(nodeId))
    throw new CertificateError("the certificate names no node of a Strongroom cluster");
  return { clusterId: match[1], nodeId };
}

/** Parses a certificate in DER or PEM. Throws `CertificateError` if the bytes are not a certificate. */
export function parseCertificate(derOrPem: Uint8Array | string): X509Certificate {
  try {
    return new X509Certificate(derOrPem);
  } catch (cause) {
    throw new CertificateError("the bytes are not an X.509 certificate", { cause });
  }
}

/** Parses a node's public key. Throws `CertificateError` unless it is ECDSA over P-256, the only kind that is used. */
export function parseIdentityKey(spki: Uint8Array): KeyObject {
  let key: KeyObject;
  try {
    key = createPublicKey({ key: Buffer.from(spki), format: "der", type: "spki" });
  } catch (cause) {
    throw new CertificateError("the bytes are not a public key", { cause });
  }
  if (key.asymmetricKeyType !== "ec" || key.asymmetricKeyDetails?.namedCurve !== "prime256v1")
    throw new CertificateError("a node's identity key must be ECDSA over P-256");
  return key;
}

/** SHA-256 of a certificate's DER in lower-case hex. Operators compare it, and join tokens pin it. */
export function caFingerprint(certificateDer: Uint8Array): string {
  return toHex(createHash("sha256").update(certificateDer).digest());
}

export function certificatePem(certificateDer: Uint8Array): string {
  return toPem("CERTIFICATE", certificateDer);
}

/** Two certificates and the key of the first, for a TLS listener. */
export interface ServerCertificates {
  /** The server certificate, followed by its CA. */
  readonly certPem: string;
  /** Secret. */
  readonly keyPem: string;
  readonly caPem: string;
  /** Secret; can sign further server certificates of the same CA. */
  readonly caKeyPem: string;
  /** The CA's fingerprint. */
  readonly fingerprint: string;
}

/** Clients keep the CA, so it lives long. */
const HTTPS_CA_DAYS = 3650;
/** Nodes renew it automatically. Some clients reject server certificates that are valid for more than 825 days. */
export const SERVER_CERTIFICATE_DAYS = 90;

/** The certificate and key of a CA for listeners, as PEM. The key is secret. */
export interface HttpsCa {
  readonly caPem: string;
  readonly caKeyPem: string;
}

/**
 * Creates certificates for the HTTPS and gRPC listeners of one node. `hosts` are DNS names and IP addresses. Creates a
 * new CA unless `ca` is given; `demo` gives all its nodes the same one.
 */
export function makeServerCertificates(options: {
  readonly hosts: readonly string[];
  readonly nowMs: number;
  readonly entropy: Entropy;
  readonly ca?: HttpsCa | undefined;
}): ServerCertificates {
  const ca = options.ca ?? makeHttpsCa(options);
  const { publicKey, privateKey } = newKeyPair();
  return {
    certPem: signServerCertificate({ ...options, ca, publicKeySpki: spkiOf(publicKey) }),
    keyPem: toPem("PRIVATE KEY", pkcs8Of(privateKey)),
    caPem: ca.caPem,
    caKeyPem: ca.caKeyPem,
    fingerprint: caFingerprint(parseCertificate(ca.caPem).raw),
  };
}

/** Certifies a listener's key. Returns the certificate, followed by its CA's. Throws `CertificateError`. */
export function signServerCertificate(options: {
  readonly hosts: readonly string[];
  readonly publicKeySpki: Uint8Array;
  readonly nowMs: number;
  readonly entropy: Entropy;
  readonly ca: HttpsCa;
}): string {
  const { hosts, publicKeySpki, nowMs, entropy, ca } = options;
  assert(hosts.length > 0, "a server certificate names at least one host");
  const caCertificate = parseCertificate(ca.caPem);
  const caKey = createPrivateKey(ca.caKeyPem);
  if (!caCertificate.checkPrivateKey(caKey))
    throw new CertificateError("the CA's certificate and key do not belong together");
  const certificate = signLeaf(caCertificate, caKey, {
    serial: newSerial(entropy),
    commonName: `Strongroom server ${hosts[0]}`.slice(0, 64),
    spki: publicKeySpki,
    validity: {
      notBeforeMs: nowMs - DAY_MS,
      notAfterMs: Math.min(nowMs + SERVER_CERTIFICATE_DAYS * DAY_MS, caCertificate.validToDate.getTime()),
    },
    purposes: ["ServerAuth"],
    names: namesOf(hosts),
  });
  return certificatePem(certificate) + ca.caPem;
}

/** Creates a CA for listeners, valid for ten years from the day before. */
export function makeHttpsCa({ entropy, nowMs }: { readonly entropy: Entropy; readonly nowMs: number }): HttpsCa {
  const startMs = nowMs - DAY_MS;
  const serial = newSerial(entropy);
  const validity = { notBeforeMs: startMs, notAfterMs: startMs + HTTPS_CA_DAYS * DAY_MS };
  // The serial number in the name distinguishes the CAs of several nodes in a trust store.
  const { certificateDer, privateKeyPkcs8 } = newCa(`Strongroom HTTPS CA ${serial.slice(0, 8)}`, serial, validity);
  return { caPem: certificatePem(certificateDer), caKeyPem: toPem("PRIVATE KEY", privateKeyPkcs8) };
}

interface Leaf {
  readonly serial: string;
  readonly commonName: string;
  readonly spki: Uint8Array;
  readonly validity: Validity;
  readonly purposes: readonly string[];
  readonly names: AltNames;
}

const ALGORITHM = algorithmNamed("ECDSAWithSHA256");

/** The name is one UTF8String, and the key identifier the first 160 bits of SHA-256 of the SubjectPublicKeyInfo. */
function newCa(commonName: string, serial: string, validity: Validity): ClusterCa {
  const { publicKey, privateKey: key } = newKeyPair();
  const [subject, spki] = [commonNameSubject(commonName), spkiOf(publicKey)];
  const keyIdentifier = createHash("sha256").update(spki).digest().subarray(0, 20);
  const extensions = [caConstraints(0), keyUsage(KEY_USAGE.certSign | KEY_USAGE.crlSign)];
  const signer = { key, algorithm: ALGORITHM, subject, keyIdentifier };
  const der = writeCertificate(serial, { subject, spki, validity, keyIdentifier, extensions }, signer);
  return { certificateDer: Uint8Array.from(der), privateKeyPkcs8: pkcs8Of(key) };
}

function signLeaf(
  ca: X509Certificate,
  key: KeyObject,
  { serial, commonName, purposes, names, ...rest }: Leaf,
): Uint8Array {
  const subject = commonNameSubject(commonName);
  const extensions = [
    leafConstraints(),
    keyUsage(KEY_USAGE.digitalSignature),
    extendedKeyUsage(purposesOf(purposes, [])),
    altNames(names, subject, exactAddressBytes),
  ];
  const signer = caSignerOf(ca.raw, { key, algorithm: ALGORITHM });
  // The copy leaves the writer's slab, which must not travel to another thread.
  return Uint8Array.from(writeCertificate(serial, { ...rest, subject, extensions }, signer));
}

function namesOf(hosts: readonly string[]): AltNames {
  const dns = hosts.filter((host) => isIP(host) === 0);
  const invalid = dns.find((host) => !/^[A-Za-z0-9*_.-]{1,253}$/.test(host));
  if (invalid !== undefined) throw new CertificateError(`"${invalid}" is neither a host name nor an address`);
  return { ...NO_NAMES, dns, ips: hosts.filter((host) => isIP(host) !== 0).map((host) => host.split("%")[0] ?? "") };
}

function newKeyPair(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "prime256v1" });
}

function spkiOf(publicKey: KeyObject): Uint8Array {
  return Uint8Array.from(publicKey.export({ format: "der", type: "spki" }));
}

function pkcs8Of(privateKey: KeyObject): Uint8Array {
  return Uint8Array.from(privateKey.export({ format: "der", type: "pkcs8" }));
}

function commonNameOf(certificate: X509Certificate): string {
  const name = /^CN=(.*)$/m.exec(certificate.subject)?.[1];
  if (name === undefined) throw new CertificateError("the CA certificate has no common name");
  return name;
}
