import type { Operation } from "@strongroom/logical";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { bodyOf, wrapOf } from "../testing/test-node.ts";

type Request = readonly [operation: Operation, path: string, body?: Readonly<Record<string, unknown>>];

const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';
const open = (path: string): string => `path "${path}" { ${ALL} }\n`;
const gated = (path: string, only?: string): string => {
  const controlled = only === undefined ? "" : `controlled_capabilities = ["${only}"]`;
  return `path "${path}" { ${ALL} control_group = { factor "f" { ${controlled} identity { group_names = ["security"] approvals = 1 } } } }\n`;
};
const RULE = { policy: open("a") };

let world: MemoryCluster;
/** Stands for the IDs that a table cannot know. */
const ids: Record<string, unknown> = {};
const filled = <T>(value: T): T =>
  JSON.parse(JSON.stringify(value).replace(/<(\w+)>/g, (_, name) => String(ids[name])));

beforeAll(async () => {
  world = await approvalScene();
  await world.write("sys/auth/approle", { type: "approle" });
  await world.write("auth/approle/role/ci", {});
  await world.write("sys/namespaces/team", {});
  await world.write("team/sys/mounts/secret", { type: "kv-v2" });
  await world.write("secret/data/prod/db", { data: { password: "p" } });
  for (const name of ["Admins", "devs"]) ids[name] = (await world.write("identity/group", { name }))["id"];
  for (const name of ["leaver", "twin"]) ids[name] = (await world.write("identity/entity", { name }))["id"];
  ids["outside"] = (await world.write("identity/group", { name: "outside", type: "external" }))["id"];
  ids["mount"] = (await world.read("sys/auth/userpass"))["accessor"];
});
afterAll(() => world.close());

function send(request: Request, headers = {}) {
  const [operation, path, body] = filled(request);
  const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
  return world.callAs("ann", operation, path, { ...(body && { body, contentType }), headers });
}

async function withPolicies(own: string, more = open("*")): Promise<void> {
  await world.policy(
    "own",
    own.replace(/<(\w+)>/g, (_, name) => String(ids[name])),
  );
  await world.policy("more", more);
}

/** A request that passes runs. */
async function meetsGate(request: Request): Promise<boolean> {
  const refusal = await send(request, { "strongroom-gate": ["refuse"] }).catch((error) => error);
  return refusal.subcode === "approval_required";
}

async function approveAndRun(request: Request) {
  const { accessor } = wrapOf(await send(request));
  await sendAccessor(world, "bob", "control-group/authorize", accessor);
  return sendAccessor(world, "ann", "approvals/run", accessor);
}

