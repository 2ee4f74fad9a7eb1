/** Nodes with `retry_join`, as a StatefulSet of Kubernetes starts them: all at once, and only one is initialised. */
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { describe, expect, it } from "vitest";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { environmentAt } from "../three-nodes.ts";

let cluster: LocalCluster;
joiningNodes(4, (created) => {
  cluster = created;
});

const WRONG_KEY = { seal: [{ static: { current_key: "62".repeat(32), current_key_id: "one" } }] };
const SOON = { timeout: 60_000, interval: 500 };

/** Runs a command without a token, and returns its exit code and all its output. */
async function anonymously(index: number, ...words: string[]): Promise<string> {
  const { code, out, err } = await run(words, { environment: { ...environmentAt(cluster, index), VAULT_TOKEN: "" } });
  return `${code} ${out}${err}`;
}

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

  it("refuse init while a peer is initialised and say why they wait, and report a second cluster that is forced", async () => {
    await destroy(cluster, [3]);
    configure(cluster, 3, {}, WRONG_KEY);
    await cluster.startNode(3);
    expect(await anonymously(3, "operator", "init")).toMatch(/^2 .*would create a second one.*-force/s);
    for (const command of [["status"], ["operator", "diagnose"]]) {
      const output = await anonymously(3, ...command);
      expect(output).toMatch(/belongs to a cluster; the members do not admit it/);
      expect(output).not.toContain("operator init");
    }
    expect(await anonymously(3, "operator", "init", "-force")).toMatch(/^0 Recovery Key 1/);
    await expect
      .poll(() => anonymously(3, "operator", "diagnose"), SOON)
      .toMatch(/^[12] .*belongs to another cluster/s);
  }, 180_000);

  it("let the first of the list wait for a peer that it cannot verify, until init is forced", async () => {
    await destroy(cluster, [3]);
    configure(cluster, 3, {
      retry_join: [3, 0].map((index) => ({ leader_api_addr: cluster.nodes[index]?.apiAddress })),
    });
    const started = cluster.startNode(3);
    await expect.poll(() => anonymously(3, "operator", "init"), SOON).toMatch(/^[12] .*init -force.*certificate/s);
    expect(await anonymously(3, "operator", "init", "-force")).toMatch(/^0 Recovery Key 1/);
    await started;
  }, 180_000);
});
