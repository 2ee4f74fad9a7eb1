/** Every guard sees a request as its handler does: in its final namespace, with canonical names and its credentials. */
import { userpassFactory } from "@strongroom/auth";
import { type BackendFactory, codeOf, defineBackend, definePath, fromBase32, LogicalError } from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import type { MemoryCluster } from "@strongroom/system/testing";
import {
  addTenant,
  authOf,
  bodyOf,
  type CallOptions,
  PLAIN_KDF,
  sweepTenants,
  TestNode,
  tenantLease,
  tenantScene,
  wireCode,
} from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const LOGIN = { token: null, body: { password: "pw" } } as const;
const DENIED = /^permission_denied/;

let world: MemoryCluster;

async function tokenWith(policy: string): Promise<string> {
  await world.write("sys/policies/acl/test", { policy });
  return world.logIn("auth/token/create", { policies: ["test"] }).then(({ token }) => token);
}

function allBut(denied: string): Promise<string> {
  return tokenWith(`path "*" { capabilities = ["read", "update", "delete", "list", "sudo"] }
    path "${denied}" { capabilities = ["deny"] }`);
}

/** Another member of the cluster, with other backends. */
async function memberWith(factory: BackendFactory): Promise<TestNode> {
  const node = new TestNode([factory], { store: world.store, seed: 3, kdf: PLAIN_KDF, background: false });
  await node.join(world.node);
  return node;
}

/** Userpass as earlier releases had it, whose logins do not declare that names ignore case. */
const earlierUserpass: BackendFactory = {
  ...userpassFactory,
  create: (mount) => {
    const backend = userpassFactory.create(mount);
    return defineBackend({ ...backend, paths: backend.paths.map(({ caseless: _caseless, ...path }) => path) });
  },
};

beforeEach(async () => {
  world = await tenantScene();
  await world.write("sys/auth/userpass", { type: "userpass" });
  for (const name of ["ada", "bob"]) await world.write(`auth/userpass/users/${name}`, LOGIN.body);
});

describe("a deny", () => {
  it.each([
    ["identity/group/name/admins", "identity/group/name/Admins"],
    ["identity/group/name/Admins", "identity/group/name/admins"],
    ["identity/entity/name/Ad*", "identity/entity/name/aDA"],
    ["auth/+/users/ADA", "auth/userpass/users/Ada"],
    ["sys/config/ui/headers/X-Team", "sys/config/ui/headers/x-team"],
    ["sys/auth/userpass/", "sys/auth/userpass"],
    ["sys/auth/userpass", "sys/auth/userpass/"],
  ])("on %s stops %s, and sys/capabilities says so", async (rule, path) => {
    const token = await allBut(rule);
    expect(await world.other.code("delete", path, { token })).toMatch(DENIED);
    expect(await world.write("sys/capabilities-self", { path }, { token })).toMatchObject({ capabilities: ["deny"] });
  });

  it("on a prefix of leases covers the other spellings, which revoke the same leases", async () => {
    const revoke = "sys/leases/revoke-prefix/auth/userpass/login/";
    const options = { token: await allBut(`${revoke}Ada`), body: { sync: false } };
    expect(await world.other.code("update", `${revoke}ADA`, options)).toMatch(DENIED);
    expect(await world.other.code("update", `${revoke}BOB`, options)).toBe("ok");
  });

  it.each(["revoke", "renew"])(
    "on sys/leases/%s covers the ids of a name, with blanks around them too",
    async (verb) => {
      const token = await allBut(`sys/leases/${verb}/auth/userpass/login/Ada/*`);
      const ask = (id: string): Promise<string> => world.other.code("update", `sys/leases/${verb}/${id}`, { token });
      for (const id of ["auth/userpass/login/ada/h1", " auth/userpass/login/ADA/h1 "])
        expect(await ask(id)).toMatch(DENIED);
      expect(await ask("auth/userpass/login/bob/h1")).not.toMatch(DENIED);
    },
  );

  it("with a template applies to each entity whose name is unsafe", async () => {
    await world.write("sys/mounts/secret", { type: "kv" });
    await allBut("secret/{{identity.entity.name}}");
    for (const name of ["ada", "bob"]) {
      const { token, entityId } = authOf(await world.node.call("update", `auth/userpass/login/${name}`, LOGIN));
      await world.write(`identity/entity/id/${entityId}`, { name: `${name}+x`, policies: "test" });
      expect(await world.other.code("read", `secret/${name}+x`, { token })).toMatch(DENIED);
      expect(await world.other.code("read", "secret/other+x", { token })).not.toMatch(DENIED);
    }
  });
});

