/**
 * Limits request messages while they arrive. grpc-js collects a whole message before a handler sees it, so the rules
 * for the bodies of HTTP requests are enforced here, on the call's HTTP/2 stream: a long message needs a valid token,
 * all messages share a limit, and a client may not stop in the middle.
 */
import { constants, type ServerHttp2Stream } from "node:http2";
import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
} from "@grpc/grpc-js";
import { type Core, randomUuid } from "@strongroom/core";
import { BATCH_REQUEST_BYTES, BatchService, methodName } from "@strongroom/proto";
import { asError, type Cancel, type Entropy, orUndefined, type RuntimeParts } from "@strongroom/runtime";
import { type BodyHold, type BodyMemory, bodiesFull } from "../body-memory.ts";
import { clientAddress } from "../client-address.ts";
import type { ForwardedFor } from "../forwarded-for.ts";
import { SMALL_BODY_BYTES } from "../http/limits.ts";
import { addressOf, tokenOf, uncheckedTokenOf } from "./call-metadata.ts";
import { GrpcRefusal } from "./errors.ts";
import { refusalStatus } from "./refusal.ts";

export interface MessageLimitParts extends RuntimeParts {
  readonly core: Pick<Core, "checkToken" | "refused">;
  readonly bodies: BodyMemory;
  readonly entropy: Entropy;
}

/** A client that sends nothing for this time in the middle of a message has disconnected or is blocking memory. */
const STALL_MS = 10_000;
/** Time for the client to read the response and to stop sending. */
const LINGER_MS = 500;
/** A flag and the length of the message (gRPC over HTTP/2, Length-Prefixed-Message). */
const PREFIX_BYTES = 5;
const BATCH_METHOD = methodName(BatchService.method.run);

export function limitMessages(
  parts: MessageLimitParts,
  maxDurationMs: number,
  forwardedFor?: ForwardedFor,
): ServerInterceptor {
  return ({ path, requestStream }, call) =>
    new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata: (metadata, forward) => {
            const method = path.replace(/^\//, "");
            const watch = new MessageWatch(parts, { call, method, metadata, maxDurationMs, forwardedFor });
            watch.start();
            if (requestStream && method !== BATCH_METHOD) watch.limitDuration();
            forward(metadata);
          },
        }),
    });
}

interface WatchedCall {
  readonly call: ServerInterceptingCallInterface;
  /** Has the form `package.Service/Method`. */
  readonly method: string;
  readonly metadata: Metadata;
  readonly maxDurationMs: number;
  readonly forwardedFor: ForwardedFor | undefined;
}

class MessageWatch {
  readonly #parts: MessageLimitParts;
  readonly #watched: WatchedCall;
  readonly #stream: ServerHttp2Stream;
  readonly #hold: BodyHold;
  #received = 0;
  /** Length from the prefix, as far as it has arrived. */
  #messageBytes = 0;
  #checked = false;
  #refused = false;
  #cancelWatch: Cancel | undefined;
  #cancelClose: Cancel | undefined;

  constructor(parts: MessageLimitParts, watched: WatchedCall) {
    this.#parts = parts;
    this.#watched = watched;
    // A private member of grpc-js, which has no public way to see a message before it is complete.
    this.#stream = (watched.call as unknown as { readonly stream: ServerHttp2Stream }).stream;
    this.#hold = parts.bodies.hold(uncheckedTokenOf(watched.metadata));
  }

