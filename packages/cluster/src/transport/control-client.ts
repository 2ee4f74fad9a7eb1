/**
 * Calls to other nodes over the cluster port. A member is called over mutual TLS and must present a certificate of this
 * cluster for the intended id; its channel is kept for the next call. If only the fingerprint of the cluster's CA is
 * known, as for a joining node, the call is made without a client certificate.
 */
import { X509Certificate } from "node:crypto";
import { connect, createSecureContext, type PeerCertificate, type TLSSocket } from "node:tls";
import {
  type ChannelCredentials,
  type ClientOptions,
  credentials,
  Metadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import {
  ControlService,
  fromBinary,
  GrpcClient,
  JoinRequestSchema,
  JoinResponseSchema,
  toBinary,
} from "@strongroom/proto";
import type { NodeId } from "@strongroom/raft";
import { asError, type Clock, StrongroomError, type Timers } from "@strongroom/runtime";
import { CertificateError, caFingerprint, verifyNodeCertificate } from "../identity/certificates.ts";
import { formatHostPort, parseHostPort } from "./address.ts";
import { CallStream } from "./call-stream.ts";
import { CODE_METADATA, MAX_CONTROL_BYTES } from "./control-server.ts";
import type { PeerLookup } from "./peer-lookup.ts";
import { ALPN, nodeIdOf, sentAuthority, type TlsIdentity } from "./tls-identity.ts";
import { type CallOptions, JOIN_METHOD, type Peer, PeerCallError, type PinnedAddress } from "./transport.ts";

const CHANNEL_OPTIONS: ClientOptions = {
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  // Nodes connect directly: an operator's web proxy is not meant for them.
  "grpc.enable_http_proxy": 0,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.max_receive_message_length": MAX_CONTROL_BYTES,
  "grpc.max_send_message_length": MAX_CONTROL_BYTES,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1000,
  "grpc.keepalive_time_ms": 5000,
  "grpc.keepalive_timeout_ms": 2000,
  "grpc.ssl_target_name_override": "node.strongroom.internal",
};

export interface ControlClientContext {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly lookup: PeerLookup;
}

interface Channel {
  readonly address: string;
  readonly client: GrpcClient;
  stream?: CallStream;
}

/** Manages the channels to members. */
export class ControlClient {
  readonly #identity: TlsIdentity;
  readonly #context: ControlClientContext;
  readonly #channels = new Map<NodeId, Channel>();

  constructor(identity: TlsIdentity, context: ControlClientContext) {
    this.#identity = identity;
    this.#context = context;
  }

  /** Calls a method of a peer. Throws `PeerCallError` if the call fails. */
  async call(peer: Peer, method: string, payload: Uint8Array, options: CallOptions): Promise<Uint8Array> {
    const channel = await this.#channel(peer);
    const { clock, timers } = this.#context;
    const who = `node ${peer.id} at ${peer.address}`;
    try {
      if (options.isFrequent === true) {
        if (channel.stream?.isRetired !== false) channel.stream = new CallStream(channel.client, timers, who);
        return await channel.stream.call(method, payload, options);
      }
      const deadline = clock.wallMs() + options.timeoutMs;
      const response = await channel.client.unary(ControlService.method.call, { method, payload }, new Metadata(), {
        deadline,
      });
      return response.payload;
    } catch (thrown) {
      const error = callError(asError(thrown), who);
      // The next call then resolves the name again and does not wait for the old channel's backoff.
      if (error.code === "peer_unavailable") this.forget(peer.id);
      throw error;
    }
  }

  /** Closes the channel to `id`, if any. */
  forget(id: NodeId): void {
    const channel = this.#channels.get(id);
    channel?.stream?.retire();
    channel?.client.close();
    this.#channels.delete(id);
  }

  close(): void {
    for (const id of this.#channels.keys()) this.forget(id);
  }

  async #channel(peer: Peer): Promise<Channel> {
    const kept = this.#channels.get(peer.id);
    if (kept?.address === peer.address) return kept;
    const target = await resolveTarget(peer.address, this.#context);
    const meanwhile = this.#channels.get(peer.id);
    if (meanwhile?.address === peer.address) return meanwhile;
    this.forget(peer.id);
    const { keyPem, chainPem, caPem } = this.#identity;
    const context = createSecureContext({ key: keyPem, cert: chainPem, ca: caPem, minVersion: "TLSv1.3" });
    const checkServerIdentity = identityCheck((certificate) => {
      const nodeId = nodeIdOf(certificate, this.#identity);
      if (nodeId !== peer.id) throw new CertificateError(`node ${nodeId} responded at the address of node ${peer.id}`);
    });
    const client = new GrpcClient(
      target,
      credentials.createFromSecureContext(context, { checkServerIdentity }),
      CHANNEL_OPTIONS,
    );
    const channel = { address: peer.address, client };
    this.#channels.set(peer.id, channel);
    return channel;
  }
}

/**
 * Calls `method`, which can only be Join, on a node of the cluster with this CA. The payload is sent only after the
 * other side has presented that CA's certificate and proven that it holds a node key certified by it. Throws
 * `PeerCallError`.
 */
export async function callPinned(
  to: PinnedAddress,
  method: string,
  payload: Uint8Array,
  options: CallOptions,
  context: ControlClientContext,
): Promise<Uint8Array> {
  if (method !== JOIN_METHOD)
    throw new PeerCallError("peer_refused", `"${method}" can only be called by a node of the cluster`, {
      remoteCode: "no_certificate",
    });
  const deadlineMs = context.clock.monotonicMs() + options.timeoutMs;
  const target = await resolveTarget(to.address, context);
  const authority = await fetchAuthority(to, options, context);
  const checkServerIdentity = identityCheck((certificate) => void verifyNodeCertificate(certificate, authority));
  const secureContext = createSecureContext({ ca: authority.toString(), minVersion: "TLSv1.3" });
  const channel: ChannelCredentials = credentials.createFromSecureContext(secureContext, { checkServerIdentity });
  const client = new GrpcClient(target, channel, CHANNEL_OPTIONS);
  try {
    const remainingMs = Math.max(1, deadlineMs - context.clock.monotonicMs());
    const request = fromBinary(JoinRequestSchema, payload);
    const deadline = context.clock.wallMs() + remainingMs;
    const response = await client.unary(ControlService.method.join, request, new Metadata(), { deadline });
    return toBinary(JoinResponseSchema, response);
  } catch (thrown) {
    throw callError(asError(thrown), `the node at ${to.address}`);
  } finally {
    client.close();
  }
}

/**
 * The CA certificate that the node at an address presents, if its fingerprint is the expected one. This does not prove
 * yet that the node belongs to that CA: the caller connects again and trusts only this CA.
 */
async function fetchAuthority(
  { address, caFingerprint: expected }: PinnedAddress,
  { timeoutMs }: CallOptions,
  { lookup, timers }: ControlClientContext,
): Promise<X509Certificate> {
  const { host, port } = parseHostPort(address);
  const socket = connect({
    host,
    port,
    ...lookup.forSocket,
    ALPNProtocols: [ALPN.control],
    minVersion: "TLSv1.3",
    rejectUnauthorized: false,
  });
  const cancel = timers.after(timeoutMs, () => socket.destroy(new Error("timed out")));
  try {
    const authority = await shownAuthority(socket);
    if (caFingerprint(authority.raw) !== expected)
      throw new PeerCallError(
        "peer_refused",
        `the node at ${address} belongs to another cluster than the token: the fingerprint of its CA is ${caFingerprint(authority.raw)}`,
        { remoteCode: "wrong_cluster" },
      );
    return authority;
  } catch (cause) {
    if (cause instanceof StrongroomError) throw cause;
    throw new PeerCallError("peer_unavailable", `the node at ${address} cannot be reached: ${asError(cause).message}`, {
      cause,
    });
  } finally {
    cancel();
    socket.destroy();
  }
}

function shownAuthority(socket: TLSSocket): Promise<X509Certificate> {
  return new Promise((resolve, reject) => {
    socket.once("secureConnect", () => resolve(sentAuthority(socket)));
    socket.on("error", reject);
    socket.once("close", () => reject(new Error("the connection was closed")));
  });
}

/** For `checkServerIdentity`, which returns errors; OpenSSL has already verified the chain. */
function identityCheck(check: (certificate: X509Certificate) => void) {
  return (_host: string, certificate: PeerCertificate): Error | undefined => {
    try {
      check(new X509Certificate(certificate.raw));
      return undefined;
    } catch (error) {
      return asError(error);
    }
  };
}

/** A grpc-js target that contains an address, so that grpc-js resolves no name. */
async function resolveTarget(
  address: string,
  { lookup, timers }: Pick<ControlClientContext, "lookup" | "timers">,
): Promise<string> {
  try {
    const target = parseHostPort(address);
    const { address: host, family } = await lookup.reachable(target, timers);
    return `${family === 6 ? "ipv6" : "ipv4"}:${formatHostPort({ host, port: target.port })}`;
  } catch (cause) {
    throw new PeerCallError("peer_unavailable", `there is no node at ${address}: ${asError(cause).message}`, {
      cause,
    });
  }
}

function callError(error: Error, who: string): PeerCallError {
  if (error instanceof PeerCallError) return error;
  if (!isServiceError(error))
    return new PeerCallError("peer_refused", `the call to ${who} failed: ${error.message}`, { cause: error });
  const remoteCode = error.metadata.get(CODE_METADATA)[0];
  if (typeof remoteCode === "string")
    return new PeerCallError("peer_refused", error.details, { remoteCode, cause: error });
  if (error.code === status.DEADLINE_EXCEEDED)
    return new PeerCallError("peer_unavailable", `${who} did not respond in time`, { cause: error });
  if (error.code === status.UNAVAILABLE || error.code === status.CANCELLED)
    return new PeerCallError("peer_unavailable", `${who} cannot be reached: ${error.details}`, { cause: error });
  return new PeerCallError("peer_refused", `${who} failed: ${error.details}`, { cause: error });
}

function isServiceError(error: Error): error is ServiceError {
  return "code" in error && "details" in error && "metadata" in error;
}
