import { runTransaction, type Transaction } from "@strongroom/storage";
import { authOf, emptyTrash, firstAliasId, identityScene } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { Identities } from "./identities.ts";
import { IdentityRows } from "./identity-rows.ts";

const DENIED = expect.stringContaining("permission_denied");

describe("a walk over the entities", () => {
  it("reuses the entities of an earlier one until the caches are dropped, as after a seal", async () => {
    const world = await identityScene();
    await world.logInAs("alice");
    const { store, barrier } = world.node;
    const identities = new Identities(new IdentityRows(barrier), () => 0);
    const walk = async (tx: Transaction) => {
      const all = [];
      for await (const page of identities.entities.pages(tx)) all.push(...page);
      return all[0];
    };
    const first = async () =>
      (await runTransaction(store, walk, { mode: "read", deadlineMs: Number.POSITIVE_INFINITY })).result;
    const known = await first();
    expect(await first()).toBe(known);
    identities.onInvalidation({ type: "all", index: 0 });
    const again = await first();
    expect(again).toEqual(known);
    expect(again).not.toBe(known);
  });
});

describe("a login", () => {
  it("creates the user's entity once, whatever the case of the name", async () => {
    const world = await identityScene();
    const first = await world.logInAs("alice");
    const second = await world.logInAs("ALICE");
    expect(first.entityId).toMatch(/^[0-9a-f-]{36}$/);
    expect(second.entityId).toBe(first.entityId);
    expect((await world.logInAs("bob")).entityId).not.toBe(first.entityId);
    const entity = await world.read(`identity/entity/id/${first.entityId}`);
    expect(entity).toMatchObject({ disabled: false, aliases: [{ name: "alice", mount_type: "userpass" }] });
    expect(await world.data("list", "identity/entity/id")).toMatchObject({ keys: { length: 2 } });
  });

  it("creates one entity if two nodes serve the user's first logins at once", async () => {
    const world = await identityScene();
    const body = { password: "pw" };
    const logins = [0, 1, 0, 1].map((at) => {
      const node = world.nodeAt(at);
      return node.call("update", "auth/userpass/login/alice", { token: null, body });
    });
    await Promise.all(logins);
    expect(await world.data("list", "identity/entity/id")).toMatchObject({ keys: { length: 1 } });
  });

  it("with an AppRole has the role's name in the alias", async () => {
    const world = await identityScene();
    await world.write("auth/approle/role/ci", { bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.0/8" });
    const role = await world.read("auth/approle/role/ci/role-id");
    await world.write("auth/approle/login", { role_id: role?.["role_id"] }, { token: null });
    const found = await world.write("identity/lookup/entity", {
      alias_name: role?.["role_id"],
      alias_mount_accessor: await world.accessor("approle"),
    });
    expect(found?.["aliases"]).toMatchObject([{ metadata: { role_name: "ci" } }]);
  });
});

describe("the policies of an identity", () => {
  it("apply to existing tokens on all nodes with the write that changes the entity", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    expect(await world.other.code("read", "secret/app", { token })).toEqual(DENIED);
    await world.write(`identity/entity/id/${entityId}`, { policies: ["app"] });
    expect(await world.other.code("read", "secret/app", { token })).toBe("ok");
    expect((await world.logInAs("alice")).identityPolicies).toEqual(["app"]);
    await world.write(`identity/entity/id/${entityId}`, { policies: [] });
    expect(await world.other.code("read", "secret/app", { token })).toEqual(DENIED);
  });

  it("reach members through nested groups, and end with the membership", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    const inner = await world.write("identity/group", { name: "inner", member_entity_ids: [entityId] });
    const outer = { name: "outer", policies: ["app"], member_group_ids: [inner?.["id"]] };
    await world.write("identity/group", outer);
    expect(await world.other.code("update", "secret/app", { token, body: { value: "2" } })).toBe("ok");
    const entity = await world.read(`identity/entity/id/${entityId}`);
    expect(entity).toMatchObject({ direct_group_ids: [inner?.["id"]], group_ids: { length: 2 } });
    await world.write("identity/group", { name: "inner", member_entity_ids: [] });
    expect(await world.other.code("update", "secret/app", { token, body: { value: "3" } })).toEqual(DENIED);
    await world.write("identity/group", { name: "inner", member_entity_ids: [entityId] });
    expect(await world.other.code("read", "secret/app", { token })).toBe("ok");
    await world.data("delete", "identity/group/name/OUTER");
    expect(await world.other.code("read", "secret/app", { token })).toEqual(DENIED);
  });

  it("do not commit a write that raced with their end", async () => {
    const world = await identityScene();
    const { entityId } = await world.logInAs("alice");
    await world.write("identity/group", { name: "g", policies: ["app"], member_entity_ids: [entityId] });
    const { store, barrier } = world.node;
    const identities = new Identities(new IdentityRows(barrier), () => 0);
    store.onInvalidation((event) => identities.onInvalidation(event));
    const seen: (readonly string[] | undefined)[] = [];
    const write = async (tx: Transaction): Promise<void> => {
      seen.push(identities.of(tx, entityId)?.policies);
      tx.put(Uint8Array.of(0x40, 0xff), 0, new Uint8Array(0));
      if (seen.length === 1) await world.write("identity/group", { name: "g", policies: [] });
    };
    await runTransaction(store, write, { mode: "write", deadlineMs: store.clock.monotonicMs() + 10_000 });
    expect(seen).toEqual([["app"], []]);
  });

  it("never include root, however it is spelled", async () => {
    const world = await identityScene();
    const { entityId } = await world.logInAs("alice");
    for (const name of ["root", "ROOT", " root "]) {
      const body = { name: "x", policies: [name] };
      for (const path of [
        "identity/entity",
        `identity/entity/id/${entityId}`,
        "identity/entity/name/x",
        "identity/group",
      ])
        expect(await world.other.code("update", path, { token: world.node.rootToken, body })).toContain(
          "cannot contain root",
        );
    }
  });

  it("fill templates, and end with a renamed entity", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    await world.write(`identity/entity/id/${entityId}`, { name: "al", policies: "home" });
    expect(await world.other.code("update", "secret/al/x", { token, body: { a: "1" } })).toBe("ok");
    expect(await world.other.code("update", "secret/bob/x", { token, body: { a: "1" } })).toEqual(DENIED);
    await world.write(`identity/entity/id/${entityId}`, { name: "bob" });
    expect(await world.other.code("read", "secret/al/x", { token })).toEqual(DENIED);
  });

  it("are in the audit trail with the entity", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    await world.write(`identity/entity/id/${entityId}`, { policies: ["app"] });
    await world.other.code("read", "secret/app", { token });
    expect(world.other.auditRecords().at(-1)).toMatchObject({
      auth: {
        entity_id: entityId,
        identity_policies: ["app"],
        token_policies: ["default"],
        policies: ["app", "default"],
      },
    });
  });
});

