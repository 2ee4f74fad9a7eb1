/** An HTTP connection to a listener of this process. It has no socket, so the kernel decides nothing about its timing. */
import type { Server } from "node:net";
import { Duplex } from "node:stream";

/** The members of a response's body that the measurement uses. */
export interface Body {
  readonly data?: Readonly<Record<string, unknown>>;
  readonly auth?: { readonly client_token: string };
  readonly root_token?: string;
  readonly keys?: readonly string[];
}

export class Connection {
  readonly #server: Server;
  #socket: Duplex | undefined;
  #received = "";
  #onResponse: (head: string, body: string) => void = () => {};

  constructor(server: Server) {
    this.#server = server;
  }

  /** Sends a GET, or a POST if there is a body. Rejects unless the status is 200 or 204. */
  request(path: string, token?: string, body?: object): Promise<Body> {
    const text = body === undefined ? "" : JSON.stringify(body);
    const lines = [
      `${body === undefined ? "GET" : "POST"} /v1/${path} HTTP/1.1`,
      "Host: 127.0.0.1",
      ...(token === undefined ? [] : [`X-Vault-Token: ${token}`]),
      ...(body === undefined ? [] : ["Content-Type: application/json", `Content-Length: ${text.length}`]),
    ];
    return new Promise((resolve, reject) => {
      this.#onResponse = (head, json) => {
        if (/^HTTP\/1\.1 20[04] /.test(head)) resolve(JSON.parse(json || "{}") as Body);
        else reject(new Error(`${path}: ${head}\n${json}`));
      };
      this.#socket ??= this.#connect();
      this.#socket.push(`${lines.join("\r\n")}\r\n\r\n${text}`);
    });
  }

  #connect(): Duplex {
    const socket = new Duplex({
      read() {},
      write: (chunk: Buffer, _encoding, done) => {
        this.#receive(chunk.toString("latin1"));
        done();
      },
    });
    this.#server.emit("connection", Object.assign(socket, { remoteAddress: "127.0.0.1", remotePort: 50_000 }));
    return socket;
  }

  #receive(text: string): void {
    this.#received += text;
    const [head = "", body] = this.#received.split("\r\n\r\n");
    if (body === undefined || body.length < Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0)) return;
    this.#received = "";
    this.#onResponse(head, body);
  }
}
