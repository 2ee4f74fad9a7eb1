/**
 * Client of the server's HTTP API for a command-line tool. Bodies are handled as text and parsed where a command needs
 * the data.
 */

import type { IncomingMessage } from "node:http";
import type { Readable } from "node:stream";
import { NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { type ClientTls, handshake, pinnedCertificate } from "@strongroom/network/tls";
import { asError, endpointOf, StrongroomError, trimEnd } from "@strongroom/runtime";
import { nodeBackgroundTimers } from "@strongroom/runtime/node";
import { LocalError, RemoteError } from "../errors.ts";
import { parseExactly } from "../input/exact-json.ts";
import { pause } from "../wait.ts";
import { DEFAULT_ADVICE, hintFor } from "./advice.ts";
import { apiPath, requestTarget, requestUrl } from "./api-path.ts";
import type { Connection } from "./connection.ts";
import { curlCommand, type Preview, policyFor, RequestPreview } from "./request-preview.ts";
import { mayRepeat, RETRY_PAUSE_MS } from "./retry.ts";
import { otherScheme } from "./spoken-scheme.ts";

type Method = "GET" | "PUT" | "POST" | "PATCH" | "DELETE" | "LIST";

export interface ApiRequest {
  readonly method: Method;
  /** Path below `/v1/`, not percent-encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | readonly string[]>>;
  /** JSON text, sent unchanged. */
  readonly body?: string;
  /** Replaces `body` by a stream of any length, opened for each attempt. */
  readonly upload?: () => Readable;
  readonly token?: string;
  /**
   * The command itself needs the response: it is never wrapped, and the request is sent even if the command is only
   * previewed.
   */
  readonly preflight?: true;
  /** Replaces the connection's wrapping time for this request. */
  readonly wrapTtl?: string;
  /** Accepts a successful response that is not JSON, such as a certificate. */
  readonly anyContent?: boolean;
  /** Closes the connection. */
  readonly signal?: AbortSignal | undefined;
}

/** Parts of a request that override the connection's settings. */
type OwnParts = Pick<ApiRequest, "token" | "preflight" | "wrapTtl" | "signal" | "upload">;

export interface ApiResponse {
  readonly status: number;
  readonly text: string;
  readonly contentType?: string | undefined;
  /** Parsed body; undefined if there is none. */
  readonly json: ApiBody | undefined;
}

export interface ApiBody {
  readonly [name: string]: unknown;
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly errors?: readonly string[];
  readonly warnings?: readonly string[] | null;
  readonly auth?: Readonly<Record<string, unknown>> | null;
  readonly wrap_info?: Readonly<Record<string, unknown>> | null;
}

const TOO_LARGE = 413;
export const TIMEOUT_MS = 60_000;
const FOREIGN_TEXT_MAX = 500;
const BODY_BYTES_MAX = 64 * 1024 * 1024;

export class ServerApi {
  readonly #connection: Connection;
  readonly #client: HttpClient;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#client = new HttpClient({
      keepsConnections: connection.keepAlive === true,
      proxyFor: () => connection.proxy,
    });
  }

  /**
   * Returns the response, whatever its status. Throws `RemoteError` if there is none, or if it reports a success but is
   * not from the API.
   */
  async send(request: ApiRequest): Promise<ApiResponse> {
    const { method, body } = request;
    const text = targetOf(request);
    if (this.#connection.preview !== undefined && request.preflight !== true) {
      throw await this.#previewOf(this.#connection.preview, request, text);
    }
    const response = await this.#exchange(method === "LIST" ? "GET" : method, text, body, request);
    // The responses of Go and nginx to a request without TLS.
    if (response.status === 400 && /HTTP request .{0,40}to (?:an )?HTTPS (?:server|port)/.test(response.text)) {
      throw wrongScheme(this.#connection, "https");
    }
    const parsed = { ...response, json: parseBody(response.text) };
    if (parsed.status < 300 && request.anyContent !== true && isForeign(parsed)) throw this.#notJson(request, parsed);
    return parsed;
  }

  async #previewOf(preview: Preview, request: ApiRequest, target: string): Promise<RequestPreview> {
    const { method, path, body } = request;
    if (preview.as === "policy") return new RequestPreview(policyFor(method, path, await this.#needsSudo(path)));
    const verb = method === "LIST" ? "GET" : method;
    const url = requestUrl(this.#connection.address, target);
    const headers = this.#headers(verb, body, request);
    return new RequestPreview(curlCommand({ method: verb, url, headers, body }, preview));
  }

  /**
   * Reads from the server's help whether the path requires sudo. False if the help does not say so, for instance
   * because the token may not read it.
   */
  async #needsSudo(path: string): Promise<boolean> {
    const request = { method: "GET", path: trimEnd(path, "/"), query: { help: "1" }, preflight: true } as const;
    const { paths } = ((await this.send(request)).json?.["openapi"] ?? {}) as {
      readonly paths?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
    };
    return Object.values(paths ?? {}).some((item) => item["x-vault-sudo"] === true);
  }

  /**
   * Returns the response if its status is a success or in `accepted`. Otherwise throws an error with the text of
   * Vault's tool.
   */
  async call(request: ApiRequest, accepted: readonly number[] = []): Promise<ApiResponse> {
    const response = await this.send(request);
    // A mistyped namespace must not look like a missing secret.
    const expected = accepted.includes(response.status) && response.json?.errors?.[0] !== "namespace not found";
    // Neither must the error page of a proxy. Only its limit on sizes means the same as the server's.
    if (response.status < 300 || (expected && (response.status === TOO_LARGE || !isForeign(response)))) return response;
    throw this.failure(request, response);
  }

  /** Returns the body as a stream. Throws like `call`; a response that ends early ends the stream with an error. */
  async download(request: ApiRequest): Promise<AsyncIterable<Uint8Array>> {
    const target = targetOf(request);
    const { preview } = this.#connection;
    if (preview !== undefined) throw await this.#previewOf(preview, { ...request, preflight: true }, target);
    const response = await this.#request(request.method, target, undefined, { ...request, preflight: true });
    const status = response.statusCode ?? 0;
    const contentType = response.headers["content-type"];
    if (status < 300 && isWebPage(contentType)) {
      response.destroy();
      throw this.#notJson(request, { status, contentType });
    }
    if (status < 300) return whole(response, this.#connection.address);
    const text = await readAll(response);
    throw this.failure(request, { status, text, json: parseBody(text) });
  }

  /** The address of a path for a browser, which sends no namespace header. */
  browserUrl(path: string): string {
    const { address, namespace = "" } = this.#connection;
    return requestUrl(address, requestTarget(apiPath(`${apiPath(namespace)}/${path}`))).href;
  }

  failure(request: ApiRequest, response: ApiResponse): RemoteError {
    const url = requestUrl(this.#connection.address, requestTarget(request.path));
    const errors = [response.json?.errors ?? []].flat().map(String);
    const list =
      response.json === undefined
        ? foreignText(response.text)
        : errors.map((error) => `\n* ${error.trimEnd()}`).join("");
    const id = response.json?.["request_id"];
    const named = typeof id === "string" && id !== "" ? `\n\nRequest: ${id}` : "";
    const hint = hintFor(response.status, errors, this.#connection.advice ?? DEFAULT_ADVICE);
    const message = `Error making API request.\n\nURL: ${request.method} ${url.href}\nCode: ${response.status}. Errors:\n${list}${named}${hint === undefined ? "" : `\n\n${hint}`}`;
    return new RemoteError(withWarnings(message, response.json), response.status);
  }

  /** The message does not quote the body, which may be a secret in another format. */
  #notJson(request: ApiRequest, { status, contentType }: Pick<ApiResponse, "status" | "contentType">): RemoteError {
    const { address, advice = DEFAULT_ADVICE } = this.#connection;
    const url = requestUrl(address, requestTarget(request.path));
    const type = contentType === undefined ? "no content type" : `content type ${foreignText(contentType).trim()}`;
    const raw =
      request.method === "GET" && !isWebPage(contentType)
        ? " To print such a response, use: strongroom read -format=raw"
        : "";
    return new RemoteError(
      `The response to ${request.method} ${url.href} is not a JSON object of the API (status ${status}, ${type}). Check ${advice.address}: it must name the server, not a web page such as /ui.${raw}`,
      status,
    );
  }

  async #exchange(
    method: string,
    path: string,
    body: string | undefined,
    own: OwnParts,
  ): Promise<Omit<ApiResponse, "json">> {
    const response = await this.#request(method, path, body, own);
    const contentType = response.headers["content-type"];
    return { status: response.statusCode ?? 0, contentType, text: await readAll(response) };
  }

  /** Sends the request, repeats it as often as allowed, and returns the last response. */
  async #request(method: string, path: string, body: string | undefined, own: OwnParts): Promise<IncomingMessage> {
    const connection = this.#connection;
    for (let left = connection.retries ?? 0; ; left--) {
      const answer = await this.#try(method, path, body, own).catch(asError);
      if (left === 0 || !mayRepeat(method, answer)) {
        if (answer instanceof Error) throw await unreachable(connection, answer);
        return answer;
      }
      if (!(answer instanceof Error)) answer.resume();
      await pause(RETRY_PAUSE_MS);
    }
  }

  async #try(method: string, path: string, body: string | undefined, own: OwnParts): Promise<IncomingMessage> {
    const { address, timeoutMs: timeout = TIMEOUT_MS } = this.#connection;
    const headers = { "User-Agent": "strongroom", ...this.#headers(method, body, own) };
    const silence = new AbortController();
    const signal = AbortSignal.any([silence.signal, ...(own.signal ? [own.signal] : [])]);
    const expire = (): void => silence.abort(new Error(noAnswer(timeout)));
    const cancel = timeout === 0 ? undefined : nodeBackgroundTimers.after(timeout, expire);
    try {
      const tls = await tlsOf(this.#connection, signal);
      const request = { method, url: requestUrl(address, path), headers, body, upload: own.upload, tls, signal };
      const response = await this.#client.open(request);
      return response.setTimeout(timeout, () => {
        // With unread data in the buffer not the server is slow, but the consumer of the response.
        if (response.readableLength === 0) response.destroy(new Error(noAnswer(timeout)));
      });
    } catch (error) {
      signal.throwIfAborted();
      // The advice for the user depends on Node's own error.
      throw error instanceof NetworkError ? (error.cause ?? new Error(error.reason.replace("node's ", ""))) : error;
    } finally {
      cancel?.();
    }
  }

  #headers(method: string, body: string | undefined, own: OwnParts): Record<string, string> {
    const { token, namespace, headers: given = [] } = this.#connection;
    const wrapTtl = own.wrapTtl ?? this.#connection.wrapTtl;
    const headers: Record<string, string> = { ...Object.fromEntries(given), "X-Vault-Request": "true" };
    const credential = own.token ?? token;
    if (credential !== undefined) headers["X-Vault-Token"] = checkedToken(credential);
    if (namespace !== undefined) headers["X-Vault-Namespace"] = namespace;
    if (wrapTtl !== undefined && own.preflight !== true) headers["X-Vault-Wrap-TTL"] = wrapTtl;
    if (body !== undefined) {
      headers["Content-Type"] = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    }
    return headers;
  }
}

function targetOf({ method, path, query = {} }: ApiRequest): string {
  const search = new URLSearchParams(
    Object.entries(query).flatMap(([name, values]) => [values].flat().map((value) => [name, value])),
  );
  // LIST is sent as GET, because proxies may reject the method LIST.
  if (method === "LIST") search.set("list", "true");
  return `${requestTarget(path)}${search.size === 0 ? "" : `?${search.toString()}`}`;
}

/** A CA that is given by its fingerprint comes from the chain that the server presents on a connection without data. */
export async function tlsOf(connection: Connection, signal: AbortSignal): Promise<ClientTls> {
  const { address, caCertificates, caFingerprint, serverName, skipVerify, client, proxy } = connection;
  const tls = { cert: client?.certificate, key: client?.key, serverName, insecure: skipVerify };
  if (caFingerprint === undefined || address.protocol !== "https:") {
    // An empty file must not stand for the system's authorities.
    return { ...tls, ca: caCertificates.map((pem) => `${pem}\n`).join("") };
  }
  if (proxy !== undefined) {
    throw new LocalError("-ca-fingerprint does not work through a proxy. Give the CA with -ca-cert.");
  }
  const ca = pinnedCertificate(await handshake({ ...endpointOf(address), serverName }, signal), caFingerprint);
  if (ca !== undefined) return { ...tls, ca };
  throw new LocalError(
    `The certificate of ${address.origin} was not issued by the CA with the fingerprint ${caFingerprint}. A node that was restored or has joined drops its temporary CA for that of its cluster, whose fingerprint it logs. Otherwise the connection may be intercepted: compare the fingerprint with the one that the server printed last.`,
  );
}

function noAnswer(timeoutMs: number): string {
  return `no response within ${timeoutMs / 1000} s; the cluster may have no leader: run \`strongroom status\` for each node`;
}

/** Yields the body. Throws an error that names the server if the connection ends early. */
async function* whole(response: IncomingMessage, { origin }: URL): AsyncIterable<Uint8Array> {
  try {
    yield* response as AsyncIterable<Uint8Array>;
  } catch (cause) {
    throw new RemoteError(`The response of ${origin} ended early: ${asError(cause).message}.`, 0, { cause });
  }
}

async function readAll(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > BODY_BYTES_MAX)
      throw new RemoteError("The server's response is larger than 64 MiB.", response.statusCode ?? 0);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}

