/**
 * Reads the body of a request and counts it while it arrives, so that a body over the limit is refused before it
 * occupies memory.
 */
import type { IncomingMessage } from "node:http";
import { LogicalError } from "@strongroom/logical";
import { asError, type Cancel, copyBytes, NO_BYTES, plainBytes, type Timers } from "@strongroom/runtime";
import { type BodyHold, bodiesFull } from "../body-memory.ts";
import { ClientGoneError, ListenerRefusalError, UnsupportedEncodingError } from "./errors.ts";
import type { RequestHeaders } from "./headers.ts";
import { SMALL_BODY_BYTES } from "./limits.ts";

export interface BodyReading {
  /** The length from `Content-Length`. */
  readonly length: number | undefined;
  /** Called once, before more than `SMALL_BODY_BYTES` are read. Rejects with the refusal of the request. */
  readonly maxBytes: () => Promise<number>;
  readonly hold: Pick<BodyHold, "take">;
  readonly timers: Timers;
}

/** A client that sends nothing for this time in the middle of a body has disconnected or is blocking memory. */
const STALL_MS = 10_000;

export function hasBody(headers: RequestHeaders): boolean {
  return headers.chunked || (headers.contentLength ?? 0) > 0;
}

/**
 * Checks what can be refused before reading the body. Throws `LogicalError` body_too_large and
 * `UnsupportedEncodingError`.
 */
export function checkBodyHeaders(headers: RequestHeaders, maxBytes: number): void {
  if (headers.contentEncoding !== undefined && headers.contentEncoding.toLowerCase() !== "identity") {
    throw new UnsupportedEncodingError("Content-Encoding is not supported; send the body uncompressed");
  }
  if ((headers.contentLength ?? 0) > maxBytes) throw tooLarge();
}

/**
 * Returns the whole body, in memory that only the caller uses. Throws `LogicalError` body_too_large or overloaded,
 * `ClientGoneError`, a refusal with status 408, and the errors of `maxBytes`.
 */
export async function readBody(request: IncomingMessage, reading: BodyReading): Promise<Uint8Array> {
  // Lets the parser finish its input. Most bodies arrive with their headers, and then need no stream.
  await Promise.resolve();
  if (request.destroyed) throw closedEarly();
  const { complete, readableLength } = request;
  if (!complete || readableLength === 0 || readableLength > SMALL_BODY_BYTES) return streamBody(request, reading);
  if (!reading.hold.take(readableLength)) throw bodiesFull();
  const body = request.read(readableLength) as Buffer;
  // Node joins several chunks in its shared pool.
  return body.length === body.buffer.byteLength ? plainBytes(body) : copyBytes(body);
}

function streamBody(request: IncomingMessage, reading: BodyReading): Promise<Uint8Array> {
  const reader = new BodyReader(request, reading);
  request.on("data", (chunk: Buffer) => reader.add(chunk));
  request.on("end", () => reader.end());
  request.on("close", () => {
    // This event follows every request, so the error is created only if the request is incomplete.
    if (!request.complete) reader.fail(closedEarly());
  });
  request.on("error", (cause) => reader.fail(new ClientGoneError("the request could not be read", { cause })));
  return reader.outcome.promise;
}

class BodyReader {
  readonly outcome = Promise.withResolvers<Uint8Array>();
  readonly #request: IncomingMessage;
  readonly #reading: BodyReading;
  /** Begins with the received part of the body; the rest is free space. */
  #bytes: Uint8Array = NO_BYTES;
  #length = 0;
  /** Buffer behind `#bytes`; undefined while that is the connection's memory. */
  #own: ArrayBuffer | undefined;
  /** Undefined until `maxBytes` was called. */
  #maxBytes: number | undefined;
  /** A chunk waits for `maxBytes`. */
  #asking = false;
  #done = false;
  #cancelWatch: Cancel | undefined;

  constructor(request: IncomingMessage, reading: BodyReading) {
    this.#request = request;
    this.#reading = reading;
  }

  add(chunk: Buffer): void {
    if (this.#done) return;
    const length = this.#length + chunk.length;
    if (length > (this.#maxBytes ?? SMALL_BODY_BYTES)) {
      if (this.#maxBytes === undefined) this.#askForMore(chunk);
      else this.fail(tooLarge());
      return;
    }
    if (!this.#reading.hold.take(chunk.length)) {
      this.fail(bodiesFull());
      return;
    }
    if (this.#length === 0) {
      // Most bodies consist of one chunk, which is not copied.
      this.#bytes = plainBytes(chunk);
      if (length !== this.#reading.length) this.#watch(length);
    } else {
      if (this.#own === undefined || length > this.#bytes.length) this.#grow();
      this.#bytes.set(chunk, this.#length);
    }
    this.#length = length;
  }

  end(): void {
    // A paused stream still ends if the waiting chunk was its last.
    if (this.#done || this.#asking) return;
    this.#finish();
    const whole =
      this.#own?.resizable === true ? new Uint8Array(this.#own.transferToFixedLength(this.#length)) : this.#bytes;
    this.outcome.resolve(whole.subarray(0, this.#length));
  }

  /** Data that still arrives is discarded by the close after the response. */
  fail(error: Error): void {
    if (this.#done) return;
    this.#finish();
    this.#request.pause();
    this.#free();
    this.#bytes = NO_BYTES;
    this.outcome.reject(error);
  }

  /** Grows the buffer to the declared length or, without one, to the maximum that is known to be allowed. */
  #grow(): void {
    const maxBytes = this.#maxBytes ?? SMALL_BODY_BYTES;
    const room = Math.min(this.#reading.length ?? maxBytes, maxBytes);
    const own = room > SMALL_BODY_BYTES ? pages(room) : new ArrayBuffer(room);
    const bytes = new Uint8Array(own);
    bytes.set(this.#bytes.subarray(0, this.#length));
    this.#free();
    this.#own = own;
    this.#bytes = bytes;
  }

  /**
   * Frees the buffer at once: otherwise an idle worker would keep half a large body until its next garbage collection.
   */
  #free(): void {
    this.#own?.transferToFixedLength(0);
  }

  /** Pauses the client until the maximum length is known. */
  #askForMore(chunk: Buffer): void {
    this.#asking = true;
    this.#request.pause();
    this.#reading.maxBytes().then(
      (maxBytes) => {
        this.#maxBytes = maxBytes;
        this.#asking = false;
        this.add(chunk);
        if (this.#request.readableEnded) this.end();
        else if (!this.#done) this.#request.resume();
      },
      (error: unknown) => this.fail(asError(error)),
    );
  }

  #watch(lengthBefore: number): void {
    this.#cancelWatch = this.#reading.timers.after(STALL_MS, () => {
      if (this.#length > lengthBefore || this.#request.isPaused()) this.#watch(this.#length);
      else this.fail(new ListenerRefusalError(408, ["the request took too long to arrive"]));
    });
  }

  #finish(): void {
    this.#done = true;
    this.#cancelWatch?.();
  }
}

/**
 * Allocates memory that the kernel provides page by page on the first write and reclaims when it is freed. A fixed
 * buffer of this size would come from malloc, which keeps much of the memory of unfinished bodies.
 */
function pages(length: number): ArrayBuffer {
  return new ArrayBuffer(length, { maxByteLength: length });
}

function closedEarly(): ClientGoneError {
  return new ClientGoneError("the connection closed before the request was complete");
}

function tooLarge(): LogicalError {
  return new LogicalError("body_too_large", "http: request body too large");
}
