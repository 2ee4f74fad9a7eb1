/**
 * Client of the server's HTTP API for a command-line tool. Bodies are handled as text and parsed where a command needs
 * the data.
 */

import type { IncomingMessage } from "node:http";
import { type CallError, HttpCaller, type OpenReply, refusalOf } from "@strongroom/client/api";
import type { Api, ApiBody, ApiRequest, ApiResponse } from "@strongroom/client/commands";
import { parseExactly } from "@strongroom/json/exact";
import { HttpClient } from "@strongroom/network/http";
import type { AclOperation } from "@strongroom/policy";
import { asError, orUndefined, trimEnd, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { LocalError, RemoteError } from "../errors.ts";
import { DEFAULT_ADVICE, hintFor } from "./advice.ts";
import { apiPath, requestTarget, requestUrl } from "./api-path.ts";
import { callerSettings, TIMEOUT_MS } from "./caller-settings.ts";
import { addressesOf, type Connection } from "./connection.ts";
import { followGate } from "./held-request.ts";
import { QuotaPace } from "./quota-pace.ts";
import { RefusalPace } from "./refusal-pace.ts";
import { curlCommand, type Preview, policyFor, RequestPreview } from "./request-preview.ts";
import { unanswered, wrongScheme } from "./unanswered.ts";

export type { ApiBody, ApiRequest, ApiResponse };

type AddressedResponse = ApiResponse & { readonly address: URL };

const BATCH_AT_GATE = "A batch cannot wait for an approval. Write that secret alone, with -approval-reason=TEXT.";
const PREFLIGHT_AT_GATE =
  "The command needs this response to go on, so it cannot wait for an approval. " +
  "Ask for each step by itself, with strongroom read or write and -approval-reason=TEXT.";

const OPERATIONS = {
  GET: "read",
  LIST: "list",
  PUT: "update",
  POST: "update",
  PATCH: "patch",
  DELETE: "delete",
} as const;
const TOO_LARGE = 413;
const FOREIGN_TEXT_MAX = 500;
const BODY_BYTES_MAX = 64 * 1024 * 1024;
/** A write to these paths changes the node that gets it, so another node is no substitute. */
const NODE_PATH = /^sys\/(?:init|seal|storage\/raft\/join|loggers|config\/reload)(?:\/|$)/;

export class ServerApi implements Api {
  readonly #connection: Connection;
  readonly #caller: HttpCaller;
  readonly #pace = new RefusalPace({ clock: nodeClock, timers: nodeTimers });
  readonly #quota = new QuotaPace({ timers: nodeTimers, warn: (text) => this.warn(text) });

  constructor(connection: Connection) {
    this.#connection = connection;
    const keepsConnections = connection.keepAlive ?? connection.isBulk ?? false;
    const http = (): HttpClient => new HttpClient({ keepsConnections, proxyFor: () => connection.proxy });
    const backoff = { firstDelayMs: 1000, maxDelayMs: 2000 };
    this.#caller = new HttpCaller(
      { ...callerSettings(connection), backoff, deadlineMs: Number.POSITIVE_INFINITY },
      { clock: nodeClock, timers: nodeTimers, random: nodeRandom, entropy: nodeEntropy, http },
    );
  }

  /**
   * Returns the response, whatever its status. Throws `RemoteError` if there is none, or if it reports a success but is
   * not from the API.
   */
  async send(request: ApiRequest): Promise<ApiResponse> {
    const { preview, watch, isBulk } = this.#connection;
    if (preview !== undefined && request.preflight !== true) throw await this.#previewOf(preview, request);
    const once = (): Promise<AddressedResponse> => {
      const pending = this.#pace.run(() => this.#open(request).then(responseOf));
      return watch?.during(pending) ?? pending;
    };
    const parsed = await (isBulk && request.isPaced !== true ? this.#quota.run(once) : once());
    // The responses of Go and nginx to a request without TLS.
    if (parsed.status === 400 && /HTTP request .{0,40}to (?:an )?HTTPS (?:server|port)/.test(parsed.text)) {
      throw wrongScheme({ ...this.#connection, address: parsed.address }, "https");
    }
    if (parsed.status < 300 && request.anyContent !== true && isForeign(parsed)) throw this.#notJson(request, parsed);
    const { approval, ...plain } = this.#connection;
    return approval && parsed.json?.wrap_info ? followGate(new ServerApi(plain), parsed, approval) : parsed;
  }

  async #previewOf(preview: Preview, request: ApiRequest): Promise<RequestPreview> {
    const { method, path, body } = request;
    const target = targetOf(request);
    if (preview.as === "policy")
      return new RequestPreview(policyFor(operationOf(request), path, await this.#needsSudo(path)));
    const verb = method === "LIST" ? "GET" : method;
    const url = requestUrl(this.#connection.address, target);
    const headers = this.#headers(request);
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
    const expected = accepted.includes(response.status) && response.refusal?.code !== "namespace_not_found";
    // Neither must the error page of a proxy. Only its limit on sizes means the same as the server's.
    if (response.status < 300 || (expected && (response.status === TOO_LARGE || !isForeign(response)))) return response;
    throw this.failure(request, response);
  }

  /** Reads a path like `call`, and returns the body of the response. */
  async get(path: string): Promise<ApiBody> {
    return (await this.call({ method: "GET", path })).json ?? {};
  }

  /** Writes fields like `call`, and returns the body of the response. An undefined field is not sent. */
  async put(path: string, fields: object): Promise<ApiBody> {
    return (await this.call({ method: "PUT", path, body: JSON.stringify(fields) })).json ?? {};
  }

  async post(path: string, fields: object): Promise<ApiBody> {
    return (await this.call({ method: "POST", path, body: JSON.stringify(fields) })).json ?? {};
  }

  /** Returns the body as a stream. Throws like `call`; a response that ends early ends the stream with an error. */
  async download(request: ApiRequest): Promise<AsyncIterable<Uint8Array>> {
    const { preview } = this.#connection;
    if (preview !== undefined) throw await this.#previewOf(preview, { ...request, preflight: true });
    const reply = await this.#open({ ...request, preflight: true });
    if ("body" in reply || reply.status >= 300) throw this.failure(request, await responseOf(reply));
    const { status, message, headers } = reply;
    const address = new URL(reply.address);
    if (!isWebPage(headers["content-type"])) return whole(message, address);
    message.destroy();
    throw this.#notJson(request, { status, address, contentType: headers["content-type"] });
  }

  warn(text: string): void {
    this.#connection.warn?.(text);
  }

  /** The address of a path for a browser, which sends no namespace header. */
  browserUrl(path: string): string {
    const { address, namespace = "" } = this.#connection;
    return requestUrl(address, requestTarget(apiPath(`${apiPath(namespace)}/${path}`))).href;
  }

  failure(request: ApiRequest, response: ApiResponse): RemoteError {
    const url = requestUrl(response.address ?? this.#connection.address, requestTarget(request.path));
    const { status, refusal = refusalOf({ status, headers: {}, body: utf8(response.text) }) } = response;
    const errors = [response.json?.errors ?? []].flat().map(String);
    const list =
      response.json === undefined
        ? foreignText(response.text)
        : errors.map((error) => `\n* ${error.trimEnd()}`).join("");
    const id = response.json?.["request_id"];
    const named = typeof id === "string" && id !== "" ? `\n\nRequest: ${id}` : "";
    const { namespace, advice = DEFAULT_ADVICE } = this.#connection;
    const isAnonymous = !(request.token ?? this.#connection.token);
    const isBatch = request.path.endsWith("sys/batch-write");
    const refused = { ...refusal, operation: operationOf(request), path: request.path, namespace, status, isAnonymous };
    const gate = isBatch ? BATCH_AT_GATE : request.preflight === true ? PREFLIGHT_AT_GATE : undefined;
    const hint = hintFor(refused, gate === undefined ? advice : { gate, ...advice });
    if (refusal.subcode === "approval_required") {
      // A command with several requests must say which one it was.
      const which = (gate ?? advice.gate) ? ` for ${request.path}` : "";
      const needs = errors.join(" ").replace("permission denied: ", "");
      return new RemoteError(`Approval is required${which}: ${needs}.\n${hint}`, status, { refusal });
    }
    const message = `Error making API request.\n\nURL: ${request.method} ${url.href}\nCode: ${response.status}. Errors:\n${list}${named}${hint === undefined ? "" : `\n\n${hint}`}`;
    return new RemoteError(withWarnings(message, response.json), status, { refusal });
  }

  /** The message does not quote the body, which may be a secret in another format. */
  #notJson(request: ApiRequest, response: Pick<ApiResponse, "status" | "contentType" | "address">): RemoteError {
    const { status, contentType, address = this.#connection.address } = response;
    const { advice = DEFAULT_ADVICE } = this.#connection;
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

  async #open(request: ApiRequest): Promise<OpenReply> {
    const { path, body, upload, signal } = request;
    const method = request.method === "LIST" ? "GET" : request.method;
    const { timeoutMs = TIMEOUT_MS } = this.#connection;
    if (method !== "GET" && NODE_PATH.test(path) && addressesOf(this.#connection).length > 1) {
      throw new LocalError(`${path} acts on one node, but there are several addresses. Name that node with -address.`);
    }
    const { approval } = this.#connection;
    // A held request returns no data, so only a command that expects one may get it.
    const gate =
      approval === undefined || request.preflight === true
        ? { "Strongroom-Gate": "refuse" }
        : { "Strongroom-Reason": encodeURIComponent(approval.reason.toWellFormed()) };
    const named = Object.entries({ "User-Agent": "strongroom", ...gate, ...this.#headers(request) });
    const headers = Object.fromEntries(named.map(([name, value]) => [name.toLowerCase(), value]));
    const failures: CallError[] = [];
    const options = {
      signal,
      silenceMs: timeoutMs || undefined,
      insists: true,
      isPaced: request.isPaced,
      onFailure: failures.push.bind(failures),
    };
    const reply = await this.#caller
      .open({ method, target: targetOf(request), headers, body, upload }, options)
      .catch(async (error: unknown) => {
        throw await unanswered(this.#connection, asError(error), failures);
      });
    if ("body" in reply) return reply;
    const { message } = reply;
    message.setTimeout(timeoutMs, () => {
      // With unread data in the buffer not the server is slow, but the consumer of the response.
      if (message.readableLength === 0) message.destroy(new Error(`no response within ${timeoutMs / 1000} s`));
    });
    return reply;
  }

  #headers({ method, body, ...own }: ApiRequest): Record<string, string> {
    const { token, namespace, headers: given = [], wrapsReads = true } = this.#connection;
    const wraps = wrapsReads || (method !== "GET" && method !== "LIST");
    const wrapTtl = own.wrapTtl ?? (wraps ? this.#connection.wrapTtl : undefined);
    const headers: Record<string, string> = { ...Object.fromEntries(given), "X-Vault-Request": "true" };
    const credential = own.token ?? token;
    if (credential !== undefined) headers["X-Vault-Token"] = checkedToken(credential);
    if (namespace !== undefined && own.inRoot !== true) headers["X-Vault-Namespace"] = namespace;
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

/** Returns the operation that the policies must allow. */
function operationOf({ method, query = {} }: ApiRequest): AclOperation {
  if ("recover_snapshot_id" in query) return "recover";
  return (["scan", "list"] as const).find((name) => /^(?:1|t|true)$/i.test(String(query[name]))) ?? OPERATIONS[method];
}

/** Yields the body. Throws an error that names the server if the connection ends early. */
async function* whole(response: IncomingMessage, { origin }: URL): AsyncIterable<Uint8Array> {
  try {
    yield* response as AsyncIterable<Uint8Array>;
  } catch (cause) {
    throw new RemoteError(`The response of ${origin} ended early: ${asError(cause).message}.`, 0, { cause });
  }
}

async function responseOf(reply: OpenReply): Promise<AddressedResponse> {
  const { status, headers } = reply;
  const address = new URL(reply.address);
  const text =
    "body" in reply ? Buffer.from(reply.body).toString() : await readAll(whole(reply.message, address), status);
  const refusal = "body" in reply ? refusalOf(reply) : undefined;
  const requestId = headers["strongroom-request-id"]?.toString();
  return { status, address, requestId, refusal, text, contentType: headers["content-type"], json: parseBody(text) };
}

async function readAll(body: AsyncIterable<Uint8Array>, status: number): Promise<string> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body) {
    length += chunk.length;
    if (length > BODY_BYTES_MAX) throw new RemoteError("The server's response is larger than 64 MiB.", status);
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
  const value = orUndefined(() => parseExactly(text));
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as ApiBody) : undefined;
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

/** The beginning of a response that is not from the API, such as a proxy's error page. */
function foreignText(text: string): string {
  const start = text
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .slice(0, FOREIGN_TEXT_MAX);
  return start === "" ? "" : `\n${start}`;
}

/** Node's own error for an invalid character in a header does not name the cause. */
function checkedToken(token: string): string {
  if (/^[\x21-\x7e]*$/.test(token)) return token;
  throw new LocalError(
    "The token contains a space, a line break or another invalid character. Check VAULT_TOKEN, or log in again.",
  );
}