describe("the tokens of an entity", () => {
  it("are refused while it is disabled, and for good when it is deleted", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    const works = (): Promise<string> => world.other.code("read", "auth/token/lookup-self", { token });
    await world.write(`identity/entity/id/${entityId}`, { disabled: true });
    expect(await works()).toEqual(DENIED);
    await expect(world.logInAs("alice")).rejects.toThrow("permission denied");
    await world.write(`identity/entity/id/${entityId}`, { disabled: false });
    expect(await works()).toBe("ok");
    await world.data("delete", `identity/entity/id/${entityId}`);
    expect(await works()).toEqual(DENIED);
    expect((await world.logInAs("alice")).entityId).not.toBe(entityId);
  });

  it("belong to the entity that it is merged into", async () => {
    const world = await identityScene();
    const { token, entityId } = await world.logInAs("alice");
    const to = await world.write("identity/entity", { name: "staff", policies: ["app"] });
    await world.write("identity/entity/merge", { from_entity_ids: entityId, to_entity_id: to?.["id"] });
    expect(await world.other.code("read", "secret/app", { token })).toBe("ok");
    expect((await world.logInAs("alice")).entityId).toBe(to?.["id"]);
    await world.write("identity/entity/name/staff", { disabled: true });
    expect(await world.other.code("read", "auth/token/lookup-self", { token })).toEqual(DENIED);
  });
});

