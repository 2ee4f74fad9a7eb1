/** A server on loopback that answers as the API of a cloud is documented. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline, Readable } from "node:stream";

export interface TestRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

export interface TestResponse {
  readonly status: number;
  readonly json?: object;
  /** A body that is not JSON. */
  readonly text?: string;
  /** The body never ends. */
  readonly isEndless?: true;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A server for one cloud's API. `answer` throws for a request that the cloud's documentation does not allow. */
export async function startApi(
  answer: (request: TestRequest) => Promise<TestResponse> | TestResponse,
): Promise<{ readonly url: string; readonly close: () => Promise<void> }> {
  const server = createServer((request: IncomingMessage, response: ServerResponse) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    const respond = async (): Promise<void> => {
      const url = new URL(request.url ?? "/", "http://127.0.0.1");
      const { method = "", headers } = request;
      let reply: TestResponse;
      try {
        reply = await answer({ method, url, headers, body: Buffer.concat(chunks).toString("utf8") });
      } catch (error) {
        reply = { status: 400, json: { error: { message: String(error) } } };
      }
      response.writeHead(reply.status, { "Content-Type": "application/json", ...reply.headers });
      if (reply.isEndless) pipeline(Readable.from(blanks()), response, () => undefined);
      else response.end(reply.text ?? JSON.stringify(reply.json));
    };
    request.on("end", () => void respond());
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    close: async () => {
      if (!server.listening) return;
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  };
}

function* blanks(): Generator<string> {
  for (;;) yield " ".repeat(65_536);
}
