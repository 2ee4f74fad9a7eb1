/**
 * The HTTP client for calls to other systems. Every call has a deadline and a limit for its response, and stays at the
 * origin that the operator configured. It is an entry point of its own, so that importing the contract loads no TLS.
 */
import { type ClientRequest, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { isIP } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { endpointOf, ProxyError, proxyFor } from "@strongroom/runtime";
import { LogicalError } from "../errors.ts";
import { describeNetworkFailure, type NetworkFailure, networkFailureOf } from "./network-failure.ts";
import { connectThrough, requestThrough } from "./proxy-request.ts";

export interface HttpRequest {
  readonly method: string;
  readonly url: string | URL;
  /** A `host` header is sent as given. It changes neither the address nor the name that TLS verifies. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  readonly tls?: HttpClientTls | undefined;
  /** With false, a redirect is returned like any other response. */
  readonly followsRedirects?: boolean | undefined;
  /** With false, the node's proxy is ignored: for an address that a client chose and the caller has checked. */
  readonly usesProxy?: boolean | undefined;
  /** Default: 1 MiB. */
  readonly maxResponseBytes?: number | undefined;
  /** Ends the call, including redirects and the response's body. `boundedWait` makes one. */
  readonly signal: AbortSignal;
}

/** Certificates and keys are PEM. An empty string counts as absent. */
export interface HttpClientTls {
  /** Replaces the system's authorities. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The name that the server's certificate must have, in place of the URL's host. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate. */
  readonly insecure?: boolean | undefined;
}

export interface HttpResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: Readonly<IncomingHttpHeaders>;
  readonly body: Uint8Array;
}

/** A call without a usable response. The message names the origin, never the path, a header or a body. */
export class HttpCallError extends LogicalError {
  /** The message without the origin. */
  readonly reason: string;
  /** True if the server certainly has not received the request. */
  readonly unsent: boolean;

  constructor(url: URL | undefined, reason: string, { unsent }: { readonly unsent: boolean } = { unsent: false }) {
    super("external_error", url === undefined ? reason : `${url.origin}: ${reason}`);
    this.reason = reason;
    this.unsent = unsent;
  }
}

const DEFAULT_MAX_RESPONSE_BYTES = 1024 * 1024;
const MAX_REDIRECTS = 5;
const BEFORE_SENDING: readonly (NetworkFailure | undefined)[] = ["refused", "unreachable", "unknown-host", "untrusted"];

/** Returns the response, whatever its status. Throws `HttpCallError`. */
export async function sendHttp(request: HttpRequest): Promise<HttpResponse> {
  let url = parseHttpUrl(request.url);
  if (url === undefined) throw new HttpCallError(url, "the address is not an http or https URL", { unsent: true });
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const response = await exchange(url, request);
    if (request.followsRedirects === false) return response;
    const { location } = response.headers;
    if (location === undefined || !repeatsRequest(response.status, request.method)) return response;
    const next = URL.parse(location, url.href);
    if (next?.origin !== url.origin) {
      throw new HttpCallError(url, "the server redirects to another origin: configure the final address");
    }
    url = next;
  }
  throw new HttpCallError(url, `the server redirects more than ${MAX_REDIRECTS} times`);
}

/** Undefined unless `address` is an absolute http or https URL. */
export function parseHttpUrl(address: string | URL): URL | undefined {
  const url = URL.parse(String(address));
  return url?.protocol === "http:" || url?.protocol === "https:" ? url : undefined;
}

/** Only 307 and 308 keep a method other than GET (RFC 9110 §15.4). */
function repeatsRequest(status: number, method: string): boolean {
  return status === 307 || status === 308 || (method === "GET" && status >= 301 && status <= 303);
}

async function exchange(url: URL, request: HttpRequest): Promise<HttpResponse> {
  const { signal, maxResponseBytes = DEFAULT_MAX_RESPONSE_BYTES } = request;
  try {
    const response = await send(url, request);
    const received = await readBounded(url, response, maxResponseBytes);
    // A body without a length ends with its connection, and so looks complete after an abort.
    signal.throwIfAborted();
    return { status: response.statusCode ?? 0, headers: response.headers, body: received };
  } catch (thrown) {
    if (thrown instanceof HttpCallError) throw thrown;
    if (thrown instanceof ProxyError) throw new HttpCallError(url, thrown.message, { unsent: true });
    const error = signal.aborted ? new Error("aborted") : thrown;
    const unsent = BEFORE_SENDING.includes(networkFailureOf(error));
    throw new HttpCallError(url, describeNetworkFailure(error), { unsent });
  }
}

async function send(url: URL, request: HttpRequest): Promise<IncomingMessage> {
  const { method, body, signal } = request;
  // Node does not announce the body of a DELETE by itself.
  const length = body === undefined ? undefined : { "content-length": Buffer.byteLength(body) };
  const options = { method, headers: { ...request.headers, ...length }, signal };
  const tls = tlsOptions(url, request.tls ?? {});
  const proxy = request.usesProxy === false ? undefined : proxyFor(url, process.env);
  if (proxy !== undefined) {
    const proxied = { ...options, url, tls };
    const socket = await connectThrough(proxy, proxied);
    return responseTo(requestThrough(proxy, socket, proxied), body);
  }
  const direct = { ...options, agent: false };
  return responseTo(
    url.protocol === "https:" ? httpsRequest(url, { ...direct, ...tls }) : httpRequest(url, direct),
    body,
  );
}

function responseTo(sent: ClientRequest, body: HttpRequest["body"]): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    sent.on("response", resolve).on("error", reject);
    sent.on("close", () => reject(new Error("closed without a response"))).end(body);
  });
}

function tlsOptions(url: URL, { ca, cert, key, serverName, insecure }: HttpClientTls): ConnectionOptions {
  const name = serverName || endpointOf(url).host;
  return {
    // Without this option, Node takes the name from the Host header. SNI carries no addresses (RFC 6066 §3).
    servername: isIP(name) === 0 ? name : "",
    rejectUnauthorized: insecure !== true,
    ...(ca ? { ca } : undefined),
    ...(cert && key ? { cert, key } : undefined),
  };
}

async function readBounded(url: URL, response: IncomingMessage, maxBytes: number): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    // Leaving the loop closes the connection.
    if (length > maxBytes) throw new HttpCallError(url, `the response is larger than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
