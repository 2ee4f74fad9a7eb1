/** The owners of links and webhooks, and each decision that ends or pauses their access. */
import { GoogleServer } from "@strongroom/cloud/testing";
import { Receiver } from "@strongroom/secrets/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { authOf, bodyOf, type CallOptions } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  ALL_DATA,
  type Body,
  clientWith,
  currentVersion,
  jobRecords,
  LINK_ADMIN,
  linkScene,
  rule,
  runLink,
  storeLinkInFormat1,
  storeWebhookInFormat1,
  writeLink,
} from "./link-scene.ts";

const ADMIN = LINK_ADMIN + rule("secret/rotation/*", "update", "sudo");
const ROTATION = "secret/rotation/db";

let world: MemoryCluster;
let vault: GoogleServer;
let receiver: Receiver;
let webhook_url: string;
let writes = 0;

beforeEach(async () => {
  [vault, receiver] = [new GoogleServer(), new Receiver()];
  await vault.listen();
  webhook_url = await receiver.listen();
});

afterEach(async () => {
  receiver.close();
  await vault.close();
});

async function start(): Promise<void> {
  world = await linkScene();
  await world.policy("admin", ADMIN);
  await world.put("db", { password: "first" });
}

async function tokenFrom(path: string, body: Body, options: CallOptions = {}) {
  const { token, entityId } = authOf(await world.node.call("update", path, { ...options, body }));
  return { token, entityId };
}

async function loginAsEve(fields: Body = {}) {
  await world.write("sys/auth/userpass", { type: "userpass" });
  await world.write("auth/userpass/users/eve", { password: "secret", token_policies: "admin,link", ...fields });
  return tokenFrom("auth/userpass/login/eve", { password: "secret" }, { token: null });
}

const push = (options: CallOptions = {}) => writeLink(world, { ...vault.fields(), direction: "push" }, options);

/** Makes a push of `app/` and a webhook for `db`. */
async function setUp(options: CallOptions = {}): Promise<void> {
  await world.write(ROTATION, { period: "1h", key: "password", webhook_url }, options);
  await push(options);
}

/** Changes a pushed secret, lets the rotation become due, and returns whether the link and the webhook got a value. */
async function delivered(options: CallOptions = {}): Promise<readonly boolean[]> {
  const [value, calls] = [`value ${writes++}`, receiver.calls.length];
  await world.write("secret/data/app/a", { data: { value } }, options);
  await runLink(world, 3600);
  return [vault.value("a") === value, receiver.calls.length > calls];
}

const standing = async () => (await world.read("sys/standing"))?.["items"] as readonly Body[];
const states = async () => (await standing()).map(({ state }) => state);

async function reviewed(endpoint: string, body: Body): Promise<readonly Body[]> {
  const { holders } = bodyOf(await world.node.call("update", `sys/policies/${endpoint}`, { body })) as {
    holders: Body[];
  };
  return holders.filter(({ kind }) => kind === "link" || kind === "webhook");
}

async function expiring(): Promise<readonly string[]> {
  const items = (await world.read("sys/expiring"))?.["items"] as readonly Record<string, string>[];
  return items.filter(({ name }) => name?.startsWith("secret/")).map(({ kind, name }) => `${kind} ${name}`);
}

