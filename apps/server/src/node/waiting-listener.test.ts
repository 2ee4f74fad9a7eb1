import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { HttpClient } from "@strongroom/network/http";
import { freePort, issue, textFrom } from "@strongroom/network/testing";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { expect, it, onTestFinished } from "vitest";
import type { ListenerSettings } from "../settings/settings.ts";
import { NOT_ADMITTED } from "./admission-conditions.ts";
import { WaitingListener } from "./waiting-listener.ts";

const WAIT = { reason: "wait", health: { initialized: false, sealed: true } };

function listenerAt(port: number, others: object = {}): WaitingListener {
  const metrics = new MetricsRegistry();
  metrics.condition(NOT_ADMITTED, nodeClock).raise({ name: "", detail: "no token" });
  const settings = () => ({
    listeners: [{ host: "127.0.0.1", port, ...others } as ListenerSettings],
    bodyMemoryBytes: 1e7,
  });
  const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, logger: silentLogger };
  const listener = new WaitingListener({ ...world, metrics, settings });
  onTestFinished(() => listener.close());
  return listener;
}

/** Returns the whole response to a GET that follows `prefix`; empty if the connection is closed without one. */
function get(port: number, path: string, prefix = ""): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(`${prefix}GET /v1/${path} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n`);
  return text(socket).catch(() => "");
}

it.each([
  [{ initialized: false, sealed: true }, 501, "uninitcode"],
  [{ initialized: true, sealed: true, data_damaged: true }, 503, "sealedcode"],
  [{ initialized: true, sealed: false, data_damaged: true }, 503, "haunhealthycode"],
] as const)("a node with %j answers %i, which only %s overrides", async (health, status, parameter) => {
  const port = await freePort();
  await listenerAt(port).open({ reason: "wait", health });
  const send = async (path: string, method = "GET") => {
    const response = await fetch(`http://127.0.0.1:${port}/v1/${path}`, { method });
    return [response.status, await response.json()];
  };
  expect(await send("sys/health")).toMatchObject([status, health]);
  for (const name of ["uninitcode", "sealedcode", "haunhealthycode"])
    expect((await send(`sys/health?${name}=200`))[0]).toBe(name === parameter ? 200 : status);
  expect(await send("sys/init")).toEqual([200, { initialized: health.initialized }]);
  expect(await send("sys/init", "PUT")).toEqual([503, { errors: ["wait"] }]);
});

it("refuses clients without a trusted certificate if the listener requires one", async () => {
  const [port, ca, client] = [await freePort(), issue("ca"), new HttpClient()];
  const { cert: certPem, key: keyPem } = issue("server", { issuer: ca });
  const tls = { certPem, keyPem, clientCaPem: ca.cert, requireClientCert: true };
  const listener = listenerAt(port, { tls });
  onTestFinished(() => client.close());
  await listener.open(WAIT);
  const askWith = (identity = {}) =>
    textFrom(client, `https://127.0.0.1:${port}/v1/sys/init`, { tls: { ca: ca.cert, ...identity } });
  await expect(askWith()).rejects.toThrow();
  await expect(askWith(issue("stranger"))).rejects.toThrow();
  expect(await askWith(issue("client", { issuer: ca }))).toBe('200 {"initialized":false}\n');
  const other = issue("other");
  tls.clientCaPem = other.cert;
  listener.reloadCertificates();
  expect(await askWith(issue("new", { issuer: other }))).toMatch(/^200/);
});

it("obeys the listener's settings for the PROXY protocol and for metrics", async () => {
  const [open, closed] = [await freePort(), await freePort()];
  await listenerAt(open, {
    proxyProtocol: { behavior: "use_always", authorized: [] },
    unauthenticatedMetrics: true,
  }).open(WAIT);
  await listenerAt(closed, { proxyProtocol: { behavior: "deny_unauthorized", authorized: ["192.0.2.1"] } }).open(WAIT);
  expect(await get(open, "sys/health", "PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n")).toMatch(/^HTTP\/1.1 501/);
  expect(await get(open, "sys/metrics?format=prometheus")).toMatch(/^strongroom_condition\{kind="not_admitted".* 1$/m);
  expect(await get(closed, "sys/health")).toBe("");
});

it("lists its conditions with their reasons, and lets only a forced init end a wait that allows it", async () => {
  const [port, clients] = [await freePort(), [] as string[]];
  const listener = listenerAt(port);
  const init = async (body: string) =>
    (await fetch(`http://127.0.0.1:${port}/v1/sys/init`, { method: "PUT", body })).status;
  await listener.open(WAIT);
  expect(await get(port, "sys/conditions")).toMatch(/"kind":"not_admitted".*"detail":"no token"/);
  expect(await get(port, "sys/metrics")).toMatch(/^HTTP\/1.1 503/);
  expect(await init('{"force":true}')).toBe(503);
  await listener.open({ ...WAIT, onForcedInit: (client) => clients.push(client) });
  expect([await init("{}"), await init("{"), await init('{"force":true}'), clients]).toEqual([
    503,
    503,
    202,
    ["127.0.0.1"],
  ]);
});

it("frees an address that it has not begun to listen on", async () => {
  const port = await freePort();
  const first = listenerAt(port);
  void first.open(WAIT);
  await first.close();
  await expect(listenerAt(port).open(WAIT)).resolves.toBeUndefined();
});
