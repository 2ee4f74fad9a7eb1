import { present } from "@strongroom/runtime";
import { runTransaction, type Transaction } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import {
  authOf,
  type CallOptions,
  clientToken,
  firstAliasId,
  identityScene,
  leaseEngine,
  OutsideWorld,
  streamScene,
  wireCode,
} from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { Core } from "../core.ts";
import type { BatchLogins } from "./batch-logins.ts";
import { BatchTokens } from "./batch-tokens.ts";

const DAY_MS = 86_400_000;
const DENIED = "permission_denied: permission denied";

let world: MemoryCluster;
let outside: OutsideWorld;

async function open(): Promise<void> {
  outside = new OutsideWorld();
  world = await identityScene([leaseEngine(outside)]);
  await world.write("sys/policies/acl/db", { policy: 'path "db/*" { capabilities = ["read"] }' });
  for (const name of ["alice", "alice2", "bob"]) {
    const user = { password: "pw", token_type: "batch", token_policies: "app,db" };
    await world.write(`auth/userpass/users/${name}`, user);
  }
}

const works = async (token: string, options?: CallOptions): Promise<boolean> => {
  const code = await wireCode(world.other.call("read", "auth/token/lookup-self", { token, ...options }));
  expect(["ok", DENIED]).toContain(code);
  return code === "ok";
};
const revokePath = (path: string, options?: CallOptions) =>
  world.node.call("update", `sys/leases/revoke-prefix/${path}`, { body: { sync: false }, ...options });
const revokeEntity = (id: string) => world.write("auth/token/revoke-batch", { entity_id: id });
const issue = async (path: string, options: CallOptions): Promise<string> =>
  authOf(await world.node.call("update", path, options)).token;
const read = async <T>(body: (tx: Transaction) => Promise<T> | T): Promise<T> =>
  (await runTransaction(world.node.store, body, { mode: "read", deadlineMs: Number.POSITIVE_INFINITY })).result;

async function background(): Promise<void> {
  for (const task of ["lease-tasks", "lease-expiry", "scheduler", "scheduler"]) {
    await world.node.core.background.run(task);
  }
}

beforeEach(() => open());

