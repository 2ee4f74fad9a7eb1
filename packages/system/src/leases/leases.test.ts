/** Tests the lease endpoints, each on the leader and on a follower. */
import { tokenRowKey } from "@strongroom/barrier";
import { SYSTEM_SCOPE } from "@strongroom/core/common";
import type { CoreResult } from "@strongroom/core/request";
import { utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { KEY_KIND, Transaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { leaseEngine, OutsideWorld } from "../testing/lease-engine.ts";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const HOUR_MS = 3_600_000;

let time: VirtualTime;
let outside: OutsideWorld;
/** Runs the background work; the other node has none. */
let leader: TestNode;
let follower: TestNode;

beforeEach(async () => {
  time = new VirtualTime();
  const store = new MemoryStore({ clock: time, timers: time });
  outside = new OutsideWorld();
  leader = new TestNode([leaseEngine(outside)], { store });
  await leader.initialize();
  follower = new TestNode([leaseEngine(outside)], { seed: 2, store, background: false });
  await follower.join(leader);
  await leader.call("update", "sys/mounts/db", { body: { type: "lease-test", config: { max_lease_ttl: "10h" } } });
  await leader.call("update", "db/roles/app", { body: { ttl: "1h", max_ttl: "4h" } });
});

type Data = CoreResult & { readonly kind: "data" };
const grant = async (at = follower, path = "db/creds/app"): Promise<{ id: string; result: Data }> => {
  const result = (await at.call("read", path)) as Data;
  return { id: result.lease?.leaseId ?? "", result };
};
const lookup = async (id: string): Promise<Record<string, unknown> | undefined> => {
  try {
    return bodyOf(await follower.call("update", "sys/leases/lookup", { body: { lease_id: id } })) as never;
  } catch {
    return undefined;
  }
};
const failure = (path: string, body: unknown = {}, at = follower): Promise<string> =>
  wireCode(at.call("update", path, { body }));

it.each(["db/prod/creds", "db/creds"])("revokes %s of a mount that has moved below its former path", async (prefix) => {
  await grant();
  await leader.call("update", "sys/remount", { body: { from: "db", to: "db/prod" } });
  await leader.call("update", `sys/leases/revoke-prefix/${prefix}`, { body: { sync: false } });
  for (const task of ["lease-tasks", "lease-expiry"]) await leader.core.background.run(task);
  expect(outside.live.size).toBe(0);
});

it.each(["revoke-prefix/db/creds", "revoke-force/db"])("%s spares the mount that had the path before", async (path) => {
  await leader.call("update", "sys/remount", { body: { from: "db", to: "moved" } });
  await leader.call("update", "sys/mounts/db", { body: { type: "lease-test" } });
  await leader.call("update", "db/roles/app", { body: { ttl: "1h" } });
  const [ended, kept] = [await grant(), await grant(follower, "moved/creds/app")];
  const answer = await leader.call("update", `sys/leases/${path}`, { body: { sync: false } });
  for (const task of ["lease-tasks", "lease-expiry"]) await leader.core.background.run(task);
  expect([await lookup(ended.id), await lookup(kept.id)]).toMatchObject([undefined, { id: kept.id }]);
  expect(answer).toHaveProperty("warnings.1", expect.stringContaining("revoke moved/"));
});

it.each(["revoke", "revoke-prefix"])(
  "%s returns the warnings of the leader's engine, and no old ones",
  async (verb) => {
    const revoke = async () => time.advanceUntil(follower.call("update", `sys/leases/${verb}/${(await grant()).id}`));
    outside.warning = "open sessions stay";
    expect(await revoke()).toMatchObject({ kind: "data", status: 200, warnings: ["open sessions stay"] });
    outside.warning = undefined;
    time.advance(10_000);
    expect(await revoke()).not.toHaveProperty("warnings");
  },
);

describe.each(["leader", "follower"] as const)("on the %s", (which) => {
  const node = (): TestNode => (which === "leader" ? leader : follower);

  it("a read that issues a credential returns a lease, created in the same command", async () => {
    const { commits } = leader.store;
    const { id, result } = await grant(node());
    expect(leader.store.commits - commits).toBe(1);
    expect(id).toMatch(/^db\/creds\/app\/[0-9A-Za-z]{24}$/);
    expect(result).toMatchObject({ lease: { renewable: true, ttlSeconds: 3600 } });
    expect(await lookup(id)).toEqual({
      id,
      issue_time: "2030-01-01T00:00:00Z",
      expire_time: "2030-01-01T01:00:00Z",
      last_renewal: null,
      renewable: true,
      ttl: 3600,
    });
  });

  it("a lease is renewed up to the maximum of its role, by either path", async () => {
    const { id } = await grant(node());
    time.advance(HOUR_MS / 2);
    const renewed = await node().call("update", "sys/leases/renew", { body: { lease_id: id, increment: 7200 } });
    expect(renewed).toMatchObject({ data: null, lease: { leaseId: id, renewable: true, ttlSeconds: 7200 } });
    const capped = await node().call("update", `sys/renew/${id}`, { body: { increment: "9h" } });
    expect(capped).toMatchObject({
      lease: { ttlSeconds: 3.5 * 3600 },
      warnings: ['TTL of "9h" exceeded the effective max_ttl of "3h30m"; TTL value is capped accordingly'],
    });
    expect(await lookup(id)).toMatchObject({ last_renewal: "2030-01-01T00:30:00Z", ttl: 12_600 });
  });

  it("a lease is revoked, with its credential, before the response", async () => {
    const { id } = await grant(node());
    for (const path of ["sys/leases/revoke", "sys/revoke"]) {
      expect(await node().call("update", path, { body: { lease_id: id } })).toEqual({ kind: "empty" });
      expect([await lookup(id), outside.live.size]).toEqual([undefined, 0]);
    }
    expect(outside.asked).toHaveLength(1);
  });

  it("or queued, with a response at once", async () => {
    const { id } = await grant(node());
    const queued = await node().call("update", `sys/leases/revoke/${id}`, { body: { sync: false } });
    expect(queued).toMatchObject({ kind: "data", status: 202, data: null });
    await expect.poll(() => outside.live.size).toBe(0);
  });

  it("all leases under a prefix are revoked, and no others", async () => {
    await leader.call("update", "db/roles/apple", { body: {} });
    for (let i = 0; i < 20; i++) await grant(node());
    const other = await grant(node(), "db/creds/apple");
    expect(await node().call("update", "sys/leases/revoke-prefix/db/creds/app")).toEqual({ kind: "empty" });
    expect([await lookup(other.id), outside.live.size]).toMatchObject([{ ttl: 36_000 }, 1]);
    expect(await node().call("list", "sys/leases/lookup/db/creds")).toMatchObject({ data: { keys: ["apple/"] } });
    await node().call("update", "sys/revoke-prefix/db", { body: { sync: false } });
    await expect.poll(() => outside.live.size).toBe(0);
  });

  it("a revocation by prefix that takes longer than its request continues in the background", async () => {
    await grant(node());
    let release = (): void => {};
    outside.hold = new Promise((resolve) => {
      release = resolve;
    });
    const answer = failure("sys/leases/revoke-prefix/db", {}, node());
    await expect.poll(() => outside.asked.length).toBe(1);
    time.advance(9_500);
    expect(await answer).toMatch(/^revocation_pending: .*continues in the background/);
    release();
    await expect.poll(() => outside.live.size).toBe(0);
  });

  it("a mount is disabled with its leases revoked before the response, and then its rows are deleted", async () => {
    const before = await leader.store.rowCount();
    for (let i = 0; i < 300; i++) await grant(node());
    await node().call("delete", "sys/mounts/db");
    expect(await wireCode(node().call("read", "db/creds/app"))).toMatch(/^unsupported_path/);
    expect(outside.live.size).toBe(0);
    await node().call("update", "sys/trash/purge/sys/mounts/db");
    // The role is gone too, and so is the mount's part of the table.
    await expect.poll(() => leader.store.rowCount(), { timeout: 10_000 }).toBe(before - 2);
  });
});

describe("leases", () => {
  it("of tokens are revoked many in a command, and a damaged token delays no other", async () => {
    const create = async (): Promise<string> =>
      authOf(await leader.call("update", "auth/token/create", { body: { ttl: "1h" } })).token;
    for (let i = 0; i < 100; i++) await create();
    const { commits } = leader.store;
    await follower.call("update", "sys/leases/revoke-prefix/auth/token/create");
    expect(leader.store.commits - commits).toBeLessThan(20);
    for (let i = 0; i < 4; i++) await create();
    const damaged = tokenRowKey(leader.barrier.hashTokenId(utf8(await create())));
    leader.store.install([{ key: damaged, term: 1, value: Uint8Array.of(1, 2, 3) }]);
    await follower.call("update", "sys/leases/revoke-prefix/auth/token/create", { body: { sync: false } });
    const left = async (): Promise<number> =>
      (await leader.store.rows()).filter(({ key }) => key[0] === KEY_KIND.token).length;
    // The root token and the damaged one.
    await expect.poll(left).toBe(2);
  });

  it("are each checked at once by the request that waits for their revocation", async () => {
    const leases = 300;
    for (let i = 0; i < leases; i++) await grant();
    const snapshot = leader.store.localSnapshot();
    const view = leader.barrier.view(new Transaction(snapshot), SYSTEM_SCOPE);
    snapshot.release();
    const walk = vi.spyOn(Object.getPrototypeOf(view), "walk");
    try {
      await follower.call("update", "sys/leases/revoke-prefix/db");
      expect(outside.live.size).toBe(0);
      // The leader marks them page by page, and the request tracks it.
      expect(walk.mock.calls.length).toBeLessThanOrEqual(2 * (Math.ceil(leases / 256) + 1));
    } finally {
      walk.mockRestore();
    }
  });

  it("are listed by their paths, with sudo", async () => {
    const { id } = await grant();
    const keys = async (path: string): Promise<unknown> => bodyOf(await follower.call("list", path));
    expect(await keys("sys/leases/lookup/")).toEqual({ keys: ["db/"] });
    expect(await keys("sys/leases/lookup/db/")).toEqual({ keys: ["creds/"] });
    expect(await keys("sys/leases/lookup/db/creds/app/")).toEqual({ keys: [id.split("/").at(-1)] });
    expect(await follower.call("list", "sys/leases/lookup/nothing/")).toEqual({ kind: "not-found" });
  });

  it("refuse invalid requests", async () => {
    await leader.call("update", "db/roles/once", { body: { renewable: false } });
    const { id } = await grant();
    const fixed = await grant(leader, "db/creds/once");
    const table: readonly (readonly [string, unknown, string])[] = [
      ["sys/leases/lookup", { lease_id: "db/creds/app/none" }, "invalid lease"],
      ["sys/leases/lookup", {}, "lease_id must be specified"],
      ["sys/leases/lookup", { lease_id: `${id}x`.repeat(300) }, "invalid lease"],
      ["sys/leases/lookup", { lease_id: "../../sys/x" }, "invalid lease"],
      ["sys/leases/renew", { lease_id: "none" }, "lease not found"],
      ["sys/leases/renew", { lease_id: fixed.id }, "lease is not renewable"],
      ["sys/leases/renew", { lease_id: id, increment: "soon" }, "increment"],
      ["sys/leases/revoke", {}, "lease_id must be specified"],
    ];
    for (const [path, body, words] of table) expect(await failure(path, body), path).toContain(words);
    expect(await failure("sys/leases/revoke", { lease_id: "db/creds/app/none" })).toBe("ok");
  });

  it("that have expired by the log's time are not renewed, revoked or not", async () => {
    const { id } = await grant();
    await leader.core.background.close();
    time.advance(HOUR_MS);
    expect(await failure("sys/leases/renew", { lease_id: id })).toBe("invalid_request: lease expired");
  });

  it("are not renewed in their last second", async () => {
    await leader.core.background.close();
    await leader.call("update", "db/roles/brief", { body: { ttl: "10s", max_ttl: "10s" } });
    const { id } = await grant(leader, "db/creds/brief");
    time.advance(9001);
    expect(await failure("sys/leases/renew", { lease_id: id, increment: 60 })).toContain("past the max TTL");
    expect(await lookup(id)).toMatchObject({ ttl: 0, expire_time: "2030-01-01T00:00:10Z" });
  });

  it("report a failed revocation in the response, and retry it", async () => {
    const { id } = await grant();
    outside.failing = true;
    expect(await failure("sys/leases/revoke", { lease_id: id })).toBe(
      "invalid_request: failed to revoke: the outside world does not answer; retrying",
    );
    expect(await lookup(id)).toMatchObject({ state: "revoking", revoke_error: "the outside world does not answer" });
    expect(await failure("sys/leases/revoke-prefix/db")).toContain("failed to revoke");
    outside.failing = false;
    for (let i = 0; i < 12; i++) {
      time.advance(1000);
      await new Promise((resolve) => void setImmediate(resolve));
    }
    await expect.poll(() => outside.live.size).toBe(0);
  });

  it("that cannot be revoked are counted and listed, keep their mount enabled, and can be removed by force", async () => {
    const rows = await leader.store.rowCount();
    const { id } = await grant();
    const accessor = (bodyOf(await leader.call("read", "sys/mounts/db")) as { accessor: string }).accessor;
    outside.failing = true;
    expect(await wireCode(follower.call("delete", "sys/mounts/db"))).toMatch(
      /^invalid_request.*failed to revoke: the outside world does not answer.*mount stays enabled.*revoke-force\/db$/,
    );
    for (let i = 0; i < 50; i++) {
      time.advance(10_000);
      await new Promise((resolve) => void setImmediate(resolve));
    }
    await expect
      .poll(async () => bodyOf(await follower.call("read", "sys/leases/count")))
      .toEqual({ counts: { [accessor]: 1 }, lease_count: 1 });
    expect(bodyOf(await follower.call("read", "sys/leases"))).toEqual({
      lease_count: 1,
      leases: [{ error: "the outside world does not answer", lease_id: id }],
    });
    expect(await failure("sys/leases/renew", { lease_id: id })).toContain("lease not found");
    expect(await follower.call("update", "sys/leases/revoke-force/db")).toEqual({ kind: "empty" });
    await leader.call("delete", "sys/mounts/db");
    await leader.call("update", "sys/trash/purge/sys/mounts/db");
    // The role is gone too, and so is the mount's part of the table.
    await expect.poll(() => leader.store.rowCount(), { timeout: 10_000 }).toBe(rows - 2);
    expect(outside.live.size).toBe(1);
  });

  it("that were issued while their mount was being disabled fail the request too, until they are revoked", async () => {
    await grant();
    const undo = outside.undo.bind(outside);
    outside.undo = async (credential) => {
      outside.undo = undo;
      await grant();
      await undo(credential);
      outside.failing = true;
    };
    const disable = (): Promise<string> => wireCode(follower.call("delete", "sys/mounts/db"));
    expect(await disable()).toMatch(/failed to revoke.*mount is disabled/);
    expect(await disable()).toMatch(/failed to revoke.*mount is disabled/);
    // A new mount at the same path is independent and does not hide the old one's leases.
    await leader.call("update", "sys/mounts/db", { body: { type: "lease-test" } });
    outside.failing = false;
    expect([await disable(), outside.live.size]).toEqual(["ok", 0]);
  });

  const tokenOf = async (body: unknown): Promise<string> => {
    const made = await leader.call("update", "auth/token/create", { body });
    if (made.kind !== "data" || made.auth === undefined) throw new Error("no token was made");
    return Buffer.from(made.auth.clientToken).toString("latin1");
  };

  it("of a batch token end with it, and cannot be renewed past it", async () => {
    await leader.call("update", "sys/policies/acl/app", {
      body: { policy: 'path "db/creds/*" { capabilities = ["read"] }' },
    });
    const token = await tokenOf({ type: "batch", ttl: "10m", policies: ["app"] });
    const result = (await follower.call("read", "db/creds/app", { token })) as Data;
    expect(result.lease).toMatchObject({ renewable: false, ttlSeconds: 600 });
    expect(await failure("sys/leases/renew", { lease_id: result.lease?.leaseId })).toContain("lease is not renewable");
    for (let i = 0; i < 61; i++) {
      time.advance(10_000);
      await new Promise((resolve) => void setImmediate(resolve));
    }
    await expect.poll(() => outside.live.size).toBe(0);
  });

  it("of a service token are revoked with it, and no others", async () => {
    const token = await tokenOf({ ttl: "2h", policies: ["root"] });
    const own = (await follower.call("read", "db/creds/app", { token })) as Data;
    const other = await grant();
    await follower.call("update", "auth/token/revoke", { body: { token } });
    await expect.poll(() => lookup(own.lease?.leaseId ?? "")).toBeUndefined();
    expect([outside.live.size, await lookup(other.id)]).toMatchObject([1, { ttl: 3600 }]);
  });

  it("can be looked up, renewed and revoked only with permission, by any path", async () => {
    const { id } = await grant();
    await leader.call("update", "sys/policies/acl/own", {
      body: { policy: 'path "db/creds/mine" { capabilities = ["read"] }' },
    });
    const token = await tokenOf({ policies: ["own"], no_default_policy: true });
    for (const path of ["leases/lookup", "leases/renew", "leases/revoke", "renew", "revoke"]) {
      const body = { lease_id: id };
      expect(await wireCode(follower.call("update", `sys/${path}`, { token, body })), path).toMatch(
        /^permission_denied/,
      );
      if (path === "leases/lookup") continue;
      expect(await wireCode(follower.call("update", `sys/${path}/${id}`, { token })), path).toMatch(
        /^permission_denied/,
      );
    }
    for (const path of ["leases/revoke-prefix/db", "leases/revoke-force/db", "revoke-prefix/db", "revoke-force/db"]) {
      expect(await wireCode(follower.call("update", `sys/${path}`, { token })), path).toMatch(/^permission_denied/);
    }
    expect(await lookup(id)).toMatchObject({ ttl: 3600 });
  });

  it("require sudo for lists, prefixes and force", async () => {
    await grant();
    const policy = 'path "sys/*" { capabilities = ["read", "list", "update"] }';
    await leader.call("update", "sys/policies/acl/operator", { body: { policy } });
    const token = await tokenOf({ policies: ["operator"], no_default_policy: true });
    for (const path of ["sys/leases/lookup/", "sys/leases/lookup/db/"]) {
      expect(await wireCode(follower.call("list", path, { token })), path).toMatch(/^permission_denied/);
    }
    expect(await wireCode(follower.call("read", "sys/leases", { token }))).toMatch(/^permission_denied/);
    for (const path of ["revoke-prefix/db", "leases/revoke-force/db", "remount"]) {
      expect(await wireCode(follower.call("update", `sys/${path}`, { token, body: {} })), path).toMatch(
        /^permission_denied/,
      );
    }
    expect(await wireCode(follower.call("update", "sys/auth/x", { token, body: { type: "x" } }))).toMatch(
      /^permission_denied/,
    );
    expect(outside.live.size).toBe(1);
  });

  it("are not issued with a token's last use", async () => {
    const token = await tokenOf({ policies: ["root"], num_uses: 1 });
    expect(await wireCode(follower.call("read", "db/creds/app", { token }))).toContain("the token's last use");
    expect(await wireCode(follower.call("read", "auth/token/lookup-self", { token }))).toMatch(/^permission_denied/);
    expect(bodyOf(await follower.call("list", "sys/leases/lookup/"))).not.toMatchObject({ keys: ["db/"] });
  });

  it("are tidied in the background", async () => {
    expect(await follower.call("update", "sys/leases/tidy")).toMatchObject({ status: 202 });
    await expect.poll(async () => leader.core.background.run("lease-tasks")).toBeUndefined();
  });

  it("end at their mount's maximum if that is shorter than their role's", async () => {
    await leader.call("update", "sys/mounts/db/tune", { body: { max_lease_ttl: "30m" } });
    const { result } = await grant();
    expect(result).toMatchObject({ lease: { ttlSeconds: 1800 } });
  });
});