describe("a link and a webhook", () => {
  beforeEach(() => start());

  it("show their owner and their destination, and outlive the token that made them", async () => {
    const eve = await loginAsEve();
    await setUp(eve);
    await world.write("auth/token/revoke-self", {}, eve);
    expect(await delivered()).toEqual([true, true]);
    const owner = { entity_id: eve.entityId, mount: "auth/userpass/", roles: ["auth/userpass/users/eve"] };
    expect(await standing()).toMatchObject([
      { kind: "link", path: "secret/links/cloud", owner, state: "running", uses: [{ path: "secret/data/app/*" }] },
      { kind: "webhook", path: ROTATION, owner, state: "running", destination: new URL(webhook_url).origin },
    ]);
    for (const path of ["secret/links/cloud", ROTATION]) {
      expect(await world.read(path)).toMatchObject({ owner: "userpass-eve", owner_entity_id: eve.entityId });
    }
    expect(await expiring()).toEqual([]);
  });

  it("stop with a user whose auth method has moved since the login", async () => {
    const eve = await loginAsEve();
    await world.write("sys/remount", { from: "auth/userpass", to: "auth/people" });
    await setUp(eve);
    expect(await states()).toEqual(["running", "running"]);
    await world.call("delete", "auth/people/users/eve");
    expect(await states()).toEqual(["stopped", "stopped"]);
  });

  it("are listed by who-can and diff with their owner and destination, until they stop", async () => {
    const eve = await loginAsEve();
    await setUp(eve);
    const owner = { name: "userpass-eve", entity_id: eve.entityId, role: "auth/userpass/users/eve" };
    const link = { kind: "link", name: "cloud", id: "secret/links/cloud", owner };
    const webhook = { kind: "webhook", owner, destination: new URL(webhook_url).origin };
    expect(await reviewed("who-can", { path: "secret/data/app/a" })).toMatchObject([link]);
    expect(await reviewed("who-can", { path: "secret/data/", client: "eve" })).toMatchObject([
      { ...link, reaches: ["secret/data/app/*"] },
      { ...webhook, reaches: ["secret/data/db"] },
    ]);
    expect(await reviewed("who-can", { path: "secret/data/", client: "link-cloud" })).toMatchObject([link]);
    expect(await reviewed("who-can", { path: "secret/data/other" })).toEqual([]);
    expect(await reviewed("diff", { name: "link", policy: rule("other", "read") })).toMatchObject([
      { ...link, changes: [{ path: "secret/data/app/*", lost: ["read"] }] },
      { ...webhook, changes: [{ path: "secret/data/db" }] },
    ]);
    await world.data("delete", "auth/userpass/users/eve");
    expect(await reviewed("who-can", { path: "secret/*" })).toEqual([]);
  });

  it("count for the person behind the orphan that made them, in who-can and in audit search", async () => {
    await world.policy("admin", ADMIN + rule("auth/token/create-orphan", "update"));
    await setUp(await tokenFrom("auth/token/create-orphan", {}, await loginAsEve()));
    await delivered();
    expect(await reviewed("who-can", { path: "secret/data/", client: "eve" })).toHaveLength(2);
    const query = new Map(Object.entries({ client: ["eve"], path: ["secret/data/db"], operations: ["read"] }));
    expect(bodyOf(await world.node.call("read", "sys/audit-search", { query }))).toMatchObject({
      requests: [{ client: "webhook", person: "userpass-eve", role: "auth/userpass/users/eve" }],
    });
  });

  const ENDS: Readonly<Record<string, (entityId: string) => Promise<unknown>>> = {
    "the entity is disabled": (id) => world.write(`identity/entity/id/${id}`, { disabled: true }),
    "the entity is deleted": (id) => world.data("delete", `identity/entity/id/${id}`),
    "the user is deleted": () => world.data("delete", "auth/userpass/users/eve"),
    "the user loses the policy": () => world.write("auth/userpass/users/eve/policies", { token_policies: "admin" }),
    "the policy is deleted": () => world.data("delete", "sys/policies/acl/link"),
    "the auth method is disabled": () => world.data("delete", "sys/auth/userpass"),
  };

  it.each(Object.entries(ENDS))("stop when %s", async (_name, end) => {
    const eve = await loginAsEve();
    await setUp(eve);
    await end(eve.entityId);
    expect([await delivered(), await states()]).toEqual([
      [false, false],
      ["stopped", "stopped"],
    ]);
    await expect(world.write("secret/rotate/db")).rejects.toThrow("webhook is stopped");
    expect([receiver.calls, await currentVersion(world, "db")]).toEqual([[], 1]);
    expect(await expiring()).toEqual(["stopped_access secret/links/cloud", `stopped_access ${ROTATION}`]);
  });

  it.each([
    ["a batch token", () => loginAsEve({ token_type: "batch" })],
    ["a child token", async () => tokenFrom("auth/token/create", {}, await loginAsEve())],
  ])("follow the login behind %s", async (_name, logIn) => {
    await world.policy("admin", ADMIN + rule("auth/token/create", "update"));
    await setUp(await logIn());
    expect(await delivered()).toEqual([true, true]);
    await world.data("delete", "auth/userpass/users/eve");
    expect(await delivered()).toEqual([false, false]);
  });

  it("obey a deny that the user gets later, and one that the user has lost", async () => {
    await world.policy("no-db", rule("secret/data/db", "deny"));
    await world.policy("no-app", rule("secret/data/app/*", "deny"));
    await setUp(await loginAsEve({ token_policies: "admin,link,no-app" }));
    await world.write("auth/userpass/users/eve/policies", { token_policies: "admin,link,no-db" });
    expect(await delivered()).toEqual([false, false]);
  });

  it("stay stopped if another AppRole takes the name of a deleted one", async () => {
    const role = { token_policies: "admin,link", role_id: "ci", bind_secret_id: false, token_bound_cidrs: "127.0.0.1" };
    await world.write("sys/auth/approle", { type: "approle" });
    await world.write("auth/approle/role/ci", role);
    await setUp(await tokenFrom("auth/approle/login", { role_id: "ci" }, { token: null }));
    expect(await delivered()).toEqual([true, true]);
    await world.data("delete", "auth/approle/role/ci");
    await world.write("auth/approle/role/ci", role);
    expect(await delivered()).toEqual([false, false]);
  });

  it("of a token without an entity follow its token role", async () => {
    await world.write("auth/token/roles/ops", { allowed_policies: "admin,link" });
    await setUp(await tokenFrom("auth/token/create/ops", {}));
    expect(await delivered()).toEqual([true, true]);
    await world.write("auth/token/roles/ops", { allowed_policies: "admin" });
    expect(await delivered()).toEqual([false, false]);
    await world.data("delete", "auth/token/roles/ops");
    expect(await standing()).toMatchObject([{ reason: expect.stringContaining("token role ops") }, {}]);
  });

  it("cannot be made by a token whose token role is deleted", async () => {
    await world.write("auth/token/roles/ops", { allowed_policies: "admin,link" });
    const eve = await tokenFrom("auth/token/create/ops", {});
    await world.data("delete", "auth/token/roles/ops");
    await expect(setUp(eve)).rejects.toThrow("cannot own");
    await expect(push(eve)).rejects.toThrow("cannot own");
  });

  it("are not started again by an edit, only by an adoption that says where the values go", async () => {
    const eve = await loginAsEve();
    await setUp(eve);
    await world.write(`identity/entity/id/${eve.entityId}`, { disabled: true });
    const edits = [
      [ROTATION, { period: "1h", key: "password" }, new URL(webhook_url).origin],
      ["secret/links/cloud", { interval: "30m" }, vault.url],
    ] as const;
    for (const [path, body, place] of edits) await expect(world.write(path, body)).rejects.toThrow(place);
    expect(await delivered()).toEqual([false, false]);
    for (const [path, body, place] of edits) {
      expect(await world.node.call("update", path, { body: { ...body, adopt: true } })).toMatchObject({
        warnings: expect.arrayContaining([expect.stringContaining(place)]),
      });
    }
    expect(await delivered()).toEqual([true, true]);
    expect(await standing()).toMatchObject([{ owner: { display_name: "root" } }, { owner: { display_name: "root" } }]);
  });

  it("can be stopped and deleted through sys/standing, with sudo", async () => {
    await setUp();
    await world.policy("plain", rule("sys/standing*", "read", "update"));
    const plain = await clientWith(world, ["plain"]);
    await expect(world.read("sys/standing", plain)).rejects.toThrow("permission denied");
    await expect(world.write("sys/standing/stop", { path: ROTATION }, plain)).rejects.toThrow("permission denied");
    for (const path of [
      "",
      "secret",
      "secret/links/",
      "secret/links/other",
      "secret/rotation/a//b",
      "secret/rotation/..",
    ]) {
      await expect(world.write("sys/standing/stop", { path })).rejects.toMatchObject({ status: 400 });
    }
    for (const { path } of await standing()) await world.write("sys/standing/stop", { path });
    expect(await delivered()).toEqual([false, false]);
    for (const { path } of await standing()) await world.write("sys/standing/delete", { path });
    expect([await standing(), await world.read(ROTATION)]).toEqual([[], undefined]);
  });
});

