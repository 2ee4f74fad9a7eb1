/** One node's gRPC listener. grpc-js connects when the first call is made and again whenever the connection was lost. */
import type { EventEmitter } from "node:events";
import { type CallOptions, type ClientOptions, connectivityState, type Metadata, status } from "@grpc/grpc-js";
import { knock } from "@strongroom/network/knock";
import type { KeyPair } from "@strongroom/network/tls";
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  GrpcClient,
  type MessageInitShape,
  type MessageShape,
  methodDefinition,
  methodName,
  toBinary,
} from "@strongroom/proto";
import { asError, type Cancel, type Clock, type Timers } from "@strongroom/runtime";
import type { Settings } from "../settings.ts";
import { formatAddress, type TargetAddress } from "./address.ts";
import { Batcher } from "./batcher.ts";
import { type ChannelSecurity, channelSecurity, type Trust, unreferenced } from "./credentials.ts";
import type { StreamLimits } from "./failover.ts";
import type { TryError } from "./failure.ts";
import { whileAlive } from "./patience.ts";
import { onAbort, TIMER_MS_MAX } from "./signals.ts";
import { tryError } from "./try-error.ts";

/** The largest message that a server accepts. A list of names may be longer. */
const MAX_SENT_BYTES = 4 * 1024 * 1024;
const MAX_RECEIVED_BYTES = 64 * 1024 * 1024;
/** A longer request is a call of its own, so that it delays no others. */
const BATCHED_BYTES_MAX = 16 * 1024;
/** The time without a call after which an unreachable node is no longer dialled. */
const UNUSED_MS = 2000;
/** The time between two looks at the files of the CAs and of the client certificate. */
const FILES_MS = 1000;

const OPTIONS: ClientOptions = {
  // `Caller` retries on other nodes with one idempotency key.
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.enable_channelz": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.max_send_message_length": MAX_SENT_BYTES,
  "grpc.max_receive_message_length": MAX_RECEIVED_BYTES,
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 1000,
  // Looks up a name again soon if it could not be resolved or has moved to another address.
  "grpc.dns_min_time_between_resolutions_ms": 1000,
  // Pings detect a node whose machine has vanished. One that only pauses must keep the connection, and its running calls.
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 6000,
};

export type UnaryMethod<I extends DescMessage, O extends DescMessage> = DescMethod & {
  readonly methodKind: "unary";
  readonly input: I;
  readonly output: O;
};

export type StreamMethod<I extends DescMessage, O extends DescMessage> = DescMethod & {
  readonly methodKind: "server_streaming";
  readonly input: I;
  readonly output: O;
};

export interface Try {
  readonly metadata: Metadata;
  /** True if the call may share a stream with others that have the same `metadata` object. */
  readonly batchable: boolean;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

export interface ChannelParts {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Timers that do not keep the process running. */
  readonly backgroundTimers: Pick<Timers, "after">;
}

interface StreamTry extends StreamLimits {
  readonly metadata: Metadata;
  readonly timers: Pick<Timers, "after">;
  /** Asks for a sign of life while the first message is awaited. */
  readonly isAlive: (signal: AbortSignal) => Promise<boolean>;
}

interface Connection {
  readonly client: GrpcClient;
  readonly batcher: Batcher;
}

/** The part of a channel that calls use. */
export type CallChannel = Pick<Channel, keyof Channel>;

export class Channel {
  readonly address: string;
  readonly #target: TargetAddress;
  readonly #securityFor: (keyPair: KeyPair | undefined) => ChannelSecurity;
  readonly #identity: Settings["identity"];
  readonly #currentCa: () => string | undefined;
  readonly #parts: ChannelParts;
  #connection: Connection | undefined;
  #security: ChannelSecurity;
  #keyPair: KeyPair | undefined;
  #ca: string | undefined;
  #filesDueMs = Number.NEGATIVE_INFINITY;
  #cancelDrop: Cancel | undefined;
  #unaryCalls = 0;
  #closed = false;

  constructor(
    address: TargetAddress,
    trust: Trust,
    { identity, serverName }: Pick<Settings, "identity" | "serverName">,
    parts: ChannelParts,
  ) {
    this.address = formatAddress(address);
    this.#target = address;
    this.#securityFor = (keyPair) => channelSecurity(trust, serverName ?? address.host, keyPair);
    this.#identity = identity;
    this.#keyPair = identity?.();
    this.#currentCa = trust.kind === "ca" ? trust.pem : () => undefined;
    this.#ca = this.#currentCa();
    // Loading the system's authorities must not use up the time of the first call.
    this.#security = this.#securityFor(this.#keyPair);
    this.#parts = parts;
  }

