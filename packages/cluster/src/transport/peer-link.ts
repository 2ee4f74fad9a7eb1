/**
 * The connection on which this node sends to one peer. It connects, sends a greeting, monitors the connection, and
 * reconnects with pauses that grow from 50 ms to 1 s, until `close`. The peer only answers pings on it, so that a
 * broken link is noticed within seconds instead of after TCP's timeout.
 */

import { connect, type TLSSocket } from "node:tls";
import type { NodeId } from "@strongroom/raft";
import { asError, backoffMs, type Cancel, type Random, type RuntimeParts } from "@strongroom/runtime";
import { type HostPort, parseHostPort } from "./address.ts";
import { FrameError, FrameReader, ownHello } from "./frame.ts";
import type { PeerMessage } from "./message.ts";
import { Outbox, type OutboxLimits } from "./outbox.ts";
import type { PeerLookup } from "./peer-lookup.ts";
import { RoundTrips, stampOf } from "./round-trips.ts";
import { askForSuccessor } from "./succession-query.ts";
import { ALPN, clientTlsOptions, peerNodeId, type TlsIdentity } from "./tls-identity.ts";
import type { Peer } from "./transport.ts";

export interface PeerLinkTiming {
  readonly handshakeTimeoutMs: number;
  readonly pingIntervalMs: number;
  /**
   * The connection is closed after this many unanswered pings. Counted instead of timed, so that a pause of this node
   * alone breaks no connection.
   */
  readonly missedPongs: number;
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
}

export interface PeerLinkContext extends RuntimeParts {
  readonly identity: TlsIdentity;
  readonly lookup: PeerLookup;
  readonly random: Random;
  readonly timing: PeerLinkTiming;
  readonly limits: OutboxLimits;
  readonly onUp: (id: NodeId) => void;
  readonly onDown: (id: NodeId) => void;
  /** The peer rejects this node because the cluster has removed it. */
  readonly onRemoved: () => void;
  /** The node at the peer's address has proven that its cluster has taken the place of this node's. */
  readonly onSucceeded: (successorId: string) => void;
}

export class PeerLink {
  readonly peer: Peer;
  readonly #context: PeerLinkContext;
  readonly #roundTrips = new RoundTrips();
  #socket: TLSSocket | undefined;
  #outbox: Outbox | undefined;
  #failures = 0;
  #cancelTimer: Cancel = () => {};
  #unansweredPings = 0;
  #isUp = false;
  #closed = false;
  /** Set while a node of another cluster is asked whether it is the successor. */
  #query: AbortController | undefined;
  #lastFailure = "";

  constructor(peer: Peer, context: PeerLinkContext) {
    this.peer = peer;
    this.#context = context;
    this.#dial();
  }

  /** The fastest recent round trip of a ping. It is undefined while the link is down, and until it is measured. */
  get roundTripMs(): number | undefined {
    return this.#isUp ? this.#roundTrips.fastestMs : undefined;
  }

  /** False if a message was dropped; all are while there is no connection. */
  send(messages: readonly PeerMessage[]): boolean {
    return this.#outbox?.offer(messages) ?? messages.length === 0;
  }

  /** Closes the connection; it is opened again after a pause. */
  disconnect(reason: string): void {
    this.#socket?.destroy(new FrameError(reason));
  }

  close(): void {
    const wasUp = this.#isUp;
    this.#closed = true;
    this.#isUp = false;
    this.#cancelTimer();
    this.#query?.abort();
    this.#outbox?.close();
    this.#socket?.destroy();
    if (wasUp) this.#context.onDown(this.peer.id);
  }

