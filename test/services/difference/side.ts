/** One of the two servers, on one connection, with the values that it has chosen for the names in the steps. */
import { Agent, request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { text } from "node:stream/consumers";
import type { Server } from "./servers.ts";
import type { Body, Facts, Reply, Request, Step } from "./step.ts";

export interface Outcome {
  /** `absent`: the client may ask, but there is no such object. */
  readonly answer: "absent" | "admitted" | "refused";
  readonly status: number;
  readonly error: string;
  readonly facts: Facts;
  readonly bound: Body;
}

export class Side {
  readonly values = new Map<string, string>();
  readonly #port: number;
  readonly #tls: Server["tls"];
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });

  constructor({ port, rootToken, tls }: Server) {
    this.values.set("root", rootToken);
    this.#port = port;
    this.#tls = tls;
  }

  async take(step: Step): Promise<Outcome> {
    const { status, reply } = await this.#send(step);
    const error = (reply.errors ?? []).join(" ").replace(/\s+/g, " ");
    if (status >= 300) return { answer: status === 404 ? "absent" : "refused", status, error, facts: {}, bound: {} };
    return { answer: "admitted", status, error, facts: step.facts?.(reply) ?? {}, bound: step.binds?.(reply) ?? {} };
  }

  /** Returns the data of the response, or undefined if the server refuses the request. */
  async read(request: Request): Promise<Body | undefined> {
    const { status, reply } = await this.#send(request);
    return status < 300 ? (reply.data ?? {}) : undefined;
  }

  /** Works like `read` for a request that must succeed. */
  async require(request: Request): Promise<Body> {
    const { status, reply } = await this.#send(request);
    if (status >= 300) throw new Error(`${request.method} ${request.path}: ${status} ${reply.errors?.join(" ")}`);
    return reply.data ?? {};
  }

  close(): void {
    this.#agent.destroy();
  }

  #send({ method, path, body, as = "root", wrapTtl, client }: Request) {
    const resolved = (template: string): string =>
      template.replace(/<([\w-]+)>/g, (all, name: string) => this.values.get(name) ?? all);
    const headers = {
      ...(as !== "" && { "X-Vault-Token": resolved(`<${as}>`) }),
      ...(wrapTtl !== undefined && { "X-Vault-Wrap-TTL": wrapTtl }),
      ...(method === "PATCH" && { "Content-Type": "application/merge-patch+json" }),
    };
    const target = { host: "127.0.0.1", port: this.#port, path: `/v1/${resolved(path)}`, agent: this.#agent };
    const secure = client && { ...this.#tls, ...client, servername: "localhost", agent: false };
    return new Promise<{ status: number; reply: Reply & { readonly errors?: readonly string[] } }>(
      (resolve, reject) => {
        const sent = (secure ? httpsRequest : httpRequest)({ ...target, ...secure, method, headers }, (response) => {
          text(response)
            .then((json) => resolve({ status: response.statusCode ?? 0, reply: JSON.parse(json || "{}") }))
            .catch(reject);
        });
        sent.on("error", reject).end(body && resolved(JSON.stringify(body)));
      },
    );
  }
}