describe("a gate covers an effect", () => {
  it.each<[Request, Request]>([
    [
      ["update", "sys/policies/acl/x", RULE],
      ["update", "sys/policy/X", RULE],
    ],
    [
      ["read", "sys/policies/acl/x"],
      ["read", "sys/policy/x"],
    ],
    [
      ["update", "team/sys/policies/acl/x", RULE],
      ["update", "team/sys/policy/x", RULE],
    ],
    [
      ["update", "identity/group/name/admins"],
      ["update", "identity/group/id/<Admins>"],
    ],
    [
      ["update", "identity/group/name/admins"],
      ["update", "identity/group", { name: "ADMINS" }],
    ],
    [
      ["update", "identity/group/id/<Admins>"],
      ["update", "identity/group", { id: "<Admins>" }],
    ],
    [
      ["delete", "identity/entity/name/leaver"],
      ["update", "identity/entity/batch-delete", { entity_ids: ["<leaver>"] }],
    ],
    [
      ["update", "identity/entity-alias"],
      ["update", "identity/persona"],
    ],
    [
      ["update", "auth/approle/role/ci"],
      ["update", "auth/approle/role/ci/policies"],
    ],
    [
      ["update", "auth/approle/role/ci"],
      ["delete", "auth/approle/role/ci/token-ttl"],
    ],
    [
      ["update", "auth/approle/role/ci/secret-id"],
      ["update", "auth/approle/role/ci/custom-secret-id"],
    ],
    [
      ["update", "sys/auth/userpass/tune"],
      ["update", "sys/mounts/auth/userpass/tune"],
    ],
    [
      ["update", "sys/leases/revoke-prefix/db/creds", { sync: false }],
      ["update", "sys/revoke-prefix/db/creds", { sync: false }],
    ],
    [
      ["update", "sys/leases/revoke/db/creds/app/1"],
      ["update", "sys/revoke", { lease_id: "db/creds/app/1" }],
    ],
    [
      ["update", "auth/token/create-orphan"],
      ["update", "auth/token/create", { no_parent: true }],
    ],
    [
      ["update", "auth/token/revoke"],
      ["update", "auth/token/revoke-accessor"],
    ],
    [
      ["delete", "secret/data/prod/db"],
      ["update", "secret/delete/prod/db"],
    ],
    [
      ["delete", "secret/data/prod/db"],
      ["update", "secret/destroy/prod/db"],
    ],
    [
      ["delete", "team/secret/data/prod/db"],
      ["delete", "team/secret/metadata/prod/db"],
    ],
    [
      ["update", "secret/data/prod/db"],
      ["patch", "secret/data/prod/db", {}],
    ],
    [
      ["update", "sys/namespaces/api-lock/lock/team"],
      ["update", "team/sys/namespaces/api-lock/lock"],
    ],
  ])("of both %j and %j", async (one, other) => {
    for (const [[operation, path], twin] of [
      [one, other],
      [other, one],
    ] as const) {
      await withPolicies(gated(path, operation));
      expect(await meetsGate(twin), `the gate on ${path}`).toBe(true);
    }
  });

  it.each<[string, string | undefined, Request]>([
    ["identity/entity/id/*", undefined, ["update", "identity/entity/batch-delete", { entity_ids: ["a", "<leaver>"] }]],
    ["identity/entity/name/leaver", "delete", ["update", "identity/entity/merge", { from_entity_ids: ["<leaver>"] }]],
    ["identity/group/name/root", undefined, ["update", "identity/group/id/<devs>", { name: "Root" }]],
    ["identity/group/name/admins", undefined, ["update", "identity/membership/<Admins>/<leaver>"]],
    ["identity/group/name/admins", "read", ["update", "identity/lookup/group", { id: "<Admins>" }]],
    ["identity/entity/id/*", "read", ["update", "identity/lookup/entity", { name: "Leaver" }]],
    ["sys/auth/*", undefined, ["update", "sys/mounts/auth/userpass/tune"]],
    ["sys/leases/*", undefined, ["update", "sys/revoke-force/db", { sync: false }]],
    ["sys/leases/revoke/db/creds/app/*", undefined, ["update", "sys/revoke-prefix/db", { sync: false }]],
    ["auth/token/revoke", undefined, ["update", "sys/leases/revoke-prefix/auth/userpass", { sync: false }]],
    ["secret/data/prod/*", "delete", ["update", "secret/move/prod/db", { destination: "secret/x" }]],
    ["secret/data/prod/db", "read", ["update", "secret/copy", { destination: "secret/x", recursive: true }]],
    ["secret/data/prod/*", "create", ["update", "secret/copy/db", { destination: "secret/prod/x" }]],
    ["secret/data/prod/*", "update", ["update", "secret/undelete/prod/db"]],
    ["team/secret/links/*", "delete", ["update", "sys/standing/delete", { path: "team/secret/links/a" }]],
    [
      "secret/destroy/*",
      undefined,
      ["update", "sys/batch-write", { writes: { "secret/move/db": { destination: "secret/x" } } }],
    ],
  ])("so that one on %s (%s) holds %j", async (pattern, only, request) => {
    await withPolicies(gated(pattern, only));
    expect(await meetsGate(request)).toBe(true);
  });

  it.each<[string, string, Request]>([
    ["another name", gated("identity/group/name/admins"), ["update", "identity/group/id/<devs>"]],
    ["a lookup of another", gated("identity/group/name/admins"), ["update", "identity/lookup/group", { name: "devs" }]],
    ["a new object", gated("identity/group/id/<Admins>"), ["update", "identity/group", { name: "new" }]],
    ["another part", gated("auth/approle/role/+/policies"), ["delete", "auth/approle/role/ci/token-ttl"]],
    ["another action", gated("secret/data/*", "delete"), ["update", "secret/data/db", { data: {} }]],
    ["a step of a larger effect", gated("secret/rotate/*"), ["update", "secret/data/db", { data: {} }]],
    ["a child token", gated("auth/token/create-orphan"), ["update", "auth/token/create"]],
    [
      "a path that a narrower rule takes out",
      gated("secret/*") + open("secret/data/dev/*"),
      ["delete", "secret/data/dev/a"],
    ],
    [
      "what its rule does not grant",
      gated("secret/data/*").replace(ALL, 'capabilities = ["read"]'),
      ["delete", "secret/metadata/a"],
    ],
  ])("but not %s", async (_what, policy, request) => {
    await withPolicies(policy);
    await expect(send(request, { "strongroom-gate": ["refuse"] })).resolves.toBeDefined();
  });

  it("although a rule for other paths too wins at the twin", async () => {
    await withPolicies(gated("secret/+/prod/*"), open("secret/destroy/*"));
    expect(await meetsGate(["update", "secret/destroy/prod/db"])).toBe(true);
  });

  it("but grants nothing there, and a deny stays with its path", async () => {
    await withPolicies(gated("sys/policies/acl/*"), open("other"));
    await expect(send(["update", "sys/policy/x", RULE])).rejects.toMatchObject({ subcode: undefined });
    await withPolicies('path "sys/policies/acl/*" { capabilities = ["deny"] }');
    await send(["update", "sys/policy/x", RULE]);
  });

  it("and stays with a child token that has only the twin", async () => {
    await withPolicies(
      gated("sys/policies/acl/*"),
      `${open("sys/policy/*")} path "auth/token/create" { capabilities = ["update"] }`,
    );
    await expect(send(["update", "auth/token/create", { policies: ["more"] }])).rejects.toThrow("without the approval");
    await send(["update", "auth/token/create", { policies: ["more", "own"] }]);
  });
});

