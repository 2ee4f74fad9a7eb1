/** The connections between the host and one process of a plugin. Each side trusts only the certificate of the other. */
import { join } from "node:path";
import { create, type DescMethod, type MessageShape } from "@bufbuild/protobuf";
import {
  type ClientDuplexStream,
  type ClientReadableStream,
  credentials,
  Metadata,
  Server,
  ServerCredentials,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import { GrpcClient, Health, methodDefinition } from "@strongroom/proto";
import { GRPCBroker, GRPCController, GRPCStdio } from "@strongroom/proto/plugins";
import { MIB } from "@strongroom/runtime";
import type { Handshake } from "./handshake.ts";
import { PEER_NAME } from "./host-identity.ts";
import type { RunningProgram } from "./running-program.ts";

/** The limit of a plugin's answer, and of its call to the host. */
export const MAX_MESSAGE_BYTES: number = 32 * MIB;

const HEALTH_LIMIT_MS = 10_000;
/** Any other status is an answer, such as that of a plugin without the service for health. */
const NO_ANSWER = [status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED, status.INTERNAL];

const COMMON_OPTIONS = { "grpc.max_receive_message_length": MAX_MESSAGE_BYTES, "grpc.enable_channelz": 0 };
const CLIENT_OPTIONS = {
  ...COMMON_OPTIONS,
  "grpc.ssl_target_name_override": PEER_NAME,
  "grpc.default_authority": PEER_NAME,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.use_local_subchannel_pool": 1,
};

export interface CallOptions {
  /** The instance, in a process that serves several. */
  readonly multiplexId?: string | undefined;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export interface CallbackSocket {
  /** The number by which the plugin finds the socket. It forgets the number after five seconds. */
  readonly brokerId: number;
  close(): void;
}

type Offer = MessageShape<typeof GRPCBroker.method.startStream.input>;
type Printed = MessageShape<typeof GRPCStdio.method.streamStdio.output>;

export class PluginChannel {
  readonly #program: RunningProgram;
  readonly #pluginCertificate: Buffer;
  readonly #client: GrpcClient;
  readonly #printed: ClientReadableStream<Printed>;
  readonly #servers = new Set<Server>();
  #broker: ClientDuplexStream<Offer, Offer> | undefined;
  #lastBrokerId = 0;
  #isClosed = false;

  constructor(program: RunningProgram, { socket, certificate }: Handshake) {
    const { key, certificate: own } = program.identity;
    this.#program = program;
    this.#pluginCertificate = Buffer.from(certificate);
    const tls = credentials.createSsl(this.#pluginCertificate, Buffer.from(key), Buffer.from(own));
    this.#client = new GrpcClient(`unix:${socket}`, tls, CLIENT_OPTIONS);
    const method = GRPCStdio.method.streamStdio;
    const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
    this.#printed = this.#client.raw.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      create(method.input),
    );
    program.output.drain(this.#printed, ({ data }: Printed) => data);
  }

  /** Makes one call with an encoded message, and returns the encoded answer. Rejects with grpc-js's `ServiceError`. */
  call(method: DescMethod, request: Buffer, { multiplexId, timeoutMs, signal }: CallOptions): Promise<Buffer> {
    const metadata = new Metadata();
    if (multiplexId !== undefined) metadata.set("multiplex_id", multiplexId);
    return new Promise((resolve, reject) => {
      const cancel = (): void => call.cancel();
      const call = this.#client.raw.makeUnaryRequest<Buffer, Buffer>(
        `/${method.parent.typeName}/${method.name}`,
        (bytes) => bytes,
        (bytes) => bytes,
        request,
        metadata,
        // grpc-js compares the deadline with the system's clock.
        { deadline: Date.now() + timeoutMs },
        (error, answer = Buffer.alloc(0)) => {
          signal?.removeEventListener("abort", cancel);
          if (error === null) resolve(answer);
          else reject(error);
        },
      );
      signal?.addEventListener("abort", cancel);
    });
  }

  /** Whether the process still answers at all. */
  async isAnswering(): Promise<boolean> {
    if (this.#isClosed) return false;
    const options = { deadline: Date.now() + HEALTH_LIMIT_MS };
    return this.#client.unary(Health.method.check, { service: "plugin" }, new Metadata(), options).then(
      () => true,
      (error: ServiceError) => !NO_ANSWER.includes(error.code),
    );
  }

  /** Asks the process to end. Only its exit shows whether it does. */
  askToEnd(timeoutMs: number): void {
    this.call(GRPCController.method.shutdown, Buffer.alloc(0), { timeoutMs }).catch(() => {});
  }

  /** Opens a socket for calls of the plugin, and tells the plugin. Throws an `Error` if that fails. */
  async serve(addServices: (server: Server) => void): Promise<CallbackSocket> {
    const { folder, identity } = this.#program;
    const brokerId = ++this.#lastBrokerId;
    const address = join(folder, `host-${brokerId}.sock`);
    const pair = { private_key: Buffer.from(identity.key), cert_chain: Buffer.from(identity.certificate) };
    const tls = ServerCredentials.createSsl(this.#pluginCertificate, [pair], true);
    const server = new Server(COMMON_OPTIONS);
    const close = (): void => {
      if (this.#servers.delete(server)) server.forceShutdown();
    };
    addServices(server);
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(`unix:${address}`, tls, (error) => (error === null ? resolve() : reject(error)));
    });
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
    for (const server of this.#servers) server.forceShutdown();
    this.#servers.clear();
    this.#broker?.cancel();
    this.#printed.cancel();
    this.#client.close();
  }

  #openBroker(): ClientDuplexStream<Offer, Offer> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(GRPCBroker.method.startStream);
    const stream = this.#client.raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    // The host uses no socket that a plugin offers. A lost stream fails the call that names a new socket.
    stream.on("error", () => {}).resume();
    return stream;
  }
}
