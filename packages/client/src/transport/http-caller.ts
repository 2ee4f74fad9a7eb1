/** Makes HTTP requests, with failover between the nodes. */
import { parseHttpUrl } from "@strongroom/network/http";
import { type Entropy, fromUtf8, isLoopback } from "@strongroom/runtime";
import { CallError, ClientOptionsError, OutcomeUnknownError, ResponseError } from "../errors.ts";
import { checkNamespace, DEFAULT_DEADLINE_MS, DEFAULT_RETRY } from "../settings.ts";
import type { CallOptions, JsonObject } from "../types.ts";
import { consumerHeader, type ProcessName } from "./consumer-header.ts";
import { type DiscoveryParts, discover } from "./discovery.ts";
import { type CallerParts, Failover, type StreamLimits } from "./failover.ts";
import { type Failure, unavailable } from "./failure.ts";
import { HttpChannel, type HttpParts, type TryLimits } from "./http-channel.ts";
import { ReplyError, readHttpFailure } from "./http-failure.ts";
import { parseObject, refusalOf } from "./http-refusal.ts";
import type { HttpConnection, OpenReply, RawReply, RawRequest } from "./http-types.ts";
import { honorsKey, KEY_HEADER, KeyedWrite, type KeySource } from "./keyed-write.ts";
import { type MemberAccess, Members, PROBE_MS } from "./members.ts";
import { NODE_PATH } from "./node-paths.ts";
import { QUICK_ROUTE, type RouteTime, routeTimeOf } from "./route-time.ts";
import { linkedController } from "./signals.ts";
import { about, type Subject } from "./subject.ts";
import { uuidV7 } from "./uuid-v7.ts";

/** A request to a path of the API. */
export interface ApiRequest {
  readonly method: "GET" | "POST" | "PUT";
  /** The path after `/v1/`, not encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>> | undefined;
  readonly data?: JsonObject | undefined;
  readonly token?: string | undefined;
  /** Replaces the connection's namespace. */
  readonly namespace?: string | undefined;
  readonly consumer?: ProcessName | undefined;
  /** Marks a write that must take effect only once. All attempts get one idempotency key. */
  readonly hasKey?: boolean;
}

export interface ApiReply {
  /** Empty for a response without a body. */
  readonly body: JsonObject;
  readonly text: string;
  /** The time by the server's clock, rounded down to a second. Undefined if the response has no `Date`. */
  readonly serverMs: number | undefined;
}

export interface OpenOptions extends CallOptions {
  /** The longest wait for one node's response. Default: no limit. */
  readonly silenceMs?: number | undefined;
  /**
   * Replaces `silenceMs` for reads, including the one that asks whether a node honors idempotency keys. The time of a slow
   * route is added, up to `silenceMs`.
   */
  readonly readSilenceMs?: number | undefined;
  /**
   * Acts for the end user, not as a relay: gives a write an idempotency key, and also repeats a request after 412 and 429,
   * and a read after 500.
   */
  readonly insists?: boolean;
  /** Returns a response with the status 429 at once, to a caller that slows down by itself. */
  readonly isPaced?: boolean | undefined;
  /** Receives the error of each failed attempt. */
  readonly onFailure?: (error: CallError) => void;
}

type ExchangeOptions = OpenOptions & { readonly awaitsUnseal?: true; readonly route?: RouteTime };

/** These routes describe the node, so their 503 is the answer. */
const NODE_STATE = /^\/v1\/sys\/(?:health|seal-status|unseal|init|leader)\b/;
const READS: ReadonlySet<string> = new Set(["GET", "HEAD", "LIST", "SCAN", "OPTIONS"]);

export class HttpCaller {
  readonly deadlineMs: number;
  readonly #connection: HttpConnection;
  readonly #members: Members<HttpChannel>;
  readonly #failover: Failover<HttpChannel>;
  readonly #keys: KeySource;
  readonly #closed = linkedController();
  /** Undefined once the discovery has begun. */
  #discover: ((client: Pick<DiscoveryParts, "token" | "report">) => Promise<void>) | undefined;

