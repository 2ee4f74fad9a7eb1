/** Passes a client's requests to the cluster, with the auto-auth token where the configuration asks for it. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import type { Delivery } from "@strongroom/delivery";
import { trimAround } from "@strongroom/runtime";
import type { AgentConfig } from "../config/agent-config.ts";
import type { ListenerConfig } from "../config/proxy-config.ts";
import type { Parts } from "../parts.ts";
import { type ApiCall, editJson, keyOf } from "./api-call.ts";
import type { LeaseCache } from "./lease-cache.ts";
import { endToEndHeaders, Refusal, type Reply, readBody, sendReply } from "./messages.ts";
import type { Upstream } from "./upstream.ts";

interface ProxyParts extends Parts {
  readonly upstream: Upstream;
  readonly delivery: Delivery;
  readonly cache: LeaseCache | undefined;
}

interface Call extends ApiCall {
  /** True if `token` is the agent's, which the client must not learn. */
  readonly isLent: boolean;
}

const JSON_BYTES_MAX = 256 * 2 ** 20;
/** The responses of these routes describe the token that was sent. */
const OWN_TOKEN_ROUTE = /\/auth\/token\/+(?:lookup|renew)/i;

export class ApiProxy {
  readonly #config: AgentConfig;
  readonly #parts: ProxyParts;
  /** The requests under way, by key. Equal ones wait for the first, so that they get one credential. */
  readonly #flights = new Map<string, Promise<unknown>>();
  #checking: Promise<unknown> | undefined;

  constructor(config: AgentConfig, parts: ProxyParts) {
    this.#config = config;
    this.#parts = parts;
  }

  /** Throws `Refusal` or `NetworkError`. */
  async forward(
    incoming: { request: IncomingMessage; method: string; body: Buffer },
    response: ServerResponse,
    listener: ListenerConfig,
  ): Promise<void> {
    const { timers, metrics } = this.#parts;
    const stop = new AbortController();
    response.once("close", () => response.writableFinished || stop.abort());
    const cancel = timers.after(listener.maxRequestDurationMs, () => stop.abort());
    let answer: Reply | IncomingMessage;
    try {
      const call = await this.#callOf(incoming, stop.signal);
      answer = await this.#answer(call, stop.signal);
      if (call.isLent && "body" in answer && answer.status === 403 && (await this.#hasNewToken(call.token))) {
        answer = await this.#answer(await this.#callOf(incoming, stop.signal), stop.signal);
      }
    } catch (error) {
      metrics.unanswered.add();
      throw error;
    } finally {
      cancel();
    }
    const status = ("body" in answer ? answer.status : answer.statusCode) ?? 502;
    (status < 400 ? metrics.proxied : metrics.refused).add();
    if ("body" in answer) return sendReply(response, answer);
    const length = answer.headers["content-length"];
    response.writeHead(status, { ...endToEndHeaders(answer.headers), ...(length && { "content-length": length }) });
    response.flushHeaders();
    await pipeline(answer, response);
  }

  /** Connects a WebSocket to the cluster. Throws `Refusal` or `NetworkError` before it has written anything. */
  async tunnel(request: IncomingMessage, socket: Socket, listener: ListenerConfig): Promise<void> {
    const stop = new AbortController();
    const cancel = this.#parts.timers.after(listener.maxRequestDurationMs, () => stop.abort());
    socket.once("close", () => stop.abort());
    let answer: IncomingMessage;
    try {
      const call = await this.#callOf({ request, method: "GET", body: Buffer.alloc(0) }, stop.signal);
      // Browsers let any page open a WebSocket to a local port.
      if (call.isLent && request.headers.origin !== undefined)
        throw new Refusal(403, "a web page cannot use the auto-auth token");
      const headers = { ...call.request.headers, connection: "Upgrade", upgrade: request.headers.upgrade ?? "" };
      answer = await this.#parts.upstream.upgrade({ ...call.request, headers }, stop.signal);
    } finally {
      cancel();
    }
    const isUpgraded = answer.statusCode === 101;
    const headers = isUpgraded ? answer.headers : { ...endToEndHeaders(answer.headers), connection: "close" };
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    (isUpgraded ? this.#parts.metrics.proxied : this.#parts.metrics.refused).add();
    socket.write(`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}\r\n${lines.join("")}\r\n`, "latin1");
    const peer = answer.socket;
    await Promise.allSettled(
      isUpgraded ? [pipeline(peer, socket), pipeline(socket, peer)] : [pipeline(answer, socket)],
    );
    peer.destroy();
    socket.destroy();
  }

  async #callOf(
    { request, method, body }: { request: IncomingMessage; method: string; body: Buffer },
    signal: AbortSignal,
  ): Promise<Call> {
    const { tokenUse, prependsNamespace, cluster } = this.#config;
    const headers = Object.fromEntries(
      Object.entries(endToEndHeaders(request.headers)).map(([name, value]) => [name, String(value)]),
    );
    // The proxy must be able to read the response.
    delete headers["accept-encoding"];
    const bearer = /^bearer (.*)$/i.exec(headers["authorization"] ?? "")?.[1]?.trim();
    const given = headers["x-vault-token"] || bearer || "";
    const isLent = tokenUse === "force" || (tokenUse === "if-missing" && given === "");
    const { target, path } = targetOf(request.url ?? "");
    if (isLent && OWN_TOKEN_ROUTE.test(path) && "x-vault-wrap-ttl" in headers) {
      throw new Refusal(403, "the description of the auto-auth token cannot be wrapped");
    }
    const token = isLent ? await this.#ownToken(signal) : given;
    if (isLent) headers["x-vault-token"] = token;
    if (isLent && bearer !== undefined) delete headers["authorization"];
    const spaces = [prependsNamespace ? cluster.namespace : "", headers["x-vault-namespace"]].map((one) =>
      trimAround(one ?? "", "/"),
    );
    const [outer = "", inner = ""] = spaces;
    const namespace =
      inner === outer || inner.startsWith(`${outer}/`) ? inner : spaces.filter((one) => one !== "").join("/");
    if (namespace !== "") headers["x-vault-namespace"] = namespace;
    const hasBody = body.length > 0 || ["POST", "PUT", "PATCH"].includes(method);
    return { request: { method, target, headers, body: hasBody ? body : undefined }, path, token, namespace, isLent };
  }

  /** Waits for the first login, so that a client may start together with the agent. */
  async #ownToken(signal: AbortSignal): Promise<string> {
    const { delivery } = this.#parts;
    if (!delivery.status.authenticated && delivery.status.loginError === undefined) {
      const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
      await Promise.race([delivery.authenticated().catch(() => {}), aborted]);
    }
    if (delivery.token === undefined) throw new Refusal(503, "the agent has not logged in yet: see its log");
    return delivery.token;
  }

