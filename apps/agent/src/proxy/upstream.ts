/** Passes requests to the cluster as they are, and returns responses as streams. */
import { request as httpRequest, type IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { NetworkError } from "@strongroom/network";
import { connect } from "@strongroom/network/connect";
import { HttpClient } from "@strongroom/network/http";
import type { ClientTls } from "@strongroom/network/tls";
import { asError, proxyFor, sleep } from "@strongroom/runtime";
import type { ClusterConfig } from "../config/agent-config.ts";
import type { Parts } from "../parts.ts";

export interface Forwarded {
  readonly method: string;
  /** The path and query, which begin with a slash. */
  readonly target: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
}

const READS = new Set(["GET", "HEAD", "LIST", "SCAN"]);
/** These routes describe the node, so their 503 is the answer. */
const NODE_STATE = /^\/v1\/sys\/(?:health|seal-status|unseal|init|leader)\b/;
const PAUSE_MS = { first: 50, max: 1000 } as const;
/** With other nodes to try, a read or a handshake waits this long for one that is silent. */
const SILENCE_MS = 10_000;

export class Upstream {
  readonly #cluster: ClusterConfig;
  readonly #tls: () => ClientTls;
  readonly #parts: Pick<Parts, "timers" | "environment">;
  readonly #http = new HttpClient();
  /** The position of the address that answered last. */
  #preferred = 0;

  constructor(cluster: ClusterConfig, tls: () => ClientTls, parts: Pick<Parts, "timers" | "environment">) {
    this.#cluster = cluster;
    this.#tls = tls;
    this.#parts = parts;
  }

  /** The caller must read or destroy the response. Throws `NetworkError` if no node answers. */
  open(request: Forwarded, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#tryNodes(request, signal, (url, attempt) =>
      this.#http.open({ ...request, url, tls: this.#tls(), signal: attempt }),
    );
  }

  /** Asks for another protocol. With status 101 the response's socket speaks it. Throws `NetworkError`. */
  upgrade(request: Forwarded, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#tryNodes(request, signal, async (url, attempt) => {
      try {
        // A forward proxy passes no upgrade in plain HTTP.
        const proxy = url.protocol === "https:" ? proxyFor(url, this.#parts.environment) : undefined;
        return await handshake(await connect({ url, tls: this.#tls(), proxy }, attempt), url, request, attempt);
      } catch (cause) {
        throw new NetworkError("the upgrade got no response", { url, unsent: true, cause: asError(cause) });
      }
    });
  }

  close(): void {
    this.#http.close();
  }

  /** Repeats a write only if it has certainly not taken effect, or if it has an idempotency key. */
  async #tryNodes(
    { method, target, headers }: Forwarded,
    signal: AbortSignal,
    send: (url: URL, signal: AbortSignal) => Promise<IncomingMessage>,
  ): Promise<IncomingMessage> {
    const { addresses, retries } = this.#cluster;
    const { timers } = this.#parts;
    const isRepeatable = READS.has(method) || "idempotency-key" in headers;
    const tries = Math.max(retries + 1, addresses.length);
    for (let attempt = 1; ; attempt++) {
      const position = this.#preferred;
      const silence = new AbortController();
      const cancel = isRepeatable && addresses.length > 1 ? timers.after(SILENCE_MS, () => silence.abort()) : undefined;
      try {
        const response = await send(
          new URL(`${addresses[position]}${target}`),
          AbortSignal.any([signal, silence.signal]),
        );
        const isAway = [502, 503, 504].includes(response.statusCode ?? 0) && !NODE_STATE.test(target);
        if (isAway) this.#leave(position);
        if (!isAway || !isRepeatable || attempt === tries) return response;
        response.destroy();
      } catch (error) {
        if (signal.aborted) throw error;
        this.#leave(position);
        if (attempt === tries || !(isRepeatable || (error instanceof NetworkError && error.unsent))) throw error;
      } finally {
        cancel?.();
      }
      const rounds = attempt / addresses.length;
      if (Number.isInteger(rounds))
        await sleep(timers, Math.min(PAUSE_MS.max, PAUSE_MS.first * 2 ** (rounds - 1)), signal);
    }
  }

  #leave(position: number): void {
    if (this.#preferred === position) this.#preferred = (position + 1) % this.#cluster.addresses.length;
  }
}

function handshake(socket: Socket, url: URL, { headers }: Forwarded, signal: AbortSignal): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const path = url.pathname + url.search;
    httpRequest({ path, headers: { ...headers, host: url.host }, signal, createConnection: () => socket })
      .on("response", resolve)
      .on("upgrade", (response: IncomingMessage, _socket, head: Buffer) => {
        socket.unshift(head);
        resolve(response);
      })
      .on("error", reject)
      .end();
  });
}
