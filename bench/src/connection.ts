/**
 * One TLS connection with one HTTP/1.1 request at a time. A load shares the cores with the servers, so this client does
 * far less than `node:https`. Unlike wrk, it stays connected between rounds, and waits for its last response.
 */
import { once } from "node:events";
import { connect, createSecureContext, type SecureContext, type TLSSocket } from "node:tls";
import type { Subject } from "./subject.ts";

export interface Request {
  /** Below `/v1/`. */
  readonly path: string;
  /** A request with a body is a POST, and any other a GET. */
  readonly body?: string;
  readonly token?: string;
  /** A further line of the head, such as `Connection: close`. */
  readonly header?: string;
}

const TIMEOUT_MS = 20_000;
const CRLF = "\r\n";

export class Connection {
  readonly #url: URL;
  readonly #secureContext: SecureContext;
  #socket: TLSSocket | undefined;
  #pending: PromiseWithResolvers<string> | undefined;
  #received = "";

  constructor(target: string, secureContext: SecureContext) {
    this.#url = new URL(target);
    this.#secureContext = secureContext;
  }

  /** Connects with a full handshake, unless the connection is open. */
  async open(): Promise<TLSSocket> {
    if (this.#socket?.writable) return this.#socket;
    const { hostname: host, port } = this.#url;
    const socket = connect({ host, port: Number(port), secureContext: this.#secureContext });
    const fail = (error: Error): void => {
      if (this.#socket === socket) this.#pending?.reject(error);
    };
    this.#socket = socket.setNoDelay().setTimeout(TIMEOUT_MS, () => socket.destroy(new Error("timed out")));
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("error", fail).on("close", () => fail(new Error("the connection has closed")));
    await once(socket, "secureConnect");
    return socket;
  }

  /** Returns the body of a success, with a character for each byte. Rejects for anything else. */
  async send({ path, body, token, header }: Request): Promise<string> {
    const socket = await this.open();
    const head = [`${body === undefined ? "GET" : "POST"} /v1/${path} HTTP/1.1`, `Host: ${this.#url.host}`];
    if (token !== undefined) head.push(`X-Vault-Token: ${token}`);
    if (header !== undefined) head.push(header);
    if (body !== undefined) head.push("Content-Type: application/json", `Content-Length: ${Buffer.byteLength(body)}`);
    this.#received = "";
    this.#pending = Promise.withResolvers();
    socket.write([...head, "", body ?? ""].join(CRLF));
    return this.#pending.promise;
  }

  close(): void {
    this.#socket?.destroy();
  }

  #receive(chunk: Buffer): void {
    this.#received += chunk.toString("latin1");
    const end = this.#received.indexOf(CRLF + CRLF);
    if (end < 0) return;
    const head = this.#received.slice(0, end);
    const body = completeBody(head, this.#received.slice(end + 2 * CRLF.length));
    if (body === undefined) return;
    if (/^connection: close/im.test(head)) this.close();
    if (head.startsWith("HTTP/1.1 2")) this.#pending?.resolve(body);
    else this.#pending?.reject(new Error(`${head.split(" ", 2)[1]} ${body.trim()}`));
  }
}

/** Returns connections that are spread evenly over the targets, and not yet open. */
export function connectionsTo({ targets, ca }: Subject, count: number): readonly Connection[] {
  const context = createSecureContext({ ca });
  return Array.from({ length: count }, (_, i) => new Connection(String(targets[i % targets.length]), context));
}

/** Returns the group that a handshake negotiates. The host's configuration of OpenSSL applies to Node, and not to Go. */
export async function keyExchangeOf({ targets, ca }: Subject): Promise<string> {
  const socket = await new Connection(String(targets[0]), createSecureContext({ ca })).open();
  const { name = "unknown" } = (socket.getEphemeralKeyInfo() ?? {}) as { readonly name?: string };
  socket.destroy();
  return name;
}

/** Returns undefined while a part is missing (RFC 9112 §6.3 and §7.1). */
function completeBody(head: string, text: string): string | undefined {
  if (!/^transfer-encoding: chunked/im.test(head)) {
    return text.length < Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0) ? undefined : text;
  }
  let body = "";
  for (let at = 0, end = text.indexOf(CRLF); end >= 0; end = text.indexOf(CRLF, at)) {
    const size = Number.parseInt(text.slice(at, end), 16);
    at = end + size + 2 * CRLF.length;
    if (size === 0 && at <= text.length) return body;
    body += text.slice(end + CRLF.length, at - CRLF.length);
  }
  return undefined;
}
