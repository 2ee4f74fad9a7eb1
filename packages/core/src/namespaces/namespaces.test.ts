import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, sweepTenants, tenantLease, tenantScene, wireCode, wrapOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const DENIED = /^permission_denied/;

let world: MemoryCluster;
let alice: string;

beforeEach(async () => {
  world = await tenantScene();
  alice = await addTenant(world, "a/");
});

describe("sys/namespaces", () => {
  it("creates, patches and lists namespaces", async () => {
    const created = await world.write("a/sys/namespaces/b", { custom_metadata: { x: "1", y: "2" } });
    expect(created).toMatchObject({ path: "a/b/", locked: false, tainted: false });
    const patch = { body: { custom_metadata: { x: null, z: "3" } }, contentType: "application/merge-patch+json" };
    const patched = { ...created, custom_metadata: { y: "2", z: "3" } };
    expect(await world.data("patch", "a/sys/namespaces/b", patch)).toEqual(patched);
    expect(await world.data("list", "a/sys/namespaces/")).toEqual({ keys: ["b/"], key_info: { "b/": patched } });
    const query = new Map([["scan", ["true"]]]);
    expect(await world.data("list", "sys/namespaces/", { query })).toMatchObject({ keys: ["a/", "a/b/"] });
    expect(await world.other.code("list", "a/sys/namespaces/", { query, token: alice })).toMatch(DENIED);
  });

  it("refuses reserved and ambiguous names, and malformed settings", async () => {
    for (const name of [
      "root",
      "ROOT",
      "sys",
      "auth",
      "identity",
      "cubbyhole",
      "x/y",
      "x y",
      "+",
      "x*",
      ".x",
      "x".repeat(513),
    ]) {
      expect(await world.other.code("update", `a/sys/namespaces/${name}`), name).toMatch(/^invalid_request/);
    }
    for (const body of [{ custom_metadata: { x: 1 } }, { custom_metadata: { x: "x".repeat(8192) } }]) {
      expect(await world.other.code("update", "a/sys/namespaces/b", { body })).toMatch(/^invalid_request/);
    }
    expect(await world.data("list", "a/sys/namespaces/")).toBeUndefined();
  });

  it("gives a path to a mount or to a namespace, even if they race", async () => {
    const mount = wireCode(world.write("sys/mounts/x/kv", { type: "kv" }));
    const outcomes = await Promise.all([mount, world.other.code("update", "sys/namespaces/x")]);
    expect(outcomes.filter((outcome) => outcome === "ok")).toHaveLength(1);
    expect(await world.other.code("update", "a/sys/namespaces/secret")).toMatch(/conflicts with existing mount/);
    expect(await world.other.code("update", "sys/mounts/a/kv", { body: { type: "kv" } })).toMatch(
      /by the namespace a\//,
    );
    await world.write("sys/mounts/kv", { type: "kv" });
    expect(await world.other.code("update", "sys/remount", { body: { from: "kv", to: "a/kv" } })).toMatch(
      /by the namespace a\/: a mount moves only within its namespace/,
    );
  });

  it.each([
    ["update", "sys/leases/revoke-prefix/a/db"],
    ["update", "sys/leases/revoke-force/a"],
    ["update", "sys/leases/revoke/a/LEASE"],
    ["delete", "sys/mounts/a/db"],
  ] as const)("does not report success for %s %s, which ends nothing", async (operation, path) => {
    const leaseId = await tenantLease(world, "a/");
    expect(await world.other.code(operation, path.replace("LEASE", leaseId))).toContain("the namespace a/");
  });
});

