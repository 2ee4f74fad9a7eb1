/** Nodes with `retry_join`, as a StatefulSet of Kubernetes starts them: all at once, and only one is initialised. */
import type { LocalCluster } from "@strongroom/cli";
import { describe, expect, it } from "vitest";
import { joiningNodes } from "../joining-nodes.ts";

let cluster: LocalCluster;
joiningNodes(4, (created) => {
  cluster = created;
});

describe("nodes with retry_join", () => {
  it("join and unseal themselves once one of them is initialised", async () => {
    await Promise.all([0, 1, 2].map((index) => cluster.startNode(index)));
    await cluster.initialize();
    for (const index of [0, 1, 2]) await cluster.waitUntilServing(index);
    await cluster.waitForVoters(3);
  }, 180_000);

  it("join at their start when the cluster exists, also if some members are down", async () => {
    await cluster.kill(0);
    await cluster.startNode(3);
    await cluster.waitUntilServing(3);
    expect((await cluster.members()).map(({ id }) => id)).toHaveLength(4);
    await cluster.restart(0);
    await cluster.waitUntilServing(0);
    await cluster.waitForVoters(4);
  }, 180_000);

  it("need the key of the cluster's seal", async () => {
    const answer = { period: 0, name: "stranger", public_key: "AA==", mac: "AA==" };
    const path = "sys/storage/raft/bootstrap/answer";
    const { status, json } = await cluster.request(1, { method: "POST", path, body: JSON.stringify(answer) });
    expect([status, json?.errors?.[0]]).toEqual([400, expect.stringContaining("did not prove")]);
  });
});
