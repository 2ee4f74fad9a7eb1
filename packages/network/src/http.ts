/**
 * The HTTP client for calls to other systems. Every call has a deadline and a limit for its response, and stays at the
 * origin that the operator configured.
 */

import { type ClientRequest, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { pipeline, type Readable } from "node:stream";
import { urlToHttpOptions } from "node:url";
import { ProxyError, proxyFor, Slots } from "@strongroom/runtime";
import type { AddressCheck } from "./address-check.ts";
import { type ClientTls, tlsIdentity } from "./client-tls.ts";
import { connect, proxyCredentials, type Route } from "./connect.ts";
import { codeOf, describeNetworkFailure, NetworkError, networkFailureOf } from "./network-failure.ts";
import { Pool, type PoolOptions } from "./pool.ts";

export interface HttpClientOptions {
  /** With false, each request has a connection of its own. */
  readonly keepsConnections?: boolean | undefined;
  /** Chooses the proxy for an address. The default follows `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. */
  readonly proxyFor?: ((url: URL) => URL | undefined) | undefined;
  readonly forbids?: AddressCheck | undefined;
}

export interface HttpRequest {
  readonly method: string;
  readonly url: string | URL;
  /** A `host` header is sent as given. It changes neither the address nor the name that TLS verifies. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  /** Replaces `body` by a stream of any length, opened for each attempt. */
  readonly upload?: (() => Readable) | undefined;
  readonly tls?: ClientTls | undefined;
  /** With false, a redirect is returned like any other response. */
  readonly followsRedirects?: boolean | undefined;
  /** With false, the proxy is ignored: for a metadata server, or an address that the caller has checked. */
  readonly usesProxy?: boolean | undefined;
  /** Allows a second attempt if the server closes a kept connection without a response. Default: true for GET. */
  readonly isRepeatable?: boolean | undefined;
  /** Limits the time for opening a connection, including TLS. */
  readonly connectMs?: number | undefined;
  /** Default: 1 MiB. */
  readonly maxResponseBytes?: number | undefined;
  /** Is called with the size of each part of the body, before the part is kept. An error of it ends the call. */
  readonly onBytes?: ((bytes: number) => void) | undefined;
  /** Ends the call, including the wait for a connection, redirects and the response's body. `boundedWait` makes one. */
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: Readonly<IncomingHttpHeaders>;
  readonly body: Uint8Array;
}

/** The bound for one origin with one TLS setting. Further requests wait in order. */
export const MAX_CONNECTIONS = 64;
const DEFAULT_MAX_RESPONSE_BYTES = 1024 * 1024;
const MAX_REDIRECTS = 5;
/** In TLS 1.3 the server refuses a client's certificate only after the client has finished its handshake. */
const REFUSED_CERTIFICATE = /ALERT_\w{0,32}(?:CERTIFICATE|UNKNOWN_CA)/;

/** Requests share a connection only if their origin, proxy and TLS settings are equal. */
export class HttpClient {
  readonly #options: HttpClientOptions;
  readonly #pool: Pool;
  readonly #slots = new Slots(MAX_CONNECTIONS);

  constructor(options: HttpClientOptions = {}) {
    this.#options = options;
    this.#pool = new Pool(options.keepsConnections ?? true);
  }

  /** Returns the response, whatever its status. Throws `NetworkError`. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    let url = checkedUrl(request.url);
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await readResponse(await this.open({ ...request, url }), { ...request, url });
      if (request.followsRedirects === false) return response;
      const { location } = response.headers;
      if (location === undefined || !repeatsRequest(response.status, request.method)) return response;
      const next = URL.parse(location, url.href);
      if (next?.origin !== url.origin) {
        throw unusable(url, "the server redirects to another origin: configure the final address");
      }
      url = next;
    }
    throw unusable(url, `the server redirects more than ${MAX_REDIRECTS} times`);
  }

  /** Returns the first response as a stream of any length, which the caller must read or destroy. Throws as `send`. */
  async open(request: HttpRequest): Promise<IncomingMessage> {
    const { method, signal, tls = {}, isRepeatable = method === "GET" } = request;
    const url = checkedUrl(request.url);
    let unsent = true;
    try {
      const route = { url, tls, proxy: this.#proxyFor(url, request), forbids: this.#options.forbids };
      const poolName = `${url.origin} ${route.proxy?.href} ${url.protocol === "https:" && tlsIdentity(tls)}`;
      for (;;) {
        const sent = await this.#start(request, route, poolName);
        sent.once("socket", () => {
          unsent = false;
        });
        try {
          return await responseTo(sent, request);
        } catch (error) {
          // The server may have closed the idle connection just as it was used. Each such attempt removes one.
          if (!(isRepeatable && sent.reusedSocket && networkFailureOf(error) === "closed")) throw error;
        }
      }
    } catch (error) {
      throw failure(error, { url, signal, unsent });
    }
  }

  /** Closes the open connections. Idle ones also close by themselves, and never keep the process alive. */
  close(): void {
    this.#pool.destroy();
  }

  #proxyFor(url: URL, { usesProxy }: HttpRequest): URL | undefined {
    if (usesProxy === false) return undefined;
    return this.#options.proxyFor === undefined ? proxyFor(url, process.env) : this.#options.proxyFor(url);
  }

  async #start(
    { method, headers, body, signal, connectMs }: HttpRequest,
    route: Route,
    poolName: string,
  ): Promise<ClientRequest> {
    const { url } = route;
    const forwarder = url.protocol === "http:" ? route.proxy : undefined;
    const options: PoolOptions = {
      method,
      path: (forwarder ? url.origin : "") + url.pathname + url.search,
      auth: urlToHttpOptions(url).auth,
      headers: {
        host: url.host,
        ...headers,
        // Node does not announce the body of a DELETE by itself.
        ...(body !== undefined && { "content-length": Buffer.byteLength(body) }),
        ...(forwarder && proxyCredentials(forwarder)),
      },
      signal,
      agent: this.#pool,
      poolName,
      open: () =>
        connect(route, connectMs === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(connectMs)])),
    };
    const release = await this.#slots.take(signal, poolName);
    try {
      return httpRequest(options).once("close", release);
    } catch (error) {
      release();
      throw error;
    }
  }
}

