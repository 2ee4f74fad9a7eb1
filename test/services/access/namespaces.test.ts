/** Namespaces and their quotas over real processes, with the command line and gRPC. */
import type { LocalCluster } from "@strongroom/cli";
import { StrongroomClient } from "@strongroom/client";
import { describe, expect, it, onTestFinished } from "vitest";
import { commandAt, threeNodes } from "../three-nodes.ts";

const PATIENCE = { timeout: 50_000, interval: 200 };
const NODES = [0, 1, 2];
const QUOTA = "sys/quotas/lease-count/shop";

let cluster: LocalCluster;

const get = (index: number, path: string) => cluster.request(index, { method: "GET", path });
const statuses = (path: string) => Promise.all(NODES.map(async (index) => (await get(index, path)).status));
const command = (line: string) => commandAt(cluster, 0, line);

threeNodes((up) => {
  cluster = up;
});

describe("a namespace of a cluster", () => {
  it("is served by every node as soon as it exists", async () => {
    // The cluster's version rises shortly after the last node has joined.
    await expect.poll(() => command("namespace create -custom-metadata=a=1 shop"), PATIENCE).toContain("shop/");
    expect(await statuses("shop/sys/mounts")).toEqual([200, 200, 200]);
    await command("namespace patch -remove-custom-metadata=a -custom-metadata=b=2 shop");
    expect(await command("namespace lookup shop")).toContain("map[b:2]");
    expect(JSON.parse(await command("namespace list -format=json"))).toEqual(["shop/"]);
    await expect(command("kv get -namespace=shoq secret/db")).rejects.toThrow("namespace not found");
  });

  it("is named over gRPC by metadata or by the mount's path", async () => {
    await command("secrets enable -namespace=shop -path=secret kv-v2");
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    const connect = async (namespace: string): Promise<StrongroomClient> => {
      const options = { addresses, caCertFile: cluster.caCertificateFile, token: cluster.rootToken };
      const client = await StrongroomClient.connect({ ...options, namespace, deadlineMs: 60_000 });
      onTestFinished(() => client.close());
      return client;
    };
    await (await connect("shop")).kv("secret").put("db", { n: 1 });
    expect(await (await connect("")).kv("shop/secret").get("db")).toMatchObject({ data: { n: 1 } });
    await expect((await connect("shoq")).kv("secret").get("db")).rejects.toMatchObject({ code: "namespace_not_found" });
  });

  it("is locked on every node with the response", async () => {
    const key = await command("namespace lock -field=unlock_key shop");
    expect(await statuses("shop/secret/data/db")).toEqual([503, 503, 503]);
    await command(`namespace unlock -unlock-key=${key} shop`);
    expect(await statuses("shop/secret/data/db")).toEqual([200, 200, 200]);
  });

  it("gets exactly the leases of its quota from all nodes together", async () => {
    await command(`write ${QUOTA} path=shop max_leases=20`);
    const request = { method: "POST", path: "shop/auth/token/create" } as const;
    const responses = await Promise.all(Array.from({ length: 30 }, (_, i) => cluster.request(i % 3, request)));
    const count = (wanted: number): number => responses.filter(({ status }) => status === wanted).length;
    expect([count(200), count(429)]).toEqual([20, 10]);
  });

  it("is deleted with its leases", async () => {
    await command("namespace delete shop");
    await expect.poll(async () => (await get(1, "sys/namespaces/shop")).status, PATIENCE).toBe(404);
    expect((await get(1, QUOTA)).json?.data).toMatchObject({ counter: 0 });
  });
});