describe("a webhook", () => {
  beforeEach(() => start());

  it("is audited as a read by its owner, and the new version as a write", async () => {
    const eve = await loginAsEve();
    await setUp(eve);
    await runLink(world, 3600);
    await world.write("secret/rotate/db");
    const [call, version] = ["read", "patch"].map((operation) => ({ operation, path: "secret/data/db" }));
    const auth = {
      entity_id: eve.entityId,
      metadata: { owner: "userpass-eve", destination: new URL(webhook_url).origin },
    };
    expect(jobRecords(world, "webhook")).toMatchObject([
      { request: call, auth },
      { request: call, auth },
    ]);
    expect([jobRecords(world, "rotation"), jobRecords(world, "root").slice(-2, -1)]).toMatchObject([
      [{ request: version }],
      [{ request: version }],
    ]);
  });

  it.each([200, 500])("that answers %i while its owner is disabled loses no value", async (status) => {
    const eve = await loginAsEve();
    await setUp(eve);
    receiver.answer = async (response) => {
      await world.write(`identity/entity/id/${eve.entityId}`, { disabled: true });
      response.writeHead(status).end();
    };
    await runLink(world, 3600);
    await runLink(world);
    expect(receiver.calls).toHaveLength(1);
    expect([await world.get("db"), await currentVersion(world, "db")]).toEqual([
      { password: receiver.calls[0]?.value },
      2,
    ]);
  });

  it("that is deleted with a pending value leaves it as a version", async () => {
    await setUp();
    receiver.respondWith(500);
    await runLink(world, 3600);
    await world.write("sys/standing/delete", { path: ROTATION });
    expect(await world.get("db")).toEqual({ password: receiver.calls[0]?.value });
  });
});