/** Appends the warnings of the response to `message`. */
export function withWarnings(message: string, body: ApiBody | undefined): string {
  const warnings = (body?.warnings ?? []).map((warning) => `\n\nWARNING! ${warning}`);
  return `${message}${warnings.join("")}`;
}

/** Turns every failure into exit code 1, for commands whose exit code 2 is a result. */
export function failingLocally<T>(answer: Promise<T>): Promise<T> {
  return answer.catch((error: unknown) => {
    if (error instanceof RequestPreview) throw error;
    throw new LocalError(asError(error).message, { cause: error });
  });
}

export function parseBody(text: string): ApiBody | undefined {
  if (text.trim() === "") return undefined;
  try {
    const value = parseExactly(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as ApiBody) : undefined;
  } catch {
    return undefined;
  }
}

/** True if the response has neither the API's JSON nor its way to send no body. */
function isForeign({ status, text, contentType = "", json }: ApiResponse): boolean {
  if (json !== undefined) return false;
  if (text.trim() !== "") return true;
  return status !== 204 && status !== 202 && !contentType.includes("json");
}

function isWebPage(contentType: string | undefined): boolean {
  return /html/i.test(contentType ?? "");
}

function wrongScheme(connection: Connection, spoken: "http" | "https", cause?: Error): RemoteError {
  const {
    address: { host, protocol },
    advice = DEFAULT_ADVICE,
  } = connection;
  return new RemoteError(
    `The server at ${host} uses ${spoken.toUpperCase()}, but the address begins with ${protocol}//. If this is the right server, set ${advice.address} to ${spoken}://${host}.`,
    0,
    { cause },
  );
}

