/**
 * Requests over kept connections, with a new connection whenever all are busy. Unlike the product's HTTP client it has
 * no limit on connections, behind which the requests of an open-loop load would queue.
 */
import { Agent, request } from "node:https";
import { createSecureContext } from "node:tls";

const TIMEOUT_MS = 10_000;
const IDLE_CONNECTIONS_MAX = 1000;

interface PoolOptions {
  readonly ca: string;
  readonly token: string;
  readonly timeoutMs?: number;
}

export class HttpsPool {
  readonly #agent: Agent;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #timeoutMs: number;

  constructor({ ca, token, timeoutMs = TIMEOUT_MS }: PoolOptions) {
    this.#timeoutMs = timeoutMs;
    const secureContext = createSecureContext({ ca });
    this.#agent = new Agent({ keepAlive: true, maxFreeSockets: IDLE_CONNECTIONS_MAX, secureContext });
    this.#headers = { "X-Vault-Token": token };
  }

  /** Sends a POST if there is a body, and otherwise a GET. Returns the body of a success, and rejects for anything else. */
  send(target: string, path: string, body?: string): Promise<string> {
    const method = body === undefined ? "GET" : "POST";
    const options = { method, agent: this.#agent, headers: this.#headers, timeout: this.#timeoutMs };
    return new Promise((resolve, reject) => {
      const sent = request(`${target}/v1/${path}`, options, (response) => {
        const { statusCode = 0 } = response;
        let text = "";
        response.setEncoding("utf8").on("data", (chunk: string) => {
          text += chunk;
        });
        response.on("error", reject);
        response.on("end", () =>
          statusCode < 300 ? resolve(text) : reject(new Error(`${statusCode} ${errorsOf(text)}`)),
        );
      });
      sent.on("timeout", () => sent.destroy(new Error("timeout")));
      sent.on("error", reject).end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}

function errorsOf(body: string): string {
  return /"errors":(\[.*\])/.exec(body)?.[1] ?? "";
}
