/**
 * Translates an HTTP request into one `CoreRequest` and its result into a response. It decides only what must be
 * decided before the core is called: whether target, headers and body are well-formed.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { type Core, type CoreRequest, LiveStream, randomUuid, releaseAll } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import { asError, Cohort, type Entropy, latin1, type Metrics, NO_BYTES, type RuntimeParts } from "@strongroom/runtime";
import type { BodyHold, BodyMemory } from "../body-memory.ts";
import { clientAddress } from "../client-address.ts";
import type { ForwardedFor } from "../forwarded-for.ts";
import type { ListenerOptions } from "../listener.ts";
import { deliver } from "../live-delivery.ts";
import type { PeerCertificates } from "../peer-certificates.ts";
import { type CountResponse, responseCounter } from "../response-metrics.ts";
import { wireStatus } from "../status.ts";
import { checkBodyHeaders, hasBody, readBody } from "./body.ts";
import { type ConsoleSource, consolePage } from "./console-pages.ts";
import { corsHeaders } from "./cors.ts";
import { ClientGoneError, ListenerRefusalError } from "./errors.ts";
import { formToJson, isForm } from "./form-body.ts";
import { BadHeaderError, headerValues, parseHeaders, type RequestHeaders } from "./headers.ts";
import { type Incoming, incomingOf } from "./incoming.ts";
import { endInPieces } from "./large-body.ts";
import { SMALL_BODY_BYTES, SMALL_RESPONSE_BYTES } from "./limits.ts";
import { liveResponse } from "./live-response.ts";
import { oidcLoginPage } from "./oidc-login-page.ts";
import { operationOf } from "./operation.ts";
import { isNoncePath, nonceHeadReply, withUrlSafeOcsp } from "./pki-protocols.ts";
import { sendRaw } from "./raw-response.ts";
import { BadTargetError, parseQuery, parseTarget } from "./request-target.ts";
import { codeHeaders, errorReply, type Reply, resultReply } from "./response-body.ts";
import { addRecoverParameters, uploadOf } from "./snapshot-requests.ts";
import type { Upgrades } from "./upgrades.ts";

export interface ServedOptions {
  /**
   * Serves only requests whose `Host` is this machine, so that a web page whose name resolves to loopback is refused.
   */
  readonly loopbackHostsOnly?: boolean;
  /** Serves `sys/metrics` without a token. */
  readonly openMetrics?: boolean;
  /** The ceremonies that clients may start and cancel without a token. */
  readonly openCeremonies?: CoreRequest["openCeremonies"];
  /** The files of the web console; undefined if it is off. */
  readonly console?: ConsoleSource | undefined;
}

interface HandlerOptions extends ServedOptions, Pick<ListenerOptions, "tls"> {
  readonly maxRequestBytes: number;
  readonly maxRequestDurationMs: number;
  /** Undefined if the client is the peer of the connection. */
  readonly forwardedFor: ForwardedFor | undefined;
  readonly peers: PeerCertificates;
  /** How long an idle connection stays open at least; 0: without a limit. Clients get it in a header. */
  readonly keepAliveTimeoutMs: number;
}

export interface HandlerParts extends RuntimeParts {
  readonly core: Pick<Core, "handle" | "admitBody" | "bodyRule" | "openMetrics" | "refused" | "browserSettings">;
  readonly bodies: BodyMemory;
  readonly entropy: Entropy;
  readonly metrics?: Metrics;
}

const GONE = new ClientGoneError("the client has closed its connection");
const API_PREFIX = "/v1/";
const LOOPBACK_HOST = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])(?::\d+)?$/i;
/**
 * Header with the id of a failed request, of a deletion, and of any response without content. The body does not always contain
 * the id: some bodies must equal Vault's, and a response to HEAD has none. The trash names a deletion by it.
 */
export const REQUEST_ID_HEADER = "Strongroom-Request-Id";
const STRICT_TRANSPORT_SECURITY = "max-age=31536000; includeSubDomains";

export class HttpHandler {
  readonly #options: HandlerOptions;
  readonly #keepAlive: string | undefined;
  readonly #parts: HandlerParts;
  readonly #cohort: Cohort;
  readonly #count: CountResponse;
  #closing = false;

  constructor(options: HandlerOptions, parts: HandlerParts) {
    this.#options = options;
    const { keepAliveTimeoutMs } = options;
    this.#keepAlive = keepAliveTimeoutMs === 0 ? undefined : `timeout=${Math.floor(keepAliveTimeoutMs / 1000)}`;
    this.#parts = parts;
    this.#cohort = new Cohort(parts.timers);
    this.#count = responseCounter("http", parts.metrics);
  }

