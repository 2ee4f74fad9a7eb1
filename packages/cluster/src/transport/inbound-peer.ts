/** The connection on which one peer sends to this node. This node only answers pings on it. */
import type { TLSSocket } from "node:tls";
import type { NodeId } from "@strongroom/raft";
import { asError, type Cancel, type RuntimeParts } from "@strongroom/runtime";
import { PeerCodecError } from "./codec.ts";
import { encodeFrame, FrameError, FrameReader } from "./frame.ts";
import { Inbox } from "./inbox.ts";
import type { PeerMessage } from "./message.ts";
import type { OlderMembers } from "./older-members.ts";
import { STAMP_BYTES } from "./round-trips.ts";
import type { TlsIdentity } from "./tls-identity.ts";

export interface InboundPeerContext extends RuntimeParts {
  readonly identity: TlsIdentity;
  /** A connection is closed after this long without any data, pings included. */
  readonly silenceMs: number;
  readonly olderMembers: OlderMembers;
  readonly onMessages: (from: NodeId, senderWallMs: number, messages: readonly PeerMessage[]) => void;
}

/** Reads `socket`, whose certificate names node `from`, until it ends. */
export function readInboundPeer(socket: TLSSocket, from: NodeId, context: InboundPeerContext): void {
  const { identity, clock, timers, logger, silenceMs, olderMembers, onMessages } = context;
  let silentIntervals = 0;
  const inbox = new Inbox({
    clusterId: identity.clusterId,
    route: { from, to: identity.nodeId },
    admits: (supportedVersion) => olderMembers.admits({ nodeId: from, supportedVersion }, socket),
    // A chunk may contain more frames after a message that made its receiver close the connection.
    deliver: (senderWallMs, messages) => {
      if (!socket.destroyed) onMessages(from, senderWallMs, messages);
    },
    onPing: (payload) => {
      // If a peer does not read the answers, they are dropped instead of filling this node's memory.
      if (socket.writableLength === 0)
        socket.write(encodeFrame("pong", clock.wallMs(), payload.subarray(0, STAMP_BYTES)));
    },
  });
  const reader = new FrameReader((frame) => inbox.take(frame));
  const cancel: Cancel = timers.every(silenceMs / 4, () => {
    if (silentIntervals++ >= 4) socket.destroy(new FrameError("the peer has stopped sending"));
  });
  socket.on("data", (chunk: Uint8Array) => {
    silentIntervals = 0;
    try {
      reader.push(chunk);
    } catch (error) {
      if (!(error instanceof FrameError || error instanceof PeerCodecError)) throw error;
      logger.warn("closed a peer's connection: it violated the protocol", {
        peer: from,
        reason: error.message,
      });
      socket.destroy();
    }
  });
  socket.on("error", (error) =>
    logger.debug("a peer's connection broke", { peer: from, reason: asError(error).message }),
  );
  socket.once("close", () => {
    cancel();
    olderMembers.closed(from, socket);
  });
}
