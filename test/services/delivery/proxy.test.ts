/** `strongroom proxy` as a process, with a real server and PostgreSQL. */
import { statSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { HttpClient } from "@strongroom/network/http";
import { freePort, issue } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import type { AgentProcess } from "./agent-process.ts";
import { AgentWorld, LISTENER, SINK } from "./agent-world.ts";

const world = new AgentWorld();
const PROXY = { command: "proxy" } as const;
const LENDS = "api_proxy { use_auto_auth_token = true }\n";

interface Answer {
  readonly status: number;
  readonly cache: string | null;
  readonly data: Record<string, unknown>;
  readonly auth: { readonly client_token: string };
  readonly lease_id: string;
  readonly lease_duration: number;
}

/** `line` is for example "GET /v1/sys/health". */
async function ask(proxy: AgentProcess, line: string, body?: object, headers = {}): Promise<Answer> {
  const [method = "", path] = line.split(" ");
  const response = await fetch(proxy.url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) });
  const { status } = response;
  return { ...(JSON.parse((await response.text()) || "{}") as Answer), status, cache: response.headers.get("x-cache") };
}

describe("the proxy", { concurrent: true, timeout: 120_000 }, () => {
  it("passes LIST, writes, streams and WebSockets with a token that it never shows", async (context) => {
    const scene = await world.scene(context);
    const address = `http://127.0.0.1:${await freePort()},${world.server.address}`;
    const proxy = await scene.start(scene.login(SINK, { address }) + LENDS + LISTENER, PROXY).ready();
    expect((await ask(proxy, `POST /v1/secret/data/${scene.name}`, { data: { value: "second" } })).status).toBe(200);
    expect((await ask(proxy, "LIST /v1/secret/metadata")).data["keys"]).toContain(scene.name);
    expect((await ask(proxy, "GET /v1/sys/mounts")).status).toBe(403);
    expect((await ask(proxy, "GET /v1/sys/mounts", undefined, { authorization: "Bearer root" })).status).toBe(200);
    for (const line of [
      "GET /v1/auth/token/lookup-self",
      "GET /v1/auth/token/%6cookup-self",
      "POST /v1/auth/token/renew-self",
    ]) {
      expect(JSON.stringify(await ask(proxy, line))).not.toContain(proxy.read("sink"));
    }
    expect((await ask(proxy, "GET /v1/auth/token/lookup-self", undefined, { "x-vault-wrap-ttl": "60" })).status).toBe(
      403,
    );
    const watch = `${proxy.url}/v1/sys/watch/secret/${scene.name}?values=true`;
    const heard = { socket: "", stream: "" };
    const socket = new WebSocket(watch.replace("http", "ws"));
    socket.addEventListener("message", ({ data }) => {
      heard.socket += String(data);
    });
    request(watch, (response) => {
      response
        .on("error", () => {})
        .on("data", (chunk: Buffer) => {
          heard.stream += chunk.toString();
        });
    }).end();
    await proxy.until(() => heard.socket !== "" && heard.stream !== "");
    await scene.put("third");
    await proxy.until(() => heard.socket.includes("third") && heard.stream.includes("third"));
    expect(await proxy.stop()).toBe(0);
  });

  it("forces its token, and logs in again when that is revoked", async (context) => {
    const scene = await world.scene(context);
    const proxy = await scene
      .start(`${scene.login(SINK)}cache { use_auto_auth_token = "force" }\n${LISTENER}`, PROXY)
      .ready();
    expect((await ask(proxy, "GET /v1/sys/mounts", undefined, { "x-vault-token": "root" })).status).toBe(403);
    await world.server.ask("POST", "auth/token/revoke", { token: proxy.read("sink") });
    expect((await ask(proxy, `GET /v1/secret/data/${scene.name}`)).status).toBe(200);
  });

  it("gives equal requests one credential, also after a crash, until it is revoked or cleared", async (context) => {
    const scene = await world.scene(context);
    const config = `${scene.login()}${LENDS}${LISTENER}cache {\n persist "file" { path = "cache", key_file = "key" }\n}`;
    const line = `GET /v1/database/creds/${scene.name}`;
    const first = await scene.start(config, PROXY).ready();
    const answers = await Promise.all([1, 2, 3].map(() => ask(first, line)));
    expect(answers.map(({ cache }) => String(cache)).sort()).toEqual(["HIT", "HIT", "MISS"]);
    await first.stop("SIGKILL");
    const proxy = await scene.start(config, PROXY).ready();
    const kept = await ask(proxy, line);
    expect(await scene.users()).toEqual([kept.data["username"]]);
    await ask(proxy, "PUT /v1/sys/leases/revoke", { lease_id: kept.lease_id });
    expect((await ask(proxy, line)).cache).toBe("MISS");
    await ask(proxy, "POST /proxy/v1/cache-clear", { type: "request_path", value: "/v1/database/" });
    expect((await ask(proxy, line)).cache).toBe("MISS");
    // The proxy does not renew the root token, so it keeps none of its leases.
    const asRoot = (): Promise<Answer> => ask(proxy, line, undefined, { "x-vault-token": "root" });
    expect([(await asRoot()).cache, (await asRoot()).cache]).toEqual(["MISS", "MISS"]);
    const child = (await ask(proxy, "POST /v1/auth/token/create", { ttl: "1h" })).auth.client_token;
    const asChild = (): Promise<Answer> => ask(proxy, line, undefined, { "x-vault-token": child });
    expect([(await asChild()).cache, (await asChild()).cache]).toEqual(["MISS", "HIT"]);
    await ask(proxy, "POST /v1/auth/token/revoke-self", {}, { "x-vault-token": child });
    expect((await asChild()).status).toBe(403);
  });

  it("renews a cached lease, and shows its true, shrinking lifetime up to the maximum", async (context) => {
    const scene = await world.scene(context, { lease: { default_ttl: "9s", max_ttl: "20s" } });
    const proxy = await scene.start(`${scene.login()}${LENDS}${LISTENER}cache {}`, PROXY).ready();
    const line = `GET /v1/database/creds/${scene.name}`;
    const { lease_id } = await ask(proxy, line);
    const trueTtl = async (): Promise<number> =>
      Number((await world.server.ask("POST", "sys/leases/lookup", { lease_id }))["ttl"]);
    await proxy.until(async () =>
      Boolean((await world.server.ask("POST", "sys/leases/lookup", { lease_id }))["last_renewal"]),
    );
    const renew = async (): Promise<number> =>
      (await ask(proxy, "PUT /v1/sys/leases/renew", { lease_id, increment: 3600 })).lease_duration;
    const granted = await renew();
    await proxy.until(async () => (await renew()) < granted);
    const before = await trueTtl();
    const cached = await ask(proxy, line);
    expect(cached).toMatchObject({ lease_id, cache: "HIT" });
    expect(cached.lease_duration).toBeLessThanOrEqual(before + 1);
    await proxy.until(async () => (await ask(proxy, line)).lease_id !== lease_id);
  });

  it("serves TLS, Unix sockets and listeners with roles, and reloads a certificate on SIGHUP", async (context) => {
    const scene = await world.scene(context);
    const useCertificate = (...args: Parameters<typeof issue>): string => {
      const { cert, key } = issue(...args);
      writeFileSync(scene.path("tls.pem"), cert + key);
      return cert;
    };
    const ca = useCertificate("first");
    const proxy = await scene
      .start(
        `vault { address = "${world.server.address}" }
      listener "tcp" { address = "127.0.0.1:0", tls_cert_file = "tls.pem", tls_key_file = "tls.pem", role = "metrics_only" }
      listener {
        type = "unix", address = "socket", socket_mode = "660", require_request_header = true, max_request_size = 1024
        proxy_api { enable_quit = true }
      }`,
        PROXY,
      )
      .ready();
    const overTls = async (path: string, trusted: string): Promise<number> => {
      const http = new HttpClient({ keepsConnections: false });
      return (await http.send({ method: "GET", url: proxy.url + path, tls: { ca: trusted }, signal: context.signal }))
        .status;
    };
    const paths = ["/proxy/v1/metrics", "/proxy/v1/health", "/v1/sys/health"];
    expect(await Promise.all(paths.map((path) => overTls(path, ca)))).toEqual([200, 200, 404]);
    const next = useCertificate("second");
    proxy.signal("SIGHUP");
    await proxy.logged("reloaded");
    expect(await overTls("/proxy/v1/ready", next)).toBe(200);
    useCertificate("third", { expired: true });
    proxy.signal("SIGHUP");
    await proxy.logged("the certificate expired at");
    expect(await overTls("/proxy/v1/ready", next)).toBe(200);
    const overSocket = async (path: string, headers = {}, body?: string): Promise<number | undefined> => {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const method = body === undefined ? "GET" : "POST";
        request({ socketPath: scene.path("socket"), path, method, headers }, resolve)
          .on("error", reject)
          .end(body);
      });
      await text(response);
      return response.statusCode;
    };
    const marked = { "x-vault-request": "true" };
    expect(statSync(scene.path("socket")).mode & 0o777).toBe(0o660);
    expect([await overSocket("/v1/sys/health"), await overSocket("/v1/sys/health", marked)]).toEqual([412, 200]);
    expect(await overSocket("/v1/secret/data/a", marked, "x".repeat(2000))).toBe(413);
    expect(await overSocket("/v1/%ff", marked)).toBe(400);
    await overSocket("/proxy/v1/quit", marked, "");
    expect(await proxy.exited).toBe(0);
  });
});
