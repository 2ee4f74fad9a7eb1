/** Two in-memory clusters with the same users, roles and keys. One serves HTTPS as the old server of the other. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { StrongroomError } from "@strongroom/runtime";
import { pkiFactory, transitFactory } from "@strongroom/secrets";
import { authOf, bodyOf, type CallOptions, MemoryCluster, wireCode } from "@strongroom/system/testing";
import { onTestFinished } from "vitest";

type Body = Readonly<Record<string, unknown>>;

const CLUSTER_ID = "old-cluster";
/** The old server is behind a reverse proxy, which serves it below this path. */
const PREFIX = "/vault/";
const MOUNTS = ["auth/userpass/", "auth/approle/", "transit/"];
const END = { backends: [transitFactory, pkiFactory] };

export class BridgeEnds {
  readonly old: MemoryCluster = new MemoryCluster({ ...END, seed: 1 });
  readonly ours: MemoryCluster;
  /** The paths that the old server was asked for. */
  readonly asked: string[] = [];
  /** Runs before the old server answers. A status that it returns replaces the answer. */
  intercept: (path: string) => Promise<number | undefined> | number | undefined = () => undefined;
  #settings: Body = {};

  private constructor(ours: MemoryCluster) {
    this.ours = ours;
  }

  /** Both ends have the user `ada` with the password `pw` there, the role `app`, and there the key `cards`. */
  static async open(running?: MemoryCluster): Promise<BridgeEnds> {
    const world = new BridgeEnds(running ?? new MemoryCluster({ ...END, seed: 2 }));
    for (const end of [world.old, world.ours]) {
      if (end !== running) await end.start();
      for (const type of ["userpass", "approle"]) await end.write(`sys/auth/${type}`, { type });
      await end.write("sys/mounts/transit", { type: "transit" });
    }
    await world.old.write("auth/userpass/users/ada", { password: "pw" });
    await world.old.write("auth/approle/role/app", { role_id: "app" });
    await world.old.write("transit/keys/cards");
    await world.import("auth/userpass/", "users/ada", { password: "discarded" });
    await world.import("auth/approle/", "role/app", { role_id: "app" });
    await world.import("transit/", "keys/cards/reservation");
    await world.#serve();
    return world;
  }

  import(mount: string, path: string, body: Body = {}): Promise<Body> {
    return this.ours.write(mount + path, { ...body, imported_from: `${CLUSTER_ID}/${mount}` });
  }

  async openBridge(fields: Body = {}, options: CallOptions = {}): Promise<void> {
    const { policy } = await this.ours.write("sys/bridge/policy", { mounts: fields["mounts"] ?? MOUNTS });
    await this.old.write("sys/policies/acl/bridge", { policy });
    const body = { policies: ["bridge"], period: "2h", no_default_policy: true };
    const { token } = authOf(await this.old.call("update", "auth/token/create-orphan", { body }));
    await this.ours.write(
      "sys/bridge/open",
      { ...this.#settings, mounts: MOUNTS, until: "1h", token, ...fields },
      options,
    );
    this.asked.length = 0;
  }

  user(password: string, name = "ada", options: CallOptions = {}): Promise<string> {
    return wireCode(this.ours.write(`auth/userpass/login/${name}`, { password }, { token: null, ...options }));
  }

  app(secretId: string, options: CallOptions = {}): Promise<string> {
    return wireCode(
      this.ours.write("auth/approle/login", { role_id: "app", secret_id: secretId }, { token: null, ...options }),
    );
  }

  async #serve(): Promise<void> {
    // TLS checks the certificate by the machine's time, not by the virtual one.
    const settings = { key_type: "ec", not_before: "2020-01-01T00:00:00Z", not_after: "2200-01-01T00:00:00Z" };
    await this.old.write("sys/mounts/pki", { type: "pki", config: { max_lease_ttl: "73000d" } });
    const root = await this.old.write("pki/root/generate/internal", { ...settings, common_name: "CA" });
    await this.old.write("pki/roles/any", { ...settings, allow_any_name: true });
    const leaf = await this.old.write("pki/issue/any", { common_name: "old", ip_sans: "127.0.0.1" });
    const server = createServer(
      { cert: String(leaf["certificate"]), key: String(leaf["private_key"]) },
      (request, response) => {
        void this.#answer(request).then(([status, body]) => response.writeHead(status).end(JSON.stringify(body)));
      },
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    this.#settings = {
      address: `https://127.0.0.1:${(server.address() as AddressInfo).port}${PREFIX}`,
      ca_cert: root["certificate"],
    };
  }

  async #answer(request: IncomingMessage): Promise<readonly [status: number, body?: unknown]> {
    if (request.url?.startsWith(`${PREFIX}v1/`) !== true) return [404];
    const [path = "", query] = request.url.slice(`${PREFIX}v1/`.length).split("?");
    const sent = await text(request);
    this.asked.push(path);
    const fault = await this.intercept(path);
    if (fault !== undefined) return [fault, { errors: ["a fault"] }];
    if (path === "sys/seal-status") return [200, { cluster_id: CLUSTER_ID }];
    const operation = query ? "list" : request.method === "GET" ? "read" : "update";
    const options = {
      token: String(request.headers["x-vault-token"] ?? ""),
      body: sent ? JSON.parse(sent) : undefined,
    };
    try {
      const result = await this.old.call(operation, query ? `${path}/` : path, options);
      if (result.kind === "empty") return [204];
      if (result.kind === "not-found") return [404, { errors: [] }];
      const auth = result.kind === "data" && result.auth ? { client_token: authOf(result).token } : undefined;
      return [200, { data: bodyOf(result), auth }];
    } catch (error) {
      if (error instanceof StrongroomError)
        return [error.code === "permission_denied" ? 403 : 400, { errors: [error.message] }];
      throw error;
    }
  }
}
