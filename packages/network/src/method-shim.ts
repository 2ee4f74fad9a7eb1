/**
 * Makes Node's HTTP parser accept `LIST`, `SCAN` and `RECOVER`. The shim sits between the socket and the
 * parser. Where a request must begin, it replaces the method by one that the parser knows (`CARRIER_METHOD`) and
 * remembers the original. Everywhere else it passes bytes on unchanged, so the parser alone decides where messages end,
 * and a `LIST` at any other place is a syntax error as usual.
 *
 * The shim does not compute where a request must begin. It reads no lengths and no headers, since a second opinion on
 * framing is what makes request smuggling possible. Instead the parser tells: it calls back when a message begins. So
 * there are three conditions: the newest request is complete and no other message has begun; its response has ended; and
 * no request ever arrived before the previous response on this connection. Pipelining clients get a 400 for `LIST`, as
 * from Node itself.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { assert, present } from "@strongroom/runtime";

type Shimmed = "LIST" | "SCAN" | "RECOVER";

/** Method that replaces the shimmed ones for the parser. A client that sends it itself is refused (`admit`). */
const CARRIER_METHOD = "SOURCE";

const CARRIER = Buffer.from(`${CARRIER_METHOD} `, "latin1");
const SHIMMED: readonly { readonly method: Shimmed; readonly bytes: Buffer }[] = [
  { method: "LIST", bytes: Buffer.from("LIST ", "latin1") },
  { method: "SCAN", bytes: Buffer.from("SCAN ", "latin1") },
  { method: "RECOVER", bytes: Buffer.from("RECOVER ", "latin1") },
];
const NOTHING = Buffer.alloc(0);

/** The parser of a connection, with the callbacks that Node's own code uses. No public API tells when a message begins. */
interface Parser {
  [callback: number]: unknown;
  readonly constructor: { readonly kOnMessageBegin?: number };
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly shimmed: boolean;
}

/** The method as the client sent it, or the reason why the request must be refused and the connection closed. */
export type Admission = { readonly method: string } | { readonly refusal: string };

export class MethodShim {
  readonly #socket: Socket;
  readonly #toParser: (chunk: Buffer) => void;
  /** Bytes that arrived where a request must begin, fewer than a shimmed method has; not yet passed on. */
  #held: Buffer = NOTHING;
  #atBoundary = true;
  #overtaken = false;
  #refusing = false;
  #newest: Exchange | undefined;
  #carried: Shimmed | undefined;
  /**
   * Messages that have begun, also those of which no request was emitted yet. 0 in a Node that does not report them: there
   * `LIST` works only as the first request of a connection.
   */
  #begun = 0;
  /** `#begun` when the newest request was emitted. */
  #begunBefore = 0;
  /** The newest request at the last look, if it was answered. */
  #idleAfter: Exchange | undefined;
  #idleLooks = 0;
  readonly #onData = (chunk: Buffer): void => this.#receive(chunk);
  readonly #onEnd: () => void;
  readonly #allowedHalfOpen: boolean;