/** The beginning of a response that is not from the API, such as a proxy's error page. */
function foreignText(text: string): string {
  const start = text
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .slice(0, FOREIGN_TEXT_MAX);
  return start === "" ? "" : `\n${start}`;
}

export async function unreachable(connection: Connection, cause: Error): Promise<StrongroomError> {
  if (cause instanceof StrongroomError) return cause;
  const code = "code" in cause ? String(cause.code) : "";
  const { advice = DEFAULT_ADVICE } = connection;
  const spoken = connection.proxy === undefined ? await otherScheme(connection.address, cause) : undefined;
  if (spoken !== undefined) return wrongScheme(connection, spoken, cause);
  if (/CERT|SELF_SIGNED|UNABLE_TO_VERIFY|ERR_TLS/.test(code)) {
    return new LocalError(
      `The certificate of ${connection.address.origin} cannot be trusted: ${cause.message}. Give its CA with ${advice.ca}.`,
      { cause },
    );
  }
  const next = code === "ECONNREFUSED" ? ` Is the server running there? Set the address with ${advice.address}.` : "";
  return new RemoteError(`Cannot reach ${connection.address.origin}: ${cause.message || code}.${next}`, 0, { cause });
}

/** Node's own error for an invalid character in a header does not name the cause. */
function checkedToken(token: string): string {
  if (/^[\x21-\x7e]*$/.test(token)) return token;
  throw new LocalError(
    "The token contains a space, a line break or another invalid character. Check VAULT_TOKEN, or log in again.",
  );
}