describe("a cutoff", () => {
  it("ends exactly the batch tokens that were issued before it, within one millisecond", async () => {
    const user = fc.constantFrom("alice", "alice2", "bob");
    const step = fc.tuple(fc.constantFrom("login", "login", "path", "entity", "mount"), user);
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 10 }), async (steps) => {
        const issued: { name: string; token: string; isValid: boolean }[] = [];
        for (const [action, name] of steps) {
          const { token, entityId } = await world.logInAs(name);
          issued.push({ name, token, isValid: true });
          if (action === "login") continue;
          if (action === "entity") await revokeEntity(entityId);
          else await revokePath(action === "mount" ? "auth/userpass" : `auth/userpass/login/${name}`);
          for (const each of issued) each.isValid &&= action !== "mount" && each.name !== name;
        }
        for (const { token, isValid } of issued) expect(await works(token)).toBe(isValid);
      }),
      { seed: 9, numRuns: 8 },
    );
  });

  it.each(["revoke-prefix/auth", "revoke-force/auth/userpass/login", "revoke-prefix/auth/userpass/login/ALICE"])(
    "is set by %s, for reads and writes",
    async (path) => {
      const { token } = await world.logInAs("Alice");
      await world.write(`sys/leases/${path}`, { sync: false });
      expect(await world.other.code("read", "secret/app", { token })).toBe(DENIED);
      expect(await world.other.code("update", "secret/app", { token, body: { value: "2" } })).toBe(DENIED);
      expect(await works((await world.logInAs("alice")).token)).toBe(true);
    },
  );

  it("fails a write that was authenticated before it and commits after it", async () => {
    const { token } = await world.logInAs("alice");
    const { store } = world.node;
    const commit = store.commit.bind(store);
    store.commit = async (draft, options) => {
      store.commit = commit;
      await revokePath("auth/userpass/login/alice");
      return commit(draft, options);
    };
    expect(await world.other.code("update", "secret/app", { token, body: { value: "2" } })).toBe(DENIED);
    expect(await world.read("secret/app")).toEqual({ value: "1" });
  });

  it("closes an open watch", async () => {
    const streams = await streamScene();
    await streams.policy("client", { "secret/*": ["read", "list", "subscribe"], "sys/watch/*": ["read"] });
    const watch = await streams.stream("sys/watch/secret/a", { token: await clientToken(streams, { type: "batch" }) });
    await watch.next();
    await streams.write("sys/leases/revoke-prefix/auth/token/create", { sync: false });
    await streams.put("a");
    await streams.tick(1);
    await expect(watch.take(1)).rejects.toThrow("permission denied");
  });

  it("ends the tokens of one token role, and of one namespace", async () => {
    await world.write("sys/namespaces/team", {});
    const tokens: string[] = [];
    for (const namespace of ["", "team"]) {
      for (const role of ["ci", "cd"]) {
        const settings = { token_type: "batch", orphan: true, renewable: false, path_suffix: "v-1" };
        await world.write(`auth/token/roles/${role}`, settings, { namespace });
        tokens.push(await issue(`auth/token/create/${role}`, { namespace, body: { policies: ["default"] } }));
      }
    }
    await revokePath("auth/token/create/ci", { namespace: "team" });
    const valid = await Promise.all(tokens.map((token, at) => works(token, { namespace: at < 2 ? "" : "team" })));
    expect(valid).toEqual([true, true, false, true]);
  });

  it("finds tokens from before their mount moved, however often", async () => {
    const [alice, bob] = [await world.logInAs("alice"), await world.logInAs("bob")];
    let from = "auth/userpass";
    for (let i = 0; i < 20; i++) {
      await world.write("sys/remount", { from, to: `auth/moved/${i}` });
      from = `auth/moved/${i}`;
      if (i === 0) await revokePath(`${from}/login/alice`);
    }
    expect([await works(alice.token), await works(bob.token)]).toEqual([false, true]);
    await revokePath(`${from}/login/bob`);
    expect(await works(bob.token)).toBe(false);
  });

  it("of an entity covers those merged into it, and outlives a later merge", async () => {
    const [alice, alice2, bob] = [
      await world.logInAs("alice"),
      await world.logInAs("alice2"),
      await world.logInAs("bob"),
    ];
    const merge = async (from: string, to: string) =>
      world.write("identity/entity/merge", {
        from_entity_ids: [from],
        to_entity_id: to,
        conflicting_alias_ids_to_keep: [await firstAliasId(world, to)],
      });
    await merge(alice2.entityId, alice.entityId);
    await revokeEntity(alice.entityId);
    await merge(alice.entityId, bob.entityId);
    expect(await Promise.all([alice, alice2, bob].map(({ token }) => works(token)))).toEqual([false, false, true]);
  });

  it("revokes the leases of the tokens that it ends, and no others", async () => {
    await world.write("sys/mounts/db", { type: "lease-test" });
    await world.write("db/roles/app", {});
    const credential = async (name: string): Promise<unknown> =>
      (await world.read("db/creds/app", { token: (await world.logInAs(name)).token }))?.["credential"];
    const [ended, other] = [await credential("alice"), await credential("bob")];
    await revokePath("auth/userpass/login/alice");
    const later = await credential("alice");
    await background();
    expect(outside.asked).toEqual([ended]);
    expect([...outside.live]).toEqual(expect.arrayContaining([other, later]));
  });

  it("revokes the leases of a disabled auth method's tokens", async () => {
    await world.write("sys/mounts/db", { type: "lease-test" });
    await world.write("db/roles/app", {});
    const ended = await world.read("db/creds/app", { token: (await world.logInAs("alice")).token });
    await world.read("db/creds/app");
    await world.data("delete", "sys/auth/userpass");
    await background();
    expect(outside.asked).toEqual([ended?.["credential"]]);
  });

  it("ends the tokens from before cluster version 9, which have no record and any spelling", async () => {
    const batch = new BatchTokens(world.node.barrier);
    const issued = batch.open(Buffer.from((await world.logInAs("alice")).token));
    const { record: _record, origin: _origin, ...entry } = present(issued, "the token opens");
    const tokenAt = (path: string) => Buffer.from(batch.seal({ ...entry, path }) ?? "").toString();
    const [token, asSpelled] = [tokenAt(entry.path), tokenAt("auth/userpass/login/ALICE")];
    expect([await works(token), await works(asSpelled)]).toEqual([true, true]);
    await revokePath("auth/userpass/login/alice");
    expect([await works(token), await works(asSpelled)]).toEqual([false, false]);
  });

  it("is deleted with the records of logins, and its tokens stay ended even if they outlive it", async () => {
    await world.write("sys/auth/userpass/tune", { default_lease_ttl: "2400h", max_lease_ttl: "2400h" });
    const rows = async (): Promise<number> => (await world.node.store.rows()).length;
    await world.logInAs("bob");
    await revokePath("auth/userpass/login/nobody");
    const { token } = await world.logInAs("alice");
    await world.write("sys/auth/userpass/tune", { default_lease_ttl: "1h", max_lease_ttl: "1h" });
    await background();
    const before = await rows();
    for (const name of ["alice", "a", "b"]) await revokePath(`auth/userpass/login/${name}`);
    await world.logInAs("bob");
    world.time.jumpWall(33 * DAY_MS);
    await background();
    expect(await rows()).toBe(before);
    expect(await works(token)).toBe(false);
    expect(await works((await world.logInAs("alice")).token)).toBe(true);
  });

  it("of an entity needs sudo and an entity of the namespace", async () => {
    const policy = 'path "auth/token/*" { capabilities = ["update"] }';
    await world.write("sys/policies/acl/app", { policy });
    const { token, entityId } = await world.logInAs("alice");
    expect(
      await world.other.code("update", "auth/token/revoke-batch", { token, body: { entity_id: entityId } }),
    ).toMatch(/denied/);
    await world.write("sys/namespaces/team", {});
    const foreign = world.write("auth/token/revoke-batch", { entity_id: entityId }, { namespace: "team" });
    await expect(foreign).rejects.toThrow("no entity with this ID");
  });
});

