/**
 * What nodes report about themselves when their cluster is incomplete: without a quorum, after a move to another
 * address, and after a removal. The tests share one cluster and run in order.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { describe, expect, it } from "vitest";
import { threeNodes } from "../three-nodes.ts";

/** Half of the default request limit: a node without a leader answers within seconds. */
const SOON_MS = 45_000;
const PATIENCE = { timeout: 60_000, interval: 200 };

let cluster: LocalCluster;
threeNodes((started) => {
  cluster = started;
});

const others = (index: number) => [0, 1, 2].filter((other) => other !== index);
const read = (index: number, path: string) => cluster.request(index, { method: "GET", path });
const health = async (index: number) => (await read(index, "sys/health")).status;

describe("a node", () => {
  it("that has lost its quorum is unhealthy and soon fails requests with the reason", async () => {
    const leader = await cluster.leader();
    const [survivor = 0, third = 0] = others(leader);
    expect(await health(survivor)).toBe(200);
    await Promise.all([cluster.kill(leader), cluster.kill(third)]);
    const sinceMs = performance.now();
    const body = JSON.stringify({ data: { written: true } });
    const [got, written] = await Promise.all([
      read(survivor, "secret/data/none"),
      cluster.request(survivor, { method: "PUT", path: "secret/data/some", body }),
    ]);
    expect(performance.now() - sinceMs).toBeLessThan(SOON_MS);
    expect(got).toMatchObject({ status: 503, json: { errors: [expect.stringContaining("cannot reach")] } });
    expect(JSON.stringify(written.json)).toMatch(/unavailable|outcome_unknown/);
    expect(await health(survivor)).toBe(503);
    expect((await read(survivor, "sys/leader")).json).toMatchObject({ is_self: false, leader_address: "" });
    for (const index of [leader, third]) {
      await cluster.restart(index);
      await cluster.openNode(index);
    }
    await expect.poll(() => health(survivor), PATIENCE).toBe(200);
    expect([200, 404]).toContain((await read(survivor, "secret/data/some")).status);
  }, 240_000);

  it("that returns at another address is found there, and its row has the new address", async () => {
    const moved = others(await cluster.leader())[0] ?? 0;
    const node = cluster.nodes[moved];
    const [host = "", port = "0"] = (node?.clusterAddress ?? "").split(":");
    const address = `${host}:${Number(port) + 5}`;
    await cluster.kill(moved);
    const file = join(dirname(node?.dataDir ?? ""), `node-${moved}.json`);
    const config = JSON.parse(readFileSync(file, "utf8")) as { listener: { tcp: Record<string, unknown> }[] };
    for (const { tcp } of config.listener) tcp["cluster_address"] = address;
    writeFileSync(file, JSON.stringify({ ...config, cluster_addr: address }));
    await cluster.restart(moved);
    await cluster.openNode(moved);
    const member = async () => (await cluster.members()).find(({ id }) => id === node?.id);
    await expect.poll(member, PATIENCE).toMatchObject({ address });
    const state = async () => (await read(moved, "sys/storage/raft/autopilot/state")).json?.data;
    await expect.poll(state, PATIENCE).toMatchObject({ healthy: true, failure_tolerance: 1 });
  }, 240_000);

  it("that was removed reports it, and serves nothing", async () => {
    const leader = await cluster.leader();
    const [removed = 0] = others(leader);
    const body = JSON.stringify({ server_id: `node-${removed}` });
    const path = "sys/storage/raft/remove-peer";
    expect((await cluster.request(leader, { method: "POST", path, body })).status).toBe(204);
    await expect.poll(() => health(removed), PATIENCE).toBe(530);
    expect(await read(removed, "secret/data/some")).toMatchObject({
      status: 503,
      json: { errors: [expect.stringContaining("removed from the cluster")] },
    });
    expect((await read(removed, "sys/leader")).json).toMatchObject({ is_self: false, leader_address: "" });
  }, 120_000);
});
