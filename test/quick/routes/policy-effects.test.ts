/** Rules and lists of policies have the effect that their author expects, or cause a warning. */
import { authOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { pathOf, RouteTable } from "./route-table.ts";

beforeAll(cutOffNetwork);

async function warningsOf(table: RouteTable, path: string, body: Readonly<Record<string, unknown>>): Promise<unknown> {
  const result = await table.node.call("update", path, { body });
  return ("warnings" in result ? result.warnings : undefined) ?? [];
}

describe("a policy name that cannot exist", () => {
  it.each([
    ["auth/userpass/", "users/:username", "token_policies"],
    ["auth/userpass/", "users/:username/policies", "policies"],
    ["auth/approle/", "role/:role_name", "policies"],
    ["auth/ldap/", "groups/*name", "policies"],
    ["auth/token/", "roles/:role_name", "disallowed_policies"],
    ["auth/token/", "create", "policies"],
    ["identity/", "entity/name/*name", "policies"],
    ["identity/", "group/name/*name", "policies"],
  ])("causes a warning at %s%s in %s", async (mount, pattern, field) => {
    const table = await RouteTable.open(mount);
    const [path = ""] = table.routes(mount).flatMap((route) => (route.name === mount + pattern ? [pathOf(route)] : []));
    expect(await warningsOf(table, path, { [field]: " Default, " })).toEqual([]);
    expect(await warningsOf(table, path, { [field]: ["default", "a,b"] })).toContain(
      `${field} has names that no policy can have, so they have no effect: ["a,b"]; give each name as an element of its own`,
    );
    await table.close();
  });
});

describe("a rule for a parameter that the path can carry", () => {
  it("applies to the value in the path", async () => {
    const table = await RouteTable.open("transit/");
    await table.send("update", "transit/keys/k", { type: "ecdsa-p256" });
    const rules = {
      denied_parameters: { algorithm: ["sha2-224"], bytes: [7], lease_id: ["db/*"] },
      allowed_parameters: { hash_algorithm: ["sha2-512"], "*": [] },
    };
    const policy = JSON.stringify({ path: { "*": { capabilities: ["update"], ...rules } } });
    await table.send("update", "sys/policies/acl/p", { policy });
    const body = { policies: ["p"], no_default_policy: true };
    const { token } = authOf(await table.node.call("update", "auth/token/create", { body }));
    const hashes = ["sys/tools/hash", "transit/hash", "transit/hmac/k", "transit/sign/k", "transit/verify/k"];
    const randoms = ["sys/tools/random", "sys/tools/random/all", "transit/random", "transit/random/all"];
    for (const [paths, denied, allowed] of [
      [hashes, "sha2-224", "sha2-512"],
      [["transit/sign/k"], "sha2-384", "sha2-512"],
      [randoms, "7", "8"],
      [["sys/leases/revoke", "sys/leases/renew"], "db/creds/a", "other/creds/a"],
    ] as const) {
      for (const path of paths) {
        const isDenied = async (value: string) =>
          (await table.send("update", `${path}/${value}`, {}, token)).status === 403;
        expect([path, await isDenied(denied), await isDenied(allowed)]).toEqual([path, true, false]);
      }
    }
    await table.close();
  });
});

describe("a rule for a path that takes no policy", () => {
  let table: RouteTable;
  const put = (policy: string): Promise<unknown> => warningsOf(table, "sys/policies/acl/p", { policy });
  const deny = (path: string): string => `path "${path}" { capabilities = ["deny"] }\n`;

  beforeAll(async () => {
    table = await RouteTable.open("auth/userpass/");
  });
  afterAll(() => table.close());

  it("causes a warning if it restricts that path", async () => {
    const limit = 'path "sys/health" { capabilities = ["read"] required_parameters = ["a"] }';
    expect(
      await put(["sys/batch-read", "auth/userpass/login/*", "sys/audit-search"].map(deny).join("") + limit),
    ).toEqual([
      'line 1: path "sys/batch-read" does not restrict update: the endpoint takes no policy',
      'line 2: path "auth/userpass/login/*" does not restrict update: the endpoint takes no policy',
      'line 3: path "sys/audit-search" does not restrict read: the rules for sys/audit-tail decide',
      'line 4: path "sys/health" does not restrict read: the endpoint takes no policy',
    ]);
    const others = ["*", "sys/*", "sys/mounts", "+/+", "a/{{identity.entity.id}}/*"].map(deny).join("");
    expect(await put(`${others}path "sys/health" { capabilities = ["read"] }`)).toEqual([]);
  });

  it("has a counterpart in the warnings about parameters that a rule never sees", async () => {
    await table.node.call("update", "sys/mounts/vault", { body: { type: "kv-v2" } });
    const rule = (path: string, capability: string, limit: string): string =>
      `path "${path}" { capabilities = ["${capability}"] ${limit} }\n`;
    const rules = [
      rule("auth/userpass/users/*", "delete", 'denied_parameters = { username = ["ada"] }'),
      rule("auth/userpass/users/+", "update", 'allowed_parameters = { username = ["ada"], "*" = [] }'),
      rule("vault/data/*", "update", "denied_parameters = { pin = [] }"),
      rule("auth/userpass/users/+", "update", 'allowed_parameters = { username = [], token_ttl = ["1h"] }'),
      rule("vault/data/*", "read", "denied_parameters = { version = [] }"),
    ];
    expect(await put(rules.join(""))).toEqual([
      'line 1: path "auth/userpass/users/*" does not restrict delete: parameters count only for read, create, update, patch',
      'line 2: path "auth/userpass/users/+" does not restrict "username" in the path: write a rule for each path instead',
      'line 3: path "vault/data/*" does not restrict "pin": the keys of a secret with versions are no parameters',
    ]);
  });

  it("does not make sys/capabilities call a working request denied", async () => {
    await put(deny("sys/*") + deny("sys/batch-read"));
    const { token } = authOf(await table.node.call("update", "auth/token/create", { body: { policies: ["p"] } }));
    const paths = ["sys/batch-read", "sys/health", "sys/mounts", "sys/audit-search"];
    expect((await table.send("update", "sys/capabilities", { token, paths })).data).toEqual({
      "sys/batch-read": ["update"],
      "sys/health": ["read"],
      "sys/mounts": ["deny"],
      "sys/audit-search": ["deny"],
    });
    expect((await table.send("update", "sys/batch-read", { paths: ["a/b"] }, token)).status).toBe(200);
    expect((await table.send("read", "sys/audit-search", {}, token)).status).toBe(403);
    const explained = await table.send("update", "sys/policies/explain", {
      token,
      path: paths[0],
      operation: "update",
    });
    expect(explained.data).toMatchObject({ allowed: true, capabilities: ["update"] });
  });
});

describe("a rule on a parameter that its handler normalizes", () => {
  it.each<readonly [mount: string, path: string, name: string, denied: unknown, sent: unknown, other: unknown]>([
    ["auth/userpass/", "users/sample", "token_policies", "admin", "default, Admin", "default"],
    ["auth/approle/", "role/sample/secret-id", "metadata", "team=a", '{"b":"c","team":"a"}', "team=b"],
    ["transit/", "keys/other", "exportable", true, "t", "f"],
    ["transit/", "keys/sample/config", "deletion_allowed", "true", 1, 0],
    ["transit/", "keys/derived", "context", "YQ==", "YR==", "Yg=="],
    ["pki/", "issue/sample", "common_name", "bücher.test", "XN--bcher-kva.test", "other.test"],
    ["sys/", "mounts/other", "type", "kv", "kv-v2", "transit"],
    ["sys/", "mounts/sample/tune", "max_lease_ttl", "48h", "2d", "1000h"],
  ])("denies another spelling at %s%s in %s, and lets other values pass", async (mount, below, name, ...values) => {
    const [denied, sent, other] = values;
    const [table, path] = [await RouteTable.open(mount), mount + below];
    const rule = { capabilities: ["create", "update"], denied_parameters: { [name]: [denied] } };
    await warningsOf(table, "sys/policies/acl/p", { policy: JSON.stringify({ path: { [path]: rule } }) });
    const { token } = authOf(await table.node.call("update", "auth/token/create", { body: { policies: ["p"] } }));
    expect((await table.send("update", path, { [name]: sent }, token)).status).toBe(403);
    expect((await table.send("update", path, { [name]: other }, token)).status).toBeLessThan(300);
    await table.close();
  });
});