/** Returns undefined unless `address` is an absolute http or https URL. */
export function parseHttpUrl(address: string | URL): URL | undefined {
  const url = URL.parse(String(address));
  return url?.protocol === "http:" || url?.protocol === "https:" ? url : undefined;
}

function checkedUrl(address: string | URL): URL {
  const url = parseHttpUrl(address);
  if (url === undefined) throw new NetworkError("the address is not an http or https URL", { unsent: true });
  return url;
}

/** Only 307 and 308 keep a method other than GET (RFC 9110 §15.4). */
function repeatsRequest(status: number, method: string): boolean {
  return status === 307 || status === 308 || (method === "GET" && status >= 301 && status <= 303);
}

function responseTo(sent: ClientRequest, { body, upload }: HttpRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    sent.on("response", resolve).on("error", reject);
    sent.on("close", () => reject(new Error("closed without a response")));
    if (upload === undefined) sent.end(body);
    else pipeline(upload(), sent, (error) => error && reject(error));
  });
}

/** Reads the response that `open` has returned for `request`. Throws `NetworkError`. */
export async function readResponse(response: IncomingMessage, request: HttpRequest): Promise<HttpResponse> {
  const url = checkedUrl(request.url);
  const { signal, maxResponseBytes = DEFAULT_MAX_RESPONSE_BYTES } = request;
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      length += chunk.length;
      // Leaving the loop closes the connection.
      if (length > maxResponseBytes) throw unusable(url, `the response is larger than ${maxResponseBytes} bytes`);
      request.onBytes?.(chunk.length);
      chunks.push(chunk);
    }
    // A body without a length ends with its connection, and so looks complete after an abort.
    signal.throwIfAborted();
  } catch (error) {
    throw failure(error, { url, signal, unsent: false });
  }
  return { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) };
}

function unusable(url: URL, reason: string): NetworkError {
  return new NetworkError(reason, { url, unsent: false });
}

function failure(cause: unknown, call: { url: URL; signal: AbortSignal; unsent: boolean }): NetworkError {
  if (cause instanceof ProxyError) return new NetworkError(cause.message, { ...call, cause: cause.cause });
  // A call that its signal ended has no cause, so that no library takes it for a failure to retry.
  if (call.signal.aborted) return new NetworkError(describeNetworkFailure(new Error("aborted")), call);
  const reason = describeNetworkFailure(cause);
  return new NetworkError(reason, {
    url: call.url,
    unsent: call.unsent || REFUSED_CERTIFICATE.test(codeOf(cause)),
    cause,
  });
}
