/** A cluster changes its seal while it serves: from key shares to a key service, to another one, and back. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 3 });
const directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
let cluster: LocalCluster;

const staticSeal = (name: string, more: object = {}) => ({
  static: { name, current_key: name.padEnd(32, "."), current_key_id: name, ...more },
});

const namesakes = [staticSeal("second", { disabled: "true" }), staticSeal("third", { name: "second" })];
const logs = () => cluster.nodes.map(({ id }) => readFileSync(join(directory, `${id}.log`), "utf8")).join("");

beforeAll(async () => {
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort() });
  await cluster.up();
}, 180_000);

afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

/** Restarts one node after the other with these seals. The cluster serves meanwhile. */
async function restartWith(seal: readonly object[], isUnsealed: boolean): Promise<void> {
  for (const { index, configFile } of cluster.nodes) {
    const config = JSON.parse(readFileSync(configFile, "utf8")) as Record<string, unknown>;
    writeFileSync(configFile, JSON.stringify({ ...config, seal }));
    await cluster.kill(index, "SIGTERM");
    const writing = write((index + 1) % 3);
    await cluster.restart(index);
    await writing;
    await (isUnsealed ? cluster.waitUntilServing(index) : cluster.openNode(index));
  }
}

/** Retries for as long as a new leader is elected. */
async function write(index: number): Promise<void> {
  const body = JSON.stringify({ data: { at: Date.now() } });
  const status = async () => (await cluster.request(index, { method: "POST", path: "secret/data/app", body })).status;
  await expect.poll(status, { timeout: 20_000 }).toBe(200);
}

/** Gives the custodians' shares, which are always the same, to different nodes. */
async function migrate(): Promise<Readonly<Record<string, unknown>>> {
  let answer: Readonly<Record<string, unknown>> = {};
  for (const [i, key] of cluster.unsealKeys.slice(1, 4).entries()) {
    const body = JSON.stringify({ key, migrate: true });
    answer = (await cluster.request(i, { method: "PUT", path: "sys/unseal", body })).json ?? {};
  }
  return answer;
}

const seal = async (index = 0) => (await cluster.request(index, { method: "GET", path: "sys/seal-status" })).json ?? {};

describe("the seal of a running cluster", () => {
  it("changes from key shares to a key service, once every node is configured for it", async () => {
    expect(await migrate()).toMatchObject({ type: "shamir", sealed: false });
    await restartWith([staticSeal("first")], false);
    expect(await seal()).toMatchObject({ type: "shamir", migration: true });
    expect(await migrate()).not.toHaveProperty("migration_problem");
    await expect.poll(() => seal(1)).toMatchObject({ type: "static", recovery_seal: true, migration: false });
    await cluster.kill(2);
    await cluster.restart(2);
    await cluster.waitUntilServing(2);
  }, 240_000);

  it("changes to another key service, which the old one then does not replace", async () => {
    await restartWith([staticSeal("first", { disabled: "true" }), staticSeal("second")], true);
    expect(await migrate()).not.toHaveProperty("migration_problem");
    await restartWith([staticSeal("second")], true);
    expect(await seal()).toMatchObject({ type: "static", migration: false });
  }, 240_000);

  it("keeps its key when another one gets its name, so that the change can be called off", async () => {
    await restartWith(namesakes, true);
    for (const index of [0, 1, 2]) {
      expect(await seal(index)).toMatchObject({ migration: true });
      expect((await seal(index))["static_keys"]).toEqual([{ name: "second", key_id: "second" }]);
    }
    await expect.poll(logs, { timeout: 60_000 }).toContain("configured for another key");
    await restartWith([staticSeal("second")], true);
    expect(await seal()).toMatchObject({ migration: false, static_keys: [{ key_id: "second" }] });
  }, 240_000);

  it("changes to another key of the same name when the custodians approve", async () => {
    await restartWith(namesakes, true);
    expect(await migrate()).toMatchObject({ sealed: false });
    for (const index of [0, 1, 2])
      await expect.poll(() => seal(index)).toMatchObject({ migration: false, static_keys: [{ key_id: "third" }] });
    expect(logs()).not.toContain("could not unseal");
  }, 240_000);

  it("returns to the key shares that custodians have had all the time", async () => {
    await restartWith([staticSeal("third", { name: "second", disabled: "true" })], true);
    expect(await migrate()).not.toHaveProperty("migration_problem");
    await expect.poll(() => seal(2)).toMatchObject({ type: "shamir", recovery_seal: false, migration: false });
    await restartWith([], false);
  }, 240_000);
});
