/** The patterns, names and limits of `sys/policies/who-can` and `sys/policies/diff`. */
import { setImmediate } from "node:timers/promises";
import { userpassFactory } from "@strongroom/auth";
import { kvFactory } from "@strongroom/secrets";
import { beforeEach, describe, expect, it } from "vitest";
import { PLAIN_KDF } from "../testing/memory-cluster.ts";
import { authOf, bodyOf, type CallOptions, TestNode } from "../testing/test-node.ts";

type Listed = Record<string, unknown> & {
  kind: string;
  namespace: string;
  name: string;
  reaches: string[];
  except: string[];
};

let node: TestNode;

const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const write = (path: string, body: object, options: CallOptions = {}) =>
  node.call("update", path, { ...options, body });

async function review(endpoint: string, body: object, options: CallOptions = {}) {
  const result = await write(`sys/policies/${endpoint}`, body, options);
  const { holders } = bodyOf(result) as { holders: Listed[] };
  return {
    holders: holders.filter(({ name }) => name !== "root"),
    warnings: String(result.kind === "data" && result.warnings),
  };
}

async function parts(path: string, operation = "read"): Promise<string[]> {
  const { holders } = await review("who-can", { path, operation });
  return holders
    .map(({ namespace, name, reaches, except }) => `${namespace}${name}: ${[reaches, ...except].join(" except ")}`)
    .sort();
}

async function entityWith(name: string, policy: string, namespace = ""): Promise<void> {
  await write(`sys/policies/acl/${name}`, { policy }, { namespace });
  await write("identity/entity", { name, policies: [name] }, { namespace });
}

async function login(name: string, fields: object = {}) {
  await write(`auth/userpass/users/${name}`, { password: "correct horse", token_policies: "app", ...fields });
  return authOf(await write(`auth/userpass/login/${name}`, { password: "correct horse" }));
}

beforeEach(async () => {
  node = new TestNode([kvFactory, userpassFactory], { kdf: PLAIN_KDF });
  await node.initialize();
  await write("sys/auth/userpass", { type: "userpass" });
  await write("sys/mounts/kv", { type: "kv" });
  await write("sys/policies/acl/app", { policy: rule("kv/app/*", "read") + rule("auth/token/create*", "update") });
});

describe("who-can with policies that repeat a rule", () => {
  it("gives each holder its own rules and conditions", async () => {
    await entityWith("first", rule("kv/shared/*", "read"));
    await entityWith("second", rule("kv/other", "read") + rule("kv/shared/*", "read"));
    await entityWith("narrower", rule("kv/shared/*", "read") + rule("kv/shared/db", "list"));
    await entityWith("wrapped", 'path "kv/shared/*" { capabilities = ["read"]\nmin_wrapping_ttl = "1m" }');
    const { holders } = await review("who-can", { path: "kv/shared/db" });
    expect(holders.toSorted((a, b) => a.name.localeCompare(b.name))).toMatchObject([
      { name: "first", rules: [{ policy: "first", line: 1 }], conditions: [] },
      { name: "second", rules: [{ policy: "second", line: 2 }], conditions: [] },
      { name: "wrapped", rules: [{ policy: "wrapped" }], conditions: ["wrapping"] },
    ]);
  });
});

describe("who-can with a pattern", () => {
  it("lists the part that each holder reaches, also for a folder", async () => {
    await entityWith("ana", rule("kv/home/{{identity.entity.name}}/*", "read"));
    await entityWith("bo", rule("kv/*", "read") + rule("kv/home/ana/*", "deny"));
    await entityWith("cy", rule("kv/*", "read") + rule("kv/home/*", "deny"));
    await write("identity/group", { name: "all", policies: ["ana"] });
    const expected = ["all: kv/home/+/*", "ana: kv/home/ana/*", "bo: kv/home/* except kv/home/ana/*"];
    for (const path of ["kv/home/*", "kv/home/"]) expect(await parts(path)).toEqual(expected);
    expect(await parts("kv/+/ana/key")).toEqual([
      "all: kv/home/ana/key,kv/home/ana/key/*",
      "ana: kv/home/ana/key,kv/home/ana/key/*",
      "bo: kv/+/ana/key,kv/+/ana/key/* except kv/home/ana/key except kv/home/ana/key/*",
      "cy: kv/+/ana/key,kv/+/ana/key/* except kv/home/ana/key except kv/home/ana/key/*",
    ]);
    expect((await review("who-can", { path: "kv/home" })).warnings).toContain("use the folder kv/home/");
    await expect(parts("kv/*/key")).rejects.toThrow("only at the end");
  });

  it("finds lists however a rule names the folder, and names in another case", async () => {
    await entityWith("bare", rule("kv/home", "list"));
    await entityWith("below", rule("kv/home/x/*", "list"));
    expect(await parts("kv/home/*", "list")).toEqual(["bare: kv/home/", "below: kv/home/x/*"]);
    expect(await parts("kv/home/+", "list")).toEqual(["below: kv/home/x/"]);
    await entityWith("loud", rule("auth/userpass/users/ANN", "update"));
    expect(await parts("auth/userpass/users/a*", "update")).toEqual(["loud: auth/userpass/users/ann"]);
  });

  it("reaches into the namespaces below, and never into those beside", async () => {
    for (const namespace of ["one", "two"]) {
      await write(`sys/namespaces/${namespace}`, {});
      await entityWith("member", rule("kv/db", "read"), namespace);
    }
    expect(await parts("+/kv/*")).toEqual(["one/member: one/kv/db", "two/member: two/kv/db"]);
    expect(await parts("one/kv/")).toEqual(["one/member: one/kv/db"]);
    const { holders, warnings } = await review("who-can", { path: "*" }, { namespace: "one" });
    expect([holders.map(({ name }) => name), warnings]).toEqual([["member"], expect.stringContaining("enclosing")]);
  });
});

