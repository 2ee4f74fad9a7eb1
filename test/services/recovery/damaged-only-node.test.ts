/** A node without peers keeps its damaged table, which is the only copy. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { expect, it } from "vitest";
import { joiningNodes } from "../joining-nodes.ts";

let cluster: LocalCluster;
joiningNodes(1, (created) => {
  cluster = created;
});

const table = (): string => join(cluster.nodes[0]?.dataDir ?? "", "state-0-0");
const tableFiles = (): readonly string[] => readdirSync(table()).filter((name) => name.endsWith(".ldb"));
const put = (n: number) => {
  const body = JSON.stringify({ data: { value: "v".repeat(200_000) } });
  return cluster.request(0, { method: "PUT", path: `secret/data/${n}`, body });
};

/**
 * Returns the statuses of reads. Names are hashed, so a block can by chance hold a row without which the node cannot apply
 * its log. The node then stops, and another block is tried.
 */
async function readWithDamage(shares = [0.5, 0.3, 0.7, 0.9, 0.1]): Promise<Set<number>> {
  const log = cluster.nodes[0]?.logFile ?? "";
  rmSync(log);
  const [share = 0, ...others] = shares;
  const data = dirname(table());
  cpSync(data, `${data}.sound`, { recursive: true });
  const path = join(table(), tableFiles().toSorted().at(-1) ?? "");
  const bytes = readFileSync(path);
  const offset = Math.floor(bytes.length * share);
  writeFileSync(path, bytes.fill(0, offset, offset + 8));
  try {
    await cluster.restart(0);
    await cluster.waitUntilServing(0);
    const statuses = new Set<number>();
    for (let n = 0; n < 50; n++)
      statuses.add((await cluster.request(0, { method: "GET", path: `secret/data/${n}` })).status);
    expect((await put(50)).status).toBe(503);
    expect(readFileSync(log, "utf8")).not.toContain("this node is stopping");
    return statuses;
  } catch (error) {
    const output = readFileSync(log, "utf8");
    if (others.length === 0 || !/(?:stopping|cannot start).*has a wrong checksum/.test(output)) throw error;
    expect(output).not.toMatch(/this node is stopping.*server started/s);
    await cluster.kill(0);
    rmSync(data, { recursive: true });
    renameSync(`${data}.sound`, data);
    return readWithDamage(others);
  }
}

it("serves the reads that it can confirm, and refuses the others and all writes", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  await cluster.mountKv();
  for (let n = 0; n < 50; n++) expect((await put(n)).status).toBe(200);
  await expect.poll(tableFiles).toHaveLength(2);
  await cluster.kill(0, "SIGTERM");
  expect(await readWithDamage()).toEqual(new Set([200, 503]));
});

it("keeps its files if LevelDB cannot find its manifest", async () => {
  await cluster.kill(0);
  const files = tableFiles();
  rmSync(join(table(), "CURRENT"));
  await expect(cluster.restart(0)).rejects.toThrow(/cannot open the table/);
  expect(tableFiles()).toEqual(files);
});