describe("aliases", () => {
  it("on one mount must be chosen from when entities are merged", async () => {
    const world = await identityScene();
    const [alice, bob] = [await world.logInAs("alice"), await world.logInAs("bob")];
    const merge = { from_entity_ids: [alice.entityId], to_entity_id: bob.entityId };
    const root = world.node.rootToken;
    expect(await world.other.code("update", "identity/entity/merge", { token: root, body: merge })).toContain(
      "conflicting_alias_ids_to_keep",
    );
    const keep = await firstAliasId(world, alice.entityId);
    await world.write("identity/entity/merge", { ...merge, conflicting_alias_ids_to_keep: [keep] });
    expect((await world.logInAs("alice")).entityId).toBe(bob.entityId);
    expect((await world.logInAs("bob")).entityId).not.toBe(bob.entityId);
  });

  it("cannot be moved to another entity by a token that may only write aliases", async () => {
    const world = await identityScene();
    const [alice, bob] = [await world.logInAs("alice"), await world.logInAs("bob")];
    const policy = 'path "identity/entity-alias/*" { capabilities = ["read", "update"] }';
    await world.write("sys/policies/acl/aliases", { policy });
    await world.write(`identity/entity/id/${alice.entityId}`, { policies: "aliases" });
    await world.data("delete", `identity/entity-alias/id/${await firstAliasId(world, bob.entityId)}`);
    const id = await firstAliasId(world, alice.entityId);
    const move = { canonical_id: bob.entityId };
    expect(
      await world.other.code("update", `identity/entity-alias/id/${id}`, { token: alice.token, body: move }),
    ).toEqual(DENIED);
    expect((await world.logInAs("alice")).entityId).toBe(alice.entityId);
  });

  it("are unique on a mount, whatever the case if the method ignores it", async () => {
    const world = await identityScene();
    const alice = await world.logInAs("alice");
    const mount = { mount_accessor: await world.accessor("userpass") };
    const again = await world.write("identity/entity-alias", { name: "Alice", ...mount });
    expect(again?.["canonical_id"]).toBe(alice.entityId);
    const other = await world.write("identity/entity-alias", { name: "bob", ...mount });
    const rename = world.other.code("update", `identity/entity-alias/id/${String(other?.["id"])}`, {
      token: world.node.rootToken,
      body: {
        name: "ALICE",
      },
    });
    expect(await rename).toContain("another alias with this name");
  });
});

describe("groups", () => {
  it("cannot contain themselves", async () => {
    const world = await identityScene();
    const a = await world.write("identity/group", { name: "a" });
    const b = await world.write("identity/group", { name: "b", member_group_ids: [a?.["id"]] });
    const cycle = { name: "a", member_group_ids: [b?.["id"]] };
    expect(await world.other.code("update", "identity/group", { token: world.node.rootToken, body: cycle })).toContain(
      "cyclic",
    );
  });

  it("that were purged are removed from their members", async () => {
    const world = await identityScene();
    const { entityId } = await world.logInAs("alice");
    const [node] = world.nodes;
    const rows = await node.store.rowCount();
    await world.write("identity/group", { name: "g", member_entity_ids: [entityId] });
    await world.data("delete", "identity/group/name/g");
    await emptyTrash(node);
    expect(await world.read(`identity/entity/id/${entityId}`)).toMatchObject({ direct_group_ids: [] });
    expect(await node.store.rowCount()).toBe(rows);
  });
});

describe("an orphan token", () => {
  it.each([
    ["create-orphan", {}],
    ["create", { no_parent: true }],
    ["create/job", {}],
    ["create/job", { type: "batch" }],
  ])("from %s with %j has neither the entity nor the identity policies of its creator", async (path, more) => {
    const world = await identityScene();
    const policy = 'path "auth/token/create*" { capabilities = ["update", "sudo"] }';
    await world.write("sys/policies/acl/ci", { policy });
    const role = {
      orphan: true,
      allowed_policies: "default",
      disallowed_policies: "app",
      allowed_entity_aliases: "job",
    };
    await world.write("auth/token/roles/job", role);
    const { token, entityId } = await world.logInAs("alice");
    await world.write(`identity/entity/id/${entityId}`, { policies: "app,ci" });
    const create = async (at: string, body: object): Promise<ReturnType<typeof authOf>> =>
      authOf(await world.node.call("update", `auth/token/${at}`, { token, body: { policies: "default", ...body } }));
    const orphan = await create(path, more);
    expect(orphan).toMatchObject({ orphan: true, entityId: "", identityPolicies: [] });
    expect(await world.other.code("read", "secret/app", { token: orphan.token })).toMatch(/^permission_denied/);
    expect((await create("create", {})).entityId).toBe(entityId);
    expect(["", entityId]).not.toContain((await create("create/job", { entity_alias: "job" })).entityId);
  });
});
