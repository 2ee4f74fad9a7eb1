/** `sys/expiring` and its metric, on a node with all engines. */

import { metricsText } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { Receiver } from "@strongroom/secrets/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, TestNode } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

type Body = Record<string, unknown>;

let time: VirtualTime;
let node: TestNode;
let receiver: Receiver;

const write = async (path: string, body: Body = {}) => bodyOf(await node.call("update", path, { body })) as Body;
const token = async (body: Body, prefix = "") =>
  authOf(await node.call("update", `${prefix}auth/token/create`, { body }));

/** Leaves out the root token. */
async function list(within: string, options: CallOptions = {}): Promise<string[]> {
  const result = await node.call("read", "sys/expiring", { ...options, query: new Map([["within", [within]]]) });
  const { items } = bodyOf(result) as { items: { kind: string; name: string }[] };
  return items.filter(({ kind }) => kind !== "permanent_token").map(({ kind, name }) => `${kind} ${name}`);
}

async function pass(hours: number): Promise<void> {
  time.skip(hours * 3_600_000);
  await node.core.background.run("scheduler");
}

async function secret(mount: string, name: string, rotation: Body): Promise<void> {
  await write(`${mount}/data/${name}`, { data: { password: "first" } });
  await write(`${mount}/rotation/${name}`, rotation);
}

async function readerOf(...rules: readonly string[]): Promise<CallOptions> {
  await write("sys/policies/acl/reader", { policy: rules.join("\n") });
  return { token: (await token({ policies: ["reader"], ttl: "1h" })).token };
}

