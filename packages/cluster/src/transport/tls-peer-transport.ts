/**
 * The peer transport for production: TLS 1.3 on one port, for message streams, snapshots and calls. Each side opens the
 * connection that it sends on, so a stream has one direction and one owner, and a half-open connection is detected by
 * its sender.
 */
import type { Writable } from "node:stream";
import type { NodeId } from "@strongroom/raft";
import { assert, type Random, type RuntimeParts } from "@strongroom/runtime";
import type { NodeIdentity } from "../identity/identity.ts";
import type { HostPort } from "./address.ts";
import { ControlClient, callPinned } from "./control-client.ts";
import { ControlServer } from "./control-server.ts";
import { encodeFrame } from "./frame.ts";
import { readInboundPeer } from "./inbound-peer.ts";
import { type Accepted, ClusterListener, DEFAULT_LISTENER_LIMITS, type ListenerLimits } from "./listener.ts";
import type { PeerMessage } from "./message.ts";
import { OlderMembers, type OlderMembersParts } from "./older-members.ts";
import { DEFAULT_OUTBOX_LIMITS, type OutboxLimits } from "./outbox.ts";
import { PeerLink, type PeerLinkTiming } from "./peer-link.ts";
import { PeerLookup } from "./peer-lookup.ts";
import { acceptSnapshotStream, openSnapshotStream } from "./snapshot-stream.ts";
import { ALPN, remoteAddressOf, type TlsIdentity, tlsIdentity } from "./tls-identity.ts";
import {
  type CallOptions,
  type ControlHandler,
  type Peer,
  PeerCallError,
  type PeerTransport,
  type PeerTransportEvents,
  type PinnedAddress,
} from "./transport.ts";

export interface TlsPeerTransportOptions {
  /** Address to listen on; port 0 selects a free port. */
  readonly listen: HostPort;
  readonly timing?: Partial<PeerLinkTiming>;
  readonly limits?: Partial<ListenerLimits & OutboxLimits>;
}

export interface TlsPeerTransportDependencies extends RuntimeParts, Pick<OlderMembersParts, "onOlderMembers"> {
  readonly random: Random;
  readonly succession?: Succession;
}

/** The notices of a recovery from survivors, in both directions. */
export interface Succession {
  /** Returns the notices that this node gives to any caller, if it has some. Never throws. */
  notices(): Uint8Array | undefined;
  /** A node at the address of a peer has proven that its cluster succeeds this node's. Can be called repeatedly. */
  onSucceeded(successor: { readonly clusterId: string; readonly address: string }): void;
}

const TIMING: PeerLinkTiming = {
  handshakeTimeoutMs: 5000,
  pingIntervalMs: 1000,
  missedPongs: 4,
  minBackoffMs: 50,
  maxBackoffMs: 1000,
};

const SNAPSHOT_STALL_MS = 30_000;

/** Exists once the node is a member: before that it has no certificate. */
interface Running {
  readonly identity: TlsIdentity;
  readonly listener: ClusterListener;
  readonly control: ControlClient;
}

export class TlsPeerTransport implements PeerTransport {
  readonly #listen: HostPort;
  readonly #timing: PeerLinkTiming;
  readonly #limits: ListenerLimits & OutboxLimits;
  readonly #dependencies: TlsPeerTransportDependencies & { readonly lookup: PeerLookup };
  readonly #controlServer: ControlServer;
  readonly #olderMembers: OlderMembers;
  readonly #links = new Map<NodeId, PeerLink>();
  #peers: readonly Peer[] = [];
  #removed: readonly NodeId[] = [];
  #events: PeerTransportEvents | undefined;
  #running: Running | undefined;
  #closed = false;

  constructor(options: TlsPeerTransportOptions, dependencies: TlsPeerTransportDependencies) {
    this.#listen = options.listen;
    this.#timing = { ...TIMING, ...options.timing };
    this.#limits = { ...DEFAULT_LISTENER_LIMITS, ...DEFAULT_OUTBOX_LIMITS, ...options.limits };
    this.#dependencies = { ...dependencies, lookup: new PeerLookup() };
    this.#controlServer = new ControlServer(dependencies.logger);
    this.#olderMembers = new OlderMembers(dependencies);
  }

