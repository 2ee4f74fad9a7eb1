/** The condition of a cluster without a plan and without a schedule. */
import type { ConditionReport } from "@strongroom/runtime";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";

const DAY_MS = 86_400_000;
let world: MemoryCluster;

async function isReported(): Promise<boolean> {
  const { conditions } = await world.read<ConditionReport>("sys/conditions");
  const found = conditions.find(({ kind }) => kind === "backup_unscheduled");
  expect(found?.state).not.toBe("unknown");
  return found !== undefined;
}

async function snapshot(): Promise<AsyncIterable<Uint8Array>> {
  const result = await world.call("read", "sys/storage/raft/snapshot");
  if (result.kind !== "stream") throw new Error("a snapshot is a stream");
  return result.body;
}

beforeEach(async () => {
  world = await openCluster({ isTemporary: false });
  await world.fill({
    "sys/mounts/secret": { type: "kv-v2" },
    "sys/namespaces/a": {},
    "a/sys/mounts/kv": { type: "kv" },
  });
});

describe("a cluster without a schedule", () => {
  it.each(["secret/data/db", "a/kv/db"])("has a condition once it has a secret: %s", async (path) => {
    expect(await isReported()).toBe(false);
    await world.write(path, { data: { password: "first" } });
    expect(await isReported()).toBe(true);
  });

  it("has it with a sealed namespace, which may hold secrets", async () => {
    await world.write("sys/namespaces/b", { seal: 'seal "shamir" { shares = 1, threshold = 1 }' });
    expect(await isReported()).toBe(true);
  });

  it("has none for eight days after a client has saved a whole snapshot", async () => {
    await world.put("db");
    for await (const _ of await snapshot()) break;
    expect(await isReported()).toBe(true);
    await Array.fromAsync(await snapshot());
    world.time.skip(8 * DAY_MS - 1000);
    await world.put("db");
    expect(await isReported()).toBe(false);
    world.time.skip(2000);
    await world.put("db");
    expect(await isReported()).toBe(true);
  });
});