describe.each([
  ["who-can", { path: "kv/app/db" }],
  ["diff", { name: "app", policy: rule("kv/other", "read") }],
])("%s", (endpoint, body) => {
  it("names logins, roles and tokens as audit search does, and takes these names", async () => {
    const [mia] = [await login("mia"), await login("ole")];
    await write(`identity/entity/id/${mia.entityId}`, { policies: ["app"] });
    await write("auth/token/create-orphan", { display_name: "ci" }, mia);
    const { holders } = await review(endpoint, { ...body, client: "mia" });
    const role = "auth/userpass/users/mia";
    const token = node.dependencies.audit.hash(mia.accessor).slice(12, 24);
    expect(holders.toSorted((a, b) => (a.name < b.name ? -1 : 1))).toMatchObject([
      { kind: "role", name: role },
      { kind: "entity", logins: ["userpass-mia"] },
      { kind: "token", name: "token-ci", role, created_by: "userpass-mia" },
      { kind: "token", name: "userpass-mia", role, token },
    ]);
    expect((await review(endpoint, { ...body, client: token })).holders).toHaveLength(2);
    expect((await review(endpoint, { ...body, client: "token-ci" })).holders).toHaveLength(1);
    await expect(review(endpoint, { ...body, client: "nobody" })).rejects.toThrow('has the name "nobody"');
  });

  it("lists batch tokens after their user has lost the policy, until they are ended", async () => {
    await login("mia", { token_type: "batch" });
    await write("auth/userpass/users/mia", { token_policies: "" });
    expect((await review(endpoint, body)).holders).toMatchObject([
      { kind: "batch", name: "userpass-mia", login_path: "auth/userpass/login/mia" },
    ]);
    await write("sys/leases/revoke-prefix/auth/userpass/login/mia", {});
    expect((await review(endpoint, body)).holders).toEqual([]);
  });

  it("gives the path that revokes a batch token after a move of its auth method", async () => {
    await login("mia", { token_type: "batch" });
    await write("auth/userpass/users/mia", { token_policies: "" });
    await write("sys/remount", { from: "auth/userpass", to: "auth/staff" });
    expect((await review(endpoint, body)).holders).toMatchObject([{ login_path: "auth/staff/login/mia" }]);
  });

  it("warns of the batch tokens that no release has recorded", async () => {
    await node.openCore({ version: "0.3.0" }).background.run("version-history");
    expect((await review(endpoint, body)).warnings).toContain("batch tokens from before the upgrade");
  });
});

describe("a review from an enclosing namespace", () => {
  it("lists the batch tokens of the namespace that has the path", async () => {
    const inTeam = { namespace: "team" };
    await write("sys/namespaces/team", {});
    await write("sys/policies/acl/app", { policy: rule("kv/*", "read") }, inTeam);
    await write("auth/token/create", { type: "batch", policies: ["app"] }, inTeam);
    const { holders } = await review("who-can", { path: "team/kv/a" });
    expect(holders).toMatchObject([{ kind: "batch", namespace: "team/" }]);
  });
});

describe("a large review", () => {
  const nested = (rules: number, depth: number) =>
    Array.from({ length: rules }, (_, i) => rule(`kv/${"a".repeat(i)}*`, "read")).join("") +
    rule(`kv/${"b/".repeat(depth)}c`, "list");

  it("lets other requests through while many compare deep and overlapping rules", async () => {
    await login("mia");
    const order: string[] = [];
    const diffs = Array.from({ length: 3 }, () =>
      review("diff", { name: "app", policy: nested(300, 4000) }).finally(() => order.push("diff")),
    );
    await setImmediate();
    await node.call("read", "kv/none").then(() => order.push("read"));
    expect((await Promise.all(diffs)).map(({ holders }) => holders.length)).toEqual([2, 2, 2]);
    expect(order).toEqual(["read", "diff", "diff", "diff"]);
  });

  it("refuses the reviews of a tenant beyond its queue", async () => {
    const results = await Promise.allSettled(
      Array.from({ length: 200 }, () => review("diff", { name: "app", policy: nested(30, 500) })),
    );
    const reasons = new Set(results.flatMap((result) => (result.status === "rejected" ? [result.reason.code] : [])));
    expect([results[0]?.status, ...reasons]).toEqual(["fulfilled", "overloaded"]);
  });
});

it("refuses a tenant's token whose policies are too large to compile, and says why", async () => {
  const namespace = "team";
  await write("sys/namespaces/team", {});
  const names = ["a", "b", "c", "d", "e"];
  for (const name of names)
    await write(
      `sys/policies/acl/${name}`,
      { policy: `${rule("sys/mounts", "read")}#${"x".repeat(1_000_000)}` },
      { namespace },
    );
  const read = async (policies: string[]) => {
    const { token } = authOf(await write("auth/token/create", { policies }, { namespace }));
    return (await node.call("read", "sys/mounts", { token, namespace })).kind;
  };
  await expect(read(names)).rejects.toThrow("at most 4 MiB");
  await expect(read(names.slice(1))).resolves.toBeDefined();
  expect((await review("who-can", { path: "sys/mounts" }, { namespace })).holders).toHaveLength(1);
});
