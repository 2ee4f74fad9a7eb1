/** The agent's own endpoints and its kinds of listeners, in front of a scripted cluster. */
import { once } from "node:events";
import { linkSync, renameSync, statSync, writeFileSync } from "node:fs";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { serve, temporaryDirectory } from "@strongroom/network/testing";
import { MetricsRegistry, SinkLogger } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import { until, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { createIdentity } from "../../../kubernetes/src/cluster/identity.ts";
import { parseAgentConfig } from "../config/agent-config.ts";
import type { Health } from "../health.ts";
import { testParts } from "../testing/test-parts.ts";
import type { Login } from "./api-proxy.ts";
import { Listeners } from "./listeners.ts";

const tcp = (more = "") =>
  `listener "tcp" {\n address = "127.0.0.1:0"\n ${more.includes("tls_") ? "" : "tls_disable = true"}\n ${more}\n}`;
const TRUSTED = { "x-vault-request": "true" };
const UPGRADE = { connection: "upgrade", upgrade: "WebSocket" };
const TOKEN = { auth: { client_token: "t", accessor: "a", orphan: true, renewable: true, lease_duration: 100 } };

async function start(listener: string) {
  const { url } = await serve((_request, response) => {
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(TOKEN));
  });
  const source = `vault { address = "${url}" }\ncache {}\n${listener}`;
  const config = parseAgentConfig([{ name: "a.hcl", source }], { program: "proxy", overrides: {}, environment: {} });
  const state = { address: "", quits: 0, log: [] as string[] };
  const logger = new SinkLogger((level, message, { address }) => {
    if (level === "info") state.address = String(address);
    else state.log.push(message);
  }, {});
  const metrics = new MetricsRegistry();
  metrics.gauge("example", "An example.").set(7);
  const health = { healthy: false, ready: true, templates: [] } as unknown as Health;
  const controls = { health: () => health, metrics: () => metrics.snapshot(), quit: () => void state.quits++ };
  const time = new VirtualTime(Date.now());
  const listeners = new Listeners(config, { ...testParts(time), logger, controls, saved: undefined });
  onTestFinished(() => time.advanceUntil(listeners.close()));
  await listeners.open();
  listeners.start({} as Login);
  const ask = async (path: string, { body, ...options }: RequestOptions & { body?: string } = {}) => {
    const [, socketPath] = state.address.split("unix://");
    const send = state.address.startsWith("https:") ? httpsRequest : httpRequest;
    const all = { agent: false, method: body === undefined ? "GET" : "POST", socketPath, ...options };
    const sent = send((socketPath ? "http://localhost" : state.address) + path, all).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return `${response.statusCode} ${(await text(response)).trim()}`;
  };
  return { listeners, state, ask };
}

