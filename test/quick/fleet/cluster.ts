/** A real core on virtual time, and connections to it that need no socket and can be cut. */

import type { IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { wireStatus } from "@strongroom/api";
import { AuditLog, AuditSalt } from "@strongroom/audit";
import { MemoryAuditDisk } from "@strongroom/audit/testing";
import { approleFactory } from "@strongroom/auth";
import { type Core, type CoreResult, envelopeJson } from "@strongroom/core";
import { encodeMessage, LiveStream } from "@strongroom/core/streams";
import type { DeliveryParts } from "@strongroom/delivery";
import { describeNetworkFailure, NetworkError } from "@strongroom/network";
import type { HttpRequest, HttpResponse } from "@strongroom/network/http";
import { fromUtf8, MetricsRegistry, type Timers, utf8 } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { databaseFactory, kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, leaseEngine, OutsideWorld, TestNode } from "@strongroom/system/testing";
import { awaitFileCalls } from "./file-calls.ts";

/** `lossy`: requests take effect, and their responses are lost. `dead`: the process was killed. */
export type LinkState = "open" | "cut" | "lossy" | "dead";

const TICK_MS = 500;
/** A request that runs for more turns of the event loop waits for a timer. */
const TURNS_MAX = 200;

export class Cluster {
  readonly time: VirtualTime = new VirtualTime();
  readonly node: TestNode;
  /** The number of requests that are being served. */
  running = 0;
  /** The host of the node whose audit disk is full. */
  unaudited: string | undefined;
  #unauditedCore: Core | undefined;
  /** The clients' timers that have become due during a leap. */
  #held: (() => void)[] | undefined;

  constructor(seed: number) {
    const store = new MemoryStore({ clock: this.time, timers: timersOf(this.time, () => true) });
    const backends = [approleFactory, databaseFactory, kvFactory, leaseEngine(new OutsideWorld())];
    this.node = new TestNode(backends, { store, seed });
  }

  async start(): Promise<void> {
    await this.node.initialize();
  }

  coreAt(host: string): Core {
    if (host !== this.unaudited) return this.node.core;
    this.#unauditedCore ??= withFullAuditDisk(this.node);
    return this.#unauditedCore;
  }

  async write(path: string, body: object, token: string = this.node.rootToken): Promise<void> {
    await this.node.call("update", path, { body, token });
  }

  async read<Data>(target: string, token: string = this.node.rootToken): Promise<Data> {
    const [path = "", search] = target.split("?");
    return bodyOf(await this.node.call("read", path, { query: queryOf(search), token })) as Data;
  }

  async allow(policy: string, rules: Readonly<Record<string, readonly string[]>>): Promise<void> {
    const blocks = Object.entries(rules).map(
      ([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may)} }`,
    );
    await this.write(`sys/policies/acl/${policy}`, { policy: blocks.join("\n") });
  }

  async token(policy: string): Promise<string> {
    return authOf(await this.node.call("update", "auth/token/create", { body: { policies: [policy] } })).token;
  }

  async pass(seconds: number): Promise<void> {
    await this.#settle();
    for (let ms = 0; ms < seconds * 1000; ms += TICK_MS) {
      this.time.advance(TICK_MS);
      await this.#settle();
    }
  }

  /**
   * Moves the time in one step, in which each timer runs once. Those of the cluster run first, so that its bookmarks keep
   * the streams open.
   */
  async leap(ms: number): Promise<void> {
    const held: (() => void)[] = [];
    await this.#settle();
    this.#held = held;
    this.time.skip(ms);
    await this.#settle();
    this.#held = undefined;
    for (const callback of held) callback();
    await this.#settle();
  }

  /** Returns the timers of a client's process. */
  timersWhile(isAlive: () => boolean): Timers {
    const timers = timersOf(this.time, isAlive);
    const after: Timers["after"] = (delayMs, callback) => {
      let isCancelled = false;
      const run = (): void => (isCancelled ? undefined : callback());
      const cancel = timers.after(delayMs, () => (this.#held === undefined ? run() : void this.#held.push(run)));
      return () => {
        isCancelled = true;
        cancel();
      };
    };
    return { ...timers, after };
  }

  async #settle(): Promise<void> {
    for (let [turns, quiet] = [0, 0]; quiet < 3 && turns < TURNS_MAX; turns++) {
      await turn();
      quiet = this.running === 0 ? quiet + 1 : 0;
      if (await awaitFileCalls()) quiet = 0;
    }
  }
}

/** The connection of one process. */
export class Link {
  readonly parts: DeliveryParts;
  /** Receives each write that the cluster has served, with the `data` of its response. */
  onWrite: (path: string, body: Record<string, unknown>, data: Record<string, unknown> | undefined) => void = () => {};
  /** Returns the error of a connection to `host` that trusts the CAs in `ca`, if it fails. */
  connect: (host: string, ca: string | undefined) => Error | undefined = () => undefined;
  /** Receives the body of each login that the cluster has refused, and the subcode. */
  onRefusedLogin: (body: string, subcode: string | undefined) => void = () => {};
  /** The open streams, which end when the connection is cut. */
  readonly streams: Set<{ destroy(): void }> = new Set();
  readonly #cluster: Cluster;
  #state: LinkState = "open";

  constructor(cluster: Cluster, seed: number) {
    const random = new SeededRandom(seed);
    const timers = cluster.timersWhile(() => this.#state !== "dead");
    const client = {
      send: async (request: HttpRequest) => replyOf(await unlessAborted(this.#serve(request), request.signal)),
      open: (request: HttpRequest) => this.#open(request),
      close: () => {},
    };
    this.#cluster = cluster;
    this.parts = { clock: cluster.time, timers, random, entropy: random, http: () => client };
  }

  get state(): LinkState {
    return this.#state;
  }

  set state(state: LinkState) {
    this.#state = state;
    if (state !== "open") for (const stream of this.streams) stream.destroy();
  }

  async #serve({ method, url, headers, body: text, tls }: HttpRequest): Promise<CoreResult | Error> {
    if (this.#state === "dead") return new Promise(() => {});
    if (this.#state === "cut") throw new NetworkError("the server refuses connections", { unsent: true });
    const { hostname, pathname, search } = new URL(url);
    const cause = this.connect(hostname, tls?.ca);
    if (cause !== undefined) throw new NetworkError(describeNetworkFailure(cause), { unsent: true, cause });
    const [path, token] = [pathname.slice("/v1/".length), headers?.["x-vault-token"] ?? null];
    const body = text === undefined ? undefined : (JSON.parse(String(text)) as Record<string, unknown>);
    this.#cluster.running++;
    const core = this.#cluster.coreAt(hostname);
    const result = await this.#cluster.node
      .call(method === "GET" ? "read" : "update", path, { token, body, query: queryOf(search), core })
      .catch((error: Error) => error);
    this.#cluster.running--;
    if (result instanceof Error && path.endsWith("/login"))
      this.onRefusedLogin(String(text), wireStatus(result).subcode);
    if (body !== undefined && !(result instanceof Error))
      this.onWrite(path, body, bodyOf(result) as Record<string, unknown> | undefined);
    if (this.#state === "open") return result;
    if (!(result instanceof Error)) LiveStream.of(result)?.end();
    throw new NetworkError("the connection was cut", { unsent: false });
  }

  async #open(request: HttpRequest): Promise<IncomingMessage> {
    const result = await this.#serve(request);
    const live = result instanceof Error ? undefined : LiveStream.of(result);
    const { status, headers, body } = live === undefined ? replyOf(result) : { status: 200, headers: {}, body: "" };
    const stream = Object.assign(new PassThrough(), { statusCode: status, headers });
    if (live === undefined) return stream.end(body) as unknown as IncomingMessage;
    this.streams.add(stream);
    stream.on("close", () => {
      this.streams.delete(stream);
      live.end();
    });
    request.signal.addEventListener("abort", () => stream.destroy());
    const relay = async (): Promise<void> => {
      for await (const message of live.messages())
        if (!stream.destroyed) stream.write(`${fromUtf8(encodeMessage(message)).trim()}\n`);
    };
    void relay()
      .catch(() => undefined)
      .then(() => stream.destroy());
    return stream as unknown as IncomingMessage;
  }
}

/** The server goes on with a request whose client has left. */
function unlessAborted<T>(serving: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const leave = (): void => reject(new NetworkError("the server did not answer in time", { unsent: false }));
    signal.addEventListener("abort", leave, { once: true });
    serving.finally(() => signal.removeEventListener("abort", leave)).then(resolve, reject);
  });
}

function withFullAuditDisk(node: TestNode): Core {
  const disk = Object.assign(new MemoryAuditDisk(), { freeBytes: 0 });
  const parts = { ...node.dependencies, disk, salt: new AuditSalt(node.barrier), metrics: new MetricsRegistry() };
  return node.openCore({ audit: new AuditLog({ node: "node-2", worker: "worker-0" }, parts), metrics: parts.metrics });
}

function replyOf(result: CoreResult | Error): HttpResponse {
  if (result instanceof Error) {
    const { http: status, text, code, subcode } = wireStatus(result);
    if (code === "internal") throw result;
    const headers = { "strongroom-code": code, ...(subcode && { "strongroom-subcode": subcode }) };
    return { status, headers, body: utf8(JSON.stringify({ errors: [text] })) };
  }
  if (result.kind === "data") return { status: result.status, headers: {}, body: envelopeJson(result, "") };
  if (result.kind === "plain")
    return { status: result.status, headers: {}, body: utf8(JSON.stringify(bodyOf(result))) };
  const isMissing = result.kind === "not-found";
  return { status: isMissing ? 404 : 204, headers: {}, body: utf8(isMissing ? '{"errors":[]}' : "") };
}

function queryOf(search = ""): Map<string, string[]> {
  return new Map([...new URLSearchParams(search)].map(([name, value]) => [name, [value]]));
}

function timersOf(time: VirtualTime, isAlive: () => boolean): Timers {
  const guarded = (callback: () => void) => (): void => (isAlive() ? callback() : undefined);
  return {
    after: (delayMs, callback) => time.after(delayMs, guarded(callback)),
    every: (intervalMs, callback) => time.every(intervalMs, guarded(callback)),
    immediate: (callback) => nodeTimers.immediate(guarded(callback)),
  };
}