  /**
   * Inserts a shim before the parser that `http.Server` has just attached to `socket`. Call it in a `connection`
   * listener (TLS: `secureConnection`) that was added after the server was created. `pace` may put off the closing of a
   * connection that its client has ended.
   */
  constructor(socket: Socket, pace = (close: () => void): void => close()) {
    this.#socket = socket;
    const listeners = socket.listeners("data") as ((chunk: Buffer) => void)[];
    const [parserListener] = listeners;
    assert(parserListener !== undefined && listeners.length === 1, "the HTTP parser, and it alone, reads the socket");
    this.#toParser = parserListener;
    socket.removeListener("data", parserListener);
    const { parser } = socket as unknown as { readonly parser: Parser };
    const { kOnMessageBegin } = parser.constructor;
    if (kOnMessageBegin !== undefined) parser[kOnMessageBegin] = () => this.#begun++;
    // A data listener also disables the shortcut by which the parser reads the handle directly.
    socket.on("data", this.#onData);
    const endParser = present(socket.listeners("end").at(-1), "the HTTP parser awaits the end") as () => void;
    this.#onEnd = () =>
      pace(() => {
        if (socket.destroyed) return;
        this.#release();
        endParser();
      });
    // A TLS socket would otherwise close by itself.
    this.#allowedHalfOpen = socket.allowHalfOpen;
    socket.allowHalfOpen = true;
    socket.removeListener("end", endParser).on("end", this.#onEnd);
  }

  /**
   * Stops reading the socket, whose parser has just handed it over for another protocol. Closes the connection if the
   * client sent more than the request: clients wait for the response before they use the new protocol.
   */
  detach(head: Buffer): void {
    this.#refusing = true;
    this.#socket.removeListener("data", this.#onData);
    this.#socket.removeListener("end", this.#onEnd);
    this.#socket.allowHalfOpen = this.#allowedHalfOpen;
    if (head.length > 0) this.#socket.destroy();
  }

  /** Closes the connection if it has served a request and no part of another has arrived. */
  closeBetweenRequests(): void {
    const answered = this.#newest?.response.writableFinished === true;
    if (answered && this.#atBoundary && this.#held.length === 0) this.#socket.destroy();
  }

  /** Call it periodically. Closes the connection if it was idle during the last `looks` calls. */
  closeIfIdle(looks: number): void {
    const answered = this.#newest?.response.writableFinished === true ? this.#newest : undefined;
    this.#idleLooks = answered !== undefined && answered === this.#idleAfter ? this.#idleLooks + 1 : 0;
    this.#idleAfter = answered;
    if (this.#idleLooks >= looks) this.closeBetweenRequests();
  }

  /** Must be called once for each request that the parser emits, in order, before the request is used. */
  admit(request: IncomingMessage, response: ServerResponse): Admission {
    const previous = this.#newest;
    const pipelined = previous !== undefined && !previous.response.writableEnded;
    if (pipelined) this.#overtaken = true;
    const carried = this.#carried;
    this.#carried = undefined;
    this.#newest = { request, response, shimmed: carried !== undefined };
    this.#begunBefore = this.#begun;
    if (pipelined && previous.shimmed)
      return { refusal: "LIST cannot be pipelined: wait for its response before the next request" };
    if (carried === undefined) {
      return request.method === CARRIER_METHOD ? { refusal: "unknown method" } : { method: request.method ?? "" };
    }
    if (request.method !== CARRIER_METHOD || pipelined)
      return { refusal: "LIST cannot be pipelined: wait for the previous response first" };
    return { method: carried };
  }

  /**
   * Stops passing data on, because the last data was not HTTP. Calls `answer` when its response is due: after the
   * current response, or instead of the response to a request that will never be complete.
   */
  refuseFurther(answer: () => void): void {
    if (this.#refusing) return;
    this.#refusing = true;
    const newest = this.#newest;
    if (newest === undefined || newest.response.writableFinished || newest.response.destroyed) answer();
    else if (newest.request.complete) newest.response.once("close", answer);
    else if (newest.response.headersSent || this.#overtaken) this.#socket.destroy();
    else answer();
  }

  #receive(chunk: Buffer): void {
    if (this.#refusing) return;
    if (!this.#atBoundary || this.#overtaken || this.#newest?.response.writableEnded === false) {
      this.#pass(chunk);
      return;
    }
    const bytes = this.#held.length === 0 ? chunk : Buffer.concat([this.#held, chunk]);
    this.#held = NOTHING;
    for (const { method, bytes: name } of SHIMMED) {
      if (bytes[0] !== name[0]) continue;
      const length = Math.min(name.length, bytes.length);
      if (name.compare(bytes, 0, length, 0, length) !== 0) continue;
      if (length < name.length) {
        this.#held = Buffer.from(bytes);
        return;
      }
      this.#carried = method;
      this.#toParser(CARRIER);
      this.#atBoundary = false;
      const rest = bytes.subarray(name.length);
      if (rest.length > 0) this.#pass(rest);
      return;
    }
    this.#pass(bytes);
  }

  #pass(chunk: Buffer): void {
    this.#toParser(chunk);
    const isComplete = this.#newest?.request.complete === true;
    this.#atBoundary = isComplete && this.#begun > 0 && this.#begun === this.#begunBefore;
  }

  /** The client has finished sending, so the held bytes are not a shimmed method. */
  #release(): void {
    if (this.#held.length === 0 || this.#refusing) return;
    const held = this.#held;
    this.#held = NOTHING;
    this.#pass(held);
  }
}