  listen(events: PeerTransportEvents): void {
    assert(this.#events === undefined, "a transport has one listener");
    this.#events = events;
  }

  /**
   * Opens the port and connects to the peers. `identity` must already be a member: by an init, by a join, or from an
   * earlier run. Before the start nothing is sent, and calls reach pinned addresses only. Rejects if the port cannot be
   * opened.
   */
  async start(identity: NodeIdentity): Promise<void> {
    assert(this.#running === undefined && !this.#closed, "a transport starts once");
    const tls = tlsIdentity(identity);
    const { clock, timers, logger } = this.#dependencies;
    const listener = await ClusterListener.open(this.#listen, {
      identity: tls,
      timers,
      logger,
      limits: this.#limits,
      farewell: () => encodeFrame("removed", clock.wallMs(), new Uint8Array(0)),
      onConnection: (accepted) => this.#accepted(tls, accepted),
    });
    if (this.#closed) {
      await listener.close();
      return;
    }
    const control = new ControlClient(tls, this.#dependencies);
    this.#running = { identity: tls, listener, control };
    listener.setRemoved(this.#removed);
    this.setPeers(this.#peers);
  }

  /** `host:port` of the listener; only after `start`. */
  get address(): string {
    assert(this.#running !== undefined, "a transport that was not started has no address");
    return this.#running.listener.address;
  }

  setPeers(peers: readonly Peer[]): void {
    this.#peers = peers;
    const { identity, control } = this.#running ?? {};
    if (identity === undefined || control === undefined || this.#closed) return;
    const wanted = new Map<NodeId, Peer>();
    for (const peer of peers)
      if (peer.id !== identity.nodeId && !this.#removed.includes(peer.id)) wanted.set(peer.id, peer);
    for (const [id, link] of this.#links)
      if (wanted.get(id)?.address !== link.peer.address) {
        this.#links.delete(id);
        link.close();
        control.forget(id);
      }
    for (const [id, peer] of wanted) if (!this.#links.has(id)) this.#links.set(id, this.#dial(identity, peer));
  }

  setRemoved(ids: readonly NodeId[]): void {
    this.#removed = [...ids];
    this.#running?.listener.setRemoved(ids);
    this.setPeers(this.#peers);
  }

  send(to: NodeId, messages: readonly PeerMessage[]): boolean {
    return this.#linkTo(to)?.send(messages) ?? messages.length === 0;
  }

  /** The fastest recent round trip to a peer. It is undefined without a connection, and until it is measured. */
  roundTripMsTo(id: NodeId): number | undefined {
    return this.#links.get(id)?.roundTripMs;
  }

  disconnect(id: NodeId): void {
    this.#links.get(id)?.disconnect("closed by this node");
    this.#running?.control.forget(id);
    this.#running?.listener.disconnect(id);
  }

  async call(
    to: NodeId | PinnedAddress,
    method: string,
    payload: Uint8Array,
    options: CallOptions,
  ): Promise<Uint8Array> {
    if (typeof to === "object") return callPinned(to, method, payload, options, this.#dependencies);
    const running = this.#running;
    if (running === undefined) throw new PeerCallError("peer_unavailable", "this node is not part of a cluster yet");
    if (to === running.identity.nodeId)
      return this.#controlServer.run(method, payload, { nodeId: to, remoteAddress: "127.0.0.1" });
    this.#olderMembers.refuseCall(to);
    const peer = this.#links.get(to)?.peer;
    if (peer === undefined) throw new PeerCallError("peer_unavailable", `node ${to} is not a peer of this node`);
    return running.control.call(peer, method, payload, options);
  }

  serve(method: string, handler: ControlHandler): void {
    this.#controlServer.serve(method, async (payload, caller) => {
      this.#olderMembers.refuseCall(caller.nodeId);
      return handler(payload, caller);
    });
  }

  openSnapshotStream(to: NodeId): Writable {
    const identity = this.#running?.identity;
    assert(identity !== undefined, "a transport that was not started has no peers");
    const { handshakeTimeoutMs } = this.#timing;
    return openSnapshotStream(this.#linkTo(to)?.peer, {
      ...this.#dependencies,
      identity,
      handshakeTimeoutMs,
      stallMs: SNAPSHOT_STALL_MS,
    });
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    this.#running?.control.close();
    await this.#running?.listener.close();
  }

  /** Undefined for a node that is no peer, or too old. */
  #linkTo(id: NodeId): PeerLink | undefined {
    return this.#olderMembers.has(id) ? undefined : this.#links.get(id);
  }

  #dial(identity: TlsIdentity, peer: Peer): PeerLink {
    return new PeerLink(peer, {
      ...this.#dependencies,
      identity,
      timing: this.#timing,
      limits: this.#limits,
      onUp: (id) => this.#events?.onPeerUp(id),
      onDown: (id) => {
        if (!this.#closed) this.#events?.onPeerDown(id);
      },
      onRemoved: () => this.#events?.onRemoved(),
      onSucceeded: (clusterId) => this.#dependencies.succession?.onSucceeded({ clusterId, address: peer.address }),
    });
  }

  #accepted(identity: TlsIdentity, { socket, nodeId, protocol }: Accepted): void {
    const { timers, succession } = this.#dependencies;
    if (protocol === ALPN.succession) {
      socket.resume();
      socket.end(succession?.notices() ?? new Uint8Array(0));
      return;
    }
    if (nodeId === undefined || protocol === ALPN.control) {
      const remoteAddress = remoteAddressOf(socket);
      this.#controlServer.attach(socket, nodeId === undefined ? { remoteAddress } : { nodeId, remoteAddress });
      return;
    }
    const { handshakeTimeoutMs, pingIntervalMs, missedPongs } = this.#timing;
    if (protocol === ALPN.snapshot) {
      acceptSnapshotStream(socket, nodeId, { identity, timers, handshakeTimeoutMs }, (stream) => {
        if (this.#olderMembers.has(nodeId)) stream.destroy();
        else if (!this.#closed) this.#events?.onSnapshotStream(nodeId, stream);
      });
      return;
    }
    readInboundPeer(socket, nodeId, {
      ...this.#dependencies,
      identity,
      olderMembers: this.#olderMembers,
      // Twice as long as the sender waits, since the sender is the side that reconnects.
      silenceMs: 2 * pingIntervalMs * missedPongs,
      onMessages: (from, senderWallMs, messages) => {
        if (!this.#closed) this.#events?.onMessages(from, senderWallMs, messages);
      },
    });
  }
}