describe("a push", () => {
  const FILTERED = `path "secret/metadata/*" {
    capabilities = ["list"]
    list_scan_response_keys_filter_path = "secret/data/shown/{{ .key }}"
  }\n${rule("secret/data/shown/*", "deny")}${rule("secret/data/shown/open*", "read")}`;
  const SUDO = rule("secret/links/*", "update", "sudo");

  it.each([
    ["its owner may not list", "admin", SUDO, []],
    ["its owner is denied the folder", "admin", ADMIN + rule("secret/metadata/app/*", "deny"), []],
    ["its owner is denied a subfolder", "admin", ADMIN + rule("secret/metadata/app/sub/", "deny"), ["hidden", "open"]],
    ["its owner may list only a subfolder", "admin", SUDO + rule("secret/metadata/app/sub/*", "list"), []],
    ["its owner's lists are filtered", "admin", SUDO + FILTERED, ["open"]],
    ["its own policy denies the list", "link", ALL_DATA + rule("secret/metadata/*", "deny"), []],
    ["its own policy filters the list", "link", ALL_DATA + FILTERED, ["open"]],
    ["its owner may list all", "admin", ADMIN, ["hidden", "open", "sub__deep"]],
  ])("sends only what a list shows if %s", async (_name, policy, rules, names) => {
    await start();
    await world.policy(policy, rules);
    const putAll = (end: string) =>
      Promise.all(["hidden", "open", "sub/deep"].map((key) => world.put(`app/${key}${end}`, { value: "x" })));
    await putAll("");
    await push(await clientWith(world, ["admin", "link"]));
    expect([...vault.secrets.keys()].sort()).toEqual(names);
    await putAll("2");
    await runLink(world, 2);
    expect([...vault.secrets.keys()].sort()).toEqual(names.flatMap((name) => [name, `${name}2`]));
  });
});

