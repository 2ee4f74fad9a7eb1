/** The receiver of a rotation's webhook, on 127.0.0.1. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

export interface ReceivedCall {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly value: string;
}

export class Receiver {
  readonly calls: ReceivedCall[] = [];
  /** Ends the response, or leaves it open to hang. */
  answer: (response: ServerResponse) => unknown = (response) => response.end();
  readonly #server = createServer((request, response) => {
    void text(request).then((body) => {
      const { value } = JSON.parse(body) as { readonly value: string };
      this.calls.push({ url: request.url ?? "", headers: request.headers, body, value });
      return this.answer(response);
    });
  });

  /** Returns the URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/rotate`;
  }

  /** Responds with this status from now on, and with a body and a header that no client may see. */
  respondWith(status: number): void {
    this.answer = (response) => response.writeHead(status, { location: "/private" }).end("private");
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
