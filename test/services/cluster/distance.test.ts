/** Five server processes on different continents: everything between them passes a proxy that delays it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { SeededRandom } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { announceProxies, ProxyNetwork } from "../../support/proxy-network.ts";
import { configure, createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const NODES = 5;
/** The delay between two nodes, in each direction. */
const DISTANCE_MS = 150;
const FAR = { heartbeat_interval: "250ms", election_timeout: "1500ms" };

const ports = portBlock({ nodes: NODES });
let directory = "";
let network: ProxyNetwork;
let cluster: LocalCluster;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  const layout = { nodes: NODES, basePort: await ports() };
  cluster = await createCluster({ ...layout, directory, workers: 1 });
  network = await ProxyNetwork.open(layout, () => undefined, new SeededRandom(1));
  network.delayAll(DISTANCE_MS);
  announceProxies(cluster, network);
  for (const { index } of cluster.nodes) configure(cluster, index, FAR);
}, 60_000);

afterAll(async () => {
  await cluster?.close();
  await network?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

const onAll = <T>(act: (index: number) => Promise<T>) => Promise.all(cluster.nodes.map(({ index }) => act(index)));
const everywhere = (value: unknown) => Array.from({ length: NODES }, () => value);
const get = (index: number, path: string) => cluster.request(index, { method: "GET", path });

describe(`a cluster with the profile "far" whose nodes are ${DISTANCE_MS} ms apart`, { timeout: 480_000 }, () => {
  it("lets nodes join and makes them voters", async () => {
    await cluster.startNode(0);
    await cluster.initialize();
    await cluster.openNode(0);
    await cluster.mountKv();
    for (let index = 1; index < NODES; index++)
      await cluster.startNode(index, { joinToken: await cluster.joinToken() });
    await cluster.waitForVoters(NODES);
    expect(network.takeMeanDelayMs()).toBeGreaterThan(DISTANCE_MS - 2);
  });

  it("unseals all nodes at the first attempt, with shares that arrive at different followers", async () => {
    const [first = "", second = "", third = ""] = cluster.unsealKeys;
    expect(await cluster.unseal(first, 1)).toEqual({ sealed: true, progress: 1 });
    expect(await cluster.unseal(second, 2)).toEqual({ sealed: true, progress: 2 });
    expect(await cluster.unseal(third, 3)).toMatchObject({ sealed: false });
    expect(await onAll(async (index) => (await get(index, "sys/seal-status")).json?.["sealed"])).toEqual(
      everywhere(false),
    );
  });

  it("serves reads and writes on every node", async () => {
    for (const { index: writer } of cluster.nodes) {
      const data = { writer: `node ${writer}` };
      const body = JSON.stringify({ data });
      expect((await cluster.request(writer, { method: "POST", path: "secret/data/app", body })).status).toBe(200);
      const read = await onAll(async (index) => (await get(index, "secret/data/app")).json?.data?.["data"]);
      expect(read).toEqual(everywhere(data));
    }
    expect(await onAll(async (index) => (await get(index, "sys/health")).status)).toEqual(everywhere(200));
  });

  it("serves them on the other nodes after the leader's death", async () => {
    const dead = await cluster.leader();
    await cluster.kill(dead);
    const others = cluster.nodes.map(({ index }) => index).filter((index) => index !== dead);
    await Promise.all(
      others.map(async (index) => {
        await cluster.waitUntilServing(index);
        const [path, data] = [`secret/data/after/${index}`, { leader: "new" }];
        expect((await cluster.request(index, { method: "POST", path, body: JSON.stringify({ data }) })).status).toBe(
          200,
        );
        expect((await get(index, path)).json?.data?.["data"]).toEqual(data);
      }),
    );
  });
});
