import { KEY_KIND } from "@strongroom/storage";
import type { MemoryCluster, Message } from "@strongroom/system/testing";
import { streamScene } from "@strongroom/system/testing";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { LeaderStore } from "../background/leader-store.ts";
import { feedSweeper } from "./feed-sweeper.ts";
import { RETENTION_MS } from "./recordings.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await streamScene();
});
afterEach(() => world.node.core.close());

const feedRows = async () => (await world.node.store.rows()).filter(({ key }) => key[0] === KEY_KIND.feed);
const pathsOf = (messages: readonly Message[]) => messages.map(({ path }) => path);
const sweep = (rowsKept?: number) =>
  feedSweeper(world.node.barrier, rowsKept).run(new LeaderStore(world.node.store, new AbortController().signal));

/** Starts the recording, and returns the revision of its start. */
async function watchBriefly(mount = "secret"): Promise<string> {
  const client = await world.stream(`sys/watch/${mount}`);
  const { revision } = await client.next();
  await client.close();
  return String(revision);
}

describe("the change feed", () => {
  it("delivers each change once and in order, however writes, reads and reconnects interleave", async () => {
    const step = fc.record({ writes: fc.nat(6), reads: fc.nat(8), reconnects: fc.boolean() });
    let next = 0;
    const property = fc.asyncProperty(fc.array(step, { maxLength: 10 }), async (steps) => {
      const [written, seen]: [string[], Message[]] = [[], []];
      let client = await world.stream("sys/watch/secret/app");
      const first = await client.next();
      for (const { writes, reads, reconnects } of [...steps, { writes: 1, reads: 100, reconnects: false }]) {
        const names = Array.from({ length: writes }, () => `app/${next++}`);
        await Promise.all([...names, "other"].map((name) => world.put(name)));
        written.push(...names);
        seen.push(...(await client.take(Math.min(reads, written.length - seen.length))));
        if (!reconnects) continue;
        await client.close();
        client = await world.stream(`sys/watch/secret/app?after=${String((seen.at(-1) ?? first)["revision"])}`);
      }
      await client.close();
      expect(pathsOf(seen)).toEqual(written);
      const revisions = seen.map(({ revision }) => String(revision));
      expect(revisions).toEqual([...new Set(revisions)].sort());
    });
    await fc.assert(property, { seed: 17, numRuns: 25 });
    await world.tick(0);
    expect(world.node.store.openSnapshots).toBe(0);
  });

  it("serves a subscriber that falls far behind from the table, and resumes within one command", async () => {
    await Promise.all(Array.from({ length: 300 }, (_, i) => world.put(`0/${i}`)));
    const [slow, quick] = [await world.stream("sys/watch/secret"), await world.stream("sys/watch/secret")];
    await slow.next();
    const reading = quick.take(4800);
    for (let i = 0; i < 8; i++)
      await world.write(`secret/move/${i}`, { destination: `secret/${i + 1}`, recursive: true });
    const all = await reading;
    expect(new Set(all.map(({ kind, path }) => `${String(kind)} ${String(path)}`)).size).toBe(4800);
    expect(await slow.take(4800)).toEqual(all);
    const resumed = await world.stream(`sys/watch/secret?after=${String(all[100]?.["revision"])}`);
    expect(await resumed.take(2)).toEqual(all.slice(101, 103));
  }, 60_000);

  it("lets other work run while it notifies a thousand subscribers", async () => {
    const clients = await Promise.all(Array.from({ length: 1000 }, () => world.stream("sys/watch/secret")));
    let notified = 0;
    const reading = Promise.all(clients.map((client) => client.take(1).then(() => notified++)));
    await world.tick(0);
    await world.put("a");
    await world.tick(0);
    expect(notified).toBeLessThan(1000);
    expect(await reading).toHaveLength(1000);
  }, 60_000);

  it("delivers a change that this node's state shows later than its invalidation", async () => {
    const client = await world.stream("sys/watch/secret");
    await client.next();
    const reading = client.take(1);
    world.node.store.lagBehind();
    await world.put("late");
    await world.tick(1);
    world.node.store.catchUp();
    await world.tick(1);
    expect(pathsOf(await reading)).toEqual(["late"]);
  });

  it("records a write that began before the first watch and commits after it", async () => {
    const { store } = world.node;
    const commit = store.commit.bind(store);
    let start = "";
    store.commit = async (...proposal) => {
      store.commit = commit;
      start = await watchBriefly();
      return commit(...proposal);
    };
    await world.put("raced");
    expect(pathsOf(await (await world.stream(`sys/watch/secret?after=${start}`)).take(1))).toEqual(["raced"]);
  });

  it("stores nothing for a mount without watchers, and no name in clear text", async () => {
    await world.write("sys/mounts/other", { type: "kv" });
    await watchBriefly("other");
    await world.put("a");
    expect(await feedRows()).toEqual([]);
    await world.write("other/payroll", { a: 1 });
    expect((await feedRows()).map(({ row }) => Buffer.from(row.value).includes("payroll"))).toEqual([false]);
  });

  it("sends a resync in place of changes that were deleted, and continues", async () => {
    const start = await watchBriefly();
    for (const name of ["a", "b", "c"]) await world.put(name);
    const slow = await world.stream(`sys/watch/secret?after=${start}`);
    expect(await slow.next()).toEqual({ type: "bookmark", revision: start });
    const [, b] = await (await world.stream(`sys/watch/secret?after=${start}`)).take(2);
    await sweep(1);
    expect(await feedRows()).toHaveLength(1);
    expect(await slow.next()).toMatchObject({ type: "resync" });
    expect(await (await world.stream(`sys/watch/secret?after=${start}`)).next()).toMatchObject({ type: "resync" });
    expect(pathsOf(await (await world.stream(`sys/watch/secret?after=${String(b?.["revision"])}`)).take(1))).toEqual([
      "c",
    ]);
    await world.put("d");
    expect(pathsOf(await slow.take(1))).toEqual(["d"]);
  });

  it("deletes changes by their age", async () => {
    await watchBriefly();
    await world.put("old");
    world.time.jumpWall(RETENTION_MS);
    await world.put("new");
    await sweep();
    expect(await feedRows()).toHaveLength(1);
  });

  it("stops recording after the last watcher, whose revision then gets a resync", async () => {
    const start = await watchBriefly();
    world.time.jumpWall(2 * RETENTION_MS);
    await sweep();
    await world.put("missed");
    expect(await feedRows()).toEqual([]);
    expect(await (await world.stream(`sys/watch/secret?after=${start}`)).next()).toMatchObject({ type: "resync" });
  });

  it("keeps recording for an idle watcher, and sends a resync if the recording ends under it", async () => {
    const reading = (await world.stream("sys/watch/secret")).take(2);
    for (let hour = 0; hour < 3; hour++) {
      world.time.jumpWall(RETENTION_MS);
      await world.tick(10);
      await sweep();
    }
    await world.put("a");
    await world.tick(1);
    world.time.jumpWall(3 * RETENTION_MS);
    await sweep();
    await world.tick(10);
    expect(await reading).toMatchObject([{ path: "a" }, { type: "resync" }]);
  });

  it("sends a resync for a revision of another mount or of the future, and refuses other text", async () => {
    await world.write("sys/mounts/other", { type: "kv" });
    for (const after of [`f${(await watchBriefly()).slice(1)}`, await watchBriefly("other")]) {
      expect(await (await world.stream(`sys/watch/secret?after=${after}`)).next()).toMatchObject({ type: "resync" });
    }
    await expect(world.stream("sys/watch/secret?after=12")).rejects.toMatchObject({ code: "invalid_request" });
  });
});
