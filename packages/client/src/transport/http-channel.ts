/** One node's HTTP listener. */
import type { IncomingMessage } from "node:http";
import { StringDecoder } from "node:string_decoder";
import { describeNetworkFailure, NetworkError } from "@strongroom/network";
import { type HttpClient, type HttpRequest, parseHttpUrl, readResponse } from "@strongroom/network/http";
import { type Cancel, StrongroomError, type Timers, utf8 } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import type { JsonObject } from "../types.ts";
import type { StreamLimits } from "./failover.ts";
import { ReplyError } from "./http-failure.ts";
import { parseObject } from "./http-refusal.ts";
import type { HttpConnection, OpenReply, RawReply, RawRequest } from "./http-types.ts";
import { type Patience, whileAlive } from "./patience.ts";
import { linkedController, TIMER_MS_MAX } from "./signals.ts";

export interface HttpParts {
  readonly timers: Timers;
  /** Creates a client with connections of its own. */
  readonly http: () => Pick<HttpClient, "send" | "open" | "close">;
}

export interface TryLimits {
  readonly tryMs: number;
  readonly signal: AbortSignal | undefined;
}

interface OpenLimits {
  readonly silenceMs: number | undefined;
  /** Extends `silenceMs` while the node is alive. */
  readonly patience?: Patience | undefined;
  readonly signal: AbortSignal | undefined;
}

const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
/** With other nodes to try, a node that completes no handshake in this time is left. */
const CONNECT_MS = 5000;
const LINE_LENGTH_MAX = 4 * 1024 * 1024;

/** Without a reason, each abort would create an exception with its stack. */
const FINISHED = new Error("the request has finished");

export class HttpChannel {
  /** The URL without a trailing slash. */
  readonly address: string;
  /** The address with its user and password, if it has any. */
  readonly #base: string;
  readonly #connection: HttpConnection;
  readonly #parts: HttpParts;
  readonly #client: ReturnType<HttpParts["http"]>;

  /** Throws `ClientOptionsError` for an invalid address. */
  constructor(address: string, connection: HttpConnection, parts: HttpParts) {
    const url = parseHttpUrl(address);
    if (url === undefined) throw new ClientOptionsError("an address must be a URL such as https://127.0.0.1:8200");
    this.address = url.origin + url.pathname.replace(/\/$/, "");
    this.#base =
      url.username === "" ? this.address : this.address.replace("//", () => `//${url.username}:${url.password}@`);
    this.#connection = connection;
    this.#parts = parts;
    this.#client = parts.http();
  }

  /** Tries a request once. Throws `NetworkError`. */
  async send(request: RawRequest, limits: TryLimits): Promise<RawReply> {
    const end = linkedController(limits.signal);
    const cancel = this.#parts.timers.after(Math.min(Math.ceil(limits.tryMs), TIMER_MS_MAX), () => end.abort());
    try {
      return await this.#client.send(await this.#request(request, end.signal));
    } finally {
      cancel();
      end.abort(FINISHED);
    }
  }

  /** Tries a request once, and waits `silenceMs` for the beginning of a success or the end of an error. Throws `NetworkError`. */
  async open(request: RawRequest, limits: OpenLimits): Promise<OpenReply> {
    const { silenceMs } = limits;
    const silence = new AbortController();
    // The signal must outlive this call, to end the response's body.
    const signal = AbortSignal.any([silence.signal, ...(limits.signal ? [limits.signal] : [])]);
    const cancel = this.#afterSilence(limits, () => silence.abort());
    try {
      const sent = await this.#request(request, signal);
      const message = await this.#client.open(sent);
      const { statusCode: status = 0, headers } = message;
      const { address } = this;
      return status < 400 ? { address, status, headers, message } : { address, ...(await readResponse(message, sent)) };
    } catch (error) {
      if (!silence.signal.aborted || !(error instanceof NetworkError)) throw error;
      throw new NetworkError(`no response within ${Number(silenceMs) / 1000} s`, {
        unsent: error.unsent,
        isSilence: true,
      });
    } finally {
      cancel?.();
    }
  }

  /** Reads a response with one JSON object a line. Throws `NetworkError` or `ReplyError` when it ends or falls silent. */
  async *stream(request: RawRequest, { signal, firstMs, silenceMs }: StreamLimits): AsyncGenerator<JsonObject, never> {
    const { timers, http } = this.#parts;
    // A stream must not occupy one of the connections that requests wait for.
    const client = http();
    const end = linkedController(signal);
    let cancel = timers.after(firstMs, () => end.abort());
    try {
      const response = await client.open(await this.#request(request, end.signal));
      for await (const line of linesOf(response)) {
        cancel();
        yield messageOf(line, response);
        cancel = timers.after(silenceMs, () => end.abort());
      }
      throw new NetworkError("the stream ended", { unsent: false });
    } catch (cause) {
      if (cause instanceof ReplyError || cause instanceof StrongroomError) throw cause;
      throw new NetworkError(describeNetworkFailure(cause), { unsent: false, cause });
    } finally {
      cancel();
      end.abort();
      client.close();
    }
  }

  close(): void {
    this.#client.close();
  }

  #afterSilence({ silenceMs, patience }: OpenLimits, giveUp: () => void): Cancel | undefined {
    const { timers } = this.#parts;
    if (silenceMs === undefined) return undefined;
    return patience ? whileAlive(timers, patience, giveUp) : timers.after(silenceMs, giveUp);
  }

  async #request({ method, target, headers, body, upload }: RawRequest, signal: AbortSignal): Promise<HttpRequest> {
    const url = this.#base + target;
    const tls = await this.#tls(signal);
    const connectMs = this.#connection.addresses.length > 1 ? CONNECT_MS : undefined;
    const limits = { followsRedirects: false, maxResponseBytes: RESPONSE_BYTES_MAX, connectMs };
    return { method, url, headers, body, upload, signal, tls, ...limits };
  }

  async #tls(signal: AbortSignal): Promise<HttpRequest["tls"]> {
    const { caCert, clientCert, clientKey, serverName, skipVerify, tls } = this.#connection;
    if (tls === undefined) {
      const [ca, cert, key] = [caCert, clientCert, clientKey].map((pem) => (typeof pem === "function" ? pem() : pem));
      return { ca, cert, key, serverName, insecure: skipVerify };
    }
    try {
      return await tls(new URL(this.address), signal);
    } catch (cause) {
      throw cause instanceof StrongroomError
        ? cause
        : new NetworkError(describeNetworkFailure(cause), { unsent: true, cause });
    }
  }
}

/** Yields the lines, and at last any text without a line break. The body of an error has at least one line. */
async function* linesOf(response: IncomingMessage): AsyncGenerator<string, void> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for await (const chunk of response as AsyncIterable<Buffer>) {
    const lines = (rest + decoder.write(chunk)).split("\n");
    rest = lines.pop() ?? "";
    if (rest.length > LINE_LENGTH_MAX) throw new NetworkError("a message is too long", { unsent: false });
    yield* lines;
  }
  if (response.statusCode !== 200) yield rest;
}

function messageOf(line: string, { statusCode = 0, headers }: IncomingMessage): JsonObject {
  const message = statusCode === 200 ? parseObject(line) : undefined;
  if (message !== undefined && message["type"] !== "error") return message;
  throw new ReplyError({ status: Number(message?.["status"] ?? statusCode), headers, body: utf8(line) });
}
