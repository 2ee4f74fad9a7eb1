/** One node's gRPC listener. grpc-js connects when the first call is made and again whenever the connection was lost. */
import type { EventEmitter } from "node:events";
import { type CallOptions, type ClientOptions, Metadata, status } from "@grpc/grpc-js";
import {
  create,
  type DescMessage,
  type DescMethod,
  GrpcClient,
  type MessageInitShape,
  type MessageShape,
  methodDefinition,
} from "@strongroom/proto";
import { asError, type Timers } from "@strongroom/runtime";
import type { Settings } from "../settings.ts";
import { formatAddress, type TargetAddress } from "./address.ts";
import { channelSecurity, type Trust } from "./credentials.ts";
import type { StreamLimits } from "./failover.ts";
import type { TryError } from "./failure.ts";
import { onAbort } from "./signals.ts";

/** The largest message that a server accepts. A list of names may be longer. */
const MAX_SENT_BYTES = 4 * 1024 * 1024;
const MAX_RECEIVED_BYTES = 64 * 1024 * 1024;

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
  // Pings detect a node whose machine has vanished.
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 3000,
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
  /** Milliseconds since 1970. */
  readonly deadlineWallMs: number;
  readonly signal: AbortSignal | undefined;
}

export class Channel {
  readonly address: string;
  readonly #client: GrpcClient;

  constructor(address: TargetAddress, trust: Trust, identity: Settings["identity"]) {
    this.address = formatAddress(address);
    const { credentials, options } = channelSecurity(trust, address, identity);
    this.#client = new GrpcClient(this.address, credentials, { ...OPTIONS, ...options });
  }

  /** Tries a call once. A failure rejects with a `TryError`. */
  unary<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I>,
    { metadata, deadlineWallMs, signal }: Try,
  ): Promise<MessageShape<O>> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    const options: CallOptions = { deadline: deadlineWallMs };
    return new Promise((resolve, reject) => {
      const call = this.#client.raw.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        create(method.input, request),
        metadata,
        options,
        (error, response) => {
          signal?.removeEventListener("abort", cancel);
          if (error === null && response !== undefined) return resolve(response);
          const failure =
            error ?? Object.assign(new Error("no answer"), { code: status.UNKNOWN, details: "no answer", metadata });
          // Until a call has a stream on a connection, grpc-js names the channel's target as its peer.
          const sent = call.getPeer() !== this.#client.raw.getChannel().getTarget();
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
    { metadata, signal, firstMs, silenceMs, timers }: StreamLimits & { metadata: Metadata; timers: Timers },
  ): AsyncGenerator<MessageShape<O>, never> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    const message = create(method.input, request);
    const call = this.#client.raw.makeServerStreamRequest(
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
    const timeOut = (): void => void call.destroy(streamError(status.DEADLINE_EXCEEDED, "the stream is silent"));
    let cancelTimer = timers.after(firstMs, timeOut);
    try {
      for await (const response of call) {
        // The consumer's time does not count as silence.
        cancelTimer();
        signal.throwIfAborted();
        yield response as MessageShape<O>;
        cancelTimer = timers.after(silenceMs, timeOut);
      }
      throw streamError(status.UNAVAILABLE, "the stream ended");
    } catch (error) {
      throw Object.assign(asError(error), { sent: true }, foreign());
    } finally {
      cancelTimer();
      unlink();
      call.cancel();
    }
  }

  close(): void {
    this.#client.close();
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

function streamError(code: status, details: string): Error {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}