  /** Tries a call once. A failure rejects with a `TryError`. */
  async unary<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I>,
    attempt: Try,
  ): Promise<MessageShape<O>> {
    const { metadata, batchable, timeoutMs, signal } = attempt;
    const message = create<I>(method.input, request);
    const deadline = this.#parts.clock.wallMs() + timeoutMs;
    const { batcher } = this.#connect();
    const bytes =
      batchable && batcher.takes(metadata, this.#unaryCalls) ? toBinary<I>(method.input, message) : undefined;
    if (bytes !== undefined && bytes.length <= BATCHED_BYTES_MAX) {
      const response = await batcher.call(methodName(method), bytes, Math.min(timeoutMs, TIMER_MS_MAX), signal);
      if (response !== undefined) return fromBinary<O>(method.output, response);
      signal?.throwIfAborted();
    }
    this.#unaryCalls++;
    try {
      return await this.#alone(method, message, attempt, { deadline });
    } finally {
      this.#unaryCalls--;
    }
  }

  #alone<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    message: MessageShape<I>,
    { metadata, signal }: Try,
    options: CallOptions,
  ): Promise<MessageShape<O>> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    const { client } = this.#connect();
    return new Promise((resolve, reject) => {
      const call = client.raw.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        message,
        metadata,
        options,
        (error, response) => {
          signal?.removeEventListener("abort", cancel);
          if (error === null && response !== undefined) return resolve(response);
          const failure =
            error ?? Object.assign(new Error("no answer"), { code: status.UNKNOWN, details: "no answer", metadata });
          // Until a call has a stream on a connection, grpc-js names the channel's target as its peer.
          const sent = call.getPeer() !== client.raw.getChannel().getTarget();
          if (!sent) this.#dropIfUnused();
          reject(Object.assign(failure, { sent }, foreign()) satisfies TryError);
        },
      );
      const foreign = this.#watchContentType(call);
      const cancel = (): void => call.cancel();
      signal?.addEventListener("abort", cancel, { once: true });
    });
  }

  /** Reads a stream that has no regular end. Throws a `TryError` when it ends or falls silent. */
  async *stream<I extends DescMessage, O extends DescMessage>(
    method: StreamMethod<I, O>,
    request: MessageInitShape<I>,
    limits: StreamTry,
  ): AsyncGenerator<MessageShape<O>, never> {
    const { metadata, signal, firstMs, longestMs, silenceMs, timers, isAlive } = limits;
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    const message = create(method.input, request);
    const { client } = this.#connect();
    const own = limits.inBackground ? this.#dial(unreferenced(this.#securityFor(this.#keyPair))) : undefined;
    const call = (own ?? client).raw.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      message,
      metadata,
    );
    // Cancelling emits an error after the loop has stopped listening.
    call.on("error", () => undefined);
    const foreign = this.#watchContentType(call);
    const unlink = onAbort(signal, () => call.cancel());
    const timeOut = (): void => void call.destroy(tryError(status.DEADLINE_EXCEEDED, "the stream is silent", true));
    let cancelTimer = whileAlive(timers, { limitMs: firstMs, longestMs, isAlive }, timeOut);
    try {
      for await (const response of call) {
        // The consumer's time does not count as silence.
        cancelTimer();
        signal.throwIfAborted();
        yield response as MessageShape<O>;
        cancelTimer = timers.after(silenceMs, timeOut);
      }
      throw tryError(status.UNAVAILABLE, "the stream ended", true);
    } catch (error) {
      this.#dropIfUnused();
      throw Object.assign(asError(error), { sent: true }, foreign());
    } finally {
      cancelTimer();
      unlink();
      call.cancel();
      own?.close();
    }
  }

  knock(signal: AbortSignal): Promise<boolean> {
    return knock(this.#target, signal);
  }

  close(): void {
    this.#closed = true;
    this.#disconnect();
  }

  #connect(): Connection {
    if (this.#closed) throw tryError(status.UNAVAILABLE, "this client is closed", false);
    this.#cancelDrop?.();
    this.#cancelDrop = undefined;
    this.#followFiles();
    if (this.#connection === undefined) {
      const client = this.#dial(this.#security);
      this.#connection = { client, batcher: new Batcher({ ...this.#parts, client }) };
    }
    return this.#connection;
  }

  #dial({ credentials, options }: ChannelSecurity): GrpcClient {
    return new GrpcClient(this.address, credentials, { ...OPTIONS, ...options });
  }

  /** A connection keeps the certificates that it was made with, so new ones need another. Running calls end on the old one. */
  #followFiles(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs < this.#filesDueMs) return;
    this.#filesDueMs = nowMs + FILES_MS;
    const [keyPair, ca] = [this.#identity?.(), this.#currentCa()];
    if (keyPair === this.#keyPair && ca === this.#ca) return;
    [this.#keyPair, this.#ca] = [keyPair, ca];
    this.#security = this.#securityFor(keyPair);
    this.#disconnect();
  }

  /** grpc-js would dial an unreachable node every second for half an hour, although the calls have moved to another. */
  #dropIfUnused(): void {
    this.#cancelDrop ??= this.#parts.backgroundTimers.after(UNUSED_MS, () => {
      this.#cancelDrop = undefined;
      const state = this.#connection?.client.raw.getChannel().getConnectivityState(false);
      if (state === connectivityState.TRANSIENT_FAILURE) this.#disconnect();
    });
  }

  #disconnect(): void {
    this.#connection?.batcher.close();
    this.#connection?.client.close();
    this.#connection = undefined;
  }

  /** Returns a function that explains a failure if the response was not gRPC. grpc-js would blame a web page's length. */
  #watchContentType(call: EventEmitter): () => { readonly details?: string } {
    let type: string | undefined;
    call.once("metadata", (headers: Metadata) => {
      type = headers.get("content-type")[0]?.toString();
    });
    return () =>
      type === undefined || type.startsWith("application/grpc")
        ? {}
        : { details: `${this.address} responded with the content type ${type}, not with gRPC` };
  }
}
