/**
 * Upgrades requests for streams to WebSockets, with one text message for each message of the stream. A request is
 * authorized before the handshake, so a refusal is an ordinary HTTP response. Messages from the client are ignored.
 */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { ClosingError, type Core, type CoreRequest, LiveStream } from "@strongroom/core";
import type { Logger } from "@strongroom/runtime";
import type { WebSocket, WebSocketServer } from "ws";
import type { CeremonyViewsParts } from "../ceremony-views.ts";
import { allowsOrigin } from "../http/cors.ts";
import { ListenerRefusalError } from "../http/errors.ts";
import { type Reply, resultReply } from "../http/response-body.ts";
import type { Upgrades } from "../http/upgrades.ts";
import { deliver } from "../live-delivery.ts";
import { CEREMONY_PATH, watchCeremony } from "./ceremony-watch.ts";
import { liveSocket } from "./live-socket.ts";

/** A namespace may precede `sys/`. */
const STREAM_TARGET =
  /^\/v1\/(?:[^?]*\/)?sys\/(?:watch\/|events\/subscribe\/|(?:audit-tail|monitor|overview|(?:approvals|leases|ceremony\/[^/?]+)\/watch)(?:\?|$))/;
/** Longer than any message that a client could have a reason for. */
const CLIENT_MESSAGE_BYTES = 1024;

export interface WebSocketsParts extends CeremonyViewsParts {
  readonly core: Pick<Core, "handle" | "refused" | "redeemTicket" | "browserSettings">;
  readonly logger: Logger;
}

export class WebSockets implements Upgrades {
  readonly #parts: WebSocketsParts;
  readonly #open = new Set<LiveStream>();
  #server: WebSocketServer | undefined;

  constructor(parts: WebSocketsParts) {
    this.#parts = parts;
  }

  accepts({ url = "", headers, method }: IncomingMessage): boolean {
    return method === "GET" && headers.upgrade?.toLowerCase() === "websocket" && STREAM_TARGET.test(url);
  }

  async upgrade(incoming: IncomingMessage, socket: Socket, request: CoreRequest): Promise<Reply | undefined> {
    if (!this.#admitsOrigin(incoming)) {
      throw await this.#parts.core.refused(request, new ListenerRefusalError(403, ["origin not allowed"]));
    }
    const stream = CEREMONY_PATH.test(request.path)
      ? await watchCeremony(this.#parts, request)
      : await this.#call(request);
    if (!(stream instanceof LiveStream)) return stream;
    const webSocket = await this.#handshake(incoming, socket);
    if (webSocket === undefined) return undefined;
    // Clients of Vault's events and of ceremonies expect messages of one form only.
    const sendsError = !/sys\/(?:events|ceremony)\//.test(request.path);
    this.#open.add(stream);
    const connection = liveSocket(webSocket, { timers: this.#parts.timers, sendsError });
    void deliver(stream, connection, this.#parts).then(() => this.#open.delete(stream));
    return undefined;
  }

  close(): void {
    for (const stream of this.#open) stream.end(new ClosingError());
  }

  /** Browsers apply no CORS to WebSockets, so the server must refuse pages of other origins (RFC 6455 §10.2). */
  #admitsOrigin({ headers: { origin, host } }: IncomingMessage): boolean {
    if (origin === undefined) return true;
    const page = URL.parse(origin);
    if (page !== null && page.host === URL.parse(`${page.protocol}//${host}`)?.host) return true;
    const cors = this.#parts.core.browserSettings()?.cors;
    return cors !== undefined && allowsOrigin(cors, origin);
  }

  async #call(request: CoreRequest): Promise<LiveStream | Reply> {
    const result = await this.#parts.core.handle(await this.#withTicket(request));
    return LiveStream.of(result) ?? resultReply(result, request.id);
  }

  /** Replaces a ticket with the token that it stands for. */
  async #withTicket(request: CoreRequest): Promise<CoreRequest> {
    const ticket = request.query.get("ticket")?.[0];
    if (ticket === undefined) return request;
    const rest = { ...request, query: new Map([...request.query].filter(([name]) => name !== "ticket")) };
    return { ...rest, token: await this.#parts.core.redeemTicket(rest, ticket) };
  }

  /** Undefined if the client's part is wrong, which the library has answered, or the client has gone. */
  async #handshake(incoming: IncomingMessage, socket: Socket): Promise<WebSocket | undefined> {
    const { WebSocketServer } = await import("ws");
    this.#server ??= new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      maxPayload: CLIENT_MESSAGE_BYTES,
    });
    const server = this.#server;
    if (socket.destroyed) return undefined;
    return new Promise((resolve) => {
      socket.once("close", () => resolve(undefined));
      server.handleUpgrade(incoming, socket, Buffer.alloc(0), resolve);
    });
  }
}
