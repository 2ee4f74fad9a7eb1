import { LeaseParts } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { Mounts } from "../mounts/mounts.ts";
import { addLeaseTask } from "./lease-tasks.ts";

const HOUR_MS = 3_600_000;
const hash = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

let world: LeaseParts;

beforeEach(async () => {
  world = await LeaseParts.open("database", "other", "quiet");
  await world.markEmpty();
});

const find = (leaseId: string) => world.transact((tx) => world.leases.manager.find(tx, leaseId, "read"));
const stateOf = async (leaseId: string): Promise<string> => (await find(leaseId))?.entry.state ?? "gone";
const revoke = (leaseId: string, force = false): Promise<void> =>
  world.transact((tx) => {
    const found = world.leases.manager.find(tx, leaseId, "write");
    if (found !== undefined) world.leases.manager.queue(tx, found, { force });
  });

describe("a lease", () => {
  it("is found by its path's id, and ends at its time by the log's time, not earlier", async () => {
    const leaseId = await world.grant();
    expect(leaseId).toMatch(/^database\/creds\/app\/[0-9A-Za-z]{24}$/);
    world.time.advance(HOUR_MS - 1);
    await world.expire();
    expect([await stateOf(leaseId), world.outside.live.size]).toEqual(["live", 1]);
    world.time.advance(1);
    await world.expire();
    expect([await stateOf(leaseId), world.outside.live.size, await world.leaseRows()]).toEqual(["gone", 0, 0]);
    expect(world.outside.asked).toHaveLength(1);
    expect(world.store.openSnapshots).toBe(0);
  });

  it("ends at its new time after a renewal", async () => {
    const leaseId = await world.grant();
    world.time.advance(HOUR_MS - 1000);
    const expireTimeMs = world.store.logTimeMs() + HOUR_MS;
    await world.transact((tx) =>
      world.leases.manager.renew(tx, leaseId, { expireTimeMs, internal: { credential: "c0", n: 2 } }),
    );
    world.time.advance(2000);
    await world.expire();
    expect((await find(leaseId))?.entry).toMatchObject({ state: "live", expireTimeMs, internal: { n: 2 } });
    world.time.advance(HOUR_MS);
    await world.expire();
    expect([await stateOf(leaseId), await world.leaseRows()]).toEqual(["gone", 0]);
  });

  it("without an external credential ends without a call to its engine", async () => {
    await world.grant({ path: "quiet/creds/app" });
    world.time.advance(HOUR_MS);
    await world.expire();
    expect([await world.leaseRows(), world.outside.asked]).toEqual([0, []]);
  });

  it("cannot be renewed once it is being revoked, whatever happens to its credential", async () => {
    const leaseId = await world.grant();
    world.outside.failing = true;
    await revoke(leaseId);
    expect(await world.transact((tx) => world.leases.manager.lookup(tx, leaseId))).toBeUndefined();
    await world.expire();
    const renew = world.transact((tx) => world.leases.manager.renew(tx, leaseId, { expireTimeMs: 9e12 }));
    await expect(renew).rejects.toThrow("invalid lease");
  });

  it("keeps its old id when its mount moves, and also has a new one", async () => {
    const leaseId = await world.grant();
    await world.node.call("update", "sys/remount", { body: { from: "database", to: "team/db" } });
    const moved = leaseId.replace("database/", "team/db/");
    expect((await find(leaseId))?.leaseId).toBe(moved);
    expect((await find(moved))?.leaseId).toBe(moved);
    await revoke(leaseId);
    await world.expire();
    expect([await stateOf(moved), world.outside.live.size]).toEqual(["gone", 0]);
  });

  it("is not confused with one of another mount at its old path", async () => {
    const leaseId = await world.grant();
    await world.node.call("update", "sys/remount", { body: { from: "database", to: "team/db" } });
    await world.node.call("update", "sys/mounts/database", { body: { type: "lease-test" } });
    const second = await world.grant();
    expect((await find(second))?.leaseId).toBe(second);
    expect((await find(leaseId))?.leaseId).toBe(leaseId.replace("database/", "team/db/"));
  });
});

