/** Passes a client's requests to the cluster, with the auto-auth token where the configuration asks for it. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import type { OpenReply } from "@strongroom/client/http";
import type { Delivery } from "@strongroom/delivery";
import { trimAround } from "@strongroom/runtime";
import type { AgentConfig } from "../config/agent-config.ts";
import type { ListenerConfig } from "../config/proxy-config.ts";
import type { Parts } from "../parts.ts";
import { type ApiCall, keyOf } from "./api-call.ts";
import type { LeaseCache } from "./lease-cache.ts";
import { bodyOf, endToEndHeaders, headOf, Refusal, type Reply, type Stream, sendReply } from "./messages.ts";
import { describesToken, headersWithoutToken, refuseSealedCopy, withoutToken } from "./own-token.ts";
import type { Upstream } from "./upstream.ts";
import { refuseWebPage } from "./web-pages.ts";

/** The agent's login. */
export type Login = Pick<Delivery, "status" | "token" | "authenticated" | "send">;

interface ProxyParts extends Parts {
  readonly upstream: Upstream;
  readonly delivery: Login;
  readonly cache: LeaseCache | undefined;
}

interface Call extends ApiCall {
  /** True if `token` is the agent's, which the client must not learn. */
  readonly isLent: boolean;
}

interface Incoming {
  readonly request: IncomingMessage;
  readonly method: string;
  readonly body: Buffer;
}

type Answer = Reply | Stream;

const REPLY_BYTES_MAX = 256 * 2 ** 20;
/** A response of these types is a document, which the proxy reads to its end. */
const DOCUMENT_TYPE = /^(?:application\/json\b|text\/(?!event-stream)|message\/)/i;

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

  /** Throws `Refusal` or `CallError`. */
  async forward(incoming: Incoming, response: ServerResponse, listener: ListenerConfig): Promise<void> {
    const stop = new AbortController();
    response.once("close", () => response.writableFinished || stop.abort());
    const answer = await this.#respond(incoming, listener, stop, (call) => this.#answer(call, stop.signal));
    if ("body" in answer) return sendReply(response, answer);
    response.writeHead(answer.status, answer.headers).flushHeaders();
    await pipeline(answer.message, response);
  }

  /** Connects a WebSocket to the cluster. Throws `Refusal` or `CallError` before it has written anything. */
  async tunnel(request: IncomingMessage, socket: Socket, listener: ListenerConfig): Promise<void> {
    const stop = new AbortController();
    socket.once("close", () => stop.abort());
    const answer = await this.#respond(
      { request, method: "GET", body: Buffer.alloc(0) },
      listener,
      stop,
      async (call) => {
        const headers = { ...call.request.headers, connection: "Upgrade", upgrade: request.headers.upgrade ?? "" };
        return answerOf(await this.#parts.upstream.open({ ...call.request, headers }, stop.signal), call);
      },
    );
    const isUpgraded = answer.status === 101;
    socket.write(
      headOf(answer.status, isUpgraded ? answer.headers : { ...answer.headers, connection: "close" }),
      "latin1",
    );
    if ("body" in answer) {
      socket.end(answer.body, () => socket.destroy());
      return;
    }
    const peer = answer.message.socket;
    await Promise.allSettled(
      isUpgraded ? [pipeline(peer, socket), pipeline(socket, peer)] : [pipeline(answer.message, socket)],
    );
    peer.destroy();
    socket.destroy();
  }

  /** Every answer for a client comes from here, whether from the cluster or the cache. */
  async #respond(
    incoming: Incoming,
    listener: ListenerConfig,
    stop: AbortController,
    ask: (call: Call) => Promise<Answer>,
  ): Promise<Answer> {
    const { timers, metrics } = this.#parts;
    const cancel = timers.after(listener.maxRequestDurationMs, () => stop.abort());
    try {
      let call = await this.#callOf(incoming, listener, stop.signal);
      let answer = await ask(call);
      if (answer.status === 403) {
        await this.#parts.cache?.check(call.token);
        if (call.isLent && "body" in answer && (await this.#hasNewToken(call.token))) {
          call = await this.#callOf(incoming, listener, stop.signal);
          answer = await ask(call);
        }
      }
      (answer.status < 400 ? metrics.proxied : metrics.refused).add();
      if (!call.isLent) return answer;
      if ("body" in answer) return withoutToken(answer, call);
      return { ...answer, headers: headersWithoutToken(answer.headers, call.token) };
    } catch (error) {
      metrics.unanswered.add();
      throw error;
    } finally {
      cancel();
    }
  }

  async #callOf({ request, method, body }: Incoming, listener: ListenerConfig, signal: AbortSignal): Promise<Call> {
    const { tokenUse, prependsNamespace, cluster } = this.#config;
    const headers = Object.fromEntries(
      Object.entries(endToEndHeaders(request.headers)).map(([name, value]) => [name, String(value)]),
    );
    // The proxy must be able to read the response.
    headers["accept-encoding"] = "identity";
    const bearer = /^bearer (.*)$/i.exec(headers["authorization"] ?? "")?.[1]?.trim();
    const given = headers["x-vault-token"] || bearer || "";
    const isLent = tokenUse === "force" || (tokenUse === "if-missing" && given === "");
    const { target, path } = targetOf(request.url ?? "");
    const spaces = [prependsNamespace ? cluster.namespace : "", headers["x-vault-namespace"]].map((one) =>
      trimAround(one ?? "", "/"),
    );
    const [outer = "", inner = ""] = spaces;
    const namespace =
      inner === outer || inner.startsWith(`${outer}/`) ? inner : spaces.filter((one) => one !== "").join("/");
    if (namespace !== "") headers["x-vault-namespace"] = namespace;
    if (isLent) {
      refuseWebPage(request.headers, listener);
      refuseSealedCopy({ path, namespace }, headers);
      headers["x-vault-token"] = await this.#ownToken(signal);
      if (bearer !== undefined) delete headers["authorization"];
      // A gateway that serves ranges would hand out the token in pieces.
      delete headers["range"];
    }
    const token = headers["x-vault-token"] || given;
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

  async #answer(call: Call, signal: AbortSignal): Promise<Answer> {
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

  async #fetch(call: Call, signal: AbortSignal): Promise<Answer> {
    const { upstream, cache, clock } = this.#parts;
    const sentMs = clock.wallMs();
    const answer = await answerOf(await upstream.open(call.request, signal), call);
    if ("body" in answer && answer.status < 300) cache?.observe(call, answer.body, sentMs);
    return answer;
  }
}

/** Reads a response to its end, unless it is a stream or a download. Throws `Refusal`. */
async function answerOf(reply: OpenReply, call: Call): Promise<(Reply & { body: Buffer }) | Stream> {
  const { status } = reply;
  const { "content-type": type = "", "content-length": length, "content-encoding": encoding } = reply.headers;
  const headers = endToEndHeaders(reply.headers);
  if ("message" in reply) {
    const { message } = reply;
    if (status === 101) return { status, headers: reply.headers, message };
    const isStream = call.path.endsWith("/sys/monitor") || !(DOCUMENT_TYPE.test(type) || describesToken(call));
    if (call.request.method === "HEAD" || (status === 200 && isStream)) {
      return { status, headers: { ...headers, ...(length && { "content-length": length }) }, message };
    }
  }
  const body = await bodyOf(reply, REPLY_BYTES_MAX);
  if (body === undefined) throw new Refusal(502, "the response is too large for the proxy");
  if (call.isLent && encoding !== undefined && encoding !== "identity") {
    throw new Refusal(502, "the proxy cannot read a compressed response");
  }
  return { status, headers, body };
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
