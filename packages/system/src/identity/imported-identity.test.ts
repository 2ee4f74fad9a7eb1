/** What the identity store and the table of mounts take from another server during a complete move. */
import { generateKeyPairSync } from "node:crypto";
import { codeOf, periodAt, toBase32 } from "@strongroom/logical";
import { describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { identityScene } from "../testing/scenes/identities.ts";
import { authOf } from "../testing/test-node.ts";

const ID = "0f6a82bc-9afb-a2d8-96e7-d14860383bca";

async function duringImport(): Promise<MemoryCluster> {
  const world = await identityScene();
  await world.write("sys/move", { source: "old/", addresses: ["http://127.0.0.1:1"] });
  return world;
}

const jwk = (kid: string) => ({
  ...generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({ format: "jwk" }),
  kid,
  alg: "ES256",
});

describe("imported_id", () => {
  it("is kept for a mount unless a mount of any namespace has it", async () => {
    const world = await duringImport();
    await world.write("sys/namespaces/team", {});
    const accessorAt = async (path: string, imported_id: string) => {
      await world.write(path, { type: "userpass", imported_id });
      return (await world.read(path))?.["accessor"];
    };
    expect(await accessorAt("sys/auth/a", "auth_userpass_1a2b3c4d")).toBe("auth_userpass_1a2b3c4d");
    expect(await accessorAt("team/sys/auth/a", "auth_userpass_1a2b3c4d")).not.toBe("auth_userpass_1a2b3c4d");
    for (const wrong of ["kv_1a2b3c4d", "auth_token_1a2b3c4d", "auth_a/b_1a2b3c4d", "auth_userpass"]) {
      await expect(accessorAt("sys/auth/b", wrong), wrong).rejects.toThrow("must be an accessor");
    }
  });

  it.each([
    ["", ["update"], false],
    ["team/", ["update", "sudo"], false],
    ["", ["update", "sudo"], true],
  ])("is open to a token of the namespace %j with %j: %s", async (namespace, capabilities, isOpen) => {
    const world = await duringImport();
    await world.write("sys/namespaces/team", {});
    await world.write("team/sys/auth/userpass", { type: "userpass" });
    const alias = { name: "ada", mount_accessor: (await world.read("team/sys/auth/userpass"))?.["accessor"] };
    const policy = `path "*" { capabilities = ${JSON.stringify(capabilities)} }`;
    await world.write(`${namespace}sys/policies/acl/all`, { policy });
    const created = await world.node.call("update", `${namespace}auth/token/create`, {
      body: { policies: ["all"] },
    });
    for (const [path, body] of Object.entries({
      "sys/mounts/kv": { type: "kv", imported_id: "kv_1a2b3c4d" },
      "identity/entity-alias": { ...alias, imported_id: ID },
      "identity/group-alias": { ...alias, imported_id: ID },
      "identity/mfa/method/totp": { issuer: "Shop", imported_id: ID },
      "identity/oidc/client/wiki": { client_type: "public", imported_id: "wiki" },
    })) {
      const code = await world.other.code("update", `team/${path}`, { token: authOf(created).token, body });
      expect(code, path).toMatch(isOpen ? /^ok/ : /permission_denied/);
    }
  });

  it("replaces the ID of an application, but not with that of another", async () => {
    const world = await duringImport();
    const write = (name: string, body: Record<string, string>) => world.write(`identity/oidc/client/${name}`, body);
    await write("wiki", { imported_id: "first", imported_secret: "a" });
    await expect(write("shop", { imported_id: "first", imported_secret: "b" })).rejects.toThrow("has this client ID");
    await expect(write("shop", { imported_id: "second" })).rejects.toThrow("needs it");
    await write("wiki", { imported_id: "second", imported_secret: "c" });
    await write("shop", { imported_id: "first", imported_secret: "b" });
    expect(await world.read("identity/oidc/client/wiki")).toMatchObject({
      client_id: "second",
      client_secret: "c",
    });
  });
});

describe("identity/import/totp", () => {
  it("checks codes with the settings of the enrolment, and leaves a secret alone that was made here", async () => {
    const world = await duringImport();
    const [alice, bob] = [(await world.logInAs("alice")).entityId, (await world.logInAs("bob")).entityId];
    await world.write("identity/mfa/method/totp", { issuer: "Shop", imported_id: ID });
    await world.write("identity/mfa/method/totp/admin-generate", { method_id: ID, entity_id: bob });
    await world.write("identity/mfa/login-enforcement/all", {
      mfa_method_ids: [ID],
      auth_method_types: ["userpass"],
    });
    const settings = { secret: Buffer.alloc(20, 7), algorithm: "SHA256", digits: 8, periodSeconds: 60 } as const;
    const seed = { key: toBase32(settings.secret), algorithm: "SHA256", digits: 8, period: 60 };
    const send = (entity_id: string, body: object) =>
      world.write("identity/import/totp", { method_id: ID, entity_id, ...body });
    const validate = async () => {
      const login = await world.node.call("update", "auth/userpass/login/alice", {
        token: null,
        body: { password: "pw" },
      });
      const [, mfa_request_id] = /"(?:mfa_request_id|requestId)":"([^"]+)"/.exec(JSON.stringify(login)) ?? [];
      const mfa_payload = { [ID]: [codeOf(settings, periodAt(settings, world.time.wallMs()))] };
      return world.node.call("update", "sys/mfa/validate", { token: null, body: { mfa_request_id, mfa_payload } });
    };
    await send(alice, seed);
    expect(authOf(await validate()).entityId).toBe(alice);
    // A repeated import does not make the code unused.
    await send(alice, seed);
    await expect(validate()).rejects.toThrow();
    await expect(send(bob, seed)).rejects.toThrow("has enrolled here");
    for (const entity of [alice, bob]) await send(entity, {});
    expect(await world.read(`identity/mfa/enrolment/${alice}`)).toMatchObject({
      methods: [{ enrolled: false }],
    });
    expect(await world.read(`identity/mfa/enrolment/${bob}`)).toMatchObject({ methods: [{ enrolled: true }] });
  });
});