describe("a failed revocation", () => {
  it("is retried six times with growing delays, and again on request", async () => {
    const leaseId = await world.grant();
    world.outside.failing = true;
    await revoke(leaseId);
    const waits: number[] = [];
    for (let attempt = 1; attempt <= 6; attempt++) {
      const asked = world.outside.asked.length;
      let waitedMs = 0;
      while (world.outside.asked.length === asked) {
        await world.expire();
        if (world.outside.asked.length > asked) break;
        world.time.advance(1000);
        waitedMs += 1000;
      }
      waits.push(waitedMs / 1000);
    }
    expect(waits).toEqual([0, 10, 20, 40, 80, 160]);
    expect((await find(leaseId))?.entry).toMatchObject({
      state: "irrevocable",
      attempts: 6,
      error: "the outside world does not answer",
    });
    world.time.skip(1000 * HOUR_MS);
    await world.expire();
    expect(world.outside.asked).toHaveLength(6);
    world.outside.failing = false;
    await revoke(leaseId);
    await world.expire();
    expect([await stateOf(leaseId), world.outside.live.size, await world.leaseRows()]).toEqual(["gone", 0, 0]);
  });

  it("is retried at a slow pace during an outage of any length, and for all leases when it ends", async () => {
    for (let i = 0; i < 300; i++) await world.grant({ expireTimeMs: world.store.logTimeMs() + 5000 });
    world.outside.failing = true;
    await world.pass(340);
    // Another leader knows nothing but the rows, as after an upgrade.
    world.restart();
    const asked = world.outside.asked.length;
    await world.pass(300);
    expect(world.outside.asked.length - asked).toBe(10);
    await world.work.run("lease-count");
    expect(world.metric("vault_expire_num_irrevocable_leases")).toBe(300);
    world.outside.failing = false;
    await world.pass(30);
    expect([world.outside.live.size, await world.leaseRows()]).toEqual([0, 0]);
  });

  it.each([
    ["is revoked", 2, async () => revoke(await world.grant())],
    ["is issued", 6, () => world.grant({ tokenHash: hash(1) })],
  ])("is retried without its pause when another lease of its lane %s", async (_what, seconds, use) => {
    const leases = [await world.grant(), await world.grant()];
    world.outside.failing = true;
    for (const leaseId of leases) await revoke(leaseId);
    await world.pass(152);
    world.outside.failing = false;
    await use();
    await world.pass(seconds);
    expect(await Promise.all(leases.map(stateOf))).toEqual(["gone", "gone"]);
  });

  it("is not repeated for every success in its lane", async () => {
    const undo = world.outside.undo.bind(world.outside);
    let attempts = 0;
    world.outside.undo = (credential) => {
      if (credential !== "c0") return undo(credential);
      attempts++;
      return Promise.reject(new Error("the user owns a table"));
    };
    await revoke(await world.grant());
    for (let second = 0; second < 600; second++) {
      await revoke(await world.grant());
      await world.pass(1);
    }
    expect(attempts).toBeLessThan(30);
  });

  it("uses up no attempts on a leader without the engine, and the next leader revokes the lease", async () => {
    const leaseId = await world.grant();
    await revoke(leaseId);
    world.restart(new Mounts(world.node.barrier, []));
    await world.pass(400);
    expect((await find(leaseId))?.entry).toMatchObject({ attempts: 0, error: expect.stringContaining("no engine") });
    expect(world.metric("strongroom_leases_parked")).toBe(1);
    world.restart();
    await world.pass(2);
    expect([world.outside.live.size, world.metric("strongroom_leases_parked")]).toEqual([0, 0]);
  });

  it("of connections that hang delays no other connection of their mount", async () => {
    const undo = world.outside.undo.bind(world.outside);
    const hold = Promise.withResolvers<void>();
    await world.transact((tx) => {
      for (let i = 0; i < 1200; i++) world.grantIn(tx, { path: `database/creds/hangs-${i < 1100 ? 0 : i}` });
    });
    const healthy = await world.grant({ expireTimeMs: world.store.logTimeMs() + HOUR_MS + 5000 });
    world.outside.undo = (credential) => (credential === "c1200" ? undo(credential) : hold.promise);
    world.time.advance(HOUR_MS);
    const pass = world.expire();
    for (let second = 0; second < 10 && (await stateOf(healthy)) !== "gone"; second++) {
      for (let i = 0; i < 50; i++) await turn();
      world.time.advance(1000);
    }
    expect(await stateOf(healthy)).toBe("gone");
    hold.resolve();
    await pass;
  });

  it("removes the lease if it is forced", async () => {
    const leaseId = await world.grant();
    world.outside.failing = true;
    await revoke(leaseId, true);
    await world.expire();
    expect([await stateOf(leaseId), await world.leaseRows(), world.outside.asked.length]).toEqual(["gone", 0, 1]);
  });

  it("of an engine that does not respond is abandoned after a while, and delays no other mount's leases", async () => {
    const slow = await world.grant();
    const quick = await world.grant({ path: "other/creds/app" });
    let free = (): void => {};
    const hold = new Promise<void>((resolve) => {
      free = resolve;
    });
    const undo = world.outside.undo.bind(world.outside);
    world.outside.undo = async (credential) => {
      if (credential === "c0") await hold;
      return undo(credential);
    };
    world.time.advance(HOUR_MS);
    const pass = world.expire();
    await expect.poll(() => stateOf(quick)).toBe("gone");
    // It becomes due while the other engine still hangs.
    const later = await world.grant({ path: "other/creds/app", expireTimeMs: world.store.logTimeMs() + 500 });
    for (let i = 0; i < 40; i++) {
      await turn();
      world.time.advance(1000);
    }
    await pass;
    expect(await stateOf(later)).toBe("gone");
    expect((await find(slow))?.entry).toMatchObject({
      state: "revoking",
      error: expect.stringContaining("30 seconds"),
    });
    free();
    world.time.advance(60_000);
    await world.expire();
    expect(await world.leaseRows()).toBe(0);
  });
});

