/** Makes gRPC calls, with failover between the nodes. */
import { Metadata } from "@grpc/grpc-js";
import {
  type DescMessage,
  type DescMethod,
  LogicalService,
  type MessageInitShape,
  type MessageShape,
  methodName,
  Operation,
} from "@strongroom/proto";
import { fromUtf8, isLoopback } from "@strongroom/runtime";
import { METHODS } from "../gen/declared.ts";
import type { CallOptions, JsonObject } from "../types.ts";
import { formatAddress, parseAddress, type TargetAddress } from "./address.ts";
import type { CallChannel as Channel, ChannelParts, StreamMethod, Try, UnaryMethod } from "./channel.ts";
import { consumerHeader, type ProcessName } from "./consumer-header.ts";
import { type DiscoveryParts, discover } from "./discovery.ts";
import { type CallerParts, type CallKind, Failover, type FailoverOptions, type StreamLimits } from "./failover.ts";
import { readFailure } from "./failure.ts";
import { type MemberAccess, Members, PROBE_MS, serves } from "./members.ts";
import { NODE_PATH } from "./node-paths.ts";
import { LONGEST_WAIT_MS } from "./patience.ts";
import { QUICK_ROUTE, type RouteTime, routeTimeOf } from "./route-time.ts";
import { about, filled, type Subject } from "./subject.ts";

interface CallerOptions extends Pick<FailoverOptions<Channel>, "deadlineMs" | "retry"> {
  readonly addresses: readonly TargetAddress[];
  readonly open: (address: TargetAddress) => Channel;
  /** Channels have no TLS. */
  readonly isPlain: boolean;
  readonly namespace: string | undefined;
}

interface Sender {
  readonly token?: string | undefined;
  /** The call concerns the node itself, so it has no namespace. */
  readonly nodeLocal?: boolean;
}

interface Executed {
  readonly operation: Operation;
  readonly path: string;
}

export class Caller {
  readonly #members: Members<Channel>;
  readonly #failover: Failover<Channel>;
  readonly #namespace: string | undefined;
  readonly #parts: CallerParts & ChannelParts;
  #consumerHeader: Readonly<Record<string, string>> = {};
  #shared: { readonly token: Sender["token"]; readonly metadata: Metadata } | undefined;

  constructor(options: CallerOptions, parts: CallerParts & ChannelParts) {
    const { addresses, open, deadlineMs, retry } = options;
    this.#members = new Members(addresses.map(open), { access: this.#access(options) }, parts);
    this.#failover = new Failover({ members: this.#members, deadlineMs, retry, readFailure }, parts);
    this.#namespace = options.namespace;
    this.#parts = parts;
  }

  /** The addresses that calls use, of which the first is preferred. */
  get addresses(): string[] {
    return this.#members.usable.map(({ channel }) => channel.address);
  }

  /** Names the consumer in all later calls. */
  callAs(consumer: ProcessName): void {
    this.#consumerHeader = consumerHeader(consumer);
    this.#shared = undefined;
  }

  /** Begins to learn the members. Resolves after the first attempt. */
  discover(parts: Pick<DiscoveryParts, "token" | "closed" | "report">): Promise<void> {
    return discover(this.#members, { ...this.#parts, ...parts });
  }

  /** Calls a method. Throws a `CallError` if the call fails. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: UnaryMethod<I, O>,
    request: MessageInitShape<I>,
    kind: CallKind & Sender,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const executed = (method as unknown) === LogicalService.method.execute ? (request as Executed) : undefined;
    const route = executed === undefined ? (METHODS.get(methodName(method)) ?? QUICK_ROUTE) : executedTime(executed);
    // A slow call would keep a shared stream open.
    const batchable = kind.token !== undefined && kind.nodeLocal !== true && route.ms === 0;
    const metadata = batchable ? this.#sharedMetadata(kind) : this.#metadata(kind);
    const staysWithGiven = kind.nodeLocal === true || (executed !== undefined && NODE_PATH.test(executed.path));
    try {
      return await this.#failover.call(
        (channel, timeoutMs, signal) => channel.unary(method, request, { metadata, batchable, timeoutMs, signal }),
        staysWithGiven || route.ms > 0 ? { ...kind, staysWithGiven, route } : kind,
        options,
      );
    } catch (error) {
      throw about(subjectOf(method, request), error);
    }
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next call goes to another node. */
  stream<I extends DescMessage, O extends DescMessage>(
    method: StreamMethod<I, O>,
    request: MessageInitShape<I>,
    { token, ...limits }: StreamLimits & Sender,
  ): AsyncGenerator<MessageShape<O>, void> {
    const timers = limits.inBackground ? this.#parts.backgroundTimers : this.#parts.timers;
    const open = (channel: Channel): AsyncGenerator<MessageShape<O>, never> => {
      // A stream in the background has a connection of its own, about which the shared one proves nothing.
      const isAlive = async (signal: AbortSignal): Promise<boolean> =>
        (await channel.knock(signal)) || (!limits.inBackground && serves(await this.#awaitHealth(channel, signal)));
      return channel.stream(method, request, { ...limits, metadata: this.#metadata({ token }), timers, isAlive });
    };
    return this.#failover.stream(open, { ...limits, subject: subjectOf(method, request) }, timers);
  }

  /** Running calls fail. Idempotent. */
  close(): void {
    this.#members.close();
  }

  #access({ open, isPlain }: CallerOptions): MemberAccess<Channel> {
    return {
      addressOf: ({ grpc_address: text }) => {
        if (typeof text !== "string" || text === "") return undefined;
        const address = parseAddress(text, 0);
        return isPlain && !isLoopback(address.host) ? undefined : formatAddress(address);
      },
      open: (address) => open(parseAddress(address, 0)),
      read: (channel, path, token, timeoutMs = PROBE_MS) =>
        this.#read(channel, path, { token, timeoutMs, signal: undefined }),
      readFailure,
      awaitHealth: (channel, signal) => this.#awaitHealth(channel, signal),
    };
  }

  async #awaitHealth(channel: Channel, signal: AbortSignal): Promise<JsonObject | undefined> {
    if (signal.aborted) return undefined;
    return this.#read(channel, "sys/health", { timeoutMs: LONGEST_WAIT_MS, signal }).catch(() => undefined);
  }

  async #read(
    channel: Channel,
    path: string,
    { token, ...limits }: Pick<Sender, "token"> & Pick<Try, "timeoutMs" | "signal">,
  ): Promise<JsonObject> {
    const attempt = { ...limits, metadata: this.#metadata({ token, nodeLocal: true }), batchable: false };
    const { body } = await channel.unary(LogicalService.method.execute, { operation: Operation.READ, path }, attempt);
    return JSON.parse(fromUtf8(body)) as JsonObject;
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
    if (!nodeLocal) for (const [name, value] of Object.entries(this.#consumerHeader)) metadata.set(name, value);
    return metadata;
  }
}

function subjectOf(method: DescMethod, request: object): Subject {
  if (method === LogicalService.method.execute) {
    const { operation, path } = request as Executed;
    const [name = "call"] = Object.entries(Operation).find(([, value]) => value === operation) ?? [];
    return { operation: name.toLowerCase(), path };
  }
  const { operation = "call", path = methodName(method) } = METHODS.get(methodName(method)) ?? {};
  return { operation, path: filled(path, request) };
}

function executedTime({ operation, path }: Executed): RouteTime {
  return routeTimeOf(path, { isWrite: operation !== Operation.READ && operation !== Operation.LIST });
}