  /** Throws `ClientOptionsError`. */
  constructor(connection: HttpConnection, parts: CallerParts & HttpParts & { readonly entropy: Entropy }) {
    const { addresses, namespace, inOrder, retryAfterMsMax, deadlineMs = DEFAULT_DEADLINE_MS } = connection;
    if (addresses.length === 0) throw new ClientOptionsError("addresses is empty: name at least one node");
    if (!(deadlineMs > 0)) throw new ClientOptionsError("deadlineMs must be more than 0");
    checkNamespace(namespace);
    const channels = addresses.map((address) => new HttpChannel(address, connection, parts));
    const retry = { ...DEFAULT_RETRY, ...connection.backoff, maxTries: connection.maxTries ?? DEFAULT_RETRY.maxTries };
    this.deadlineMs = deadlineMs;
    this.#connection = connection;
    const members = new Members(channels, { access: this.#access(channels, parts), inOrder }, parts);
    this.#members = members;
    this.#failover = new Failover(
      { members, deadlineMs, retry, triesEachLearned: true, retryAfterMsMax, readFailure: readHttpFailure },
      parts,
    );
    const { random, timers: backgroundTimers } = parts;
    this.#discover = (client) =>
      discover(members, { ...client, random, backgroundTimers, closed: this.#closed.signal });
    let skewMs = 0;
    this.#keys = {
      create: () => uuidV7(parts.clock.wallMs() + skewMs, parts.entropy),
      correct: (serverMs) => {
        const correctionMs = serverMs - parts.clock.wallMs() - skewMs || 0;
        skewMs += correctionMs;
        return Math.abs(correctionMs);
      },
    };
  }

  /** Learns the members with the token that `token` returns, until the caller is closed. Idempotent. */
  discover(token: DiscoveryParts["token"], report: DiscoveryParts["report"] = () => {}): void {
    void this.#discover?.({ token, report });
    this.#discover = undefined;
  }

  /**
   * Makes a request that is harmless to repeat, or a write with `hasKey`. Throws `CallError`, also for a status of 404, and
   * `ResponseError`.
   */
  async call(request: ApiRequest, options: CallOptions): Promise<ApiReply> {
    const raw = this.#withHeaders(rawOf(request));
    const keyed = request.hasKey ? new KeyedWrite(raw, this.#keys) : undefined;
    const attempt = async (channel: HttpChannel, tryMs: number, signal?: AbortSignal): Promise<RawReply> => {
      const send = (sent: RawRequest): Promise<RawReply> => channel.send(sent, { tryMs, signal });
      const reply = await (keyed === undefined ? send(raw) : keyed.attempt(send));
      if (reply.status >= 300) throw new ReplyError(reply);
      return reply;
    };
    let doubt: CallError | undefined;
    const onFailure = ({ kind, error }: Failure): void => {
      if (keyed === undefined || kind !== "uncertain") return;
      keyed.isInDoubt = true;
      doubt ??= error;
    };
    const kind = { write: false, staysWithGiven: isForNode(raw), route: timeOfRoute(raw), onFailure };
    const reply = await this.#failover.call(attempt, kind, options).catch((error: unknown) => {
      const isUnconfirmed = error instanceof CallError && error.cause instanceof ResponseError;
      throw about(subjectOf(request), doubt !== undefined && isUnconfirmed ? notRepeated(doubt) : error);
    });
    const body = reply.body.length === 0 ? {} : parseObject(reply.body);
    if (body === undefined) throw new ResponseError(`the response for ${request.path} is not a JSON object`);
    return { body, text: fromUtf8(reply.body), serverMs: Date.parse(reply.headers.date ?? "") || undefined };
  }

  /** With several nodes, moves on to one that responds, so that `request` is not lost at a hanging one. Throws `CallError`. */
  async findResponsiveNode(request: ApiRequest, options: CallOptions): Promise<void> {
    if (this.#connection.addresses.length === 1) return;
    const probe = this.#withHeaders({ method: "GET", target: "/v1/sys/seal-status" });
    const attempt = (channel: HttpChannel, tryMs: number) => channel.send(probe, { tryMs, signal: options.signal });
    await this.#failover.call(attempt, { write: false }, options).catch((error: unknown) => {
      throw about(subjectOf(request), error);
    });
  }