describe("identity/import/oidc-key", () => {
  it("replaces a key only while it is paused, and only from its source", async () => {
    const world = await duringImport();
    const send = (body: object) =>
      world.write("identity/import/oidc-key/apps", {
        imported_from: "old/identity/",
        algorithm: "ES256",
        signing_key: jwk("a"),
        ...body,
      });
    await expect(send({ algorithm: "RS256" })).rejects.toThrow("must be a private JWK for RS256");
    await expect(send({ signing_key: { ...jwk("a"), d: undefined } })).rejects.toThrow("must be a private JWK");
    await expect(send({ retired_keys: [jwk("b")] })).rejects.toThrow("with kid, alg and exp");
    const retired = { ...jwk("b"), d: undefined, exp: 4_000_000_000 };
    for (const retired_keys of [retired, Array.from({ length: 1001 }, () => retired)])
      await expect(send({ retired_keys })).rejects.toThrow("a list of at most 1000");
    await send({ retired_keys: [retired] });
    await send({});
    await expect(send({ imported_from: "other/identity/" })).rejects.toThrow("another source");
    await world.write("identity/oidc/key/apps/pause", { paused: false });
    await expect(send({})).rejects.toThrow("rotates here");
    await world.data("delete", "sys/move");
    await expect(send({})).rejects.toThrow("no move is open");
  });
});

describe("sys/import-record-stamp", () => {
  it("changes with a secret that no read shows, and with nothing else", async () => {
    const world = await duringImport();
    const stampOf = async (path: string) => (await world.write("sys/import-record-stamp", { path }))?.["stamp"];
    const before = await stampOf("auth/userpass/users/alice");
    await world.write("auth/userpass/users/bob/password", { password: "other" });
    expect(await stampOf("auth/userpass/users/alice")).toBe(before);
    await world.write("auth/userpass/users/alice/password", { password: "other" });
    expect(await stampOf("auth/userpass/users/alice")).not.toBe(before);
    expect(await stampOf("auth/userpass/users/nobody")).toBe("");
    for (const path of ["", "sys/mounts", "auth/userpass/login/alice"])
      await expect(stampOf(path)).rejects.toThrow("must name");
  });
});
