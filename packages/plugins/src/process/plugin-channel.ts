/** The connections between the host and one process of a plugin. Each side trusts only the certificate of the other. */
import { join } from "node:path";
import { connect, type SecureContextOptions } from "node:tls";
import { create, type DescMethod, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { type ClientDuplexStream, type ClientReadableStream, credentials, status } from "@grpc/grpc-js";
import { GrpcClient, Health, methodDefinition, methodName } from "@strongroom/proto";
import { GRPCBroker, GRPCController, GRPCStdio } from "@strongroom/proto/plugins";
import { NO_BYTES, type Timers } from "@strongroom/runtime";
import { CallbackServer, type Route } from "./callback-server.ts";
import type { CallFailure } from "./grpc-wire.ts";
import type { Handshake } from "./handshake.ts";
import { PEER_NAME } from "./host-identity.ts";
import type { RunningProgram } from "./running-program.ts";
import { type CallOptions, UnaryClient } from "./unary-client.ts";

const HEALTH_LIMIT_MS = 10_000;
/** Any other status is an answer, such as that of a plugin without the service for health. */
const NO_ANSWER = [status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED, status.INTERNAL];

const STREAM_OPTIONS = {
  "grpc.enable_channelz": 0,
  "grpc.ssl_target_name_override": PEER_NAME,
  "grpc.default_authority": PEER_NAME,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.use_local_subchannel_pool": 1,
};

export interface CallbackSocket {
  /** The number by which the plugin finds the socket. It forgets the number after five seconds. */
  readonly brokerId: number;
  close(): void;
}

type Offer = MessageShape<typeof GRPCBroker.method.startStream.input>;
type Printed = MessageShape<typeof GRPCStdio.method.streamStdio.output>;

export class PluginChannel {
  readonly #program: RunningProgram;
  readonly #tls: SecureContextOptions;
  readonly #calls: UnaryClient;
  /** The two streams have their own connection, so a flood of output delays no call. */
  readonly #streams: GrpcClient;
  readonly #printed: ClientReadableStream<Printed>;
  readonly #servers = new Set<CallbackServer>();
  #broker: ClientDuplexStream<Offer, Offer> | undefined;
  #lastBrokerId = 0;
  #isClosed = false;

  constructor(program: RunningProgram, { socket, certificate }: Handshake, timers: Timers) {
    const { key, certificate: own } = program.identity;
    this.#program = program;
    this.#tls = { ca: certificate, key, cert: own };
    const target = {
      ...this.#tls,
      path: socket,
      servername: PEER_NAME,
      ALPNProtocols: ["h2"],
      rejectUnauthorized: true,
    };
    this.#calls = new UnaryClient(() => connect(target), timers);
    const tls = credentials.createSsl(Buffer.from(certificate), Buffer.from(key), Buffer.from(own));
    this.#streams = new GrpcClient(`unix:${socket}`, tls, STREAM_OPTIONS);
    const method = GRPCStdio.method.streamStdio;
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    this.#printed = this.#streams.raw.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      create(method.input),
    );
    program.output.drain(this.#printed, ({ data }: Printed) => data);
  }

  /** Makes one call with an encoded message, and returns the encoded answer. Rejects with `CallFailure`. */
  call(method: DescMethod, request: Uint8Array, options: CallOptions): Promise<Buffer> {
    return this.#calls.call(`/${methodName(method)}`, request, options);
  }

  /** Whether the process still answers at all. */
  isAnswering(): Promise<boolean> {
    const { check } = Health.method;
    const request = toBinary(check.input, create(check.input, { service: "plugin" }));
    return this.call(check, request, { timeoutMs: HEALTH_LIMIT_MS }).then(
      () => true,
      (error: CallFailure) => !NO_ANSWER.includes(error.code),
    );
  }

  /** Asks the process to end. Only its exit shows whether it does. */
  askToEnd(timeoutMs: number): void {
    this.call(GRPCController.method.shutdown, NO_BYTES, { timeoutMs }).catch(() => {});
  }

  /** Opens a socket for calls of the plugin, and tells the plugin. Throws an `Error` if that fails. */
  async serve(routes: readonly Route[]): Promise<CallbackSocket> {
    const brokerId = ++this.#lastBrokerId;
    const address = join(this.#program.folder, `host-${brokerId}.sock`);
    const server = new CallbackServer(this.#tls, routes);
    const close = (): void => {
      if (this.#servers.delete(server)) server.close();
    };
    await server.listen(address);
    this.#servers.add(server);
    if (this.#isClosed) {
      close();
      throw new Error("its process has ended");
    }
    this.#broker ??= this.#openBroker();
    this.#broker.write(create(GRPCBroker.method.startStream.input, { serviceId: brokerId, network: "unix", address }));
    return { brokerId, close };
  }

  close(): void {
    this.#isClosed = true;
    for (const server of this.#servers) server.close();
    this.#servers.clear();
    this.#broker?.cancel();
    this.#printed.cancel();
    this.#calls.close();
    this.#streams.close();
  }

  #openBroker(): ClientDuplexStream<Offer, Offer> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(GRPCBroker.method.startStream);
    const stream = this.#streams.raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    // The host uses no socket that a plugin offers. A lost stream fails the call that names a new socket.
    stream.on("error", () => {}).resume();
    return stream;
  }
}
