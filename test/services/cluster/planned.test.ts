/**
 * Planned operations under load: leadership moves, and every node is stopped and started in turn. A program that uses
 * the client library must not notice: no call fails, and each write takes effect exactly once.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ClientLoad } from "../client-load.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 3 });
let directory: string;
let cluster: LocalCluster;
let client: StrongroomClient;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort() });
  await cluster.up();
  client = await StrongroomClient.connect({
    addresses: cluster.nodes.map(({ grpcAddress }) => grpcAddress),
    caCert: readFileSync(cluster.caCertificateFile),
    token: cluster.rootToken,
    // Longer than anything here takes on a busy machine.
    deadlineMs: 60_000,
  });
}, 180_000);

afterAll(async () => {
  client?.close();
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

describe("applications with the client library", () => {
  it("lose no call when leadership is transferred", async () => {
    const load = new ClientLoad(client.kv("secret"), "transfer");
    for (let i = 0; i < 4; i++) {
      await load.more();
      const leader = await cluster.leader();
      const next = (leader + 1) % 3;
      const body = JSON.stringify({ server_id: `node-${next}` });
      const asked = await cluster.request((leader + 2) % 3, {
        method: "PUT",
        path: "sys/storage/raft/transfer-leader",
        body,
      });
      expect(asked.status).toBe(204);
      await until(async () => (await cluster.leader()) === next);
    }
    await load.more();
    await load.stop();
    expect(load.wrong).toEqual([]);
  });

  it("lose no call while each node is stopped and restarted in turn, including the leader", async () => {
    const load = new ClientLoad(client.kv("secret"), "restart");
    const first = await cluster.leader();
    for (const index of [first, (first + 1) % 3, (first + 2) % 3]) {
      await load.more();
      await cluster.kill(index, "SIGTERM");
      await load.more();
      await cluster.restart(index);
      await cluster.openNode(index);
      // As the manual says: restart the next node when this one has caught up.
      const reached = await cluster.appliedIndex((index + 1) % 3);
      await until(async () => (await cluster.appliedIndex(index)) >= reached);
    }
    await load.more();
    await load.stop();
    expect(load.wrong).toEqual([]);
  });
});
