/**
 * Three real server processes with two workers each over TLS, from an empty start to a cluster that has lost and
 * regained each of its members. The tests share one cluster and run in order, and each leaves it complete.
 */

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { verifyStream } from "@strongroom/audit";
import type { LocalCluster } from "@strongroom/cli";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { entriesBelow, filesWith } from "../live-files.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const CANARY_NAME = "canary-name-5b1f0c";
const CANARY_VALUE = "canary-value-9d2e77";

const basePort = portBlock({ nodes: 3 });
let directory: string;
let cluster: LocalCluster;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort(), workers: 2 });
  for (const { index } of cluster.nodes) shortenRequests(join(directory, `node-${index}.json`));
  forbidAuditFiles(join(directory, "node-1.json"));
  await cluster.up();
}, 120_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

/** Requests that cannot commit fail after ten seconds instead of a minute and a half. */
function shortenRequests(configFile: string): void {
  const config = JSON.parse(readFileSync(configFile, "utf8")) as { listener: { tcp: Record<string, unknown> }[] };
  for (const { tcp } of config.listener) tcp["max_request_duration"] = "10s";
  writeFileSync(configFile, JSON.stringify(config));
}

/** This node cannot create the audit device that the others can. */
function forbidAuditFiles(configFile: string): void {
  const config = JSON.parse(readFileSync(configFile, "utf8")) as Record<string, unknown>;
  config["audit_stream"] = { file_directories: ["/nowhere"] };
  writeFileSync(configFile, JSON.stringify(config));
}

const put = (index: number, name: string, data: unknown) =>
  cluster.request(index, { method: "PUT", path: `secret/data/${name}`, body: JSON.stringify({ data }) });
const get = (index: number, name: string) => cluster.request(index, { method: "GET", path: `secret/data/${name}` });
const others = (index: number) => [0, 1, 2].filter((other) => other !== index);

/** The requests whose responses the shared audit file of two nodes has recorded. */
function auditedResponses(): ReadonlySet<string> {
  if (!existsSync(auditFile())) return new Set();
  const lines = readFileSync(auditFile(), "utf8").split("\n").slice(0, -1);
  const records = lines.map((line) => JSON.parse(line) as { type: string; request: { id: string } });
  return new Set(records.filter(({ type }) => type === "response").map(({ request }) => request.id));
}
const auditFile = (): string => join(directory, "audit.log");
const PATIENCE = { timeout: 60_000, interval: 200 };