describe("a name that keeps its spelling", () => {
  it("is stored as the client wrote it", async () => {
    await world.write("identity/group/name/Admins");
    expect(await world.read("identity/group/name/ADMINS")).toMatchObject({ name: "Admins" });
  });
});

describe("the leases of a name", () => {
  it.each(["ada", "aDa"])("are listed and revoked by the prefix %s, whichever release issued them", async (name) => {
    const earlier = await memberWith(earlierUserpass);
    const logIn = async (node: TestNode, user: string): Promise<string> =>
      authOf(await node.call("update", `auth/userpass/login/${user}`, LOGIN)).token;
    const tokens = [await logIn(earlier, "ADA"), await logIn(earlier, "Ada"), await logIn(world.node, "adA")];
    const bob = await logIn(earlier, "BOB");
    expect(await world.data("list", "sys/leases/lookup/auth/userpass/login/")).toEqual({
      keys: ["ADA/", "Ada/", "BOB/", "ada/"],
    });
    const listed = await world.data("list", "sys/leases/lookup/auth/userpass/login/ADA/");
    expect(listed["keys"]).toHaveLength(3);
    await world.write(`sys/leases/revoke-prefix/auth/userpass/login/${name}`, { sync: false });
    await sweepTenants(world.node);
    for (const token of tokens)
      expect(await world.other.code("read", "auth/token/lookup-self", { token })).toMatch(DENIED);
    expect(await world.other.code("read", "auth/token/lookup-self", { token: bob })).toBe("ok");
  });

  it("count against its quota in every spelling, also those of an earlier release", async () => {
    await (await memberWith(earlierUserpass)).call("update", "auth/userpass/login/ADA", LOGIN);
    await world.write("sys/quotas/lease-count/q", { path: "auth/userpass/login/Ada", max_leases: 2 });
    await sweepTenants(world.node);
    expect(await world.other.code("update", "auth/userpass/login/aDa", LOGIN)).toBe("ok");
    expect(await world.other.code("update", "auth/userpass/login/adA", LOGIN)).toContain("lease count quota exceeded");
    expect(await world.other.code("update", "auth/userpass/login/bob", LOGIN)).toBe("ok");
  });
});

describe("a rate limit", () => {
  const LIMITED = "rate limit quota exceeded";

  it.each(["ada", "Ada", "AD*"])("on the login %s covers every spelling", async (name) => {
    await world.write("sys/quotas/rate-limit/q", { path: `auth/userpass/login/${name}`, rate: 1, interval: "1h" });
    expect(await world.other.code("update", "auth/userpass/login/ADA", LOGIN)).toBe("ok");
    expect(await world.other.code("update", "auth/userpass/login/aDa", LOGIN)).toContain(LIMITED);
    expect(await world.other.code("update", "auth/userpass/login/bob", LOGIN)).toBe("ok");
  });

  it("of a tenant covers the requests that follow a token, a lease or a path into its namespace", async () => {
    const token = await addTenant(world, "shop/");
    const leaseId = await tenantLease(world, "shop/", { token });
    await world.write("sys/quotas/rate-limit/q", { path: "shop/", rate: 1, interval: "1h" });
    expect(await world.other.code("update", "auth/token/renew-self", { token })).toBe("ok");
    expect(await world.other.code("update", "shop/auth/token/renew-self", { token })).toContain(LIMITED);
    expect(await world.other.code("update", "auth/token/renew-self", { token })).toContain(LIMITED);
    expect(await world.other.code("update", "sys/leases/renew", { token, body: { lease_id: leaseId } })).toContain(
      LIMITED,
    );
    expect(await world.other.code("read", "sys/internal/ui/mounts/shop/secret", { token })).toContain(LIMITED);
    expect(await world.other.code("read", "auth/token/lookup-self")).toBe("ok");
  });
});

