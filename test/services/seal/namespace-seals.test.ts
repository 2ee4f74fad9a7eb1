/** A namespace with a seal of its own, on three processes with two workers each. */
import type { LocalCluster } from "@strongroom/cli";
import { describe, expect, it } from "vitest";
import { commandAt, threeNodes } from "../three-nodes.ts";

const PATIENCE = { timeout: 60_000, interval: 200 };
const NODES = [0, 1, 2];

let cluster: LocalCluster;
let shares: readonly string[];

const command = (line: string, index = 0) => commandAt(cluster, index, line);

/** The different statuses of concurrent reads, which spread over the workers of all nodes. */
async function statuses(): Promise<readonly number[]> {
  const request = { method: "GET", path: "bank/secret/data/db" } as const;
  const responses = await Promise.all(Array.from({ length: 18 }, (_, i) => cluster.request(i % 3, request)));
  return [...new Set(responses.map(({ status }) => status))];
}

async function unseal(): Promise<void> {
  expect(await command(`namespace unseal bank ${shares[0]}`, 1)).toMatch(/Unseal Progress +1\/2/);
  expect(await command(`namespace unseal bank ${shares[2]}`, 2)).toMatch(/Sealed +false/);
}

async function restart(indexes: readonly number[]): Promise<void> {
  await Promise.all(indexes.map((index) => cluster.kill(index)));
  await Promise.all(indexes.map((index) => cluster.restart(index)));
  for (const index of indexes) await cluster.openNode(index);
}

threeNodes(
  (up) => {
    cluster = up;
  },
  { workers: 2 },
);

describe("a namespace with a seal of its own", { timeout: 240_000 }, () => {
  it("is unsealed on all nodes by shares that different nodes receive", async () => {
    // The cluster's version rises shortly after the last node has joined.
    await expect.poll(() => command("namespace create plain"), PATIENCE).toContain("plain/");
    const created = await command("namespace create -key-shares=3 -key-threshold=2 bank");
    shares = created.match(/(?<=Unseal Key \d: )\w+/g) ?? [];
    expect(await statuses()).toEqual([503]);
    await unseal();
    await command("secrets enable -namespace=bank -path=secret kv-v2");
    await command("kv put bank/secret/db password=first");
    expect(await statuses()).toEqual([200]);
  });

  it("is sealed on all nodes with the response, and follows a rotation of the keyring", async () => {
    await command("namespace seal bank", 1);
    expect(await statuses()).toEqual([503]);
    await command("operator rotate");
    await unseal();
    await command("kv put bank/secret/db password=second");
    expect(await command("kv get -version=1 -field=password bank/secret/db", 1)).toBe("first");
  });

  it("stays unsealed while any node keeps running", async () => {
    for (const indexes of [[1, 2], [0]]) {
      await restart(indexes);
      await expect.poll(statuses, PATIENCE).toEqual([200]);
    }
  });

  it("is sealed after an outage of all nodes", async () => {
    await restart(NODES);
    expect(await command("namespace seal-status -field=sealed bank")).toBe("true");
    expect(await statuses()).toEqual([503]);
    await unseal();
    expect(await command("kv get -field=password bank/secret/db")).toBe("second");
  });

  it("is deleted without its shares", async () => {
    await command("namespace create bank/branch");
    await command("namespace seal bank");
    await command("namespace delete-sealed -force bank");
    await expect
      .poll(async () => JSON.parse(await command("namespace scan -format=json")), PATIENCE)
      .toEqual(["plain/"]);
  });
});