describe("an approved request", () => {
  it.each<[Operation, string, Record<string, unknown>]>([
    ["update", "secret/copy/prod/db", { destination: "secret/a/db" }],
    ["update", "secret/move/a", { destination: "secret/b", recursive: true }],
    ["update", "secret/restore/c", { versions: { 1: { created_time: "2020-01-01T00:00:00Z", data: { a: "b" } } } }],
    ["update", "secret/rotation/c", { period: "720h", key: "a" }],
    ["update", "secret/rotate/c", {}],
    ["delete", "secret/rotation/c", {}],
    ["update", "identity/membership/<devs>/<leaver>", { ttl: "1h" }],
    ["update", "identity/entity-alias", { name: "x", mount_accessor: "<mount>", canonical_id: "<twin>" }],
    ["update", "identity/group-alias", { name: "x", mount_accessor: "<mount>", canonical_id: "<outside>" }],
    ["update", "identity/entity/merge", { from_entity_ids: ["<twin>"], to_entity_id: "<leaver>" }],
  ])("passes the second checks of %s %s", async (operation, path, body) => {
    await withPolicies(gated("secret/*") + gated("identity/*"));
    await approveAndRun([operation, path, body]);
  });

  it("is audited as a read of its source only when it runs", async () => {
    await withPolicies(gated("secret/data/*", "read"));
    await world.write("secret/data/traced", { data: { a: "b" } });
    const reads = () =>
      world.nodes
        .flatMap((node) => node.auditRecords())
        .filter((record) => /"operation":"read".*"secret\/data\/traced"/.test(JSON.stringify(record)));
    const request: Request = ["update", "secret/copy/traced", { destination: "secret/copied" }];
    await send(request);
    expect(reads()).toEqual([]);
    expect(await world.read("secret/data/copied")).toBeUndefined();
    await approveAndRun(request);
    expect(reads()).not.toEqual([]);
  });
});

describe("a request that could never run is not held", () => {
  it.each<[Request, string]>([
    [["update", "auth/approle/nonsense", {}], "unsupported path"],
    [["delete", "secret/destroy/db"], "unsupported operation"],
    [["update", "auth/approle/role/ci", { token_ttl: "soon" }], 'field "token_ttl"'],
    [["update", "sys/policies/acl/x", { policy: "path {" }], "failed to parse policy"],
    [["update", "sys/policy/root", RULE], 'cannot update "root" policy'],
  ])("if it is malformed: %j", async (request, error) => {
    await withPolicies(gated("*"), open("other"));
    await expect(send(request)).rejects.toThrow(error);
  });

  it.each<Operation>(["read", "update"])("if it is the %s of a secret without data/", async (operation) => {
    await withPolicies(gated("secret/*"), open("other"));
    expect(await send([operation, "secret/db"])).toMatchObject({ status: 404 });
  });

  it("but a valid write of a policy is, and so is a read of one that does not exist", async () => {
    await withPolicies(gated("sys/policies/acl/*"), open("other"));
    const path = "sys/policies/acl/new";
    for (const held of [await send(["update", path, RULE]), await send(["read", path])])
      await sendAccessor(world, "ann", "approvals/withdraw", wrapOf(held).accessor);
    expect((await world.node.call("read", path)).kind).toBe("not-found");
  });

  it.each<[Request, string]>([
    [
      ["update", "secret/references/web", { keys: { a: "secret/db#password" } }],
      'read on "secret/data/db" needs 1 approval',
    ],
    [
      ["update", "secret/rotation/db", { period: "1h", key: "a", webhook_url: "http://127.0.0.1:1" }],
      "standing access",
    ],
  ])("such as the standing access of %j", async (request, reason) => {
    await withPolicies(gated("secret/*"));
    await expect(send(request)).rejects.toMatchObject({ message: expect.stringContaining(reason), subcode: undefined });
  });

  it.each<[Request, string]>([
    [["update", "secret/copy/db", { destination: "secret/new" }], "this token needs the capability"],
    [["update", "identity/membership/<devs>/<leaver>", { ttl: "1h" }], "needs update on identity/group/id/"],
  ])("such as %j without a capability that its handler needs", async (request, reason) => {
    await withPolicies(gated(request[1]), open("other"));
    const before = await identityRows(world, "approval");
    await expect(send(request)).rejects.toThrow(reason);
    expect(await identityRows(world, "approval")).toEqual(before);
  });
});