  start(): void {
    this.#stream.on("data", (chunk: Buffer) =>
      this.#watched.method === BATCH_METHOD ? this.#addOfBatch(chunk) : this.#add(chunk),
    );
    this.#stream.once("close", () => {
      this.#cancelWatch?.();
      this.#cancelClose?.();
      this.#hold.release();
    });
  }

  /** Ends a stream of requests after the longest time of a request, because its bytes count until it ends. */
  limitDuration(): void {
    const cancel = this.#parts.timers.after(this.#watched.maxDurationMs, () => this.#stream.destroy());
    this.#stream.once("close", cancel);
  }

  #add(chunk: Buffer): void {
    if (this.#refused) return;
    if (this.#received < PREFIX_BYTES) this.#readPrefix(chunk);
    this.#received += chunk.length;
    if (!this.#hold.take(chunk.length)) void this.#refuse(bodiesFull());
    else if (this.#received < this.#expected) {
      if (this.#cancelWatch === undefined) this.#watch();
      if (!this.#checked && this.#expected > SMALL_BODY_BYTES) this.#checkToken();
    } else if (this.#received > Math.max(this.#expected, SMALL_BODY_BYTES)) {
      // Only reflection takes several messages, and it needs no token.
      this.#stream.destroy();
    }
  }

  /** Limits each message of a batch alone. Its bytes count here until it is complete, and then for its calls. */
  #addOfBatch(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && !this.#refused; ) {
      const piece = chunk.subarray(
        at,
        at + (this.#received < PREFIX_BYTES ? PREFIX_BYTES : this.#expected) - this.#received,
      );
      at += piece.length;
      if (this.#received < PREFIX_BYTES) this.#readPrefix(piece);
      this.#received += piece.length;
      if (this.#messageBytes > BATCH_REQUEST_BYTES) {
        void this.#refuse(new GrpcRefusal("bad_batch", `a message may have ${BATCH_REQUEST_BYTES} bytes`));
      } else if (this.#received === this.#expected) this.#nextMessage();
      else if (!this.#hold.take(piece.length)) void this.#refuse(bodiesFull());
    }
    if (this.#received > 0 && this.#cancelWatch === undefined) this.#watch();
  }

  #nextMessage(): void {
    this.#hold.release();
    this.#cancelWatch?.();
    this.#cancelWatch = undefined;
    this.#received = 0;
    this.#messageBytes = 0;
  }

  /** Reads the prefix, which may arrive in pieces. */
  #readPrefix(chunk: Buffer): void {
    for (let i = 0; i < chunk.length && this.#received + i < PREFIX_BYTES; i++) {
      if (this.#received + i > 0) this.#messageBytes = this.#messageBytes * 256 + (chunk[i] as number);
    }
  }

  /** Length of the message including the prefix. */
  get #expected(): number {
    return PREFIX_BYTES + this.#messageBytes;
  }

  /** Pauses the client until its token is known to be valid. */
  #checkToken(): void {
    this.#checked = true;
    this.#stream.pause();
    const { core, clock } = this.#parts;
    const deadlineMs = clock.monotonicMs() + this.#watched.maxDurationMs;
    const check = async (): Promise<void> => {
      const remoteAddress = this.#clientAddress();
      const { tenant } = await core.checkToken({ token: tokenOf(this.#watched.metadata), remoteAddress, deadlineMs });
      this.#hold.chargeTo(tenant);
    };
    check().then(
      () => this.#stream.resume(),
      (error: unknown) => void this.#refuse(error),
    );
  }

  /** Throws `GrpcRefusal` if the client cannot be determined. */
  #clientAddress(): string {
    const { call, metadata, forwardedFor } = this.#watched;
    const peer = clientAddress(call.getConnectionInfo().remoteAddress);
    return forwardedFor === undefined ? peer : addressOf(metadata, peer, forwardedFor);
  }

  #watch(): void {
    const before = this.#received;
    this.#cancelWatch = this.#parts.timers.after(STALL_MS, () => {
      if (this.#received >= this.#expected) return;
      if (this.#received > before || this.#stream.isPaused()) this.#watch();
      else this.#stream.close(constants.NGHTTP2_CANCEL);
    });
  }

  /** Records the refusal, sends it, and makes the client stop sending. */
  async #refuse(thrown: unknown): Promise<void> {
    this.#refused = true;
    const { core, entropy, logger, timers } = this.#parts;
    const { remoteAddress: peer, remotePort = 0 } = this.#watched.call.getConnectionInfo();
    const remoteAddress = orUndefined(() => this.#clientAddress()) ?? clientAddress(peer);
    const id = randomUuid(entropy);
    const { method: path } = this.#watched;
    const incoming = { id, operation: "", path, namespace: "", remoteAddress, remotePort } as const;
    const error = asError(await core.refused(incoming, thrown));
    this.#watched.call.sendStatus(refusalStatus(error, id, logger));
    // A reset would overtake the response.
    this.#cancelClose = timers.after(LINGER_MS, () => this.#stream.close(constants.NGHTTP2_NO_ERROR));
  }
}