  /** Like `open`, but adds the connection's headers and reads the whole response. */
  async forward(request: RawRequest, options: CallOptions): Promise<RawReply> {
    if (!request.target.startsWith("/")) throw new ClientOptionsError("the target of a request must begin with /");
    const timed = { ...options, route: timeOfRoute(request) };
    const reply = await this.#exchange(this.#withHeaders(request), timed, async (channel, sent, limits) => ({
      ...(await channel.send(sent, limits)),
      address: channel.address,
    }));
    return reply as RawReply;
  }

  /**
   * Returns the last response whatever its status. After an attempt that may have taken effect, a write is repeated only
   * where its idempotency key is honored. Throws `CallError` if no node answers, or if the outcome is unknown.
   */
  open(request: RawRequest, options: OpenOptions): Promise<OpenReply> {
    const { silenceMs, readSilenceMs = silenceMs, signal } = options;
    return this.#exchange(request, { ...options, awaitsUnseal: true }, (channel, sent) => {
      if (!READS.has(sent.method) || readSilenceMs === undefined) return channel.open(sent, { silenceMs, signal });
      const { ms, creates } = timeOfRoute(sent);
      const longestMs = Math.min(readSilenceMs + ms, silenceMs ?? Number.POSITIVE_INFINITY);
      const patience =
        longestMs > readSilenceMs
          ? { ...this.#members.patienceWith(channel, { quietMs: readSilenceMs, creates }), longestMs }
          : undefined;
      return channel.open(sent, { silenceMs: readSilenceMs, patience, signal });
    });
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next request goes to another node. */
  stream(request: ApiRequest, limits: StreamLimits): AsyncGenerator<JsonObject, void> {
    const raw = this.#withHeaders(rawOf(request));
    return this.#failover.stream((channel) => channel.stream(raw, limits), {
      ...limits,
      subject: { operation: "watch", path: request.path },
    });
  }

  /** Running requests fail. Idempotent. */
  close(): void {
    this.#closed.abort();
    this.#members.close();
  }

  async #exchange(
    request: RawRequest,
    options: ExchangeOptions,
    send: (channel: HttpChannel, request: RawRequest, limits: TryLimits) => Promise<OpenReply>,
  ): Promise<OpenReply> {
    const write = !READS.has(request.method);
    const requestId = request.headers?.[KEY_HEADER];
    // A key costs the server a row, which a single attempt does not need.
    const wantsKey = requestId !== undefined || (options.insists === true && this.#connection.maxTries !== 1);
    const keyed = write && wantsKey && honorsKey(request.target) ? new KeyedWrite(request, this.#keys) : undefined;
    const attempt = async (channel: HttpChannel, tryMs: number, signal?: AbortSignal): Promise<OpenReply> => {
      const sendHere = (sent: RawRequest): Promise<OpenReply> => send(channel, sent, { tryMs, signal });
      const reply = await (keyed === undefined ? sendHere(request) : keyed.attempt(sendHere));
      if ("message" in reply || reply.status < 400) return reply;
      throw new ReplyError(reply, kindOf(reply, request, options));
    };
    let last: Failure | undefined;
    const onFailure = (failure: Failure): void => {
      last = failure;
      if (keyed !== undefined && failure.kind === "uncertain") keyed.isInDoubt = true;
      options.onFailure?.(failure.error);
    };
    const { route = QUICK_ROUTE } = options;
    const kind = {
      write,
      requestId,
      atMostOnce: write && !keyed,
      staysWithGiven: isForNode(request),
      route,
      onFailure,
    };
    try {
      return await this.#failover.call(attempt, kind, options);
    } catch (error) {
      const refused = last?.error.cause;
      // The last node's refusal must not hide that an earlier attempt may have taken effect.
      const hidesDoubt = error instanceof OutcomeUnknownError && last?.kind !== "uncertain";
      if (!(refused instanceof ReplyError) || hidesDoubt || options.signal?.aborted) throw error;
      return refused.reply as OpenReply;
    }
  }

  #access(given: readonly HttpChannel[], parts: HttpParts): MemberAccess<HttpChannel> {
    const connection = this.#connection;
    const isPlain = given.every(({ address }) => address.startsWith("http:"));
    return {
      addressOf: ({ api_address: text }) => {
        const url = parseHttpUrl(String(text));
        const isLocal = isLoopback(url?.hostname.replace(/^\[|\]$/g, "") ?? "");
        return (isPlain ? url?.protocol === "http:" && isLocal : url?.protocol === "https:") ? url?.origin : undefined;
      },
      open: (address) => new HttpChannel(address, connection, parts),
      readFailure: readHttpFailure,
      read: async (channel, path, token, tryMs = PROBE_MS) => {
        // The connection's headers may hold a proxy's credential.
        const isTrusted = token !== undefined || given.some(({ address }) => address === channel.address);
        const own = { "x-vault-request": "true", ...(token !== undefined && { "x-vault-token": token }) };
        const request = {
          method: "GET",
          target: `/v1/${path}`,
          headers: { ...(isTrusted && connection.headers), ...own },
        };
        const { body } = await channel.send(request, { tryMs, signal: this.#closed.signal });
        return JSON.parse(fromUtf8(body)) as JsonObject;
      },
    };
  }

  #withHeaders(request: RawRequest): RawRequest {
    const { namespace, headers } = this.#connection;
    // A gate would answer with a wrapping token and no data, which a caller could take for an empty secret.
    const own = {
      "x-vault-request": "true",
      "strongroom-gate": "refuse",
      ...(namespace && { "x-vault-namespace": namespace }),
    };
    return { ...request, headers: { ...headers, ...own, ...request.headers } };
  }
}

function subjectOf({ method, path, query }: ApiRequest): Subject {
  if (method !== "GET") return { operation: "write", path };
  return { operation: query?.["list"] === "true" ? "list" : "read", path };
}

function isForNode(request: RawRequest): boolean {
  return NODE_PATH.test(pathOf(request));
}

function timeOfRoute(request: RawRequest): RouteTime {
  return routeTimeOf(pathOf(request), { isWrite: !READS.has(request.method) });
}

function pathOf({ target }: RawRequest): string {
  return target.slice("/v1/".length).replace(/\?.*/s, "");
}

function notRepeated(cause: CallError): CallError {
  const { message, address, grpcStatus } = cause;
  return unavailable(
    `${message}; the write may have taken effect, and the server does not confirm that it would execute it only once`,
    { address, grpcStatus, cause },
  );
}

/** Returns what a response means for the next attempt, where that differs from its meaning for `call`. */
function kindOf(reply: RawReply, request: RawRequest, options: ExchangeOptions): Failure["kind"] | undefined {
  const { method, target } = request;
  const { insists, isPaced, awaitsUnseal } = options;
  const { status } = reply;
  if (target.startsWith("/v1/sys/health")) return "final";
  if (status === 429 && isPaced) return "final";
  // Only a person lifts a lock.
  if (insists && status === 503 && refusalOf(reply).code === "namespace_locked") return "final";
  if (insists && (status === 412 || (status === 500 && READS.has(method)))) return "clean";
  if (!insists && (status === 429 || NODE_STATE.test(target))) return "final";
  return awaitsUnseal && status === 503 && refusalOf(reply).code === "sealed" ? "clean" : undefined;
}

function rawOf({ method, path, query, data, token, namespace, consumer }: ApiRequest): RawRequest {
  const segments = path.toWellFormed().split("/");
  // A URL would resolve these, and so reach another path than the one that was named.
  if (segments.some((segment) => segment === "." || segment === "..")) {
    throw new ClientOptionsError(`the path ${JSON.stringify(path)} must not contain "." or ".."`);
  }
  const search = new URLSearchParams(query).toString();
  return {
    method,
    target: `/v1/${segments.map(encodeURIComponent).join("/")}${search && `?${search}`}`,
    headers: {
      ...(token !== undefined && { "x-vault-token": token }),
      ...(namespace !== undefined && { "x-vault-namespace": namespace }),
      ...(consumer && consumerHeader(consumer)),
      ...(data !== undefined && { "content-type": "application/json" }),
    },
    body: data && JSON.stringify(data),
  };
}