describe("a locked namespace", () => {
  const team = { namespace: "top/team" };
  const lock = () => world.write("sys/namespaces/api-lock/lock/top");
  const unlock = () => world.write("sys/namespaces/api-lock/unlock/top");

  beforeEach(async () => {
    await start();
    await world.write("sys/namespaces/top");
    await world.write("sys/namespaces/team", {}, { namespace: "top" });
    await world.write("sys/mounts/secret", { type: "kv-v2" }, team);
    await world.policy("link", ALL_DATA, team);
    await world.write("secret/data/db", { data: { password: "first" } }, team);
    await setUp(team);
    await world.write("secret/data/app/a", { data: { value: "queued" } }, team);
  });

  async function passUnlocked(): Promise<void> {
    await unlock();
    await world.node.core.background.run("job-keeper");
    await runLink(world);
  }

  it("sends nothing until it is unlocked", async () => {
    await lock();
    await runLink(world, 7200);
    expect([vault.value("a"), receiver.calls, await states()]).toEqual([undefined, [], ["waiting", "waiting"]]);
    await passUnlocked();
    expect([vault.value("a"), receiver.calls.length]).toEqual(["queued", 1]);
  });

  it("rotates no secret, while its tokens still end", async () => {
    await world.write(ROTATION, { webhook_url: "" }, team);
    await world.write("auth/token/create", { policies: ["link"], ttl: "1h" }, team);
    await lock();
    await runLink(world, 7200);
    await world.node.core.background.run("lease-expiry");
    await unlock();
    expect(await world.read("secret/metadata/db", team)).toMatchObject({ current_version: 1 });
    expect(await world.data("list", "sys/leases/lookup/auth/token/create/", team)).toBeUndefined();
  });

  it("sends nothing more if the lock comes in the middle of a run", async () => {
    vault.beforeAnswer = async ({ method, url }) => {
      if (method === "POST" && url.searchParams.has("secretId")) await lock();
    };
    await runLink(world, 2);
    expect([vault.secrets.has("a"), vault.value("a")]).toEqual([true, undefined]);
    await passUnlocked();
    expect(vault.value("a")).toBe("queued");
  });

  it("keeps the value that a webhook accepts during the lock", async () => {
    receiver.answer = async (response) => {
      await lock();
      response.end();
    };
    await runLink(world, 3600);
    await unlock();
    expect(await world.read("secret/data/db", team)).toMatchObject({
      data: { password: receiver.calls[0]?.value },
    });
  });

  it("loses its links and webhooks from outside, without an unlock", async () => {
    await lock();
    expect((await standing()).map(({ path }) => path)).toEqual(["top/team/secret/links/cloud", `top/team/${ROTATION}`]);
    for (const { path } of await standing()) await world.write("sys/standing/delete", { path });
    await passUnlocked();
    await runLink(world, 3600);
    expect([vault.value("a"), receiver.calls, await standing()]).toEqual([undefined, [], []]);
  });
});

describe("a link and a webhook in rows of format 1", () => {
  beforeEach(async () => {
    await start();
    await setUp(await clientWith(world, ["admin", "link"]));
    await storeLinkInFormat1(world);
    await storeWebhookInFormat1(world, "db");
  });

  it("keep running, and are listed without an owner until a token writes them", async () => {
    expect(await delivered()).toEqual([true, true]);
    expect(await standing()).toMatchObject([{ owner: null }, { owner: null }]);
    expect(await reviewed("who-can", { path: "secret/data/", client: "root" })).toMatchObject([
      { owner: null },
      { owner: null },
    ]);
    const diff = await world.node.call("update", "sys/policies/diff", { body: { name: "link", policy: ALL_DATA } });
    expect(diff).toMatchObject({
      warnings: expect.arrayContaining([expect.stringContaining(`${ROTATION} has no owner`)]),
    });
    expect(await expiring()).toEqual(["unowned_access secret/links/cloud", `unowned_access ${ROTATION}`]);
    await world.write("sys/standing/stop", { path: ROTATION });
    expect(await delivered()).toEqual([true, false]);
    for (const path of [ROTATION, "secret/links/cloud"]) await world.write(path, { adopt: true });
    expect([await delivered(), await expiring()]).toEqual([[true, true], []]);
  });

  it("go on with the secrets that they have sent, but send no new name that the creator cannot list", async () => {
    await delivered();
    await world.policy("admin", rule("secret/links/*", "update", "sudo"));
    await world.put("app/new", { value: "x" });
    expect([await delivered(), vault.value("new")]).toEqual([[true, true], undefined]);
  });
});
