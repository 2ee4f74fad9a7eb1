/** How logins match aliases, and who may bind an alias. */

import { generateKeyPairSync, sign } from "node:crypto";
import { jwtFactory } from "@strongroom/auth";
import { runTransaction, type Transaction } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, forgetJobIndex, forgetMigrations, identityScene } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const { privateKey, publicKey } = generateKeyPairSync("ed25519");
const KEYS = { jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })] };
const ROLE = { role_type: "jwt", user_claim: "sub", groups_claim: "groups", bound_audiences: "app" };

let world: MemoryCluster;
let accessor: string;

async function logIn(sub: string, groups: readonly string[] = [], node: 0 | 1 = 1) {
  const claims = { sub, groups, aud: "app", exp: Math.floor(world.time.wallMs() / 1000) + 60 };
  const text = [{ alg: "EdDSA" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const jwt = `${text}.${sign(null, Buffer.from(text), privateKey).toString("base64url")}`;
  const result = await world.nodeAt(node).call("update", "auth/jwt/login", { token: null, body: { role: "r", jwt } });
  return { ...authOf(result), warnings: result.kind === "data" ? (result.warnings ?? []) : [] };
}

/** Creates an entity or an external group with a policy of its own kind and an alias. Returns the ids of both. */
async function create(kind: "entity" | "group", name: string): Promise<{ id: string; aliasId: string }> {
  const settings = { policies: kind, ...(kind === "group" && { type: "external" }) };
  const id = String((await world.write(`identity/${kind}`, settings))?.["id"]);
  const alias = await world.write(`identity/${kind}-alias`, {
    name,
    mount_accessor: accessor,
    canonical_id: id,
  });
  return { id, aliasId: String(alias?.["id"]) };
}

function ignoreCase(): Promise<unknown> {
  return world.write("auth/jwt/config", { ...KEYS, aliases_ignore_case: true });
}

beforeEach(async () => {
  world = await identityScene([jwtFactory]);
  await world.write("sys/auth/jwt", { type: "jwt" });
  await world.write("auth/jwt/config", KEYS);
  await world.write("auth/jwt/role/r", ROLE);
  accessor = await world.accessor("jwt");
});

describe("an external group without its alias", () => {
  it("loses each member at the next login", async () => {
    const { aliasId } = await create("group", "dev");
    expect((await logIn("bob", ["dev"])).identityPolicies).toEqual(["group"]);
    await world.data("delete", `identity/group-alias/id/${aliasId}`);
    expect((await logIn("bob")).identityPolicies).toEqual([]);
  });

  it("is named by the write that takes the alias from it", async () => {
    await world.write(`identity/group/id/${(await create("group", "dev")).id}`, { name: "first" });
    const body = { name: "dev", mount_accessor: accessor, canonical_id: (await create("group", "ops")).id };
    expect(await world.call("update", "identity/group-alias", { body })).toMatchObject({
      warnings: [expect.stringContaining('"first" has lost this alias')],
    });
  });
});

describe("a role of an auth method that has moved", () => {
  let token: string;
  beforeEach(async () => {
    token = (await logIn("bob")).token;
    await world.write("sys/remount", { from: "auth/jwt", to: "auth/ci" });
  });

  it.each(["exists", "is deleted"])("is offboarded with its earlier tokens while it %s", async (state) => {
    if (state !== "exists") await world.call("delete", "auth/ci/role/r");
    await world.write("sys/offboard/auth/ci/role/r");
    expect(await world.code("read", "auth/token/lookup-self", { token })).toContain("permission_denied");
  });

  it("is not taken for deleted under its former path", async () => {
    expect(await world.code("update", "sys/offboard/auth/jwt/role/r")).toContain("by its path: auth/ci/role/r");
  });

  it("leaves a doubt, and the tokens of another method at its former path", async () => {
    await world.fill({ "sys/auth/jwt": { type: "jwt" }, "auth/jwt/config": KEYS, "auth/jwt/role/r": ROLE });
    const other = await logIn("ann");
    const { problems } = await world.write("sys/offboard/auth/ci/role/r");
    expect(problems).toContainEqual(expect.stringContaining("auth/ci/ has moved"));
    expect(await world.code("read", "auth/token/lookup-self", { token: other.token })).toBe("ok");
  });
});

describe("a JWT login", () => {
  it.each([
    ["bob@example.org", "dev", "Bob@Example.org", "Dev"],
    ["Bob@Example.org", "Dev", "BOB@example.org", "dev"],
  ])(
    "refuses a twin of %s without an alias, and warns of it and of %s until the mount ignores case",
    async (user, group, sub, claimed) => {
      const { id } = await create("entity", user);
      await create("group", group);
      expect(await logIn(user, [group])).toMatchObject({ entityId: id, warnings: [] });
      await expect(logIn(sub)).rejects.toThrow("aliases_ignore_case=true");
      await create("entity", sub);
      const other = await logIn(sub, [claimed]);
      expect(other.identityPolicies).toEqual(["entity"]);
      expect(other.warnings).toEqual([
        expect.stringContaining(`"${sub}" only in case`),
        expect.stringContaining(`"${claimed}" only in case`),
      ]);
      await world.data("delete", `identity/entity/id/${other.entityId}`);
      await ignoreCase();
      expect(await logIn(sub, [claimed])).toMatchObject({
        entityId: id,
        identityPolicies: ["entity", "group"],
        warnings: [],
      });
    },
  );

  it("of a leaver is refused in another case, also after the entity was deleted", async () => {
    const { entityId } = await logIn("bo@x.org");
    await world.write(`sys/offboard/${entityId}`);
    await expect(logIn("Bo@x.org")).rejects.toThrow("differs only in case");
    await world.call("delete", `identity/entity/id/${entityId}`);
    await expect(logIn("Bo@x.org")).rejects.toThrow("differs only in case");
  });

  it("gets the alias_metadata of its role, loses what that role has lost, and keeps other keys", async () => {
    await world.write("auth/jwt/role/r", { ...ROLE, alias_metadata: { team: "red", floor: "2" } });
    const { entityId } = await logIn("bo");
    const alias = async () =>
      (await world.read<{ aliases: [{ id: string; custom_metadata: object }] }>(`identity/entity/id/${entityId}`))
        .aliases[0];
    const { id, custom_metadata } = await alias();
    await world.write(`identity/entity-alias/id/${id}`, { custom_metadata: { ...custom_metadata, desk: "7" } });
    await world.write("auth/jwt/role/r", { ...ROLE, alias_metadata: { team: "blue" } });
    await logIn("bo");
    const changed = await alias();
    expect(changed.custom_metadata).toEqual({ team: "blue", desk: "7" });
    await world.pass(1);
    await logIn("bo");
    expect(await alias()).toEqual(changed);
  });

  it("of a disabled entity is refused in every case, also after the configuration was replaced", async () => {
    await ignoreCase();
    await world.write("auth/jwt/config", KEYS);
    expect(await world.read("auth/jwt/config")).toMatchObject({ aliases_ignore_case: true });
    const { entityId } = await logIn("bo@x.org");
    await world.write(`identity/entity/id/${entityId}`, { disabled: true });
    await expect(logIn("Bo@x.org")).rejects.toThrow("permission denied");
    await world.write("auth/jwt/config", { ...KEYS, aliases_ignore_case: false });
    await expect(logIn("Bo@x.org")).rejects.toThrow("permission denied");
  });

  it("creates one entity when its spellings race on two nodes", async () => {
    await ignoreCase();
    const logins = await Promise.all(["Bo", "BO", "bo", "bO"].map((sub, i) => logIn(sub, [], i % 2 === 0 ? 0 : 1)));
    expect(new Set(logins.map(({ entityId }) => entityId)).size).toBe(1);
  });

  it("keeps the entity of each spelling that had its own before, and warns", async () => {
    for (const name of ["Bo", "bo"]) await create("entity", name);
    const before = [await logIn("Bo"), await logIn("bo")];
    await ignoreCase();
    const after = [await logIn("Bo"), await logIn("bo")];
    expect(after.map(({ entityId }) => entityId)).toEqual(before.map(({ entityId }) => entityId));
    expect(after.map(({ warnings }) => warnings.length)).toEqual([1, 1]);
  });

  it("finds aliases whose spellings were never listed after their migration, and creates no second entity before it", async () => {
    const { id } = await create("entity", "Ada");
    await create("group", "OPS");
    await ignoreCase();
    await forgetJobIndex(world.node);
    const forgetSpellings = async (tx: Transaction): Promise<number> => {
      const view = world.node.services.identities.rows.view(tx);
      const pages = ["alias-name-lower/", "group-alias-name-lower/"].map((folder) => view.walk(folder, { limit: 10 }));
      return (await Promise.all(pages)).flat().map(({ path }) => view.delete(path)).length;
    };
    expect((await runTransaction(world.store, forgetSpellings, { mode: "write", deadlineMs: Infinity })).result).toBe(
      2,
    );
    await expect(logIn("aDa")).rejects.toMatchObject({ code: "unavailable" });
    expect((await logIn("Ada")).entityId).toBe(id);
    await world.runTasks("migrations");
    expect(await logIn("aDa", ["Ops"])).toMatchObject({ entityId: id, identityPolicies: ["entity", "group"] });
    expect((await logIn("Bob")).entityId).not.toBe(id);
  });

  it("lets no first login wait for the migration of data that has always listed spellings", async () => {
    await ignoreCase();
    await forgetMigrations(world.node);
    expect((await logIn("Ada")).entityId).toBe((await logIn("aDa")).entityId);
  });

  it("follows the writes of operators, who find an alias in any case", async () => {
    await ignoreCase();
    const [ada, bob] = [await create("entity", "Ada"), await create("entity", "Bob")];
    const named = { name: "ADA", mount_accessor: accessor };
    expect(await world.write("identity/entity-alias", named)).toEqual({
      id: ada.aliasId,
      canonical_id: ada.id,
    });
    const lookup = { alias_name: "ada", alias_mount_accessor: accessor };
    expect(await world.write("identity/lookup/entity", lookup)).toMatchObject({ aliases: [{ name: "Ada" }] });
    await expect(world.write(`identity/entity-alias/id/${bob.aliasId}`, named)).rejects.toThrow("another alias");
    await world.write(`identity/entity-alias/id/${ada.aliasId}`, { name: "Eve" });
    expect((await logIn("EVE")).entityId).toBe(ada.id);
    expect((await logIn("ada")).entityId).not.toBe(ada.id);
  });
});

describe("binding an alias", () => {
  const ALIASES = [
    "identity/entity-alias*",
    "identity/alias*",
    "identity/persona*",
    "identity/group-alias*",
    "identity/entity/merge",
  ];

  async function tokenFor(allowed: readonly string[], denied: readonly string[] = []): Promise<string> {
    const rules = [
      ...allowed.map((path) => `path "${path}" { capabilities = ["update", "delete"] }`),
      ...denied.map((path) => `path "${path}" { capabilities = ["deny"] }`),
    ];
    await world.write("sys/policies/acl/binder", { policy: rules.join("\n") });
    return authOf(await world.node.call("update", "auth/token/create", { body: { policies: "binder" } })).token;
  }

  it("CVE-2021-41802: needs update on the owner for each write that leads another login to it", async () => {
    const [admin, admins, own] = [await create("entity", "admin"), await create("group", "admins"), await logIn("eve")];
    const userpass = await world.accessor("userpass");
    const mine = { name: "alice", mount_accessor: userpass, canonical_id: admin.id };
    const writes = [
      ["identity/entity-alias", mine],
      ["identity/alias", { ...mine, canonical_id: "", entity_id: admin.id }],
      ["identity/persona", mine],
      [`identity/entity-alias/id/${admin.aliasId}`, { name: "mallory" }],
      [`identity/entity-alias/id/${admin.aliasId}`, { mount_accessor: userpass }],
      ["identity/entity/merge", { from_entity_ids: own.entityId, to_entity_id: admin.id }],
      ["identity/group-alias", { ...mine, canonical_id: admins.id }],
      [`identity/group-alias/id/${admins.aliasId}`, { name: "everyone" }],
    ] as const;
    const token = await tokenFor(ALIASES);
    for (const [path, body] of writes) {
      expect(await world.other.code("update", path, { token, body }), path).toMatch(
        /^permission_denied: binding an alias/,
      );
    }
    expect(
      await world.other.code("update", `identity/entity-alias/id/${admin.aliasId}`, {
        token,
        body: { custom_metadata: "a=b" },
      }),
    ).toBe("ok");
    for (const kind of ["entity", "group"]) {
      expect(
        await world.other.code("update", `identity/${kind}-alias`, {
          token,
          body: { name: "new", mount_accessor: accessor },
        }),
      ).toBe("ok");
    }
  });

  it.each([
    [["identity/entity/id/*"], [], "ok"],
    [["identity/entity/name/admin"], [], "ok"],
    [["identity/entity"], [], "ok"],
    [["identity/entity/name/other"], [], "permission_denied"],
    [["identity/entity", "identity/entity/name/*"], ["identity/entity/id/*"], "permission_denied"],
    [["identity/entity"], ["identity/entity/name/ADMIN"], "permission_denied"],
  ])("with update on %j and a deny on %j is %s", async (allowed, denied, outcome) => {
    const entity = await world.write("identity/entity", { name: "Admin" });
    const body = { name: "eve", mount_accessor: accessor, canonical_id: entity?.["id"] };
    const token = await tokenFor([...ALIASES, ...allowed], denied);
    expect((await world.other.code("update", "identity/entity-alias", { token, body })).split(":")[0]).toBe(outcome);
  });
});