describe("expiry", () => {
  it("is continued by another leader, which calls the engines again for unfinished revocations", async () => {
    const leaseId = await world.grant();
    let free = (): void => {};
    world.outside.hold = new Promise<void>((resolve) => {
      free = resolve;
    });
    world.time.advance(HOUR_MS);
    const pass = world.expire();
    await expect.poll(() => world.outside.asked.length).toBe(1);
    // Its intent was durable before the engine was called.
    expect(await stateOf(leaseId)).toBe("revoking");
    world.store.setLeadership({ leader: true, raftTerm: 2 });
    world.outside.hold = undefined;
    free();
    await pass;
    expect(await stateOf(leaseId)).toBe("revoking");
    world.restart();
    await world.expire();
    expect(world.outside.asked).toHaveLength(1);
    world.time.advance(60_000);
    await world.expire();
    expect([world.outside.asked.length, await world.leaseRows()]).toEqual([2, 0]);
  });

  it("does nothing on a follower or a sealed node", async () => {
    await world.grant();
    world.time.advance(HOUR_MS);
    world.store.setLeadership({ leader: false, raftTerm: 2 });
    await world.expire();
    world.store.setLeadership({ leader: true, raftTerm: 3 });
    world.node.barrier.seal();
    await world.expire();
    expect(world.outside.asked).toEqual([]);
  });

  it("never runs ahead of the log's time when clocks jump back, and revokes nothing twice when they jump ahead", async () => {
    const leaseId = await world.grant();
    const other = await world.grant({ expireTimeMs: world.store.logTimeMs() + 10 * HOUR_MS });
    world.time.advance(HOUR_MS / 2);
    world.store.logTimeMs();
    world.time.jumpWall(-5 * HOUR_MS);
    await world.expire();
    expect(await stateOf(leaseId)).toBe("live");
    world.time.jumpWall(6 * HOUR_MS);
    await world.expire();
    await world.expire();
    expect([await stateOf(leaseId), await stateOf(other), world.outside.asked.length]).toEqual(["gone", "live", 1]);
  });

  it("starts a requested revocation at once, and runs periodically", async () => {
    world.work.start();
    const leaseId = await world.grant();
    await revoke(leaseId);
    await expect.poll(() => stateOf(leaseId)).toBe("gone");
    await world.grant();
    world.time.advance(HOUR_MS + 1000);
    await expect.poll(() => world.leaseRows()).toBe(0);
    await world.work.close();
  });

  it("processes a backlog of 10,000 leases in limited batches, from an index alone", async () => {
    const path = "quiet/creds/app";
    for (let made = 0; made < 10_000; made += 500) {
      await world.transact((tx) => {
        for (let i = 0; i < 500; i++) world.grantIn(tx, { path });
      });
    }
    const urgent = await world.grant({ path: "other/creds/app", expireTimeMs: world.store.logTimeMs() + HOUR_MS + 5 });
    world.time.advance(2 * HOUR_MS);
    let queued = 0;
    const { queueLength } = world.leases.metrics;
    const set = queueLength.set.bind(queueLength);
    queueLength.set = (value) => {
      queued = Math.max(queued, value);
      set(value);
    };
    const { commits } = world.store;
    await world.expire();
    expect([await world.leaseRows(), await stateOf(urgent)]).toEqual([0, "gone"]);
    expect(queued).toBeLessThanOrEqual(2048);
    expect(world.store.commits - commits).toBeLessThan(100);
    expect(world.metric("vault_expire_lease_expiration")).toBe(10_001);
  });

  it("of a mount with thousands of leases does not delay those of others", async () => {
    for (let made = 0; made < 2500; made += 500) {
      await world.transact((tx) => {
        for (let i = 0; i < 500; i++) world.grantIn(tx);
      });
    }
    const behind = await world.grant({ path: "other/creds/app", expireTimeMs: world.store.logTimeMs() + HOUR_MS + 5 });
    world.outside.failing = true;
    world.time.advance(2 * HOUR_MS);
    await world.expire();
    expect(world.outside.asked).toHaveLength(2501);
    expect((await find(behind))?.entry.attempts).toBe(1);
    expect(world.outside.atATime).toBeLessThanOrEqual(64);
  });

  it("revokes expired tokens, and forgets deleted ones", async () => {
    const path = "auth/token/create";
    await world.putToken(hash(1));
    await world.putToken(hash(2));
    await world.markEmpty();
    const ids: string[] = [];
    for (const n of [1, 2, 3]) ids.push(await world.grant({ kind: "token", path, tokenHash: hash(n) }));
    expect(ids[0]).toBe(`auth/token/create/h${"01".repeat(32)}`);
    await revoke(ids[1] ?? "");
    await world.expire();
    expect(world.tokenCalls).toEqual(["revoke 0202"]);
    world.time.advance(HOUR_MS);
    await world.expire();
    expect(world.tokenCalls.sort()).toEqual(["expire 0101", "revoke 0202", "revoke 0202"]);
    expect([await stateOf(ids[2] ?? ""), await stateOf(ids[0] ?? "")]).toEqual(["gone", "live"]);
    await world.transact((tx) => world.leases.manager.release(tx, ids[0] ?? ""));
    await world.transact((tx) => world.leases.manager.release(tx, ids[1] ?? ""));
    expect(await world.leaseRows()).toBe(0);
  });
});

