/** A client writes through a follower 30 ms from the leader, where another client changes settings all the time. */
import type { Operation } from "@strongroom/logical";
import { DistantStore } from "@strongroom/storage/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, tenantScene, wireCode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";

const DELAY_MS = 30;
const ALLOW = { policy: 'path "*" { capabilities = ["create", "read", "update"] }' };
const DENY = { policy: 'path "secret/*" { capabilities = ["deny"] }' };

type Change = (world: MemoryCluster, n: number) => Promise<unknown>;

/** The tenants `a/`, `a/team/` and `b/`. The follower's client is alice of `a/team/`. */
async function cluster() {
  const world = await tenantScene();
  const { time, store, node } = world;
  await addTenant(world, "a/");
  await addTenant(world, "b/");
  const alice = await addTenant(world, "a/team/");
  const link = new DistantStore(store, DELAY_MS);
  const core = node.openCore({ store: link });
  const far = (operation: Operation, path: string, body: object = {}, token = alice): Promise<string> =>
    wireCode(node.call(operation, `a/team/${path}`, { body, token, core }));
  const sleep = (ms: number) => new Promise<void>((resolve) => time.after(ms, resolve));
  const settle = () => time.advanceUntil(sleep(DELAY_MS));
  /** Runs `work` while the leader applies a change every 10 ms. */
  const beside = async <T>(change: Change, work: () => Promise<T>): Promise<T> => {
    await settle();
    const stop = new AbortController();
    const rival = async (): Promise<void> => {
      for (let n = 0; !stop.signal.aborted; n++) await change(world, n).then(() => sleep(10));
    };
    const [, result] = await time.advanceUntil(Promise.all([rival(), work().finally(() => stop.abort())]));
    return result;
  };
  const secret = (token = alice) => far("update", "secret/x", { a: "1" }, token);
  return { world, link, far, secret, beside, settle };
}

const UNRELATED: Readonly<Record<string, Change>> = {
  "policies of another tenant": (world) => world.write("b/sys/policies/acl/admin", ALLOW),
  "other policies of its namespace": (world, n) => world.write(`a/team/sys/policies/acl/p${n}`, ALLOW),
  "mounts of another tenant": (world, n) => world.write(`b/sys/mounts/m${n}`, { type: "kv" }),
  "other mounts of its namespace": (world, n) => world.write(`a/team/sys/mounts/m${n}`, { type: "kv" }),
  "groups of another tenant": (world, n) => world.write("b/identity/group", { name: `g${n}` }),
  "groups of its namespace, if it is in none": (world, n) => world.write("a/team/identity/group", { name: `g${n}` }),
  "new namespaces": (world, n) => world.write(`${n % 2 === 0 ? "b" : "a/team"}/sys/namespaces/n${n}`),
};

describe("a write through a distant follower", () => {
  it.each(Object.entries(UNRELATED))("loses no attempt to %s", async (_, change) => {
    const { link, far, secret, beside } = await cluster();
    const codes = await beside(change, async () => [
      await secret(),
      await far("read", "db/creds/app"),
      await far("update", "auth/token/create"),
      await far("update", "auth/token/renew-self"),
      await far("update", "auth/userpass/login/alice", { password: "pw" }),
    ]);
    expect(codes).toEqual(["ok", "ok", "ok", "ok", "ok"]);
    expect(link.lost).toEqual([]);
  });

  it("loses one attempt to other policies of its namespace if its token has many", async () => {
    const { world, link, secret, beside } = await cluster();
    const policies = ["admin", ...Array.from({ length: 50 }, (_, i) => `absent-${i}`)];
    const token = (await world.logIn("a/team/auth/token/create", { policies })).token;
    const change: Change = (_, n) => world.write(`a/team/sys/policies/acl/p${n}`, ALLOW);
    expect(await beside(change, () => secret(token))).toBe("ok");
    expect(link.lost.map(({ guards }) => guards.length < 10)).toEqual([true]);
  });

  it.each<[string, Change]>([
    ["policy", (world) => world.write("a/team/sys/policies/acl/admin", ALLOW)],
    ["mount", (world, n) => world.write("a/team/sys/mounts/secret/tune", { description: `${n}` })],
  ])("gets through after three losses to constant changes of its own %s", async (_, change) => {
    const { link, secret, beside } = await cluster();
    expect(await beside(change, secret)).toBe("ok");
    expect(link.lost).toHaveLength(3);
  });

  it.each([
    [1, "other"],
    [3, "own"],
    [3, "parent"],
  ])("of a group's member loses %i attempts to constant changes of the %s group", async (losses, name) => {
    const { world, link, far, beside } = await cluster();
    const { keys } = await world.data("list", "a/team/identity/entity/id/");
    const { id } = await world.write("a/team/identity/group", { name: "own", member_entity_ids: keys });
    await world.write("a/team/identity/group", { name: "parent", member_group_ids: [id] });
    const change: Change = (_, n) => world.write(`a/team/identity/group/name/${name}`, { policies: [`p${n}`] });
    expect(await beside(change, () => far("update", "identity/group", { name: "new" }))).toBe("ok");
    expect(link.lost).toHaveLength(losses);
  });

  it("adds a mount beside those of a faster client, and loses none of them", async () => {
    const { world, link, far, beside } = await cluster();
    let added = 0;
    const change: Change = (_, n) => world.write(`a/team/sys/mounts/m${n}`, { type: "kv" }).then(() => added++);
    const token = world.node.rootToken;
    expect(await beside(change, () => far("update", "sys/mounts/mine", { type: "kv" }, token))).toBe("ok");
    expect(link.lost).toHaveLength(3);
    const paths = Object.keys(await world.read("a/team/sys/mounts"));
    expect(paths.filter((path) => /^m(\d+|ine)\/$/.test(path))).toHaveLength(added + 1);
  });

  it("keeps the mounts of another tenant that are stored in the same rows", async () => {
    const { world, link, far, settle } = await cluster();
    await settle();
    // So many mounts reach the part of the table that the follower's mount is in.
    world.beforeNextCommit(async () => {
      for (let n = 0; n < 256; n++) await world.write(`b/sys/mounts/m${n}`, { type: "kv" });
    });
    await world.time.advanceUntil(far("update", "sys/mounts/m0", { type: "kv" }, world.node.rootToken));
    const count = async (prefix: string) =>
      Object.keys(await world.read(`${prefix}sys/mounts`)).filter((path) => /^m\d/.test(path)).length;
    expect([await count("a/team/"), await count("b/")]).toEqual([1, 256]);
    expect(link.lost).toHaveLength(1);
  });
});

