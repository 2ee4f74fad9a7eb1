/** Calls the handlers of the gRPC services without a socket, for clients on virtual time. */
import type { Metadata } from "@grpc/grpc-js";
import {
  create,
  DatabaseService,
  type DescMethod,
  KvService,
  LeaseService,
  LogicalService,
  TokenService,
  WatchService,
} from "@strongroom/proto";
import { asError, present, silentLogger } from "@strongroom/runtime";
import { type Call, CoreCaller, type CoreCallerParts } from "../grpc/core-caller.ts";
import { databaseHandlers } from "../grpc/database-service.ts";
import { kvHandlers } from "../grpc/kv-service.ts";
import { leaseHandlers } from "../grpc/lease-service.ts";
import { logicalHandlers } from "../grpc/logical-service.ts";
import { refusalStatus } from "../grpc/refusal.ts";
import { tokenHandlers } from "../grpc/token-service.ts";
import { watchHandlers } from "../grpc/watch-service.ts";
import { PeerCertificates } from "../peer-certificates.ts";

type Message = Record<string, unknown>;

interface Sender {
  readonly metadata: Metadata;
  readonly signal: AbortSignal;
}

const DURATION_MS = 10_000;

/** Errors have the form that grpc-js gives a client. */
export class DirectGrpc {
  readonly #core: CoreCaller;
  readonly #services: ReadonlyMap<unknown, object>;

  constructor(parts: CoreCallerParts) {
    const core = new CoreCaller(parts, DURATION_MS, new PeerCertificates());
    this.#core = core;
    this.#services = new Map<unknown, object>([
      [DatabaseService, databaseHandlers(core)],
      [KvService, kvHandlers(core)],
      [LeaseService, leaseHandlers(core)],
      [LogicalService, logicalHandlers(core)],
      [TokenService, tokenHandlers(core)],
      [WatchService, watchHandlers(core)],
    ]);
  }

  async unary(method: DescMethod, request: Message, sender: Sender): Promise<unknown> {
    try {
      return create(method.output, await this.#run<Promise<Message>>(method, request, sender));
    } catch (thrown) {
      throw statusError(thrown);
    }
  }

  async *stream(method: DescMethod, request: Message, sender: Sender): AsyncGenerator<unknown, void> {
    try {
      for await (const each of this.#run<AsyncIterable<Message>>(method, request, sender))
        yield create(method.output, each);
    } catch (thrown) {
      throw statusError(thrown);
    }
  }

  #run<Result>(method: DescMethod, request: Message, sender: Sender): Result {
    const service = this.#services.get(method.parent) as Record<string, (request: unknown, call: Call) => Result>;
    const handler = present(service[method.localName], "each method has a handler");
    return handler(create(method.input, request), {
      ...sender,
      id: this.#core.newId(),
      remoteAddress: "127.0.0.1",
      remotePort: 0,
      method: method.name,
      forwarded: false,
      deadlineMs: this.#core.deadlineFrom(Number.POSITIVE_INFINITY),
    });
  }
}

function statusError(thrown: unknown): Error {
  const refusal = refusalStatus(asError(thrown), "", silentLogger);
  return Object.assign(new Error(refusal.details), refusal);
}
