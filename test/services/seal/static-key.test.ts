/** A cluster whose static key is replaced. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 2 });
const directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
const WAIT = { timeout: 30_000 };
let cluster: LocalCluster;

const keyOf = (id: string): string => id.repeat(64);
const seal = (current: string, previous?: string) => [
  {
    static: {
      current_key: keyOf(current),
      current_key_id: current,
      ...(previous !== undefined && { previous_key: keyOf(previous), previous_key_id: previous }),
    },
  },
];

function configure(index: number, keys: ReturnType<typeof seal>): void {
  const { configFile } = present(cluster.nodes[index], "the node exists");
  writeFileSync(configFile, JSON.stringify({ ...JSON.parse(readFileSync(configFile, "utf8")), seal: keys }));
}

async function restartWith(index: number, keys: ReturnType<typeof seal>): Promise<void> {
  configure(index, keys);
  await cluster.kill(index);
  await cluster.restart(index);
}

const status = async (index: number) => (await cluster.request(index, { method: "GET", path: "sys/seal-status" })).json;

function command(...args: readonly string[]): string {
  const env = {
    ...CHILD_ENVIRONMENT,
    HOME: directory,
    VAULT_ADDR: cluster.nodes[0]?.apiAddress,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  return execFileSync(resolve(import.meta.dirname, "../../../bin/strongroom"), args, { env, encoding: "utf8" });
}

beforeAll(async () => {
  cluster = await createCluster({ directory, nodes: 2, basePort: await basePort(), config: { seal: seal("1") } });
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
}, 180_000);

afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

describe("a new static key", { timeout: 120_000 }, () => {
  it("is in use when a single node reports that it is unsealed, so the old one can go at once", async () => {
    await restartWith(0, seal("2", "1"));
    await expect.poll(() => status(0), { ...WAIT, interval: 5 }).toMatchObject({ sealed: false });
    await restartWith(0, seal("2"));
    await cluster.waitUntilServing(0);
    expect((await status(0))?.["static_keys"]).toEqual([{ name: "static", key_id: "2" }]);
  });

  it("is named by the snapshots that need it", () => {
    const file = join(directory, "backup.snap");
    command("operator", "raft", "snapshot", "save", file);
    expect(command("operator", "raft", "snapshot", "inspect", file)).toMatch(/^seal_key +2\nseal_type +static$/m);
  });

  it("waits for the members that lack it, which every node names", async () => {
    configure(1, seal("2"));
    await cluster.joinOthers();
    await cluster.waitUntilServing(1);
    await restartWith(0, seal("3", "2"));
    await cluster.waitUntilServing(0);
    const waiting = [{ key_id: "2", next_key_id: "3", members_without_next_key: ["node-1"] }];
    for (const index of [0, 1]) await expect.poll(() => status(index), WAIT).toMatchObject({ static_keys: waiting });
    expect(command("status")).toMatch(/^Seal Key In Use +2\nNew Seal Key +3 .*\nMembers Without It +node-1$/m);
  });

  it("is in use as soon as the last member has it", async () => {
    await restartWith(1, seal("3", "2"));
    for (const index of [0, 1])
      await expect.poll(() => status(index), WAIT).toMatchObject({ sealed: false, static_keys: [{ key_id: "3" }] });
  });
});
