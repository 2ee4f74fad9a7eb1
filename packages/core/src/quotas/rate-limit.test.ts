import { encodeRow, KEY_KIND, prefixRange } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { identityScene, wireCode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { Drill } from "../backup/drill.ts";
import { firstRows } from "../common/first-rows.ts";
import { RateLimiter } from "./rate-limiter.ts";

interface Burst {
  readonly path?: string;
  readonly count: number;
  readonly address?: string;
  readonly node?: 0 | 1;
}

/** The number of requests that were not refused. */
async function served(world: MemoryCluster, { path = "secret/app", count, address, node = 0 }: Burst): Promise<number> {
  const options = address === undefined ? {} : { remoteAddress: address };
  const codes = Array.from({ length: count }, () => wireCode(world.nodeAt(node).call("read", path, options)));
  return (await Promise.all(codes)).filter((code) => !code.includes("rate limit quota exceeded")).length;
}

const limit = (world: MemoryCluster, name: string, body: Readonly<Record<string, unknown>>): Promise<unknown> =>
  world.write(`sys/quotas/rate-limit/${name}`, body);

describe("a rate limit", () => {
  it("allows each client address its requests in each interval", async () => {
    const world = await identityScene();
    await limit(world, "secret", { path: "secret/", rate: 3, interval: "10s" });
    expect(await served(world, { count: 8 })).toBe(3);
    expect(await served(world, { count: 8, address: "10.0.0.2" })).toBe(3);
    expect(await served(world, { count: 8, path: "sys/mounts" })).toBe(8);
    world.time.advance(10_000);
    expect(await served(world, { count: 8 })).toBe(3);
  });

  it("is the most specific one: a role's, a path's, a mount's, then the one for all", async () => {
    const world = await identityScene();
    await limit(world, "mount", { path: "secret", rate: 4 });
    await limit(world, "prefix", { path: "secret/a*", rate: 3 });
    await limit(world, "path", { path: "secret/app", rate: 2 });
    expect(await served(world, { count: 9, path: "secret/app" })).toBe(2);
    expect(await served(world, { count: 9, path: "secret/all" })).toBe(3);
    expect(await served(world, { count: 9, path: "secret/b" })).toBe(4);
    await limit(world, "all", { rate: 20 });
    expect(await served(world, { count: 30, path: "sys/mounts" })).toBe(20);
  });

  it("for a role counts only its logins", async () => {
    const world = await identityScene();
    for (const name of ["one", "two"]) {
      const bound = { role_id: name, bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.0/8" };
      await world.write(`auth/approle/role/${name}`, bound);
    }
    await limit(world, "one", { path: "auth/approle", role: "one", rate: 2 });
    const logins = async (role: string): Promise<number> => {
      const login = (): Promise<string> =>
        wireCode(world.node.call("update", "auth/approle/login", { token: null, body: { role_id: role } }));
      return (await Promise.all([login(), login(), login(), login()])).filter((code) => code === "ok").length;
    };
    expect(await logins("one")).toBe(2);
    expect(await logins("two")).toBe(4);
  });

  it("blocks a client for longer if it has a block interval", async () => {
    const world = await identityScene();
    await limit(world, "secret", { path: "secret/", rate: 1, block_interval: "60s" });
    expect(await served(world, { count: 3 })).toBe(1);
    world.time.advance(30_000);
    expect(await served(world, { count: 3 })).toBe(0);
    world.time.advance(31_000);
    expect(await served(world, { count: 3 })).toBe(1);
  });

  it("is near the configured rate for a client of all workers together", async () => {
    const world = await identityScene();
    await limit(world, "secret", { path: "secret/", rate: 20 });
    const perSecond: number[] = [];
    for (let second = 0; second < 12; second++) {
      const [first, other] = [await served(world, { count: 60 }), await served(world, { count: 20, node: 1 })];
      perSecond.push(first + other);
      world.time.advance(1_000);
      // The exchange runs on real promises.
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    const settled = perSecond.slice(4);
    const mean = settled.reduce((sum, each) => sum + each, 0) / settled.length;
    expect(perSecond[0]).toBe(40);
    expect(mean).toBeGreaterThan(17);
    expect(mean).toBeLessThan(23);
  });

  it("gives a worker the part of the rate that it has of a client's requests", () => {
    const limiter = new RateLimiter();
    const quota = { name: "all", rate: 20, intervalSeconds: 1, blockSeconds: 0 } as Parameters<
      RateLimiter["decide"]
    >[0];
    const allowedAt = (nowMs: number): number =>
      Array.from({ length: 40 }, () => limiter.decide(quota, "10.0.0.2", nowMs)).filter(({ allowed }) => allowed)
        .length;
    expect(allowedAt(0)).toBe(20);
    const own = [...limiter.measure(1_000)];
    limiter.share(new Map(own.map(([key, usage]) => [key, { ...usage, perSecond: 3 * usage.perSecond }])));
    expect(allowedAt(1_000)).toBe(5);
  });

  it("with a long interval counts the requests that other workers have allowed", async () => {
    const world = await identityScene();
    await limit(world, "secret", { path: "secret/", rate: 10, interval: "1h" });
    await served(world, { count: 6 });
    await served(world, { count: 1, node: 1 });
    for (let second = 0; second < 30; second++) {
      world.time.advance(1_000);
      await new Promise(setImmediate);
    }
    expect(await served(world, { count: 9, node: 1 })).toBe(3);
  });

  it("leaves rows that the drill of a backup decrypts", async () => {
    const world = await identityScene();
    await limit(world, "secret", { path: "secret/", rate: 10, interval: "1h" });
    await served(world, { count: 6 });
    world.time.advance(1_000);
    await new Promise(setImmediate);
    const demand = prefixRange(Uint8Array.of(KEY_KIND.index, 0x94));
    const rows = await firstRows(world.store.localSnapshot(), demand, 10);
    const drill = new Drill(world.node.barrier);
    await drill.add(rows.map(({ key, row }) => ({ key, value: encodeRow(row) })));
    expect((await drill.report()).rows).toMatchObject({ decrypted: 1, failed: 0 });
  });

  it("of a namespace covers its descendants only if it is inheritable", async () => {
    const world = await identityScene();
    for (const path of ["sys/namespaces/a", "a/sys/namespaces/b"]) await world.write(path);
    await limit(world, "a", { path: "a", rate: 2 });
    expect(await served(world, { count: 5, path: "a/sys/mounts" })).toBe(2);
    expect(await wireCode(world.read("sys/mounts", { namespace: "a" }))).toMatch(/^overloaded/);
    expect(await served(world, { count: 5, path: "a/b/sys/mounts" })).toBe(5);
    await limit(world, "a", { inheritable: true });
    expect(await served(world, { count: 5, path: "a/b/sys/mounts" })).toBe(0);
    expect(await served(world, { count: 5, path: "a/b/sys/mounts", node: 1 })).toBe(2);
    expect(await served(world, { count: 5 })).toBe(5);
  });

  it("can be configured only for mounts that exist, and once for each path", async () => {
    const world = await identityScene();
    const write = (name: string, body: Readonly<Record<string, unknown>>): Promise<string> =>
      world.other.code("update", `sys/quotas/rate-limit/${name}`, { token: world.node.rootToken, body });
    expect(await write("a", { path: "none/", rate: 1 })).toContain('invalid mount path "none/"');
    expect(await write("a", { path: "secret/" })).toContain("'rate' is invalid");
    expect(await write("a", { path: "secret/", rate: -1 })).toContain("'rate' is invalid");
    expect(await write("a", { path: "secret/", rate: 5, role: "x" })).toContain("does not support");
    expect(await write("a", { path: "secret/", rate: 5 })).toBe("ok");
    expect(await write("b", { path: "secret", rate: 5 })).toContain("similar properties");
  });
});
