import { utf8 } from "@strongroom/runtime";
import { readSnapshot } from "@strongroom/storage";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/namespaces/a");
});

const send = (path: string, body: object, token?: string) => world.code("update", path, { body, token });

describe("the routes of tokens", () => {
  it("name what is wrong with a request", async () => {
    const batchRole = { token_type: "batch", orphan: true, renewable: false };
    const batch = { type: "batch", policies: ["p"] };
    const { token } = await world.createToken(batch);
    for (const [path, body, refusal] of [
      ["create", { ...batch, meta: { a: "x".repeat(8192) } }, "too large for a batch token"],
      ["create", { num_uses: -1 }, "cannot be negative"],
      ["create", { id: "a b" }, "printable ASCII"],
      ["create", { entity_alias: "a" }, "in combination with token role"],
      ["roles/-a", {}, "a role name consists"],
      ["roles/a", { path_suffix: "a/b" }, "path_suffix consists"],
      ["roles/a", { token_num_uses: -1 }, "cannot be negative"],
      ["roles/a", { ...batchRole, period: 1 }, "periodic"],
      ["roles/a", { ...batchRole, explicit_max_ttl: 1 }, "explicit max TTL"],
      ["renew", {}, "missing token ID"],
      ["renew", { token }, "cannot be renewed"],
      ["revoke", {}, "missing token ID"],
      ["revoke", { token }, "cannot be revoked"],
      ["renew-accessor", {}, "missing accessor"],
      ["lookup-accessor", {}, "missing accessor"],
      ["revoke-batch", {}, "missing entity_id"],
    ] as const)
      expect(await send(`auth/token/${path}`, body)).toContain(refusal);
    for (const body of [batchRole, { token_type: "" }, { token_type: "default" }])
      await world.write("auth/token/roles/a", body);
    expect(await world.read("auth/token/roles/a")).toMatchObject(batchRole);
  });

  it("create one in a namespace below only with sudo, and never with root or a chosen ID", async () => {
    const token = await world.token("p", { "a/auth/token/create": "update" });
    expect(await send("a/auth/token/create", {}, token)).toContain("needs the sudo capability");
    expect(await send("a/auth/token/create", { policies: ["ROOT"] })).toContain("from a parent namespace");
    expect(await send("a/auth/token/create", { id: "mine" })).toContain("in the root namespace");
    expect((await world.logIn("a/auth/token/create")).policies).toEqual(["default"]);
  });

  it("reach no token of a namespace above, and renew none of a locked one", async () => {
    const { token, accessor } = await world.createToken({ ttl: 60 });
    for (const route of ["lookup", "renew", "revoke"])
      expect(await send(`a/auth/token/${route}`, { token })).toContain("bad token");
    expect(await send("a/auth/token/lookup-accessor", { accessor })).toContain("invalid accessor");
    const below = await world.logIn("a/auth/token/create");
    expect(await world.data("list", "a/auth/token/accessors/")).toEqual({ keys: [below.accessor] });
    await world.write("sys/namespaces/api-lock/lock/a");
    expect(await send("auth/token/renew", { token: below.token })).toContain("locked");
  });

  it("show the optional properties of a token only if it has them", async () => {
    await world.write("a/auth/token/roles/r", { period: 60, bound_cidrs: "10.0.0.0/8", allowed_entity_aliases: "ann" });
    expect(await send("a/auth/token/create/r", { entity_alias: "bob" })).toContain("invalid 'entity_alias'");
    const { token, entityId } = await world.logIn("a/auth/token/create/r", { entity_alias: "ann" });
    await world.write(`a/identity/entity/id/${entityId}`, { policies: ["more"] });
    world.time.advance(1000);
    await world.write("auth/token/renew", { token });
    const optional = {
      bound_cidrs: ["10.0.0.0/8"],
      identity_policies: ["more"],
      last_renewal_time: world.time.wallMs() / 1000,
      namespace_path: "a/",
      period: 60,
      role: "r",
    };
    expect(await world.write("auth/token/lookup", { token })).toMatchObject(optional);
    const plain = await world.write("auth/token/lookup", {
      token: (await world.createToken({ ttl: 9, renewable: false })).token,
    });
    expect(plain).toMatchObject({ renewable: false, ttl: 9, meta: null });
    for (const name of [...Object.keys(optional), "logged_out"]) expect(plain).not.toHaveProperty(name);
  });

  it("describe only the routes of orphans as such", async () => {
    for (const route of ["create", "create-orphan", "revoke", "revoke-orphan"]) {
      const help = JSON.stringify(await world.call("help", `auth/token/${route}`));
      const phrases = route.startsWith("create")
        ? ["without a parent.", "outlives your login", "outlives the login"]
        : ["keep its children", "become orphans"];
      expect(phrases.filter((phrase) => help.includes(phrase))).toEqual(route.endsWith("orphan") ? phrases : []);
    }
  });

  it("take a name from the audit trail only from a client that may list accessors", async () => {
    const token = await world.token("p", { "auth/token/*": "update" });
    const body = { accessor: "0123456789ab" };
    expect(await send("auth/token/revoke-accessor", body, token)).toContain("needs list and sudo");
    expect(await send("auth/token/lookup-accessor", body)).toContain("invalid accessor");
  });

  it("reveal nothing about a name to a client that loses that right during its request", async () => {
    await world.person("ann");
    const token = await world.token("p", { "auth/token/*": "update list sudo" });
    const lookUp = () => send("auth/token/lookup-accessor", { accessor: "ann" }, token);
    expect(await lookUp()).toContain("not one token");
    vi.spyOn(world.store, "linearizableSnapshot").mockImplementationOnce(async () => {
      const before = world.store.localSnapshot();
      await world.policy("p", { "auth/token/*": "update" });
      return before;
    });
    expect(await lookUp()).toContain("invalid accessor");
  });

  it("change no token of a namespace that is deleted meanwhile", async () => {
    const { token } = await world.logIn("a/auth/token/create");
    world.beforeNextCommit(() => world.call("delete", "sys/namespaces/a"));
    expect(await send("auth/token/revoke", { token })).toContain("bad token");
  });

  it("renew no token of a namespace that is locked meanwhile", async () => {
    const { token } = await world.logIn("a/auth/token/create");
    world.beforeNextCommit(() => world.write("sys/namespaces/api-lock/lock/a"));
    expect(await send("auth/token/renew", { token })).toContain("locked");
  });
});

describe("the origin of a child token", () => {
  async function originOfChild(parent?: string) {
    const { token } = await world.createToken({ policies: ["default"] }, parent ? { token: parent } : {});
    const { store } = world.node.services.tokens;
    return readSnapshot(
      world.node.store.localSnapshot(),
      (tx) => store.lookup(tx, store.hash(utf8(token)), "read")?.origin,
    );
  }

  it("keeps the gates of a parent without sudo", async () => {
    await world.policy("creator", { "auth/token/create": "update" });
    const { token } = await world.createToken({ policies: ["creator"] });
    expect(await originOfChild(token)).toMatchObject({ gates: [{ policies: ["creator", "default"] }] });
    expect((await originOfChild())?.gates).toBeUndefined();
  });

  it("has an empty role if no role has created it", async () => {
    expect(await originOfChild()).toMatchObject({ role: "" });
  });
});
