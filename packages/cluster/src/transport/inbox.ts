/**
 * The input from one peer: a greeting that must agree with its certificate, then messages, whole or in parts. Messages are
 * delivered only once the peer has stated a version that is admitted, in its greeting or in a report on itself.
 */
import { ByteReader } from "@strongroom/runtime";
import { decodeMessages, type Route } from "./codec.ts";
import { decodeHello, type Frame, FrameError, MAX_MESSAGE_BYTES } from "./frame.ts";
import type { PeerMessage } from "./message.ts";

export interface InboxContext {
  readonly clusterId: string;
  /** According to the certificates. */
  readonly route: Route;
  /** Decides on the newest cluster version that the peer supports. Called once. */
  readonly admits: (supportedVersion: number) => boolean;
  /** Gets the messages of one frame and the sender's clock. */
  readonly deliver: (senderWallMs: number, messages: readonly PeerMessage[]) => void;
  /** Gets the ping's payload, whose bytes belong to the socket. */
  readonly onPing: (payload: Uint8Array) => void;
}

export class Inbox {
  readonly #context: InboxContext;
  #sender: "ungreeted" | "of-unknown-version" | "admitted" | "refused" = "ungreeted";
  #large: Uint8Array | undefined;
  #filled = 0;

  constructor(context: InboxContext) {
    this.#context = context;
  }

  /** Throws `FrameError` or `PeerCodecError`, after which the connection must be closed. */
  take(frame: Frame): void {
    if (this.#sender === "ungreeted") {
      this.#greet(frame);
      return;
    }
    switch (frame.kind) {
      case "batch":
        // One copy for all its messages, since the frame's own bytes belong to the socket.
        this.#deliver(frame.wallMs, new Uint8Array(frame.payload));
        return;
      case "first-part":
        this.#begin(frame.payload);
        this.#deliverLargeIfWhole(frame.wallMs);
        return;
      case "next-part":
        this.#append(frame.payload);
        this.#deliverLargeIfWhole(frame.wallMs);
        return;
      case "ping":
        this.#context.onPing(frame.payload);
        return;
      case "hello":
      case "pong":
      case "removed":
        throw new FrameError(`a frame of kind "${frame.kind}" out of place`);
    }
  }

  #greet(frame: Frame): void {
    if (frame.kind !== "hello") throw new FrameError("a connection that does not begin with a greeting");
    const { clusterId, from, to, supportedVersion } = decodeHello(frame.payload);
    const { route } = this.#context;
    if (clusterId !== this.#context.clusterId || from !== route.from || to !== route.to)
      throw new FrameError("a greeting that disagrees with the certificates");
    this.#judge(supportedVersion);
  }

  #judge(supportedVersion: number | undefined): void {
    if (supportedVersion === undefined) this.#sender = "of-unknown-version";
    else this.#sender = this.#context.admits(supportedVersion) ? "admitted" : "refused";
  }

  /** A peer reports on itself as soon as its first ping is answered. Its messages before that count as lost. */
  #deliver(senderWallMs: number, bytes: Uint8Array): void {
    const messages = decodeMessages(bytes, this.#context.route);
    if (this.#sender === "of-unknown-version")
      this.#judge(messages.find((message) => message.type === "node-status")?.supportedVersion);
    if (this.#sender === "admitted") this.#context.deliver(senderWallMs, messages);
  }

  #begin(payload: Uint8Array): void {
    if (this.#large !== undefined) throw new FrameError("a large message inside another");
    const reader = new ByteReader(payload);
    const length = payload.length < 4 ? 0 : reader.u32();
    if (length === 0 || length > MAX_MESSAGE_BYTES) throw new FrameError(`a message of ${length} bytes`);
    this.#large = new Uint8Array(length);
    this.#filled = 0;
    this.#append(reader.raw(reader.remaining));
  }

  #append(part: Uint8Array): void {
    if (this.#large === undefined || this.#filled + part.length > this.#large.length || part.length === 0)
      throw new FrameError("a part that belongs to no message");
    this.#large.set(part, this.#filled);
    this.#filled += part.length;
  }

  #deliverLargeIfWhole(senderWallMs: number): void {
    if (this.#large === undefined || this.#filled < this.#large.length) return;
    const bytes = this.#large;
    this.#large = undefined;
    this.#deliver(senderWallMs, bytes);
  }
}