describe("revoking a token", () => {
  it("revokes the leases of its secrets at once, and no others", async () => {
    const own: string[] = [];
    for (let i = 0; i < 300; i++) {
      own.push(await world.grant({ tokenHash: hash(7), path: i % 2 === 0 ? "database/creds/a" : "quiet/creds/a" }));
    }
    const others = await world.grant({ tokenHash: hash(8) });
    let left = -1;
    world.work.register({
      name: "t",
      everyMs: 1000,
      run: async (store) => {
        await world.leases.manager.revokeOf(store, hash(7));
        left = (await Promise.all(own.map(stateOf))).filter((state) => state === "live").length;
      },
    });
    await world.work.run("t");
    await world.expire();
    expect([left, await stateOf(others), world.outside.live.size]).toEqual([0, "live", 151]);
  });

  it("retries what failed later", async () => {
    const leaseId = await world.grant({ tokenHash: hash(7) });
    world.outside.failing = true;
    world.work.register({ name: "t", everyMs: 1000, run: (store) => world.leases.manager.revokeOf(store, hash(7)) });
    await world.work.run("t");
    await world.expire();
    expect([await stateOf(leaseId), world.outside.asked.length]).toEqual(["revoking", 1]);
    // A repeated request, as by a sweep that died, does not skip the delay.
    await world.work.run("t");
    await world.expire();
    expect(world.outside.asked).toHaveLength(1);
    world.outside.failing = false;
    world.time.advance(10_000);
    await world.expire();
    expect(await world.leaseRows()).toBe(0);
  });
});