const WITHDRAWALS: readonly (readonly [string, string, Change])[] = [
  ["its policy is deleted", "permission_denied", (world) => world.data("delete", "a/team/sys/policies/acl/admin")],
  ["its policy is rewritten", "permission_denied", (world) => world.write("a/team/sys/policies/acl/admin", DENY)],
  [
    "an absent policy of its token is written",
    "permission_denied",
    (world) => world.write("a/team/sys/policies/acl/later", DENY),
  ],
  [
    "the default policy is written",
    "permission_denied",
    (world) => world.write("a/team/sys/policies/acl/default", DENY),
  ],
  [
    "its group gets a policy",
    "permission_denied",
    (world) => world.write("a/team/identity/group/name/g", { policies: ["deny"] }),
  ],
  ["its mount is disabled", "unsupported_path", (world) => world.data("delete", "a/team/sys/mounts/secret")],
  [
    "its mount is moved",
    "unsupported_path",
    (world) => world.write("a/team/sys/remount", { from: "secret", to: "moved" }),
  ],
  ["its auth method is disabled", "permission_denied", (world) => world.data("delete", "a/team/sys/auth/userpass")],
  ["its namespace is locked", "namespace_locked", (world) => world.write("a/team/sys/namespaces/api-lock/lock")],
  ["the namespace above is locked", "namespace_locked", (world) => world.write("a/sys/namespaces/api-lock/lock")],
  ["its namespace is deleted", "namespace_not_found", (world) => world.data("delete", "a/sys/namespaces/team")],
];

describe("a follower that has not seen it yet commits no write", () => {
  it.each(WITHDRAWALS)("after %s", async (_, code, withdraw) => {
    const { world, link, secret, settle } = await cluster();
    await world.write("a/team/auth/userpass/users/bob", { password: "pw", token_policies: "admin,later" });
    const token = (await world.logIn("a/team/auth/userpass/login/bob", { password: "pw" })).token;
    const { entity_id: entity } = await world.read("a/team/auth/token/lookup-self", { token });
    await world.write("a/team/sys/policies/acl/deny", DENY);
    await world.write("a/team/identity/group", { name: "g", member_entity_ids: [entity] });
    await settle();
    expect(await world.time.advanceUntil(secret(token))).toBe("ok");
    await withdraw(world, 0);
    expect((await world.time.advanceUntil(secret(token))).split(":")[0]).toBe(code);
    expect([link.applied.length, link.lost.length]).toEqual([1, 1]);
  });
});

describe("a token with many policies", () => {
  it("commits no write after one of them is withdrawn", async () => {
    const { world, secret, settle } = await cluster();
    const policies = ["admin", ...Array.from({ length: 50 }, (_, i) => `absent-${i}`)];
    const token = (await world.logIn("a/team/auth/token/create", { policies })).token;
    await settle();
    await world.write("a/team/sys/policies/acl/absent-49", DENY);
    expect(await world.time.advanceUntil(secret(token))).toMatch(/^permission_denied/);
  });
});