describe("a request to a namespace", () => {
  it("is refused if there is no such namespace", async () => {
    expect(await world.other.code("read", "sys/mounts", { namespace: "a/b" })).toMatch(/^namespace_not_found/);
  });

  it("reaches no endpoint of the whole cluster", async () => {
    for (const path of [
      "seal",
      "unseal",
      "rotate",
      "step-down",
      "audit/x",
      "quotas/config",
      "storage/raft/join-token",
    ]) {
      expect(await world.other.code("update", `a/sys/${path}`, { token: alice }), path).toMatch(
        /only available in root/,
      );
    }
    const options = { token: alice, namespace: "a" };
    expect(await world.other.code("read", "sys/storage/raft/snapshot", options)).toMatch(/only available in root/);
    expect(await world.other.code("read", "sys/seal-status", options)).toBe("ok");
    const { paths } = await world.read("sys/internal/specs/openapi", options);
    expect(paths).toHaveProperty(["/auth/token/create"]);
    expect(paths).not.toHaveProperty(["/sys/seal"]);
  });

  it("is audited with its namespace and that of its policies", async () => {
    await addTenant(world, "a/b/");
    const [a, b] = [await world.read("sys/namespaces/a"), await world.read("a/sys/namespaces/b")];
    await world.other.code("read", "b/secret/x", { token: alice, namespace: "a" });
    expect(world.other.auditRecords().at(-1)).toMatchObject({
      auth: { policy_results: { granting_policies: [{ name: "admin", namespace_id: a["id"] }] } },
      request: { namespace: { id: b["id"], path: "a/b/" }, path: "secret/x" },
    });
  });

  it("needs a rule with the namespace's path if its token is from above", async () => {
    const policy = 'path "secret/*" { capabilities = ["read"] }\npath "a/secret/x" { capabilities = ["read"] }';
    await world.write("sys/policies/acl/admin", { policy });
    const token = (await world.logIn("auth/token/create", { policies: ["admin"] })).token;
    expect(await world.other.code("read", "secret/x", { token, namespace: "a" })).toBe("ok");
    expect(await world.other.code("read", "secret/y", { token, namespace: "a" })).toMatch(DENIED);
    expect(await world.read("sys/internal/ui/mounts/a/secret/x", { token })).toMatchObject({
      path: "a/secret/",
    });
    expect(await world.write("sys/policies/explain", { path: "a/secret/x" }, { token })).toMatchObject({
      allowed: true,
    });
    const capabilities = await world.write("sys/capabilities", { token: alice, paths: ["x", "a/x"] });
    expect(capabilities).toEqual({ x: ["deny"], "a/x": expect.arrayContaining(["read"]) });
  });

  it("finds a lease by its id alone", async () => {
    const options = { token: alice, body: { lease_id: await tenantLease(world, "a/", { token: alice }), sync: false } };
    expect(await world.other.code("update", "sys/leases/renew", options)).toBe("ok");
    expect(await world.other.code("update", "sys/leases/revoke", options)).toBe("ok");
    await sweepTenants(world.node);
    expect(world.outside.live.size).toBe(0);
  });

  it("is wrapped for its own line of namespaces only", async () => {
    await world.write("sys/namespaces/b");
    const { token } = wrapOf(await world.node.call("read", "a/sys/mounts", { token: alice, wrapTtlSeconds: 60 }));
    expect(await world.write("sys/wrapping/lookup", { token })).toMatchObject({ creation_path: "a/sys/mounts" });
    expect(await world.other.code("update", "b/sys/wrapping/unwrap", { token })).toMatch(/not valid/);
    expect(await world.other.code("update", "sys/wrapping/unwrap", { token })).toBe("ok");
    expect(await world.data("list", "a/sys/leases/lookup/auth/token/")).toBeUndefined();
  });

  it("gets identity tokens with the namespace's issuer, whose keys rotate", async () => {
    await world.write("a/identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "*", rotation_period: "24h" });
    await world.write("a/identity/oidc/role/r", { key: "k" });
    const { token } = await world.read("a/identity/oidc/token/r", { token: alice });
    expect(Buffer.from(String(token).split(".")[1] ?? "", "base64url").toString()).toContain('/v1/a/identity/oidc"');
    expect(await world.other.code("read", "a/identity/oidc/token/r", { token: await addTenant(world, "") })).toMatch(
      /no entity/,
    );
    const before = await world.read("a/identity/oidc/.well-known/keys");
    world.time.advance(86_401_000);
    await world.node.core.background.run("scheduler");
    expect(await world.read("a/identity/oidc/.well-known/keys")).not.toEqual(before);
  });
});

describe("a token of a namespace", () => {
  it("manages itself without naming the namespace", async () => {
    expect(await world.read("auth/token/lookup-self", { token: alice })).toMatchObject({
      namespace_path: "a/",
    });
    expect(await world.other.code("update", "auth/token/renew-self", { token: alice })).toBe("ok");
    expect(await world.other.code("update", "auth/token/renew", { body: { token: alice } })).toBe("ok");
    expect(await world.other.code("update", "auth/token/revoke-self", { token: alice })).toBe("ok");
    expect(await world.other.code("read", "a/secret/x", { token: alice })).toMatch(DENIED);
  });

  it("passes the check that precedes a large gRPC message", async () => {
    const request = { token: Buffer.from(alice), remoteAddress: "127.0.0.1", deadlineMs: 1000 };
    expect(await wireCode(world.node.core.checkToken(request))).toBe("ok");
  });

  it("inherits nothing from a parent in another namespace, but ends with it", async () => {
    await addTenant(world, "a/b/");
    const token = (await world.logIn("a/b/auth/token/create", {}, { token: alice })).token;
    expect(await world.read("auth/token/lookup-self", { token })).toMatchObject({
      policies: ["default"],
      entity_id: "",
    });
    await world.write("auth/token/revoke", { token: alice });
    expect(await world.other.code("read", "auth/token/lookup-self", { token })).toMatch(DENIED);
  });

  it("is never a root token, and has no chosen id", async () => {
    await world.write("a/auth/token/roles/r", { allowed_policies: "root" });
    expect(await world.other.code("update", "a/auth/token/create/r")).toMatch(/root tokens may not/);
    expect(await world.other.code("update", "a/auth/token/create", { body: { policies: ["Root"] } })).toMatch(
      /root tokens may not/,
    );
    expect(await world.other.code("update", "a/auth/token/create", { body: { id: "x" } })).toMatch(
      /in the root namespace/,
    );
  });
});

describe("a locked namespace", () => {
  it("refuses requests and logins, also below it, until it is unlocked with the key", async () => {
    const below = await addTenant(world, "a/b/");
    const body = await world.write("sys/namespaces/api-lock/lock/a");
    for (const path of [
      "a/secret/x",
      "a/b/auth/userpass/login/alice",
      "auth/token/renew-self",
      "a/b/sys/namespaces/api-lock/unlock",
    ]) {
      expect(await world.other.code("update", path, { token: below }), path).toMatch(/^namespace_locked/);
    }
    expect(await world.other.code("update", "sys/namespaces/api-lock/lock/a/b")).toMatch(/ancestor namespace "a\/"/);
    const unlock = "a/sys/namespaces/api-lock/unlock";
    expect(await world.other.code("update", unlock, { token: alice, body: { unlock_key: "x" } })).toMatch(/incorrect/);
    expect(await world.other.code("update", unlock, { token: alice, body })).toBe("ok");
    expect(await world.other.code("read", "a/b/secret/x", { token: below })).toBe("ok");
  });

  it("is unlocked without the key only from above", async () => {
    await world.write("a/sys/namespaces/api-lock/lock");
    expect(await world.other.code("update", "a/sys/namespaces/api-lock/unlock", { token: alice })).toMatch(/empty key/);
    expect(await world.other.code("update", "sys/namespaces/api-lock/unlock/a")).toBe("ok");
  });
});
