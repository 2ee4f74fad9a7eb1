/** Plays the sending side of a member whose greeting states no version, so that a test chooses the one that it reports. */

import { once } from "node:events";
import { connect } from "node:tls";
import { ByteWriter } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import type { NodeIdentity } from "../../identity/identity.ts";
import { parseHostPort } from "../address.ts";
import { encodeMessage } from "../codec.ts";
import { encodeFrame, encodeHello, type FrameKind } from "../frame.ts";
import type { NodeStatusMessage, PeerMessage } from "../message.ts";
import { ALPN, clientTlsOptions, tlsIdentity } from "../tls-identity.ts";
import type { Peer } from "../transport.ts";

export interface PlayedMember {
  /** Sends one frame, and resolves when the peer has read it. */
  send(messages: readonly PeerMessage[]): Promise<void>;
  close(): void;
}

/** Connects to `peer` with the certificate of `identity`. The peer closes the connection after eight silent seconds. */
export async function playMember(identity: NodeIdentity, peer: Peer): Promise<PlayedMember> {
  const tls = tlsIdentity(identity);
  const route = { from: tls.nodeId, to: peer.id };
  const socket = connect({ ...clientTlsOptions(tls, ALPN.peer), ...parseHostPort(peer.address) });
  await once(socket, "secureConnect");
  const write = (kind: FrameKind, payload: Uint8Array) => socket.write(encodeFrame(kind, nodeClock.wallMs(), payload));
  write("hello", encodeHello({ clusterId: tls.clusterId, ...route, newestVersion: 1 }));
  return {
    async send(messages) {
      const writer = new ByteWriter();
      for (const message of messages) encodeMessage(writer, message, route);
      write("batch", writer.finish());
      write("ping", new Uint8Array(0));
      await once(socket, "data");
    },
    close: () => socket.destroy(),
  };
}

/** The report of a member that supports cluster versions up to `supportedVersion`. */
export function statusSupporting(supportedVersion: number): NodeStatusMessage {
  const flags = { sealed: false, diskLow: false, watched: false };
  const state = { appliedIndex: 0, digestIndex: 0, digest: new Uint8Array(0) };
  return { type: "node-status", clusterAddress: "", ...flags, ...state, supportedVersion };
}
