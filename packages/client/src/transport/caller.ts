/** Makes gRPC calls, with failover between the nodes. */
import { Metadata } from "@grpc/grpc-js";
import type { DescMessage, MessageInitShape, MessageShape } from "@strongroom/proto";
import type { CallOptions } from "../types.ts";
import type { Channel, StreamMethod, UnaryMethod } from "./channel.ts";
import { type CallerParts, type CallKind, Failover, type FailoverOptions, type StreamLimits } from "./failover.ts";
import { readFailure } from "./failure.ts";

interface CallerOptions extends Omit<FailoverOptions<Channel>, "readFailure"> {
  readonly namespace: string | undefined;
}

interface Sender {
  readonly token?: string | undefined;
  /** The call concerns the node itself, so it has no namespace. */
  readonly nodeLocal?: boolean;
}

export class Caller {
  readonly #failover: Failover<Channel>;
  readonly #namespace: string | undefined;
  readonly #parts: CallerParts;
  #shared: { readonly token: Sender["token"]; readonly metadata: Metadata } | undefined;

  constructor(options: CallerOptions, parts: CallerParts) {
    this.#failover = new Failover({ ...options, readFailure }, parts);
    this.#namespace = options.namespace;
    this.#parts = parts;
  }

  /** Calls a method. Throws a `CallError` if the call fails. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I>,
    kind: CallKind & Sender,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const { signal } = options;
    const batchable = kind.token !== undefined && kind.nodeLocal !== true;
    const metadata = batchable ? this.#sharedMetadata(kind) : this.#metadata(kind);
    return this.#failover.call(
      (channel, timeoutMs) => channel.unary(method, request, { metadata, batchable, timeoutMs, signal }),
      kind,
      options,
    );
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next call goes to another node. */
  stream<I extends DescMessage, O extends DescMessage>(
    method: StreamMethod<I, O>,
    request: MessageInitShape<I>,
    { token, ...limits }: StreamLimits & Sender,
  ): AsyncGenerator<MessageShape<O>, never> {
    const { timers } = this.#parts;
    return this.#failover.stream(
      (channel) => channel.stream(method, request, { ...limits, metadata: this.#metadata({ token }), timers }),
      limits.signal,
    );
  }

  /** Running calls fail. Idempotent. */
  close(): void {
    this.#failover.close();
  }

  /** Returns the same object as long as the token stays the same. */
  #sharedMetadata({ token }: Sender): Metadata {
    if (this.#shared === undefined || this.#shared.token !== token)
      this.#shared = { token, metadata: this.#metadata({ token }) };
    return this.#shared.metadata;
  }

  #metadata({ token, nodeLocal }: Sender): Metadata {
    const metadata = new Metadata();
    if (token !== undefined) metadata.set("x-vault-token", token);
    if (!nodeLocal && this.#namespace !== undefined) metadata.set("x-vault-namespace", this.#namespace);
    return metadata;
  }
}
