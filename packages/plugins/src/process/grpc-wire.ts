/**
 * Unary gRPC calls on `node:http2`, as both directions send them. One request of a client is several such calls in one
 * thread, and grpc-js would spend most of that request's time.
 */
import type { Http2Session, Http2Stream, IncomingHttpHeaders, SessionOptions } from "node:http2";
import { status } from "@grpc/grpc-js";
import { MIB, orUndefined } from "@strongroom/runtime";

/** The limit of a plugin's answer, and of its call to the host. */
export const MAX_MESSAGE_BYTES: number = 32 * MIB;

export const CONTENT_TYPE = "application/grpc";

/** A flag for compression, and the length in four bytes. */
const PREFIX_BYTES = 5;
const WINDOW_BYTES = 4 * MIB;

/** The default of `maxSessionMemory`, in MB, would refuse calls while one large message is being sent. */
export const SESSION_OPTIONS: SessionOptions = {
  maxSessionMemory: 1024,
  settings: { initialWindowSize: WINDOW_BYTES },
};

/** A call that has ended with another status than OK. */
export class CallFailure extends Error {
  readonly code: status;

  constructor(code: status, details: string) {
    super(details);
    this.code = code;
  }
}

export function widenWindow(session: Http2Session): void {
  if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
}

export function framed(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame.writeUInt8(0, 0);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

/** Collects the one message of a stream. */
export class IncomingMessage {
  readonly #chunks: Buffer[] = [];
  #length = 0;

  /** After `onTooLarge`, the rest of the stream is discarded. */
  constructor(stream: Http2Stream, onTooLarge: (failure: CallFailure) => void) {
    const collect = (chunk: Buffer): void => {
      this.#chunks.push(chunk);
      this.#length += chunk.length;
      if (this.#length <= PREFIX_BYTES + MAX_MESSAGE_BYTES) return;
      stream.off("data", collect);
      this.#chunks.length = 0;
      onTooLarge(new CallFailure(status.RESOURCE_EXHAUSTED, `a message has more than ${MAX_MESSAGE_BYTES} bytes`));
    };
    stream.on("data", collect);
  }

  /** Returns undefined unless the stream has had exactly one message, without compression. */
  whole(): Buffer | undefined {
    const [first] = this.#chunks;
    const frame = first?.length === this.#length ? first : Buffer.concat(this.#chunks);
    const isWhole =
      frame.length >= PREFIX_BYTES && frame[0] === 0 && frame.readUInt32BE(1) === frame.length - PREFIX_BYTES;
    return isWhole ? frame.subarray(PREFIX_BYTES) : undefined;
  }
}

export function statusHeaders({ code, message }: CallFailure): Record<string, string> {
  return { "grpc-status": String(code), "grpc-message": encodeURIComponent(message.toWellFormed()) };
}

/** Returns undefined if the headers have no status. */
export function statusIn(headers: IncomingHttpHeaders): "ok" | CallFailure | undefined {
  const code = headers["grpc-status"];
  if (code === undefined) return undefined;
  if (code === "0") return "ok";
  const text = String(headers["grpc-message"] ?? "");
  return new CallFailure(Number(code) || status.UNKNOWN, orUndefined(() => decodeURIComponent(text)) ?? text);
}