describe("a cluster of three processes", () => {
  it("records requests on the node that serves them; a device that fails on one node affects neither it nor the others", async () => {
    const body = JSON.stringify({ type: "file", options: { file_path: auditFile() } });
    const [enabled, refused] = [
      await cluster.request(0, { method: "POST", path: "sys/audit/shared", body }),
      await cluster.request(1, { method: "POST", path: "sys/audit/another", body }),
    ];
    expect([enabled.status, refused.status]).toEqual([204, 400]);
    const failing = async (index: number) =>
      (
        (await cluster.request(index, { method: "GET", path: "sys/health" })).json as
          | Record<string, unknown>
          | undefined
      )?.["audit_devices_failing"];
    await expect.poll(() => failing(1), PATIENCE).toBe(1);
    const ids: string[] = [];
    for (const index of [0, 1, 2]) {
      const { json } = await put(index, `audited/${index}`, { index });
      ids.push(String((json as Record<string, unknown> | undefined)?.["request_id"]));
    }
    await expect
      .poll(() => [0, 2].map((index) => auditedResponses().has(ids[index] ?? "")), PATIENCE)
      .toEqual([true, true]);
    expect(auditedResponses().has(ids[1] ?? "")).toBe(false);
    expect(await failing(0)).toBe(0);
    expect(verifyStream(auditFile()).problems).toEqual([]);
    // It stays for the following tests: elections, kills and seals happen with a device that fails on one node.
  });

  it("returns on every node what any node acknowledged", async () => {
    for (let i = 0; i < 30; i++) {
      expect((await put(i % 3, "everywhere", { i })).status).toBe(200);
      for (const reader of [0, 1, 2])
        expect((await get(reader, "everywhere")).json).toMatchObject({ data: { data: { i } } });
    }
  });

  it("refuses an old cas according to the newest state, on every node", async () => {
    for (let version = 1; version <= 10; version++) {
      await put(version % 3, "cas", { version });
      const stale = await cluster.request((version + 1) % 3, {
        method: "PUT",
        path: "secret/data/cas",
        body: JSON.stringify({ data: {}, options: { cas: version - 1 } }),
      });
      expect(stale.status).toBe(400);
      const fresh = await cluster.request((version + 2) % 3, {
        method: "PUT",
        path: "secret/data/cas-other",
        body: JSON.stringify({ data: { version }, options: { cas: version - 1 } }),
      });
      expect(fresh.status).toBe(200);
    }
  });

  it("continues with one node down, and the node catches up when it returns", async () => {
    const down = others(await cluster.leader())[0] ?? 0;
    const [writer = 0, reader = 0] = others(down);
    await cluster.kill(down);
    for (let i = 0; i < 50; i++) expect((await put(writer, `while-down/${i}`, { i })).status).toBe(200);
    expect((await get(reader, "while-down/49")).json).toMatchObject({ data: { data: { i: 49 } } });
    await cluster.restart(down);
    await cluster.openNode(down);
    for (let i = 0; i < 50; i++)
      expect((await get(down, `while-down/${i}`)).json).toMatchObject({ data: { data: { i } } });
  });

  it("loses no acknowledged write when the leader is killed during writes", async () => {
    const acknowledged: number[] = [];
    let next = 0;
    let stopped = false;
    const leader = await cluster.leader();
    const writers = others(leader).map(async (index) => {
      while (!stopped) {
        const i = next++;
        const answer = await put(index, `amid/${i}`, { i }).catch(() => undefined);
        if (answer?.status === 200) acknowledged.push(i);
      }
    });
    await until(() => acknowledged.length >= 20);
    await cluster.kill(leader);
    const before = acknowledged.length;
    await until(() => acknowledged.length >= before + 20).finally(() => {
      stopped = true;
    });
    await Promise.all(writers);
    expect(acknowledged.length).toBeGreaterThanOrEqual(before + 20);
    await cluster.restart(leader);
    await cluster.openNode(leader);
    for (const i of acknowledged)
      expect((await get(leader, `amid/${i}`)).json).toMatchObject({ data: { data: { i } } });
  });

  it("fails a write within its deadline when two nodes are down, and never applies it in part", async () => {
    const survivor = await cluster.leader();
    for (const index of others(survivor)) await cluster.kill(index);
    const startMs = performance.now();
    const answer = await put(survivor, "no-quorum", { written: true });
    expect([500, 503]).toContain(answer.status);
    expect(JSON.stringify(answer.json)).toMatch(/not_committed|outcome_unknown|unavailable/);
    expect(performance.now() - startMs).toBeLessThan(30_000);
    for (const index of others(survivor)) {
      await cluster.restart(index);
      await cluster.openNode(index);
    }
    const seen = await get(survivor, "no-quorum");
    if (seen.status === 200)
      expect(seen.json).toMatchObject({ data: { data: { written: true }, metadata: { version: 1 } } });
    else expect(seen).toMatchObject({ status: 404, json: { errors: [] } });
  }, 180_000);

  it("returns 503 on a sealed node, which still replicates, and can be unsealed again", async () => {
    const sealed = others(await cluster.leader())[0] ?? 0;
    const [writer = 0] = others(sealed);
    expect((await cluster.request(sealed, { method: "PUT", path: "sys/seal" })).status).toBe(204);
    expect(await get(sealed, "everywhere")).toMatchObject({ status: 503, json: { errors: ["Vault is sealed"] } });
    for (let i = 0; i < 20; i++) await put(writer, `while-sealed/${i}`, { i });
    await cluster.openNode(sealed);
    expect((await get(sealed, "while-sealed/19")).json).toMatchObject({ data: { data: { i: 19 } } });
  });

  it("accepts several seal requests at once, and can be unsealed after them", async () => {
    const sealed = others(await cluster.leader())[0] ?? 0;
    const seal = () => cluster.request(sealed, { method: "PUT", path: "sys/seal" }).then(({ status }) => status);
    const statuses = await Promise.all([seal(), seal(), seal()]);
    expect(statuses).toContain(204);
    expect(statuses.filter((status) => status !== 204 && status !== 503)).toEqual([]);
    expect((await get(sealed, "everywhere")).status).toBe(503);
    await cluster.openNode(sealed);
    for (let i = 0; i < 20; i++) expect((await get(sealed, "everywhere")).status).toBe(200);
  });

  it("reports a wrong share at once", async () => {
    const sealed = others(await cluster.leader())[0] ?? 0;
    await cluster.request(sealed, { method: "PUT", path: "sys/seal" });
    const wrong = Buffer.from(cluster.unsealKeys[0] ?? "", "base64");
    wrong[3] = (wrong[3] ?? 0) ^ 1;
    const answer = await cluster.request(sealed, {
      method: "PUT",
      path: "sys/unseal",
      body: JSON.stringify({ key: wrong.toString("base64") }),
    });
    expect(answer.status).toBe(400);
    await cluster.openNode(sealed);
  });

  it("keeps directories 0700 and files 0600, with no value in any of them and names only in audit records", async () => {
    expect((await put(0, CANARY_NAME, { value: CANARY_VALUE })).status).toBe(200);
    for (const node of cluster.nodes) {
      expect(statSync(node.dataDir).mode & 0o777).toBe(0o700);
      for (const { path, mode, isFolder } of entriesBelow(node.dataDir))
        expect([path, mode]).toEqual([path, isFolder ? 0o700 : 0o600]);
      expect(filesWith(node.dataDir, [CANARY_VALUE, cluster.rootToken, ...cluster.unsealKeys])).toEqual([]);
      expect(filesWith(node.dataDir, [CANARY_NAME]).filter((path) => !/\/audit\/[^/]+$/.test(path))).toEqual([]);
    }
  });

  it("survives kill -9 of all nodes at once, several times", async () => {
    const acknowledged: number[] = [];
    for (let round = 0; round < 3; round++) {
      for (let i = 0; i < 20; i++) {
        const n = round * 20 + i;
        if ((await put(n % 3, `together/${n}`, { n })).status === 200) acknowledged.push(n);
      }
      await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
      await Promise.all(cluster.nodes.map(({ index }) => cluster.restart(index)));
      await cluster.openNode(0);
      for (const { index } of cluster.nodes) await cluster.openNode(index);
    }
    expect(acknowledged).toHaveLength(60);
    for (const n of acknowledged)
      expect((await get(n % 3, `together/${n}`)).json).toMatchObject({ data: { data: { n } } });
  }, 120_000);

  it("has the same state on all nodes at the end", async () => {
    const digests = () =>
      Promise.all(
        cluster.nodes.map(async ({ index }) => {
          const { json } = await cluster.request(index, { method: "GET", path: "sys/storage/raft/digest" });
          return JSON.stringify(json?.data);
        }),
      );
    // Waits until the last node has applied what the first has.
    await expect
      .poll(async () => [...new Set(await digests())])
      .toEqual([expect.stringMatching(/"sha256":"[0-9a-f]{64}"/)]);
  });
});