describe("the records of batch logins", () => {
  let records: BatchLogins;
  const nowMs = (): number => world.node.store.logTimeMs();

  beforeEach(() => {
    Core.open(world.node.dependencies, {
      identityJobs: () => [],
      background: () => [],
      requireAliasSpellings: () => {},
      gatekeeper: world.node.services.gatekeeper,
      expiring: () => [],
      consumerVerdict: async () => ({ answer: "yes" }),
      standing: {
        list: async () => [],
        rebind: () => false,
        remove: () => false,
        deleted: { pattern: "", describe: () => expect.unreachable(), rebind: (value) => value },
      },
      backends({ tokens }) {
        records = tokens.batchLogins;
        return [];
      },
    });
  });

  const live = (): Promise<string[]> =>
    read(async (tx) => {
      const found: string[] = [];
      for await (const { displayName, policies } of records.live(tx, nowMs()))
        found.push(`${displayName} ${policies.join()}`);
      return found.sort();
    });

  it("list the policies of tokens whose user has changed, until the tokens end", async () => {
    await world.logInAs("alice");
    await world.write("auth/userpass/users/alice", { token_policies: "home", token_ttl: "1h" });
    await world.logInAs("alice");
    await world.logInAs("bob");
    const [old, changed, bob] = ["alice app,db,default", "alice default,home", "bob app,db,default"].map(
      (each) => `userpass-${each}`,
    );
    expect(await live()).toEqual([old, changed, bob]);
    world.time.jumpWall(2 * 3_600_000);
    await revokePath("auth/userpass/login/bob");
    expect(await live()).toEqual([old]);
    await world.data("delete", "auth/userpass/users/alice");
    expect(await live()).toEqual([]);
  });

  it("are not written again by the next logins", async () => {
    await world.logInAs("alice");
    const index = await read((tx) => tx.appliedIndex);
    world.time.jumpWall(DAY_MS);
    await world.logInAs("alice");
    expect(await read((tx) => tx.appliedIndex)).toBe(index);
  });

  it("are known to be incomplete for the longest lifetime after an upgrade", async () => {
    const untilMs = (): Promise<number> => read((tx) => records.unrecordedUntilMs(tx, nowMs()));
    expect(await untilMs()).toBe(0);
    await world.node.openCore({ version: "0.3.0" }).background.run("version-history");
    const upgradedMs = Math.floor(nowMs());
    await world.node.core.background.run("batch-logins");
    world.time.jumpWall(DAY_MS);
    expect(await untilMs()).toBe(upgradedMs + 32 * DAY_MS);
    world.time.jumpWall(32 * DAY_MS);
    expect(await untilMs()).toBe(0);
  });
});
