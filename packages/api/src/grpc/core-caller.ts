/** Calls the core for the gRPC services. */
import type { Metadata } from "@grpc/grpc-js";
import { type Core, type CoreRequest, type CoreResult, type ResponseHold, randomUuid } from "@strongroom/core";
import type { Clock, Entropy } from "@strongroom/runtime";
import type { ForwardedFor } from "../forwarded-for.ts";
import type { PeerCertificates } from "../peer-certificates.ts";
import { addressOf, namespaceOf, optionalTokenOf, refuseWrapping, tokenOf } from "./call-metadata.ts";

/** A gRPC call, as its handler sees it. */
export interface Call {
  readonly id: string;
  readonly metadata: Metadata;
  remoteAddress: string;
  readonly remotePort: number;
  clientCertificates?: CoreRequest["clientCertificates"];
  /** Absolute, in the clock's monotonic milliseconds. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** gRPC method, which the audit records for a call that the listener refuses. */
  method: string;
  /** True once the core has received the request; from then on the core records it. */
  forwarded: boolean;
  /** The memory of a unary call's response, which counts until it is sent. */
  readonly holds?: ResponseHold[];
}

export interface CoreCallerParts {
  readonly core: Pick<Core, "handle" | "refused">;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

export interface RequestParts extends Pick<CoreRequest, "contentType" | "wrapTtlSeconds" | "answerHeaders" | "holds"> {
  readonly operation: CoreRequest["operation"];
  readonly path: string;
  readonly query?: CoreRequest["query"];
  readonly body?: Uint8Array;
  readonly idempotencyKey?: string;
  readonly engine?: CoreRequest["engine"];
}

/**
 * The core must stop before the client's deadline, so that the client learns the outcome of its write. The margin is
 * this share of the remaining time, and at most so many milliseconds, which is slightly more than the time that the
 * store takes after a deadline to learn a write's outcome.
 */
const MARGIN_SHARE = 0.25;
const MARGIN_MS_MAX = 600;
const NO_QUERY: CoreRequest["query"] = new Map();

export class CoreCaller {
  readonly #parts: CoreCallerParts;
  readonly #maxDurationMs: number;
  readonly #forwardedFor: ForwardedFor | undefined;
  readonly #peers: PeerCertificates;

  constructor(parts: CoreCallerParts, maxDurationMs: number, peers: PeerCertificates, forwardedFor?: ForwardedFor) {
    this.#peers = peers;
    this.#forwardedFor = forwardedFor;
    this.#parts = parts;
    this.#maxDurationMs = maxDurationMs;
  }

  newId(): string {
    return randomUuid(this.#parts.entropy);
  }

  /** Sets address and certificates of the client. Throws `GrpcRefusal` if the client cannot be determined. */
  identifyClient(call: Call): void {
    const { remoteAddress: peer, remotePort, metadata } = call;
    const shown = this.#peers.at(peer, remotePort);
    call.clientCertificates = () =>
      this.#forwardedFor?.certificates(peer, (name) => metadata.get(name).map(String)) ?? shown;
    if (this.#forwardedFor !== undefined) call.remoteAddress = addressOf(metadata, peer, this.#forwardedFor);
  }

  /** Converts gRPC's deadline, which is a wall time or infinity. `timeoutMs` can shorten it. */
  deadlineFrom(deadline: Date | number, timeoutMs: number = Number.POSITIVE_INFINITY): number {
    const { clock } = this.#parts;
    const leftMs = Math.max(0, Math.min(timeoutMs, Number(deadline) - clock.wallMs()));
    const usableMs = leftMs - Math.min(MARGIN_MS_MAX, leftMs * MARGIN_SHARE);
    return clock.monotonicMs() + Math.min(usableMs, this.#maxDurationMs);
  }

  /** Sends a request with the call's token. Throws `GrpcRefusal` and the core's errors. */
  call(call: Call, request: RequestParts): Promise<CoreResult> {
    return this.#call(call, request, tokenOf(call.metadata));
  }

  /** Sends a request with the call's token, if it has one. The core decides whether the path needs a token. */
  callWithOptionalToken(call: Call, request: RequestParts): Promise<CoreResult> {
    return this.#call(call, request, optionalTokenOf(call.metadata));
  }

  /** Sends a request to an endpoint that needs no token, and ignores a token in the metadata. */
  callWithoutToken(call: Call, request: RequestParts): Promise<CoreResult> {
    return this.#call(call, request, undefined);
  }

  /** Records a call that was refused before it reached the core. Returns the error for the client. */
  async refused(call: Call, thrown: unknown): Promise<unknown> {
    if (call.forwarded) return thrown;
    const { id, method: path, remoteAddress, remotePort } = call;
    return this.#parts.core.refused({ id, operation: "", path, namespace: "", remoteAddress, remotePort }, thrown);
  }

  #call(call: Call, request: RequestParts, token: Uint8Array | undefined): Promise<CoreResult> {
    const { operation, path, query = NO_QUERY, body, idempotencyKey, engine, ...rest } = request;
    const namespace = namespaceOf(call.metadata);
    refuseWrapping(call.metadata);
    call.forwarded = true;
    return this.#parts.core.handle({
      id: call.id,
      operation,
      path,
      query,
      remoteAddress: call.remoteAddress,
      remotePort: call.remotePort,
      clientCertificates: call.clientCertificates,
      header: (name) => call.metadata.get(name).map(String),
      namespace,
      deadlineMs: call.deadlineMs,
      signal: call.signal,
      ...rest,
      ...(call.holds && { holds: call.holds }),
      ...(token === undefined ? undefined : { token }),
      ...(body === undefined ? undefined : { body }),
      ...(engine === undefined ? undefined : { engine }),
      ...(idempotencyKey === undefined || idempotencyKey === "" ? undefined : { idempotencyKey }),
    });
  }
}