describe("the answers about policies", () => {
  it("name the approval on the twin", async () => {
    await withPolicies(gated("identity/group/name/admins"));
    const explain = async (path: string) =>
      bodyOf(await send(["update", "sys/policies/explain", { path, operation: "update" }]));
    expect(await explain("identity/group/id/<Admins>")).toMatchObject({
      allowed: false,
      explanation: expect.stringContaining("another path with the same effect requires 1 approval"),
    });
    expect(await explain("identity/group/id/<devs>")).toMatchObject({ allowed: true });
    for (const [path, conditions] of [
      ["<Admins>", ["approval"]],
      ["*", ["approval"]],
      ["<devs>", []],
    ]) {
      const asked = filled({ path: `identity/group/id/${String(path)}`, operation: "update" });
      const { holders } = await world.write("sys/policies/who-can", asked);
      expect(holders, asked.path).toContainEqual(
        expect.objectContaining({ name: "auth/userpass/users/ann", conditions }),
      );
    }
  });

  it.each<[gate: string, operation: string, pattern: string, isGated: boolean]>([
    ["sys/policies/acl/admin", "update", "sys/policy*", true],
    ["sys/policies/acl/admin", "update", "sys/policy/b*", false],
    ["sys/policies/acl/admin", "update", "+/policy/admin", true],
    ["identity/group/name/admins", "update", "identity/group/i*", true],
    ["identity/entity/id/*", "update", "identity/entity/b*", true],
    ["auth/approle/role/ci", "update", "auth/+/role/+/policies", true],
    ["sys/auth/*", "update", "sys/mounts/*", true],
    ["sys/auth/*", "update", "sys/mounts/secret*", false],
    ["sys/leases/*", "update", "sys/revoke*", true],
    ["auth/token/revoke", "update", "sys/leases/revoke-prefix/*", true],
    ["auth/token/revoke", "update", "sys/leases/revoke-prefix/db/*", false],
    ["secret/data/prod/*", "update", "secret/de*", true],
    ["secret/data/prod/*", "update", "secret/destroy/test/*", false],
    ["team/secret/data/prod/*", "update", "+/secret/destroy/*", true],
  ])("find the gate on %s for %s on the pattern %s", async (gate, operation, path, isGated) => {
    await withPolicies(gated(gate));
    const { holders } = await world.write("sys/policies/who-can", { path, operation });
    const ann = (holders as { name: string; conditions: string[] }[]).find(({ name }) => name.endsWith("users/ann"));
    expect(ann?.conditions.includes("approval")).toBe(isGated);
  });

  it.each([
    ["secret/data/db", "yes"],
    ["secret/data/", "yes"],
    ["secret/db", "yes"],
    ["sys/wrapping/lookup", "no"],
  ])("say of the readers of %s whether the list is complete", async (path, answer) => {
    expect(await world.write("team/sys/policies/who-can", { path })).toMatchObject({ verdict: { answer } });
  });

  it.each<[string, string[]]>([
    [gated("secret/*") + open("sys/mounts/*"), ['wider right without one: delete on "sys/mounts/secret"']],
    [gated("secret/*") + open("sys/policy/*") + gated("sys/mounts/*"), ['update on "sys/policy/p"']],
    [gated("secret/*") + gated("sys/*"), []],
    [
      `path "sys/policies/acl/admin" { capabilities = ["deny"] }\n${open("sys/*")}`,
      ['"sys/policy/admin", which has the same effect'],
    ],
    [`path "secret/+/prod/*" { capabilities = ["deny"] }\n${open("secret/*")}`, []],
  ])("warn of a way around a restriction in %s", async (policy, expected) => {
    const result = await world.node.call("update", "sys/policies/acl/p", { body: { policy } });
    expect(result.kind === "data" ? result.warnings : []).toEqual(
      expected.map((text) => expect.stringContaining(text)),
    );
  });
});
