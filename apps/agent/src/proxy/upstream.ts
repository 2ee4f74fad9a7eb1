/** Passes requests to the cluster as they are, and returns responses as streams. */
import { request as httpRequest, type IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { HttpCaller, type OpenReply } from "@strongroom/client/http";
import { NetworkError } from "@strongroom/network";
import { connect } from "@strongroom/network/connect";
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import type { ClientTls } from "@strongroom/network/tls";
import { asError, proxyFor } from "@strongroom/runtime";
import type { ClusterConfig } from "../config/agent-config.ts";
import type { Parts } from "../parts.ts";

export interface Forwarded {
  readonly method: string;
  /** The path and query, which begin with a slash. */
  readonly target: string;
  /** The names are in lower case. With `upgrade` and status 101, the response's socket speaks the other protocol. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
}

/** With other nodes to try, a read or a handshake waits this long by default for one that is silent. */
const SILENCE_MS = 10_000;

export class Upstream {
  readonly #caller: HttpCaller;
  readonly #silenceMs: number | undefined;

  constructor({ addresses, retries, timeoutMs = SILENCE_MS }: ClusterConfig, tls: () => ClientTls, parts: Parts) {
    const http = (): Pick<HttpClient, "send" | "open" | "close"> => {
      const client = new HttpClient({ proxyFor: parts.proxy && (() => parts.proxy) });
      return {
        send: (request) => client.send(request),
        open: (request) => (request.headers?.["upgrade"] ? upgrade(request, parts) : client.open(request)),
        close: () => client.close(),
      };
    };
    const maxTries = Math.max(retries + 1, addresses.length);
    const limits = { maxTries, deadlineMs: Number.POSITIVE_INFINITY, retryAfterMsMax: SILENCE_MS };
    const backoff = { firstDelayMs: 50, maxDelayMs: 1000 };
    this.#caller = new HttpCaller({ addresses, tls, inOrder: true, backoff, ...limits }, { ...parts, http });
    this.#silenceMs = addresses.length > 1 ? timeoutMs : undefined;
  }

  /** Throws `CallError` if no node answers. */
  open(request: Forwarded, signal: AbortSignal): Promise<OpenReply> {
    return this.#caller.open(request, { signal, readSilenceMs: this.#silenceMs });
  }

  /** Learns the members with the agent's own token. They are tried after the configured addresses. */
  discover(token: () => string | undefined): void {
    this.#caller.discover(token);
  }

  close(): void {
    this.#caller.close();
  }
}

async function upgrade(request: HttpRequest, { environment, proxy: given }: Parts): Promise<IncomingMessage> {
  const url = new URL(request.url);
  try {
    // A forward proxy passes no upgrade in plain HTTP.
    const proxy = url.protocol === "https:" ? (given ?? proxyFor(url, environment)) : undefined;
    return await handshake(await connect({ url, tls: request.tls ?? {}, proxy }, request.signal), url, request);
  } catch (cause) {
    throw new NetworkError("the upgrade got no response", { url, unsent: true, cause: asError(cause) });
  }
}

function handshake(socket: Socket, url: URL, { headers, signal }: HttpRequest): Promise<IncomingMessage> {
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
