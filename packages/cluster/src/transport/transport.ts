/**
 * The network as a replica uses it. There are two implementations: `TlsPeerTransport`, the real one, and
 * `MemoryPeerTransport` for tests and simulations. Messages passed to `send` may be lost, delayed or reordered: Raft
 * tolerates that, so no implementation queues excess messages or retries.
 */
import type { Readable, Writable } from "node:stream";
import type { NodeId } from "@strongroom/raft";
import { StrongroomError } from "@strongroom/runtime";
import type { PeerMessage } from "./message.ts";

/** A node of the cluster and its cluster address: `host:port`, with an IPv6 host in brackets. */
export interface Peer {
  readonly id: NodeId;
  readonly address: string;
}

/** A node that is known only by its address and by the cluster CA that it must prove to belong to. */
export interface PinnedAddress {
  readonly address: string;
  /** SHA-256 of the CA certificate's DER, in lower-case hex. */
  readonly caFingerprint: string;
}

/** The caller, as proven by its connection. */
export interface Caller {
  /** The member that the client certificate names; undefined for a node without a certificate. */
  readonly nodeId?: NodeId;
  /** The remote address without the port. */
  readonly remoteAddress: string;
}

export type ControlHandler = (payload: Uint8Array, caller: Caller) => Promise<Uint8Array>;

export interface CallOptions {
  readonly timeoutMs: number;
  /** If true, the call shares a stream with others. Only a member with cluster version 13 serves that. */
  readonly isFrequent?: boolean | undefined;
}

/**
 * The only method that needs no client certificate. Its payload and response are the encoded `JoinRequest` and
 * `JoinResponse` of `strongroom/cluster/v1/control.proto`.
 */
export const JOIN_METHOD = "join";

/** Incoming events. Called one at a time, in the order of arrival on each connection, never from within `send`. */
export interface PeerTransportEvents {
  /**
   * Messages from `from` in sending order, except that urgent ones may overtake appends. `senderWallMs` is the sender's
   * wall clock when it wrote the frame: use it only for comparison.
   */
  onMessages(from: NodeId, senderWallMs: number, messages: readonly PeerMessage[]): void;
  /** The connection on which this node sends to `id` is open, and `id` has answered on it. */
  onPeerUp(id: NodeId): void;
  /** That connection is closed. It is opened again unless `setPeers` has dropped the peer or changed its address. */
  onPeerDown(id: NodeId): void;
  /** A peer rejects this node's connection because the cluster has removed this node. Called at each attempt. */
  onRemoved(): void;
  /**
   * Snapshot bytes from `from`, on a separate connection. The receiver must read the stream to its end or destroy it.
   * The end only means that the sender closed; the snapshot's own trailer shows whether it is complete.
   */
  onSnapshotStream(from: NodeId, stream: Readable): void;
}

export interface PeerTransport {
  /** Sets the receiver of all events. Call it once, before the transport is connected. */
  listen(events: PeerTransportEvents): void;

  /** Replaces the set of peers: opens connections to new ones and closes those to others. Ignores this node itself. */
  setPeers(peers: readonly Peer[]): void;

  /** Replaces the set of removed ids: closes their connections now and rejects them from now on. */
  setRemoved(ids: readonly NodeId[]): void;

  /**
   * Queues `messages` for `to` until the turn ends. False if at least one was dropped because there is no connection or
   * it is full: the caller then reports the peer as unreachable to Raft, which sends again. When the connection is
   * full, the newest heartbeat, vote and response of each type are kept and sent first; appends and proposals are
   * dropped. The transport keeps the messages until they are written, so their bytes must not change. `from` and `to`
   * of Raft messages must be this node and `to`.
   */
  send(to: NodeId, messages: readonly PeerMessage[]): boolean;

  /** Closes all connections from and to `id`, for example after a bad MAC. The one to it is reopened after a pause. */
  disconnect(id: NodeId): void;

  /**
   * Calls a method of another node. Throws `PeerCallError`. A member is called over mutual TLS and must prove its id; a
   * pinned address is called without a client certificate, so only `JOIN_METHOD` is available there.
   */
  call(to: NodeId | PinnedAddress, method: string, payload: Uint8Array, options: CallOptions): Promise<Uint8Array>;

  /** Registers the handler of `method`; a second one replaces the first. */
  serve(method: string, handler: ControlHandler): void;

  /**
   * Opens a separate connection to `to` for a snapshot. Failures (unknown peer, rejected, broken, stalled) are emitted
   * as the stream's `error`. `finish` means that everything was sent and the receiver has closed; its messages show
   * whether it accepted the snapshot.
   */
  openSnapshotStream(to: NodeId): Writable;

  /** Closes all connections and the listener. No further events are reported. Idempotent. */
  close(): Promise<void>;
}

/**
 * A call to another node without a response. `peer_unavailable`: it could not be reached or the deadline passed (the
 * call may have run). `peer_refused`: it answered with an error, whose own code is `remoteCode`.
 */
export class PeerCallError extends StrongroomError {
  readonly code: "peer_unavailable" | "peer_refused";
  readonly remoteCode: string | undefined;

  constructor(
    code: "peer_unavailable" | "peer_refused",
    message: string,
    options: { readonly remoteCode?: string | undefined; readonly cause?: unknown } = {},
  ) {
    super(message, options);
    this.code = code;
    this.remoteCode = options.remoteCode;
  }
}
