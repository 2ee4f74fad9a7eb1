/** A node in memory behind a real listener, on virtual time. The time moves only while no request of `parts` is running. */
import { once } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import { serveNode, type TestServer } from "@strongroom/api/testing";
import type { DeliveryParts } from "@strongroom/delivery";
import { NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { SeededRandom, type VirtualTime } from "@strongroom/runtime/testing";
import { pkiFactory, transitFactory } from "@strongroom/secrets";
import { type MemoryCluster, openCluster } from "@strongroom/system/testing";
import type { MemoryApi } from "./memory-api.ts";
import { Tenant } from "./tenant.ts";

type Data = Readonly<Record<string, unknown>>;

/** A message of a stream needs several turns of the event loop to cross the socket. */
const QUIET_TURNS = 4;
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list"] }';

export class MemoryNode {
  readonly time: VirtualTime;
  readonly store: MemoryCluster["store"];
  readonly parts: DeliveryParts;
  readonly address: string;
  /** A token with the policy `app`, which `allow` sets. */
  token = "";
  /** `METHOD PATH` of the requests of `parts`. */
  readonly requests: string[] = [];
  /** Refuses the new requests of `parts`. */
  isDown = false;
  readonly #server: TestServer;
  readonly #client = new HttpClient();
  #running = 0;

  private constructor({ time, store }: MemoryCluster, server: TestServer) {
    this.time = time;
    this.store = store;
    this.#server = server;
    this.address = `http://127.0.0.1:${server.port}`;
    const random = new SeededRandom(1);
    const client: ReturnType<DeliveryParts["http"]> = {
      send: (request) => this.#counted(request, () => this.#client.send(request)),
      open: (request) =>
        this.#counted(request, async () => {
          const opened = await this.#client.open(request);
          if (opened.readableLength === 0) await once(opened, "readable");
          return opened;
        }),
      close: () => {},
    };
    this.parts = { clock: time, timers: time, random, entropy: random, http: () => client };
  }

  /** The node has KV version 2 at `secret/`. */
  static async start(): Promise<MemoryNode> {
    const cluster = await openCluster({ backends: [pkiFactory, transitFactory], background: true });
    await cluster.write("sys/mounts/secret", { type: "kv-v2" });
    const node = new MemoryNode(cluster, await serveNode(cluster.node, { timers: cluster.time }));
    await node.allow();
    node.token = String((await node.ask("POST", "auth/token/create", { policies: ["app"] }))?.["client_token"]);
    return node;
  }

  /** Sends a request with the root token. Returns `data` or `auth`, or undefined for 404. Throws for another refusal. */
  async ask(method: string, path: string, body?: object): Promise<Data | undefined> {
    const response = await this.#server.request(method, `/v1/${path}`, body && { body: JSON.stringify(body) });
    const text = Buffer.from(response.body).toString();
    if (response.status === 404 && method === "GET") return undefined;
    if (response.status >= 300) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    const { data, auth } = JSON.parse(text || "{}") as { data?: Data; auth?: Data };
    return data ?? auth ?? {};
  }

  async put(name: string, data: object): Promise<void> {
    await this.ask("POST", `secret/data/${name}`, { data });
  }

  async read(name: string): Promise<unknown> {
    return (await this.ask("GET", `secret/data/${name}`))?.["data"];
  }

  /** Lets `token` do everything, but at these paths only what is listed. */
  async allow(limits: Readonly<Record<string, readonly string[]>> = {}): Promise<void> {
    const rules = Object.entries(limits).map(
      ([path, all]) => `path "${path}" { capabilities = ${JSON.stringify(all)} }`,
    );
    await this.ask("POST", "sys/policies/acl/app", { policy: [ALL, ...rules].join("\n") });
  }

  /** Adds a namespace whose store `main` reads `secret/` with `token`. */
  async tenant(api: MemoryApi, namespace: string): Promise<Tenant> {
    const tenant = await Tenant.create({ api }, { address: this.address, caCert: "" }, namespace);
    await tenant.add("Secret", "token", { type: "Opaque", data: { token: btoa(this.token) } });
    const auth = { kubernetes: null, tokenSecretRef: { name: "token", key: "token" } };
    await tenant.patch("SecretStore", "main", { spec: { provider: { vault: { auth } } } });
    return tenant;
  }

  /** Advances the time in steps of a second. With 0 it only waits for the running requests. */
  async pass(seconds: number): Promise<void> {
    for (let passed = 0; passed <= seconds; passed++) {
      if (passed > 0) this.time.advance(1000);
      for (let quiet = 0; quiet < QUIET_TURNS; quiet = this.#running > 0 ? 0 : quiet + 1) await turn();
    }
  }

  async close(): Promise<void> {
    this.#client.close();
    await this.time.advanceUntil(this.#server.close());
  }

  async #counted<Result>(
    { method, url }: { readonly method: string; readonly url: string | URL },
    send: () => Promise<Result>,
  ): Promise<Result> {
    if (this.isDown) throw new NetworkError("the server refuses connections", { unsent: true });
    this.requests.push(`${method} ${new URL(url).pathname.slice("/v1/".length)}`);
    this.#running++;
    return send().finally(() => this.#running--);
  }
}
