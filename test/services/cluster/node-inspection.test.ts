/** The endpoints that describe a node, on a server process with several workers. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 1 });
let directory: string;
let cluster: LocalCluster;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 1, basePort: await basePort(), config: { workers: 2 } });
  await cluster.up();
}, 180_000);
afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
});

const read = async (path: string) =>
  JSON.parse((await cluster.request(0, { method: "GET", path, token: cluster.rootToken })).text);
const write = (path: string, body: object) =>
  cluster.request(0, { method: "POST", path, token: cluster.rootToken, body: JSON.stringify(body) });

it("lists the running requests of all workers until they end", async () => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket)).listen(0, "127.0.0.1");
  onTestFinished(() => void silent.close());
  await once(silent, "listening");
  const uri = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  await write("sys/mounts/rabbitmq", { type: "rabbitmq" });
  const waiting = Array.from({ length: 4 }, () =>
    write("rabbitmq/config/connection", { connection_uri: uri, username: "admin", password: "hunter22" }),
  );
  const running = async () =>
    Object.values<{ request_path: string }>(await read("sys/in-flight-req")).filter(
      (request) => request.request_path === "/v1/rabbitmq/config/connection",
    );
  await expect.poll(running, { timeout: 30_000 }).toHaveLength(4);
  silent.close();
  for (const socket of sockets) socket.destroy();
  await Promise.all(waiting);
  expect(await running()).toEqual([]);
});

it("answers a health probe with a trailing slash", async () => {
  expect(await read("sys/health/")).toMatchObject({ sealed: false });
});

it("reports that it replicates no other cluster", async () => {
  expect((await read("sys/replication/status")).data).toEqual({ mode: "disabled" });
});

it("describes its machine", async () => {
  const { data } = await read("sys/host-info");
  expect(data.host.hostname).toBe(hostname());
  expect(data.disk[0].total).toBeGreaterThan(0);
});

it("shows its configuration without keys", async () => {
  const { data } = await read("sys/config/state/sanitized");
  expect(data).toMatchObject({ workers: 2, listeners: [{ config: { tls_disable: false } }] });
  expect(data.cluster_addr).toMatch(/^https:\/\/127\.0\.0\.1:\d+$/);
  expect(JSON.stringify(data)).not.toContain("PRIVATE KEY");
});

it.each(["sys/in-flight-req", "sys/host-info", "sys/config/state/sanitized"])(
  "refuses %s without a valid token",
  async (path) => {
    expect((await cluster.request(0, { method: "GET", path, token: "wrong" })).status).toBe(403);
  },
);