  #dial(): void {
    const { identity, lookup, timers, timing } = this.#context;
    const endpoint = this.#endpoint();
    if (endpoint === undefined) return;
    const socket = connect({ ...clientTlsOptions(identity, ALPN.peer), ...endpoint, ...lookup.forSocket });
    this.#socket = socket;
    this.#cancelTimer = timers.after(timing.handshakeTimeoutMs, () =>
      socket.destroy(new FrameError("the handshake took too long")),
    );
    socket.setNoDelay(true);
    socket.once("secureConnect", () => this.#opened(socket));
    socket.on("error", (error) => {
      this.#failed(asError(error));
      if (socket.authorizationError) void this.#askStranger(endpoint);
    });
    socket.once("close", () => this.#ended(socket));
  }

  async #askStranger(endpoint: HostPort): Promise<void> {
    if (this.#query !== undefined || this.#closed) return;
    this.#query = new AbortController();
    const successorId = await askForSuccessor(endpoint, this.#context, this.#query.signal);
    this.#query = undefined;
    if (successorId !== undefined && !this.#closed) this.#context.onSucceeded(successorId);
  }

  /** Undefined, with a log line, if the address is invalid: a later `setPeers` may bring a valid one. */
  #endpoint(): HostPort | undefined {
    try {
      return parseHostPort(this.peer.address);
    } catch (error) {
      this.#failed(asError(error));
      return undefined;
    }
  }

  #opened(socket: TLSSocket): void {
    const { identity, clock, timers, timing, limits } = this.#context;
    this.#cancelTimer();
    try {
      const nodeId = peerNodeId(socket, identity);
      if (nodeId !== this.peer.id)
        throw new FrameError(`node ${String(nodeId)} responded at the address of node ${this.peer.id}`);
      if (socket.alpnProtocol !== ALPN.peer) throw new FrameError("the other side does not support the peer protocol");
    } catch (error) {
      socket.destroy(asError(error));
      return;
    }
    const route = { from: identity.nodeId, to: this.peer.id };
    const outbox = new Outbox({ sink: socket, route, wallMs: () => clock.wallMs(), limits });
    this.#outbox = outbox;
    this.#unansweredPings = 0;
    const reader = new FrameReader(({ kind, payload }) => {
      if (kind === "removed") {
        // The reason is known already, so the end of the connection need not be reported.
        outbox.close();
        this.#outbox = undefined;
        this.#context.onRemoved();
        throw new FrameError("the cluster has removed this node");
      }
      if (kind !== "pong") throw new FrameError(`a frame of kind "${kind}" on a connection for sending`);
      this.#unansweredPings = 0;
      this.#roundTrips.returned(payload, clock.monotonicMs());
      // Only an answer shows that the peer accepted the connection: in TLS 1.3 a server that rejects the client closes
      // the connection after the handshake.
      this.#failures = 0;
      this.#lastFailure = "";
      if (!this.#isUp) {
        this.#isUp = true;
        this.#context.onUp(this.peer.id);
      }
    });
    socket.on("data", (chunk: Uint8Array) => {
      try {
        reader.push(chunk);
      } catch (error) {
        socket.destroy(asError(error));
      }
    });
    socket.on("drain", () => outbox.drained());
    const { clusterId } = identity;
    outbox.writeControl("hello", ownHello({ clusterId, ...route }));
    outbox.writeControl("ping", stampOf(clock.monotonicMs()));
    this.#cancelTimer = timers.every(timing.pingIntervalMs, () => this.#ping(socket, outbox));
  }

  #ping(socket: TLSSocket, outbox: Outbox): void {
    if (this.#unansweredPings++ >= this.#context.timing.missedPongs)
      socket.destroy(new FrameError("the peer has stopped responding"));
    else outbox.writeControl("ping", stampOf(this.#context.clock.monotonicMs()));
  }

  /** Logs each new reason once, not each attempt. */
  #failed(error: Error): void {
    if (error.message === this.#lastFailure || this.#closed) return;
    this.#lastFailure = error.message;
    this.#context.logger.warn("no connection to a peer", {
      peer: this.peer.id,
      address: this.peer.address,
      reason: error.message,
    });
  }

  #ended(socket: TLSSocket): void {
    if (this.#socket !== socket) return;
    const { timers, timing } = this.#context;
    this.#cancelTimer();
    const wasUp = this.#isUp;
    if (this.#outbox !== undefined && !wasUp)
      this.#failed(new FrameError("the peer closed the connection at once; was this node removed from the cluster?"));
    this.#isUp = false;
    this.#outbox?.close();
    this.#outbox = undefined;
    this.#socket = undefined;
    if (this.#closed) return;
    const pauseMs = backoffMs(this.#context, {
      failures: this.#failures++,
      minMs: timing.minBackoffMs,
      maxMs: timing.maxBackoffMs,
    });
    this.#cancelTimer = timers.after(pauseMs, () => this.#dial());
    if (wasUp) this.#context.onDown(this.peer.id);
  }
}