describe("tasks", () => {
  const ask = (prefix: string, force = false): Promise<Uint8Array> =>
    world.transact((tx) =>
      addLeaseTask(
        tx,
        world.node.barrier,
        {
          type: "revoke-prefix",
          mountUuid: world.mountAt(tx, "database/").uuid,
          prefix,
          force,
        },
        world.node.dependencies.entropy,
      ),
    );

  it("revoke the leases under a prefix, and none that were created later", async () => {
    const inside: string[] = [];
    for (let i = 0; i < 600; i++) inside.push(await world.grant({ path: `database/creds/app/r${i % 3}` }));
    const outside = await world.grant({ path: "database/creds/apple" });
    await ask("creds/app/");
    world.time.advance(1);
    const later = await world.grant({ path: "database/creds/app/r1" });
    await world.work.run("lease-tasks");
    await world.expire();
    const states = new Set(await Promise.all(inside.map(stateOf)));
    expect([[...states], await stateOf(outside), await stateOf(later)]).toEqual([["gone"], "live", "live"]);
  });

  it("revoke leases that were created earlier in the log, whatever the clocks showed, renewed or not", async () => {
    const ahead = { issueTimeMs: world.store.logTimeMs() + 60_000 };
    const made = [await world.grant(ahead), await world.grant(ahead)];
    await world.transact((tx) => world.leases.manager.renew(tx, made[1] ?? "", { expireTimeMs: 9e12 }));
    await ask("creds/");
    await world.transact((tx) => world.leases.manager.renew(tx, made[0] ?? "", { expireTimeMs: 9e12 }));
    const later = await world.grant({ issueTimeMs: 1 });
    await world.transact((tx) => world.leases.manager.renew(tx, later, { expireTimeMs: 9e12 }));
    await world.work.run("lease-tasks");
    await world.expire();
    expect(await Promise.all([...made, later].map(stateOf))).toEqual(["gone", "gone", "live"]);
  });

  it("continue after a failover where they stopped", async () => {
    for (let i = 0; i < 600; i++) await world.grant();
    await ask("");
    let writes = 0;
    const commit = world.store.commit.bind(world.store);
    world.store.commit = (draft, options) => {
      if (++writes === 2) world.store.setLeadership({ leader: true, raftTerm: 9 });
      return commit(draft, options);
    };
    await world.work.run("lease-tasks");
    world.restart();
    await world.work.run("lease-tasks");
    await world.expire();
    expect([await world.leaseRows(), world.outside.live.size]).toEqual([0, 0]);
  });

  it("tidy revokes leases without a token and deletes index entries without a lease", async () => {
    await world.putToken(hash(1));
    const kept = await world.grant({ tokenHash: hash(1) });
    const orphan = await world.grant({ tokenHash: hash(2) });
    const broken = await world.grant();
    await world.transact((tx) => {
      const found = world.leases.manager.find(tx, broken, "write");
      if (found !== undefined) world.leases.rows.view(tx, found.ref.mountUuid).delete(found.ref.path);
    });
    await world.transact((tx) =>
      addLeaseTask(tx, world.node.barrier, { type: "tidy" }, world.node.dependencies.entropy),
    );
    await world.work.run("lease-tasks");
    await world.expire();
    expect([await stateOf(kept), await stateOf(orphan)]).toEqual(["live", "gone"]);
    // The remaining lease has three rows, and its token one.
    expect(await world.leaseRows()).toBe(4);
  });
});

describe("the count of leases", () => {
  it("is reported by the leader alone", async () => {
    for (let i = 0; i < 3; i++) await world.grant();
    await world.work.run("lease-count");
    expect(world.metric("vault_expire_num_leases")).toBe(3);
    world.store.setLeadership({ leader: false, raftTerm: 2 });
    await world.work.run("lease-count");
    expect(world.metric("vault_expire_num_leases")).toBe(0);
  });

  it("is reported by a new leader without waiting for its interval", async () => {
    await world.grant();
    world.store.setLeadership({ leader: false, raftTerm: 2 });
    world.work.start();
    world.store.setLeadership({ leader: true, raftTerm: 3 });
    await world.pass(3);
    expect(world.metric("vault_expire_num_leases")).toBe(1);
  });
});
