/** The one address of the applications during a move. It leads to one server, or answers with 503. */
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { until } from "@strongroom/runtime/testing";

/** Marks the proxy's own refusal, which is the only failure that an application may meet. */
export const CUT_OFF = "x-cut-off";

export class SwitchingProxy {
  #upstream: number | undefined;
  #running = 0;
  readonly #server = createServer((asked, response) => {
    if (this.#upstream === undefined) return void response.writeHead(503, { [CUT_OFF]: "1" }).end('{"errors":[]}');
    const { method, url: path, headers } = asked;
    const sent = request({ host: "127.0.0.1", port: this.#upstream, method, path, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    this.#running++;
    response.once("close", () => this.#running--);
    asked.pipe(sent.on("error", () => response.destroy()));
  });

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  switchTo({ port }: { readonly port: number }): void {
    this.#upstream = port;
  }

  /** Resolves once the running requests have their answers. */
  async cutOff(): Promise<void> {
    this.#upstream = undefined;
    await until(() => this.#running === 0);
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