describe("an idempotency key", () => {
  const REUSED = /^idempotency_key_reused/;
  const keyed = (options: CallOptions): CallOptions => {
    const time = Math.floor(world.time.wallMs()).toString(16).padStart(12, "0");
    return { ...options, idempotencyKey: `${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000001` };
  };

  it("does not replace a header that the endpoint authenticates by", async () => {
    const login = definePath({
      pattern: "enter",
      effect: "setting",
      access: "login",
      requestHeaders: ["authorization"],
      fields: {},
      operations: {
        update: {
          summary: "Enter.",
          handler: ({ storage }, { headers }) => {
            if (headers === undefined) throw new LogicalError("permission_denied", "no ticket");
            storage.put("entered", utf8("yes"));
            return { kind: "data", data: { secret: "s" } };
          },
        },
      },
      synopsis: "Enter.",
      description: "With a ticket.",
    });
    const backend = defineBackend({ type: "ticket", help: "", paths: [login] });
    const node = await memberWith({ type: "ticket", category: "auth", create: () => backend });
    await node.call("update", "sys/auth/ticket", { body: { type: "ticket" } });
    const enter = (...authorization: string[]): ReturnType<TestNode["call"]> =>
      node.call("update", "auth/ticket/enter", keyed({ token: null, headers: { authorization } }));
    await enter("Negotiate one");
    expect(await wireCode(enter())).toMatch(REUSED);
    expect(await wireCode(enter("Negotiate other"))).toMatch(REUSED);
    expect(bodyOf(await enter("Negotiate one"))).toEqual({ secret: "s" });
  });

  it("does not replace the code of a second factor", async () => {
    const { entityId } = authOf(await world.node.call("update", "auth/userpass/login/ada", LOGIN));
    const { method_id } = await world.write("identity/mfa/method/totp", { issuer: "Test", method_name: "app" });
    const { url } = await world.write("identity/mfa/method/totp/admin-generate", { method_id, entity_id: entityId });
    await world.write("identity/mfa/login-enforcement/e", { mfa_method_ids: method_id, identity_entity_ids: entityId });
    const secret = present(fromBase32(new URL(String(url)).searchParams.get("secret") ?? ""), "the URL has the secret");
    const period = Math.floor(world.time.wallMs() / 30_000);
    const code = codeOf({ secret, algorithm: "SHA1", digits: 6, periodSeconds: 30 }, period);
    const withCode = keyed({ ...LOGIN, headers: { "x-vault-mfa": [`app:${code}`] } });
    const { token } = authOf(await world.node.call("update", "auth/userpass/login/ada", withCode));
    expect(await world.other.code("update", "auth/userpass/login/ada", keyed(LOGIN))).toMatch(REUSED);
    expect(authOf(await world.other.call("update", "auth/userpass/login/ADA", withCode)).token).toBe(token);
  });

  it("repeats the response that an earlier release stored for another spelling", async () => {
    const earlier = await memberWith(earlierUserpass);
    const { token } = authOf(await earlier.call("update", "auth/userpass/login/ADA", keyed(LOGIN)));
    expect(authOf(await world.node.call("update", "auth/userpass/login/ADA", keyed(LOGIN))).token).toBe(token);
  });
});