  /** Closes each connection after its next response. */
  closeConnections(): void {
    this.#closing = true;
  }

  /** Handles a request; never rejects. `method` is what the client sent, before the method shim. */
  async handle(request: IncomingMessage, response: ServerResponse, method: string): Promise<void> {
    const id = randomUuid(this.#parts.entropy);
    const incoming = incomingOf(id, request);
    await this.#cohort.join();
    let headers: RequestHeaders | undefined;
    let reply: Reply;
    let cors: Reply["headers"];
    let malformed = false;
    try {
      headers = parseHeaders(request.rawHeaders);
      if (headers.host === undefined && request.httpVersion !== "1.0") {
        throw new BadHeaderError("the request has no Host header");
      }
      this.#identifyClient(request, incoming);
      const { origin, host } = headers;
      if (origin !== undefined) cors = corsHeaders(this.#parts.core.browserSettings()?.cors, { method, origin, host });
      if (cors !== undefined && method === "OPTIONS") reply = PREFLIGHT;
      else {
        const page = request.url?.startsWith(API_PREFIX) ? undefined : await this.#page(request, method, host);
        reply = page ?? (await this.#answer(request, response, method, headers, incoming));
      }
    } catch (thrown) {
      if (thrown instanceof ClientGoneError) {
        releaseAll(incoming.holds);
        response.destroy();
        return;
      }
      malformed = thrown instanceof BadTargetError || thrown instanceof BadHeaderError;
      // The core has already recorded requests that it received.
      reply = this.#refusal(incoming.forwarded ? thrown : await this.#parts.core.refused(incoming, thrown), id);
    }
    reply = withHeaders(withHeaders(reply, incoming.answerHeaders), cors);
    if (!request.complete && headers !== undefined && isDropped(method, headers)) await this.#drop(request);
    // Close after a malformed request, which no correct client sends, and if part of the body was not read.
    const close = this.#closing || malformed || !request.complete || reply.stream instanceof LiveStream;
    // The status of a health check reports a state, not a failed request.
    if (incoming.path !== "sys/health") this.#count(String(reply.status));
    else if (headers?.idempotencyKey !== undefined) reply = withHeaders(reply, HONORS_KEYS);
    // A connection has one response at a time, so small ones need no account.
    if ((reply.body?.length ?? 0) <= SMALL_RESPONSE_BYTES || response.destroyed) releaseAll(incoming.holds);
    else response.once("close", () => releaseAll(incoming.holds));
    this.#send(response, reply, id, close, headers?.namespaceHeader);
  }

  /** Hands a connection over to another protocol, or sends the reason why not. Never rejects. */
  async upgrade(request: IncomingMessage, socket: Socket, upgrades: Upgrades): Promise<void> {
    const id = randomUuid(this.#parts.entropy);
    const incoming = incomingOf(id, request);
    let reply: Reply | undefined;
    try {
      const headers = parseHeaders(request.rawHeaders);
      if (headers.host === undefined) throw new BadHeaderError("the request has no Host header");
      this.#identifyClient(request, incoming);
      const core = this.#coreRequest(request, "GET", headers, incoming);
      incoming.forwarded = true;
      reply = await upgrades.upgrade(request, socket, core);
    } catch (thrown) {
      reply = this.#refusal(incoming.forwarded ? thrown : await this.#parts.core.refused(incoming, thrown), id);
    }
    this.#count(String(reply?.status ?? 101));
    if (reply !== undefined) sendRaw(socket, reply, `${REQUEST_ID_HEADER}: ${id}`);
  }

  /** The requested web page with the operator's headers; undefined if there is none. */
  async #page({ url = "", headers }: IncomingMessage, method: string, host?: string): Promise<Reply | undefined> {
    if (method !== "GET" && method !== "HEAD") return undefined;
    this.#checkHost(host);
    const page =
      oidcLoginPage(method, url) ?? (await consolePage(this.#options.console, url, headers["accept-encoding"]));
    if (page === undefined) return undefined;
    const added = this.#parts.core.browserSettings()?.pageHeaders ?? [];
    return withHeaders(page, new Map(added.map(({ name, values }) => [name, values.join(", ")])));
  }

  #checkHost(host = ""): void {
    if (this.#options.loopbackHostsOnly && !LOOPBACK_HOST.test(host)) {
      throw new ListenerRefusalError(403, ["this server accepts only requests to a loopback host name"]);
    }
  }

  /** Throws `ListenerRefusalError` if the client cannot be determined. */
  #identifyClient({ rawHeaders }: IncomingMessage, incoming: Incoming): void {
    const { forwardedFor } = this.#options;
    if (forwardedFor === undefined) return;
    const client = forwardedFor.client(incoming.remoteAddress, headerValues(rawHeaders, "x-forwarded-for"));
    if ("refusal" in client) throw new ListenerRefusalError(400, [client.refusal]);
    incoming.remoteAddress = client.address;
  }

  #clientCertificates({ socket, rawHeaders }: IncomingMessage): readonly Uint8Array[] {
    const { forwardedFor, peers } = this.#options;
    const header = (name: string): readonly string[] => headerValues(rawHeaders, name);
    return forwardedFor?.certificates(clientAddress(socket.remoteAddress), header) ?? peers.of(socket);
  }

  /** Sends 400 for a request that must not reach the core, and closes the connection. Never rejects. */
  async refuse(request: IncomingMessage, response: ServerResponse, text: string): Promise<void> {
    const incoming = incomingOf(randomUuid(this.#parts.entropy), request);
    const error = await this.#parts.core.refused(incoming, new ListenerRefusalError(400, [text]));
    const reply = this.#refusal(error, incoming.id);
    this.#count(String(reply.status));
    this.#send(response, reply, incoming.id, true, undefined);
  }

  /** Records input that is not an HTTP request, of which only the sender is known. Returns the id of the record. */
  recordUnparsed(socket: Socket, text: string): string {
    const { remotePort = 0 } = socket;
    const remoteAddress = clientAddress(socket.remoteAddress);
    const id = randomUuid(this.#parts.entropy);
    const incoming = { id, operation: "", path: "", namespace: "", remoteAddress, remotePort } as const;
    void this.#parts.core.refused(incoming, new ListenerRefusalError(400, [text]));
    return id;
  }

  async #answer(
    request: IncomingMessage,
    response: ServerResponse,
    method: string,
    headers: RequestHeaders,
    incoming: Incoming,
  ): Promise<Reply> {
    const coreRequest = this.#coreRequest(request, method, headers, incoming);
    const { operation, path } = coreRequest;
    if (this.#options.openMetrics && path === "sys/metrics" && operation === "read") {
      return resultReply(await this.#parts.core.openMetrics(coreRequest), incoming.id);
    }
    if (method === "HEAD" && isNoncePath(path)) return nonceHeadReply(await this.#forward(coreRequest, incoming));
    if (operation !== "update" && operation !== "patch") return this.#forward(coreRequest, incoming);
    incoming.operation = operation;
    if (coreRequest.token !== undefined) incoming.token = coreRequest.token;
    if (endsWithClient(path)) coreRequest.signal = endOf(response);
    const hold = this.#parts.bodies.hold(coreRequest.token);
    try {
      const body = await this.#body(request, response, headers, { coreRequest, incoming, hold });
      coreRequest.body = isForm(headers.contentType, body) ? formToJson(body) : body;
      return await this.#forward(coreRequest, incoming);
    } finally {
      hold.release();
    }
  }

  /** Everything but the body. Throws `ListenerRefusalError` and `BadTargetError`. */
  #coreRequest(
    request: IncomingMessage,
    method: string,
    headers: RequestHeaders,
    incoming: Incoming,
  ): MutableCoreRequest {
    this.#checkHost(headers.host);
    const target = parseTarget(method === "GET" ? withUrlSafeOcsp(request.url ?? "") : (request.url ?? ""));
    if (!target.path.startsWith(API_PREFIX) || target.path.length === API_PREFIX.length) {
      throw new ListenerRefusalError(404, []);
    }
    let path = target.path.slice(API_PREFIX.length);
    const query = parseQuery(target.query);
    const operation = operationOf(method, path, query);
    incoming.path = path;
    incoming.namespace = headers.namespace;
    if (operation === undefined) throw new ListenerRefusalError(405, []);
    if (operation === "update") addRecoverParameters(method, request.rawHeaders, query);
    if (operation === "list" && !path.endsWith("/")) path += "/";
    const coreRequest: MutableCoreRequest = {
      id: incoming.id,
      remoteAddress: incoming.remoteAddress,
      remotePort: incoming.remotePort,
      header: incoming.header,
      clientCertificates: () => this.#clientCertificates(request),
      hasClientLeft: () => !request.socket.writable,
      answerHeaders: (added) => {
        incoming.answerHeaders = added;
      },
      operation,
      path,
      query,
      namespace: headers.namespace,
      deadlineMs: this.#parts.clock.monotonicMs() + this.#options.maxRequestDurationMs,
    };
    if (headers.token !== undefined) coreRequest.token = latin1(headers.token);
    if (this.#options.openCeremonies !== undefined) coreRequest.openCeremonies = this.#options.openCeremonies;
    if (headers.contentType !== undefined) coreRequest.contentType = headers.contentType;
    if (headers.wrapTtlSeconds !== undefined) coreRequest.wrapTtlSeconds = headers.wrapTtlSeconds;
    if (headers.idempotencyKey !== undefined) coreRequest.idempotencyKey = headers.idempotencyKey;
    return coreRequest;
  }

  async #forward(coreRequest: MutableCoreRequest, incoming: Incoming): Promise<Reply> {
    incoming.forwarded = true;
    coreRequest.holds = incoming.holds;
    coreRequest.mayWait = true;
    return resultReply(await this.#parts.core.handle(coreRequest), incoming.id);
  }

  /**
   * Checks the client's permission to write before it reads a large body, and before it sends 100-continue for any
   * body. A body that will not be read gets no 100-continue.
   */
  async #body(
    request: IncomingMessage,
    response: ServerResponse,
    headers: RequestHeaders,
    { coreRequest, incoming, hold }: { coreRequest: MutableCoreRequest; incoming: Incoming; hold: BodyHold },
  ): Promise<Uint8Array> {
    if (!hasBody(headers)) return NO_BYTES;
    const rule = this.#parts.core.bodyRule(coreRequest.path);
    if (rule === "streamed") {
      coreRequest.upload = uploadOf(request, {
        response: headers.expectContinue ? response : undefined,
        timers: this.#parts.timers,
      });
    }
    if (rule === "ignored" || rule === "streamed") return NO_BYTES;
    let admitted: Promise<number> | undefined;
    const maxBytes = (): Promise<number> => {
      admitted ??= rule === "public" ? Promise.resolve(SMALL_BODY_BYTES) : this.#admit(coreRequest, incoming, hold);
      return admitted;
    };
    checkBodyHeaders(headers, rule === "public" ? SMALL_BODY_BYTES : this.#options.maxRequestBytes);
    if (headers.expectContinue || (headers.contentLength ?? 0) > SMALL_BODY_BYTES) {
      checkBodyHeaders(headers, await maxBytes());
    }
    if (headers.expectContinue) response.writeContinue();
    return await readBody(request, { length: headers.contentLength, maxBytes, hold, timers: this.#parts.timers });
  }

  /** Returns the maximum length of the body. Rejects if the request is refused regardless of its body. */
  async #admit(coreRequest: CoreRequest, incoming: Incoming, hold: BodyHold): Promise<number> {
    incoming.forwarded = true;
    const admission = await this.#parts.core.admitBody(coreRequest);
    incoming.forwarded = false;
    if (admission === "login") return SMALL_BODY_BYTES;
    hold.chargeTo(admission.tenant);
    return this.#options.maxRequestBytes;
  }

  /** Discards the rest of a body if it arrives soon, so that the connection can be reused. */
  #drop(request: IncomingMessage): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#parts.timers.after(LINGER_MS, resolve);
      const done = (): void => {
        cancel();
        resolve();
      };
      request.once("end", done).once("close", done).resume();
    });
  }

  #refusal(error: unknown, id: string): Reply {
    if (error instanceof ListenerRefusalError) return errorReply(error.status, error.texts, id);
    const status = wireStatus(error);
    // Temporary failures of the cluster concern only the client; internal errors are logged for the operator as well.
    if ((status.http === 500 || status.code === "external_error") && !TOLD_ELSEWHERE.has(status.code)) {
      this.#parts.logger.error("a request failed", { request: id, code: status.code, error: asError(error) });
    }
    const exactText = error instanceof LogicalError ? error.exactText : undefined;
    const texts = exactText === undefined ? [status.text] : [exactText, status.text];
    const reply = { ...errorReply(status.http, texts, id), error: status };
    if (status.code === "negotiation_required") return { ...reply, headers: NEGOTIATE };
    const pauseMs =
      status.code === "overloaded" ? 1000 : error instanceof LogicalError ? error.retryAfterMs : undefined;
    if (pauseMs === undefined) return reply;
    return { ...reply, headers: new Map([["Retry-After", String(Math.max(1, Math.ceil(pauseMs / 1000)))]]) };
  }

  #send(response: ServerResponse, full: Reply, id: string, close: boolean, namespace: string | undefined): void {
    // RFC 9110 §8.6: these have no content and no Content-Length.
    const reply = full.status === 204 || full.status === 304 ? withoutBody(full) : full;
    const headers = ["Cache-Control", reply.cacheControl ?? "no-store"];
    if (reply.contentType !== undefined) headers.push("Content-Type", reply.contentType);
    if (reply.body !== undefined) headers.push("Content-Length", String(reply.body.length));
    if (this.#options.tls !== undefined) headers.push("Strict-Transport-Security", STRICT_TRANSPORT_SECURITY);
    if (namespace !== undefined) headers.push("X-Vault-Namespace", namespace);
    if (reply.headers !== undefined) headers.push(...[...reply.headers].flat());
    if (reply.status >= 400) headers.push(REQUEST_ID_HEADER, id, ...codeHeaders(reply).flat());
    else if (reply.status === 204 || response.req.method === "DELETE") headers.push(REQUEST_ID_HEADER, id);
    if (close) headers.push("Connection", "close");
    else if (this.#keepAlive !== undefined && response.shouldKeepAlive) headers.push("Keep-Alive", this.#keepAlive);
    response.writeHead(reply.status, headers);
    if (reply.stream instanceof LiveStream) void deliver(reply.stream, liveResponse(response), this.#parts);
    else if (reply.stream !== undefined) this.#stream(response, reply.stream);
    else if (close && !response.req.complete) this.#answerEarly(response, reply.body);
    else if (reply.body === undefined) response.end();
    else if (reply.body.length > MAX_JOINED_BYTES) endInPieces(response, reply.body, this.#parts.timers);
    // Node sends a string together with the headers; a buffer would be a second write.
    else response.end(reply.body.toString("latin1"), "latin1");
  }

  /**
   * Responds while the client is still sending. Closing a connection with unread bytes resets it, and Go clients then
   * report a broken pipe instead of the response. So the connection stays open for a moment without being read (RFC
   * 9112 §9.6).
   */
  #answerEarly(response: ServerResponse, body: Buffer | undefined): void {
    response.req.socket.pause();
    if (body === undefined) response.flushHeaders();
    else response.write(body);
    const cancel = this.#parts.timers.after(LINGER_MS, () => response.destroy());
    response.once("close", cancel);
  }

  /**
   * Sends the stream at the client's pace. If it ends early the response stays incomplete, which clients treat as an
   * error.
   */
  #stream(response: ServerResponse, stream: AsyncIterable<Uint8Array>): void {
    pipeline(stream, response).catch((error: unknown) => {
      this.#parts.logger.warn("a response ended early", { error: asError(error) });
      response.destroy();
    });
  }
}

/** Failures that are logged where they occur, once for all affected requests, or that concern only the client. */
const TOLD_ELSEWHERE: ReadonlySet<string> = new Set([
  "outcome_unknown",
  "audit_unavailable",
  "audit_outcome_unknown",
  "legacy_refusal",
]);

const PREFLIGHT: Reply = { status: 200, body: Buffer.alloc(0) };

/** Tells a client that its idempotency keys arrive at a server that honors them, before it repeats a write. */
const HONORS_KEYS: ReadonlyMap<string, string> = new Map([["Strongroom-Idempotency", "honored"]]);

const NEGOTIATE: ReadonlyMap<string, string> = new Map([["WWW-Authenticate", "Negotiate"]]);

type MutableCoreRequest = { -readonly [K in keyof CoreRequest]: CoreRequest[K] };

function withHeaders(reply: Reply, added: Reply["headers"]): Reply {
  return added === undefined ? reply : { ...reply, headers: new Map([...(reply.headers ?? []), ...added]) };
}

function withoutBody({ status, headers }: Reply): Reply {
  return headers === undefined ? { status } : { status, headers };
}

/** True if the request may have a short body that its method does not use; proxies add empty ones to any method. */
function isDropped(method: string, headers: RequestHeaders): boolean {
  if (method === "POST" || method === "PUT" || method === "PATCH") return false;
  return hasBody(headers) && (headers.contentLength ?? 0) <= SMALL_BODY_BYTES;
}

/** Time for a client to read a response that was sent before its request was complete: several round trips. */
const LINGER_MS = 500;

/** Longest body that is copied to be sent together with the headers. */
const MAX_JOINED_BYTES = 64 * 1024;

/** A batch may wait long for its turn, and a load may replay a long log. Neither is of use without its client. */
function endsWithClient(path: string): boolean {
  return path.endsWith("sys/batch-read") || path.includes("snapshot-auto/snapshot-load/");
}

/** Returns a signal that is aborted when the response has been sent or its client has gone. */
function endOf(response: ServerResponse): AbortSignal {
  const end = new AbortController();
  response.once("close", () => end.abort(GONE));
  return end.signal;
}