const rule = (path: string, ...capabilities: readonly string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`;

beforeEach(async () => {
  time = new VirtualTime();
  node = new TestNode(BACKENDS, { store: new MemoryStore({ clock: time, timers: time }) });
  receiver = new Receiver();
  await node.initialize();
  await write("sys/mounts/secret", { type: "kv-v2" });
});

afterEach(() => receiver.close());

describe("sys/expiring", () => {
  it("lists the secrets without a date of their own that reach their mount's max_age", async () => {
    await write("sys/mounts/old", { type: "kv" });
    await write("old/plain", { password: "first" });
    await write("sys/mounts/old/tune", { options: { version: "2" } });
    for (const name of ["a/idle", "renewed", "deleted"]) await write(`secret/data/${name}`, { data: {} });
    await secret("secret", "dated", { period: "500h" });
    await node.call("delete", "secret/data/deleted");
    await pass(1);
    await write("secret/data/renewed", { data: {} });
    expect(await list("100m")).toEqual([]);
    for (const mount of ["secret", "old"]) await write(`${mount}/config`, { max_age: "100m" });
    await write("secret/config", { max_versions: 3 });
    expect(bodyOf(await node.call("read", "secret/config"))).toMatchObject({ max_age: "1h40m0s" });
    expect(await list("39m")).toEqual([]);
    expect(await list("41m")).toEqual(["old_secret old/data/plain", "old_secret secret/data/a/idle"]);
    const reader = await readerOf(rule("secret/metadata/renewed", "read"));
    expect(await list("101m", reader)).toEqual(["old_secret secret/data/renewed"]);
    for (const mount of ["secret", "old"]) await write(`${mount}/config`, { max_age: 0 });
    expect(await list("101m")).toEqual([]);
  });

  it("lists a secret from when its due date is near until it has a new version, or is deleted", async () => {
    await secret("secret", "late", { period: "100h" });
    await secret("secret", "early", { period: "50h" });
    await secret("secret", "automatic", { period: "50h", key: "password" });
    expect(await list("49h")).toEqual([]);
    expect(await list("100h")).toEqual(["due_secret secret/data/early", "due_secret secret/data/late"]);
    await pass(60);
    expect(await list("0s")).toEqual(["due_secret secret/data/early"]);
    await write("secret/data/late", { data: {} });
    await node.call("delete", "secret/data/early");
    expect([await list("99h"), await list("100h")]).toEqual([[], ["due_secret secret/data/late"]]);
  });

  it("lists a rotation while it fails", async () => {
    await secret("secret", "app", { period: "1h", key: "password", webhook_url: await receiver.listen() });
    receiver.respondWith(500);
    await pass(1);
    expect(await list("0s")).toEqual(["failed_rotation secret/data/app"]);
    expect(JSON.stringify(bodyOf(await node.call("read", "sys/expiring")))).toContain("the receiver failed");
    receiver.respondWith(200);
    await pass(0.1);
    expect(await list("720h")).toEqual([]);
  });

  it("lists a rotation that has failed on request until the next one succeeds, also in a namespace", async () => {
    await write("sys/namespaces/team");
    await write("team/sys/mounts/kv", { type: "kv-v2" });
    await write("team/sys/policies/password/pin", { policy: 'length = 9\nrule "charset" { charset = "0123456789" }' });
    const webhook_url = await receiver.listen();
    await secret("team/kv", "app", { period: "100h", key: "password", password_policy: "pin", webhook_url });
    receiver.respondWith(403);
    await expect(write("team/kv/rotate/app")).rejects.toThrow("refused");
    receiver.respondWith(200);
    for (const hours of [0, 50, 49]) {
      await pass(hours);
      expect([await list("0s"), receiver.calls.length]).toEqual([["failed_rotation team/kv/data/app"], 1]);
    }
    await pass(1);
    expect([await list("720h"), receiver.calls[1]?.value]).toEqual([[], expect.stringMatching(/^\d{9}$/)]);
  });

  it("lists the CAs that mounts sign with or trust", async () => {
    await write("sys/mounts/pki", { type: "pki" });
    const root = { common_name: "Example", key_type: "ec", ttl: "240h", issuer_name: "root" };
    const { certificate } = await write("pki/root/generate/internal", root);
    await write("sys/auth/cert", { type: "cert" });
    await write("auth/cert/certs/web", { certificate });
    expect([await list("239h"), await list("241h")]).toEqual([[], ["ca auth/cert/certs/web", "ca pki/issuer/root"]]);
    expect(await list("241h", await readerOf(rule("pki/issuer/*", "read")))).toEqual(["ca pki/issuer/root"]);
  });

  it("names long-lived tokens by accessor, to a token that may list accessors", async () => {
    const long = await token({ policies: ["default"], ttl: "700h" });
    await token({ policies: ["default"], ttl: "24h" });
    expect([await list("699h"), await list("700h")]).toEqual([[], [`token ${long.accessor}`]]);
    const all = JSON.stringify(bodyOf(await node.call("read", "sys/expiring")));
    expect(all).toContain("permanent_token");
    for (const id of [long.token, node.rootToken]) expect(all).not.toContain(id);
    expect(await list("720h", await readerOf(rule("auth/token/*", "list")))).toEqual([]);
    expect(await list("720h", await readerOf(rule("auth/token/accessors", "list", "sudo")))).toHaveLength(1);
  });

  it("shows a token only what it may read, in its namespace and below", async () => {
    await write("sys/namespaces/team");
    await write("team/sys/mounts/kv", { type: "kv-v2" });
    for (const name of ["a", "b"])
      for (const mount of ["secret", "team/kv"]) await secret(mount, name, { period: "1h" });
    expect(await list("1h")).toHaveLength(4);
    expect(await list("1h", await readerOf(rule("sys/health", "read")))).toEqual([]);
    const reader = await readerOf(
      rule("secret/data/*", "read"),
      rule("secret/data/b", "deny"),
      rule("team/kv/metadata/b", "read"),
    );
    expect(await list("1h", reader)).toEqual(["due_secret secret/data/a", "due_secret team/kv/data/b"]);
    await write("team/sys/policies/acl/all", { policy: rule("*", "read", "list", "sudo") });
    await token({ policies: ["default"], ttl: "700h" });
    const tenant = { token: (await token({ policies: ["all"], ttl: "1h" }, "team/")).token, namespace: "team" };
    expect(await list("720h", tenant)).toEqual(["due_secret kv/data/a", "due_secret kv/data/b"]);
    expect(await list("720h", { ...tenant, namespace: "" }).catch(() => [])).not.toContain("due_secret secret/data/a");
    await write("sys/namespaces/api-lock/lock/team");
    expect(await list("1h")).toHaveLength(2);
  });

  it("lists the secrets that became due under a lock as soon as it is lifted", async () => {
    for (const team of ["a", "b", "c"]) {
      await write(`sys/namespaces/${team}`);
      await write(`${team}/sys/mounts/kv`, { type: "kv-v2" });
      await secret(`${team}/kv`, "db", { period: "1h" });
      await write(`sys/namespaces/api-lock/lock/${team}`);
    }
    await pass(2);
    for (const team of ["a", "c"]) await write(`sys/namespaces/api-lock/unlock/${team}`);
    expect(await list("1h")).toEqual(["due_secret a/kv/data/db", "due_secret c/kv/data/db"]);
  });

  it("is counted by the leader", async () => {
    await secret("secret", "a", { period: "1h" });
    await secret("secret", "b", { period: "200h" });
    await pass(2);
    time.advance(60_000);
    await node.core.background.run("expiring-counter");
    const text = metricsText(await node.dependencies.allMetrics());
    for (const [within, count] of Object.entries({ "0h": 1, "168h": 1, "720h": 2 })) {
      expect(text).toContain(`strongroom_expiring{kind="due_secret",within="${within}"} ${count}\n`);
    }
  });
});

it.each([
  [{ ttl: "2h" }, "2h"],
  [{ period: "200h" }, "200h"],
  [{ period: "2h", explicit_max_ttl: "3h" }, "2h"],
  [{ ttl: "400h" }, "300h"],
])("lists a token of 300 hours below one with %j as ending within %s", async (lifetime, end) => {
  const createBy = async (parent: { token: string }, body: Body) =>
    authOf(await node.call("update", "auth/token/create", { token: parent.token, body }));
  const child = await createBy(await createBy(await token(lifetime), { ttl: "500h" }), { ttl: "300h" });
  expect(await list(end)).toContain(`token ${child.accessor}`);
  expect(await list(`${Number.parseInt(end, 10) - 1}h`)).not.toContain(`token ${child.accessor}`);
});

it("lists a token from a TTL of seven days on", async () => {
  const [, week] = [await token({ ttl: "604799s" }), await token({ ttl: "168h" })];
  expect(await list("200h")).toEqual([`token ${week.accessor}`]);
});