describe("the agent's endpoints", () => {
  it("give probes without the required header only the status, and refuse all else", async () => {
    const { ask } = await start(tcp("require_request_header = true"));
    expect(await ask("/agent/v1/health")).toBe('503 {"healthy":false,"ready":true}');
    expect(await ask("/proxy/v1/ready?a", { headers: TRUSTED })).toBe(
      '200 {"healthy":false,"ready":true,"templates":[]}',
    );
    for (const path of ["/agent/v1/metrics", "/v1/a"]) expect(await ask(path)).toMatch(/^412 .*X-Vault-Request/);
    expect(await ask("/v1/a", { headers: UPGRADE })).toMatch(/^412 .*X-Vault-Request/);
    expect(await ask("/v1/a", { headers: TRUSTED })).toMatch(/^200 /);
  });

  it("serve metrics in the format that the query or a scraper asks for, and nothing else under metrics_only", async () => {
    const { ask } = await start(tcp('role = "metrics_only"'));
    const headers = { accept: "text/plain;version=0.0.4" };
    expect(await ask("/agent/v1/metrics")).toMatch(/^200 \{/);
    expect(await ask("/agent/v1/metrics", { headers })).toMatch(/\nexample 7$/);
    expect(await ask("/agent/v1/metrics?format=prometheus")).toMatch(/\nexample 7$/);
    expect(await ask("/agent/v1/metrics?format=json", { headers })).toMatch(/^200 \{/);
    expect(await ask("/v1/a")).toMatch(/^404 .*only metrics and health/);
  });

  it("clear the cache by a valid criterion, and quit only where that is enabled", async () => {
    const { ask, listeners, state } = await start(tcp("max_request_size = 64"));
    for (const [path, body, answer, left] of [
      ["cache-clear", undefined, "405", 1],
      ["cache-clear", '{"type":"any"}', "400", 1],
      ["cache-clear", '{"type":"token"}', "400", 1],
      ["cache-clear", '{"type":"all"}'.padEnd(65), "413", 1],
      ["cache-clear", '{"type":"request_path","value":"/v1/","namespace":"a"}', "200", 1],
      ["cache-clear", '{"type":"token","value":"t"}', "200", 0],
      ["cache-clear", '{"type":"all"}'.padEnd(64), "200", 0],
      ["quit", "", "404", 1],
      ["other", "", "404", 1],
    ] as const) {
      await ask("/v1/auth/a/login", { body: "{}" });
      const status = (await ask(`/agent/v1/${path}`, body === undefined ? {} : { body })).slice(0, 3);
      expect([body, status, listeners.cachedLeases, state.quits]).toEqual([body, answer, left, 0]);
    }
    const quitting = await start(tcp("proxy_api { enable_quit = true }"));
    expect(await quitting.ask("/proxy/v1/quit", { method: "PUT" })).toBe("200 ");
    await until(() => quitting.state.quits === 1);
  });
});

describe("a listener", () => {
  it("replaces the socket of a killed agent with one of its mode, but no other file", async () => {
    const path = join(temporaryDirectory(), "sock");
    const block = `listener "unix" { address = "${path}", socket_mode = "660" }`;
    const old = createServer().listen(path);
    linkSync(path, `${path}.kept`);
    old.close();
    writeFileSync(path, "");
    await expect(start(block)).rejects.toThrow("cannot listen");
    renameSync(`${path}.kept`, path);
    const { ask } = await start(block);
    expect([await ask("/v1/a"), statSync(path).mode & 0o777, process.umask(0o022)]).toEqual([
      `200 ${JSON.stringify(TOKEN)}`,
      0o660,
      0o022,
    ]);
  });

  it("requires a certificate of the clients' CA, unless the block says otherwise", async () => {
    const folder = temporaryDirectory();
    const validity = { notBeforeMs: 0, notAfterMs: Date.now() + 3_600_000 };
    const identity = createIdentity({ title: "Agent", hosts: ["127.0.0.1"], validity }, nodeEntropy);
    for (const [name, pem] of Object.entries({ ...identity, client_ca: identity.cert }))
      writeFileSync(join(folder, name), pem);
    const files = ["cert", "key", "client_ca"].map((name) => `tls_${name}_file = "${folder}/${name}"`).join();
    const trust = { ca: identity.cert };
    const strict = await start(tcp(files));
    await expect(strict.ask("/v1/a", trust)).rejects.toThrow(/certificate required|ECONNRESET|hang up/);
    const open = await start(tcp(`${files}, tls_require_and_verify_client_cert = false`));
    expect(await open.ask("/v1/a", trust)).toMatch(/^200 /);
  });

  it("does not take an empty file of client CAs for the system's", async () => {
    const folder = temporaryDirectory();
    const validity = { notBeforeMs: 0, notAfterMs: Date.now() + 3_600_000 };
    const identity = createIdentity({ title: "Agent", hosts: ["127.0.0.1"], validity }, nodeEntropy);
    for (const [name, pem] of Object.entries({ ...identity, client_ca: "" })) writeFileSync(join(folder, name), pem);
    const files = ["cert", "key", "client_ca"].map((name) => `tls_${name}_file = "${folder}/${name}"`);
    const block = tcp(`${files.join()}, tls_require_and_verify_client_cert = true`);
    await expect(start(block)).rejects.toThrow("client_ca holds no certificate");
  });

  it("takes a renewed certificate at a reload, and keeps the previous one if the new one cannot be used", async () => {
    const folder = temporaryDirectory();
    const block = tcp(`tls_cert_file = "${folder}/cert", tls_key_file = "${folder}/key"`);
    const install = (endHours: number, ...hosts: string[]) => {
      const validity = { notBeforeMs: 0, notAfterMs: Date.now() + endHours * 3_600_000 };
      const identity = createIdentity({ title: "Agent", hosts: ["127.0.0.1", ...hosts], validity }, nodeEntropy);
      for (const [name, pem] of Object.entries(identity)) writeFileSync(join(folder, name), pem);
      return identity.cert;
    };
    await expect(start(block)).rejects.toThrow("cannot use the listener's certificate");
    install(-1);
    expect((await start(block)).state.log).toEqual([expect.stringContaining("that clients will refuse")]);
    install(1, "agent.test");
    const { ask, listeners, state } = await start(block);
    const ca = install(2);
    listeners.reload();
    install(-1);
    listeners.reload();
    writeFileSync(join(folder, "key"), "");
    listeners.reload();
    expect(await ask("/v1/a", { ca })).toMatch(/^200 /);
    expect(state.log).toEqual(
      ["lacks names", "not reloaded", "not reloaded"].map((line) => expect.stringContaining(line)),
    );
  });
});