  /** After a refusal, makes the delivery check its token. Returns true if it has logged in again. */
  async #hasNewToken(refused: string): Promise<boolean> {
    const { delivery } = this.#parts;
    this.#checking ??= delivery
      .send({ method: "GET", target: "/v1/auth/token/lookup-self" }, { authenticate: true })
      .catch(() => {})
      .finally(() => {
        this.#checking = undefined;
      });
    await this.#checking;
    return delivery.token !== undefined && delivery.token !== refused;
  }

  async #answer(call: Call, signal: AbortSignal): Promise<Reply | IncomingMessage> {
    const { cache, metrics } = this.#parts;
    if (cache === undefined) return this.#fetch(call, signal);
    const key = keyOf(call);
    await this.#flights.get(key);
    const cached = cache.find(key);
    (cached === undefined ? metrics.cacheMisses : metrics.cacheHits).add();
    if (cached !== undefined) return { ...cached, headers: { ...cached.headers, "x-cache": "HIT" } };
    const fetching = this.#fetch(call, signal);
    if (!this.#flights.has(key))
      this.#flights.set(
        key,
        fetching.catch(() => {}).finally(() => this.#flights.delete(key)),
      );
    const answer = await fetching;
    return "body" in answer ? { ...answer, headers: { ...answer.headers, "x-cache": "MISS" } } : answer;
  }

  /** Returns JSON and empty responses complete, and all others as streams. */
  async #fetch(call: Call, signal: AbortSignal): Promise<Reply | IncomingMessage> {
    const { upstream, cache, clock } = this.#parts;
    const sentMs = clock.wallMs();
    const message = await upstream.open(call.request, signal);
    const { statusCode: status = 502 } = message;
    const isJson = /^application\/json\b/.test(message.headers["content-type"] ?? "");
    if (call.request.method === "HEAD" || call.path.endsWith("/sys/monitor") || !(isJson || status === 204))
      return message;
    const body = await readBody(message, JSON_BYTES_MAX);
    if (body === undefined) {
      message.destroy();
      throw new Refusal(502, "the response is too large for the proxy");
    }
    if (status < 300) cache?.observe(call, body, sentMs);
    return {
      status,
      headers: endToEndHeaders(message.headers),
      body: call.isLent ? withoutToken(body, call, status) : body,
    };
  }
}

/** Resolves dot segments, so that the proxy judges the same path as the cluster. Throws `Refusal`. */
function targetOf(given: string): { target: string; path: string } {
  try {
    if (!given.startsWith("/")) throw new URIError("no path");
    const { pathname, search } = new URL(`http://cluster${given}`);
    return { target: pathname + search, path: decodeURIComponent(pathname) };
  } catch {
    throw new Refusal(400, "the path of the request is malformed");
  }
}

/** A client may use the agent's token only through the agent. */
function withoutToken(body: Buffer, { token, path }: Call, status: number): Buffer | string {
  if (status !== 200 || !OWN_TOKEN_ROUTE.test(path) || !body.includes(token)) return body;
  return editJson(body.toString(), (response) => {
    const [data, auth] = [response["data"], response["auth"]] as (Record<string, unknown> | null | undefined)[];
    if (data?.["id"] === token) for (const name of ["id", "accessor"]) delete data[name];
    if (auth?.["client_token"] === token) Object.assign(auth, { client_token: "", accessor: "" });
  });
}
