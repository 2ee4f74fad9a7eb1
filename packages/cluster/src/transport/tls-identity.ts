/**
 * How the nodes of a cluster authenticate each other on port 8201: TLS 1.3, with certificates of the cluster CA on both
 * sides. Only the verified certificate decides what a connection may do. It is read here instead of from grpc-js, whose
 * report (`getAuthContext`) has called unverified certificates verified (CVE-2026-101916).
 */
import { X509Certificate } from "node:crypto";
import type { ConnectionOptions, TLSSocket, TlsOptions } from "node:tls";
import type { NodeId } from "@strongroom/raft";
import { assert, present } from "@strongroom/runtime";
import { CertificateError, certificatePem, parseCertificate, verifyNodeCertificate } from "../identity/certificates.ts";
import type { NodeIdentity } from "../identity/identity.ts";

/** The purposes of a connection, selected by ALPN (RFC 7301). */
export const ALPN = {
  peer: "strongroom-peer/1",
  snapshot: "strongroom-snapshot/1",
  succession: "strongroom-succession/1",
  control: "h2",
} as const;
export type Protocol = (typeof ALPN)[keyof typeof ALPN];

/** Large enough for several frames at once; a full socket then reports it while heartbeats still fit. */
const SOCKET_BUFFER_BYTES = 262_144;

/** This node's credentials, and the authority that it verifies others with. */
export interface TlsIdentity {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly keyPem: string;
  /** The node's certificate, then the CA's, which a joining node compares with its token. */
  readonly chainPem: string;
  readonly caPem: string;
  readonly caCertificate: X509Certificate;
}

/** `identity` must be a member of a cluster. */
export function tlsIdentity(identity: NodeIdentity): TlsIdentity {
  const { membership, privateKey } = identity;
  assert(membership !== undefined, "a node that is no member of a cluster has no certificate");
  const caPem = certificatePem(membership.caCertificateDer);
  return {
    nodeId: membership.nodeId as NodeId,
    clusterId: membership.clusterId,
    keyPem: privateKey.export({ format: "pem", type: "pkcs8" }).toString(),
    chainPem: certificatePem(membership.certificateDer) + caPem,
    caPem,
    caCertificate: parseCertificate(membership.caCertificateDer),
  };
}

/** Also an option of `tls.connect`, although its types lack it. */
interface SocketBuffer {
  readonly highWaterMark: number;
}

/**
 * Returns the TLS options for the listener. Accepts clients without a certificate, since they may join; `peerNodeId`
 * decides their rights.
 */
export function serverTlsOptions(identity: TlsIdentity, handshakeTimeoutMs: number): TlsOptions {
  return {
    key: identity.keyPem,
    cert: identity.chainPem,
    ca: identity.caPem,
    minVersion: "TLSv1.3",
    requestCert: true,
    rejectUnauthorized: false,
    ALPNProtocols: Object.values(ALPN),
    handshakeTimeout: handshakeTimeoutMs,
    highWaterMark: SOCKET_BUFFER_BYTES,
  };
}

/**
 * Returns the TLS options for a connection to another member. OpenSSL verifies the chain, and `peerNodeId` the name.
 */
export function clientTlsOptions(identity: TlsIdentity, protocol: Protocol): ConnectionOptions & SocketBuffer {
  return {
    key: identity.keyPem,
    cert: identity.chainPem,
    ca: identity.caPem,
    minVersion: "TLSv1.3",
    rejectUnauthorized: true,
    // Nodes are identified by their id, not by their host name.
    checkServerIdentity: () => undefined,
    ALPNProtocols: [protocol],
    highWaterMark: SOCKET_BUFFER_BYTES,
  };
}

/**
 * The node at the other end of a connection after its handshake; undefined if it presented no certificate. Throws
 * `CertificateError` if its certificate is not valid in this cluster.
 */
export function peerNodeId(socket: TLSSocket, identity: TlsIdentity): NodeId | undefined {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  if (!socket.authorized)
    throw new CertificateError(`the peer's certificate was not accepted: ${String(socket.authorizationError)}`);
  return nodeIdOf(certificate, identity);
}

/**
 * Returns the node ID in a certificate. Throws `CertificateError` unless `certificate` names a node of this cluster.
 */
export function nodeIdOf(certificate: X509Certificate, { caCertificate, clusterId }: TlsIdentity): NodeId {
  const name = verifyNodeCertificate(certificate, caCertificate);
  if (name.clusterId !== clusterId) throw new CertificateError("the peer's certificate belongs to another cluster");
  return name.nodeId as NodeId;
}

/** The remote address of an open connection; IPv4 is not mapped into IPv6. */
export function remoteAddressOf(socket: { readonly remoteAddress?: string | undefined }): string {
  return (socket.remoteAddress ?? "").replace(/^::ffff:(?=\d+\.)/, "");
}

/** The last certificate of the chain that the other side sent, which should be its CA's. */
export function sentAuthority(socket: TLSSocket): X509Certificate {
  let certificate = present(socket.getPeerX509Certificate(), "a TLS server always shows a certificate");
  for (let depth = 0; depth < 4; depth++) {
    const issuer: X509Certificate | undefined = certificate.issuerCertificate;
    if (issuer === undefined || issuer.raw.equals(certificate.raw)) break;
    certificate = issuer;
  }
  return new X509Certificate(certificate.raw);
}
