/** The archived log of three processes in SeaweedFS, with a real PostgreSQL. The tests share the cluster and run in order. */
import { setTimeout as sleep } from "node:timers/promises";
import { seaweedIsReady } from "@strongroom/backup/testing";
import type { LocalCluster } from "@strongroom/cli";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { StoreProxy } from "../../support/store-proxy.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt } from "../three-nodes.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const ALL = [0, 1, 2];
const WAIT = { timeout: 90_000, interval: 250 };
const seaweed = new Service("seaweedfs", seaweedIsReady);
const postgres = new Service("postgres", (port) => new PostgresClient(() => port).query("SELECT 1"));
let cluster: LocalCluster;
joiningNodes(3, (created) => {
  cluster = created;
});

const proxy = new StoreProxy(() => seaweed.port);
const location = () => proxy.location("production");
beforeAll(() => proxy.listen());
afterAll(() => proxy.close());

async function call(path: string, body?: object, index = 0): Promise<Record<string, unknown>> {
  const request =
    body === undefined ? { method: "GET" as const } : { method: "PUT" as const, body: JSON.stringify(body) };
  const { status, text, json } = await cluster.request(index, { ...request, path });
  expect(status, `${path}: ${text}`).toBeLessThan(300);
  return json?.data ?? {};
}

const status = () => call(`${AUTO}/status/main`);
const conditions = () => commandAt(cluster, 1, "status -format=json").then((json) => JSON.parse(json).conditions);

it("begins to archive when an existing schedule gets a window, and then leaves the store alone while idle", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await Promise.all([1, 2].map((index) => cluster.startNode(index)));
  await cluster.waitForVoters(3);
  await cluster.mountKv();
  const forSegments: string[] = [];
  proxy.fault = ({ method, url }) => void (url?.includes("log-") && forSegments.push(`${method} ${url}`));
  await call(`${AUTO}/config/main`, { ...location(), interval: "1h" });
  await expect.poll(async () => (await status())["last_success_start"], WAIT).not.toBe("");
  // The check of each backup lists the log's folder.
  const besidesListings = forSegments.filter((request) => !request.startsWith("GET /backups/?list-type="));
  expect([(await status())["restorable_from"], besidesListings]).toEqual(["", []]);

  await call(`${AUTO}/config/main`, { log_window: "24h" });
  const list = () => commandAt(cluster, 2, "operator raft snapshot list -auto-snapshot-name=main");
  await expect.poll(list, WAIT).toMatch(/Restorable +Own\n.*\n\S+Z to \S+Z +true/);
  await expect.poll(() => commandAt(cluster, 1, "status"), WAIT).toMatch(/Restorable \(main\) +\S+Z to \S+Z/);

  const requestsInFiveSeconds = async () => {
    forSegments.length = 0;
    await sleep(5000);
    return [...forSegments];
  };
  await expect.poll(requestsInFiveSeconds, WAIT).toEqual([]);
}, 300_000);

it("serves writes while the store hangs, reports that, and catches up", async () => {
  proxy.fault = () => "hang";
  await call("secret/data/meanwhile", { data: { name: "meanwhile" } });
  await expect.poll(conditions, WAIT).toContainEqual(expect.objectContaining({ kind: "archive_behind" }));
  await call("secret/data/meanwhile", { data: { name: "meanwhile" } });
  const { restorable_to: to, archive_behind_since: since } = await status();
  expect(Date.parse(String(to))).toBeLessThanOrEqual(Date.parse(String(since)));
  proxy.repair();
  await expect.poll(status, WAIT).toMatchObject({ archive_behind_since: "", archive_gap_from: "" });
}, 300_000);

it("brings back the writes, a transit key and a root password from ten seconds before all disks were lost", async () => {
  const backup = (await status())["last_snapshot_url"];
  await new PostgresClient(() => postgres.port).query(
    `CREATE ROLE keeper LOGIN SUPERUSER PASSWORD '${SERVICE_PASSWORD}'`,
  );
  for (const type of ["transit", "database"]) await call(`sys/mounts/${type}`, { type });
  await call("database/config/main", {
    plugin_name: "postgresql-database-plugin",
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/postgres?sslmode=disable`,
    username: "keeper",
    password: SERVICE_PASSWORD,
    allowed_roles: "app",
  });
  const creation = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
  await call("database/roles/app", { db_name: "main", creation_statements: creation });

  const acknowledged = [{ name: "meanwhile", atMs: 0 }];
  const writers = ALL.map(async (index) => {
    for (let n = 0; cluster.nodes[index]?.pid !== undefined; n++) {
      const name = `${index}-${n}`;
      const request = { method: "PUT", path: `secret/data/${name}`, body: JSON.stringify({ data: { name } }) } as const;
      const answer = await cluster.request(index, request).catch(() => undefined);
      if (answer?.status === 200) acknowledged.push({ name, atMs: Date.now() });
      await sleep(30);
    }
  });
  await expect.poll(() => acknowledged.length, WAIT).toBeGreaterThan(100);
  await call("transit/keys/app", {});
  const { ciphertext } = await call("transit/encrypt/app", { plaintext: btoa("kept") });
  await call("database/rotate-root/main", {});
  await call("sys/rotate", {});
  await call("sys/step-down", {}, await cluster.leader());
  await sleep(10_000);
  expect((await status())["last_snapshot_url"]).toBe(backup);
  const lostMs = Date.now();
  await destroy(cluster, ALL);
  await Promise.all(writers);

  configure(cluster, 0, { retry_join: [], restore: location() });
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  for (const { name } of acknowledged.filter(({ atMs }) => atMs <= lostMs - 10_000)) {
    expect((await call(`secret/data/${name}`))["data"]).toEqual({ name });
  }
  expect(await call("transit/decrypt/app", { ciphertext })).toMatchObject({ plaintext: btoa("kept") });
  expect(await call("database/creds/app")).toMatchObject({ username: expect.any(String) });
}, 300_000);
