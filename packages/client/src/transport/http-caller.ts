/** Makes HTTP requests, with failover between the nodes. */
import { fromUtf8 } from "@strongroom/runtime";
import { ClientOptionsError, OutcomeUnknownError, ResponseError } from "../errors.ts";
import { checkNamespace, DEFAULT_DEADLINE_MS, DEFAULT_RETRY } from "../settings.ts";
import type { CallOptions, JsonObject } from "../types.ts";
import { type CallerParts, type CallKind, Failover, type StreamLimits } from "./failover.ts";
import { HttpChannel, type HttpParts } from "./http-channel.ts";
import { parseObject, ReplyError, readHttpFailure, replyOf } from "./http-failure.ts";
import type { HttpConnection, RawReply, RawRequest } from "./http-types.ts";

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
  /** The idempotency key. */
  readonly requestId?: string | undefined;
}

export interface ApiReply {
  /** Empty for a response without a body. */
  readonly body: JsonObject;
  readonly text: string;
}

const READS: ReadonlySet<string> = new Set(["GET", "HEAD", "LIST", "SCAN", "OPTIONS"]);

export class HttpCaller {
  readonly deadlineMs: number;
  readonly #connection: HttpConnection;
  readonly #failover: Failover<HttpChannel>;

  /** Throws `ClientOptionsError`. */
  constructor(connection: HttpConnection, parts: CallerParts & HttpParts) {
    const { addresses, namespace, deadlineMs = DEFAULT_DEADLINE_MS } = connection;
    if (addresses.length === 0) throw new ClientOptionsError("addresses is empty: name at least one node");
    if (!(deadlineMs > 0)) throw new ClientOptionsError("deadlineMs must be more than 0");
    checkNamespace(namespace);
    const channels = addresses.map((address) => new HttpChannel(address, connection, parts));
    const retry = { ...DEFAULT_RETRY, maxTries: connection.maxTries ?? DEFAULT_RETRY.maxTries };
    this.deadlineMs = deadlineMs;
    this.#connection = connection;
    this.#failover = new Failover({ channels, deadlineMs, retry, readFailure: readHttpFailure }, parts);
  }

  /** Makes a request that is harmless to repeat. Throws `CallError`, also for a status of 404, and `ResponseError`. */
  async call(request: ApiRequest, options: CallOptions): Promise<ApiReply> {
    const reply = await this.#send(rawOf(request), { write: false }, options, ({ status }) => status >= 300);
    const text = fromUtf8(reply.body);
    const body = text === "" ? {} : parseObject(text);
    if (body === undefined) throw new ResponseError(`the response for ${request.path} is not a JSON object`);
    return { body, text };
  }

  /**
   * Returns the response whatever its status. A write without an idempotency key is not repeated after an attempt that
   * may have taken effect. Throws `CallError` if no node answers.
   */
  async forward(request: RawRequest, options: CallOptions): Promise<RawReply> {
    if (!request.target.startsWith("/")) throw new ClientOptionsError("the target of a request must begin with /");
    const write = !READS.has(request.method);
    const requestId = request.headers?.["idempotency-key"];
    // The status of the health endpoint describes the node, and is no failure.
    const fails = ({ status }: RawReply): boolean => status >= 500 && !request.target.startsWith("/v1/sys/health");
    try {
      return await this.#send(request, { write, requestId, atMostOnce: write && !requestId }, options, fails);
    } catch (error) {
      const reply = replyOf(error);
      // The last node's refusal must not hide that an earlier attempt may have taken effect.
      if (reply === undefined || (error instanceof OutcomeUnknownError && reply.status === 503)) throw error;
      return reply;
    }
  }

  /** Streams from one node. Throws a `CallError`; after a temporary one, the next request goes to another node. */
  stream(request: ApiRequest, limits: StreamLimits): AsyncGenerator<JsonObject, never> {
    const raw = this.#withHeaders(rawOf(request));
    return this.#failover.stream((channel) => channel.stream(raw, limits), limits.signal);
  }

  /** Running requests fail. Idempotent. */
  close(): void {
    this.#failover.close();
  }

  #send(
    request: RawRequest,
    kind: CallKind,
    options: CallOptions,
    fails: (reply: RawReply) => boolean,
  ): Promise<RawReply> {
    const raw = this.#withHeaders(request);
    const attempt = async (channel: HttpChannel, tryMs: number): Promise<RawReply> => {
      const reply = await channel.send(raw, { tryMs, signal: options.signal });
      if (fails(reply)) throw new ReplyError(reply);
      return reply;
    };
    return this.#failover.call(attempt, kind, options);
  }

  #withHeaders(request: RawRequest): RawRequest {
    const { namespace, headers } = this.#connection;
    const own = { "x-vault-request": "true", ...(namespace && { "x-vault-namespace": namespace }) };
    return { ...request, headers: { ...headers, ...own, ...request.headers } };
  }
}

function rawOf({ method, path, query, data, token, namespace, requestId }: ApiRequest): RawRequest {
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
      ...(requestId !== undefined && { "idempotency-key": requestId }),
      ...(data !== undefined && { "content-type": "application/json" }),
    },
    body: data && JSON.stringify(data),
  };
}
