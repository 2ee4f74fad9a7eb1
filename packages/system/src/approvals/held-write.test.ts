import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { requestCommands } from "@strongroom/core/pipeline";
import type { Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { SUPPORTED_VERSION, UNPACED } from "@strongroom/storage";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, sendAccessor } from "../testing/scenes/approvals.ts";
import { wrapOf } from "../testing/test-node.ts";
import { GATEKEEPER } from "./gatekeeper.ts";
import { PAYLOAD_ROW, PAYLOADS } from "./request-rows.ts";

type User = "ann" | "bob" | "cat";
type Body = Readonly<Record<string, unknown>>;

const [AUTHORIZE, REQUEST, RUN] = ["control-group/authorize", "control-group/request", "approvals/run"];
const DB = "secret/data/db";
const STORED = { host: "old-host", user: "app", password: "hunter2", tls: { ca: "a", mode: "full" } };
const gated = (approvals = 1): string =>
  `path "*" { capabilities = ["create", "update", "patch", "delete"]
     control_group = { factor "sec" { identity { group_names = ["security"] approvals = ${approvals} } } } }`;
const reads = (path: string): string => `path "${path}" { capabilities = ["read"] }\n`;

let world: MemoryCluster;
/** Ann asks. Bob may read everything, and cat nothing. */
beforeEach(async () => {
  world = await approvalScene();
  await world.policy("gate", gated());
  await world.policy("reader", reads("*"));
  await world.write(`identity/entity/id/${world.id("ann")}`, { policies: ["gate"] });
  await world.write(`identity/entity/id/${world.id("bob")}`, { policies: ["reader"] });
  await world.write(DB, { data: STORED });
});
afterEach(() => world.close());

async function hold(operation: Operation, path: string, body?: Body): Promise<string> {
  const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
  return wrapOf(await world.callAs("ann", operation, path, { ...(body && { body }), contentType })).accessor;
}

async function changeOf(user: User, id: string, more: Body = {}): Promise<Body> {
  return (await sendAccessor(world, user, REQUEST, id, more))["change"] as Body;
}

async function kindsOf(user: User, id: string): Promise<Body> {
  const entries = (await changeOf(user, id))["entries"] as readonly { name: string; kind: string }[];
  return Object.fromEntries(entries.map(({ name, kind }) => [name, kind]));
}

describe("the change of a held write", () => {
  const put = { host: "new-host", user: "app", password: "hunter2", port: 5432 };
  const all = { host: "removed", user: "removed", password: "removed", tls: "removed" };
  it.each<[Operation, string, Body | undefined, Body]>([
    ["update", DB, { data: put }, { host: "changed", port: "added", tls: "removed" }],
    ["update", "plain/db", put, { host: "changed", port: "added", tls: "removed" }],
    ["update", DB, { data: { ...STORED, tls: { mode: "full", ca: "a" } } }, {}],
    ["update", "secret/data/new", { data: { a: "b" } }, { a: "added" }],
    ["patch", DB, { data: { password: null, gone: null, tls: { ca: null } } }, { password: "removed", tls: "changed" }],
    ["delete", DB, undefined, all],
    ["delete", "plain/db", undefined, all],
    ["update", "secret/metadata/db", { max_versions: "3", cas_required: false }, { max_versions: "changed" }],
  ])("lists the keys of %s %s, and no value", async (operation, path, body, kinds) => {
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.write("plain/db", STORED);
    const id = await hold(operation, path, body);
    expect(await kindsOf("bob", id)).toEqual(kinds);
    expect(JSON.stringify(await sendAccessor(world, "bob", REQUEST, id))).not.toMatch(/-host|hunter2/);
  });

  it.each([
    [
      "sys/mounts/secret",
      /^It deletes the secrets engine "secret"\. All its secrets.* leases .* from the trash for 7 days\.$/,
    ],
    ["sys/policies/acl/reader", /^It deletes the policy "reader"\. It can be restored from the trash for 7 days\.$/],
  ])("says what the deletion of %s deletes, and whether the trash keeps that", async (path, text) => {
    const id = await hold("delete", path);
    for (const approver of ["bob", "cat"] as const) expect((await changeOf(approver, id))["deletion"]).toMatch(text);
  });

  it("confirms no guess to a client that may not read", async () => {
    const guess = (password: string) => hold("update", DB, { data: { password, port: 1 } });
    const [right, wrong] = [await guess("hunter2"), await guess("hunter3")];
    expect(await kindsOf("cat", right)).toEqual({ ...all, password: "written", port: "added" });
    expect(await changeOf("cat", right)).toEqual({ ...(await changeOf("cat", wrong)), id: expect.any(String) });
    expect(await changeOf("ann", right)).toBeNull();
    for (const user of ["ann", "cat"] as const)
      await expect(changeOf(user, right, { values: true })).rejects.toThrow("may read the object");
  });

  it("has the values for an approver who may read them, as an audited read", async () => {
    const id = await hold("patch", DB, { data: { host: "new-host", user: "app" } });
    const audited = () =>
      world.nodes
        .flatMap((node) => node.auditRecords())
        .filter((record) =>
          /"operation":"read".*secret\/data\/db|secret\/data\/db.*"operation":"read"/.test(JSON.stringify(record)),
        );
    expect(await changeOf("bob", id)).toMatchObject({ has_values: true });
    expect(audited()).toEqual([]);
    const { entries } = await changeOf("bob", id, { values: true });
    expect(entries).toEqual([{ name: "host", kind: "changed", before: "old-host", after: "new-host" }]);
    expect(audited()).not.toEqual([]);
    expect(JSON.stringify(world.nodes.map((node) => node.auditRecords()))).not.toContain("-host");
  });

  it("compares the fields of any object by their meaning, and never a secret", async () => {
    const path = "auth/userpass/users/app";
    await world.write(path, { password: "hunter2", token_policies: ["a", "b"], token_ttl: 60, token_max_ttl: 120 });
    const id = await hold("update", path, {
      password: "hunter2",
      token_policies: "B,a",
      token_ttl: "1m",
      token_max_ttl: "1h",
    });
    const written = { name: "password", kind: "written", after: "(hidden)" };
    const changed = { name: "token_max_ttl", kind: "changed", after: "1h" };
    expect((await changeOf("bob", id))["entries"]).toEqual([written, { ...changed, before: 120 }]);
    expect((await changeOf("cat", id))["entries"]).toEqual([written, changed]);
  });

  it("is that of the object that its effect names, if its path has no read", async () => {
    const id = await hold("update", "auth/userpass/users/Eve/policies", { token_policies: "admin" });
    const changed = { name: "token_policies", kind: "changed", after: "admin" };
    // The old values need a read of the user, not of the path that is written.
    await world.policy("reader", reads("auth/userpass/users/eve"));
    const before = expect.arrayContaining(["own"]);
    expect(await changeOf("bob", id)).toMatchObject({ exists: true, entries: [{ ...changed, before }] });
    await world.policy("reader", reads("auth/userpass/users/eve/policies"));
    expect((await changeOf("bob", id))["entries"]).toEqual([changed]);
  });

  it("does not call a write without fields harmless, if its path has no read", async () => {
    expect(await changeOf("bob", await hold("update", "auth/userpass/users/eve/policies", {}))).toMatchObject({
      entries: null,
    });
  });

  it("does not take a key of a secret for a field of the write that destroys its versions", async () => {
    await world.write(DB, { data: { versions: "hunter2" } });
    const shown = await sendAccessor(
      world,
      "bob",
      REQUEST,
      await hold("update", "secret/destroy/db", { versions: [1] }),
    );
    expect(shown).toMatchObject({ change: { exists: true, entries: null } });
    expect(JSON.stringify(shown)).not.toContain("hunter2");
  });

  it.each<[Operation, string, Body | undefined, string]>([
    ["update", "sys/policies/acl/more", { policy: btoa(reads("other")) }, reads("other")],
    ["update", "sys/policy/More", { rules: reads("other") }, reads("other")],
    ["delete", "sys/policies/acl/more", undefined, ""],
  ])("has the texts of a policy and who gains, for %s %s", async (operation, path, body, after) => {
    const before = 'path "secret/data/db" { capabilities = ["deny"] }';
    await world.policy("more", before);
    const id = await hold(operation, path, body);
    const change = await changeOf("cat", id);
    expect(change).toMatchObject({ entries: [], policy: { name: "more", before, after } });
    const changes = expect.arrayContaining([expect.objectContaining({ path: DB, gained: ["read"] })]);
    expect((change["policy"] as Body)["holders"]).toContainEqual(
      expect.objectContaining({
        kind: "token",
        logins: [expect.stringContaining("bob")],
        changes,
      }),
    );
    expect(await changeOf("ann", id)).toBeNull();
  });

  it("is hidden from a requester whose read of the object meets a gate on another path", async () => {
    const path = "sys/policies/acl/reader";
    const rules = gated()
      .replace('"*"', `"${path}"`)
      .replace('"create"', '"read"')
      .replace("{ identity", '{ controlled_capabilities = ["update"] identity');
    await world.policy("gate", rules);
    const id = await hold("update", path, { policy: reads("a") });
    expect(await changeOf("ann", id)).not.toBeNull();
    await world.policy("more", gated().replace('"*"', '"sys/policy/reader"').replace('"create"', '"read"'));
    expect(await changeOf("ann", id)).toBeNull();
  });

  it("is that of the namespace in which the write runs", async () => {
    await world.write("sys/namespaces/shop", {});
    await world.write("shop/sys/mounts/secret", { type: "kv-v2" });
    await world.write(`shop/${DB}`, { data: { own: "a" } });
    const id = await hold("update", `shop/${DB}`, { data: { own: "b" } });
    expect(await kindsOf("bob", id)).toEqual({ own: "changed" });
    await world.write(DB, { data: {} });
    await sendAccessor(world, "bob", AUTHORIZE, id);
    expect(await world.read(`shop/${DB}`)).toMatchObject({ data: { own: "b" } });
  });
});

describe("an approved write", () => {
  const USER = "auth/userpass/users/eve";
  const GROUP = "identity/group/name";
  const POLICY = "sys/policies/acl/reader";
  const data = (more: Body): Body => ({ data: { ...STORED, ...more } });
  type Case = [Operation, string, Body | undefined, string, Body];

  it.each<Case>([
    ["update", USER, { token_policies: "mine" }, USER, { token_policies: "theirs" }],
    ["update", POLICY, { policy: reads("mine") }, POLICY, { policy: reads("theirs") }],
    ["update", `${USER}/policies`, { policies: "mine" }, USER, { token_policies: "theirs" }],
    ["update", "identity/group", { name: "Security", policies: "mine" }, `${GROUP}/security`, { policies: "theirs" }],
    ["update", "identity/group", { name: "fresh", policies: "mine" }, `${GROUP}/fresh`, {}],
  ])("does not run once it would do something else: %s %s %j", async (operation, path, body, other, theirs) => {
    const id = await hold(operation, path, body);
    await sendAccessor(world, "cat", AUTHORIZE, id);
    await world.write(other, theirs);
    const object = await world.read(other);
    await expect(sendAccessor(world, "ann", RUN, id)).rejects.toMatchObject({ subcode: "object_changed" });
    expect(await world.read(other)).toEqual(object);
    expect(await changeOf("cat", id)).toMatchObject({ outdated: true });
    await sendAccessor(world, "cat", AUTHORIZE, id);
    await sendAccessor(world, "ann", RUN, id);
    expect(await sendAccessor(world, "ann", REQUEST, id)).toMatchObject({ state: "done", change: null });
  });

  it.each<Case>([
    ["update", DB, data({ host: "mine" }), "secret/metadata/db", { max_versions: 5 }],
    ["patch", DB, { data: { tls: { ca: "mine" } } }, DB, data({ host: "theirs", tls: { ca: "a" } })],
    ["update", USER, { token_policies: "mine" }, USER, { token_ttl: 5 }],
  ])("runs after an unrelated change: %s %s %j", async (operation, path, body, other, theirs) => {
    // The patch of an author who may not read the secret ends at any later version.
    const factor =
      'controlled_capabilities = ["update", "patch"] identity { group_names = ["security"] approvals = 1 }';
    const readable = `path "${DB}" { capabilities = ["read", "update", "patch"] control_group = { factor "sec" { ${factor} } } }`;
    await world.policy("gate", `${gated()}\n${readable}`);
    const id = await hold(operation, path, body);
    const isApplied = path === DB;
    if (!isApplied) await sendAccessor(world, "cat", AUTHORIZE, id);
    await world.write(other, theirs);
    await (isApplied ? sendAccessor(world, "cat", AUTHORIZE, id) : sendAccessor(world, "ann", RUN, id));
    expect(JSON.stringify(await world.read(path))).toContain("mine");
  });

  it("runs on an object whose read lists rows", async () => {
    const path = "identity/group/name/Security";
    const id = await hold("update", path, { member_entity_ids: [world.id("cat")] });
    expect(await sendAccessor(world, "bob", AUTHORIZE, id)).toMatchObject({
      change: { entries: [{ kind: "changed" }] },
    });
    await sendAccessor(world, "ann", RUN, id);
    expect(await world.read(path)).toMatchObject({ member_entity_ids: [world.id("cat")] });
  });

  it("does not disable another mount than its approvers saw", async () => {
    const id = await hold("delete", "sys/mounts/secret");
    await sendAccessor(world, "cat", AUTHORIZE, id);
    await world.write("sys/remount", { from: "secret", to: "old" });
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    await expect(sendAccessor(world, "ann", RUN, id)).rejects.toMatchObject({ subcode: "object_changed" });
  });

  it("counts the bytes of both sides as work before it compares them", async () => {
    const text = "x".repeat(20_000);
    await world.write(DB, { data: { text } });
    await world.lowerVersion();
    const id = await hold("update", DB, { data: { text } });
    await sendAccessor(world, "cat", AUTHORIZE, id);
    const requireUnchanged = GATEKEEPER.requireUnchanged.bind(GATEKEEPER);
    let counts: readonly number[] = [];
    vi.spyOn(GATEKEEPER, "requireUnchanged").mockImplementationOnce(async (run, held) => {
      using step = vi.spyOn(run.tx.pacer, "step");
      await requireUnchanged(run, held);
      counts = step.mock.calls.map(([count = 1]) => count);
    });
    await sendAccessor(world, "ann", RUN, id);
    expect(Math.max(...counts)).toBeGreaterThan(2 * text.length);
  });

  it("takes no approval while its mount is gone", async () => {
    const id = await hold("update", DB, data({}));
    await world.node.call("delete", "sys/mounts/secret");
    await expect(sendAccessor(world, "cat", AUTHORIZE, id)).rejects.toThrow("no mount serves");
  });

  it("needs all of its approvals for one state of the object", async () => {
    await world.policy("gate", gated(2));
    const id = await hold("update", USER, { token_policies: "mine" });
    const seen = (await changeOf("cat", id))["id"];
    await sendAccessor(world, "bob", AUTHORIZE, id, { change_id: seen });
    await world.write(USER, { token_policies: "theirs" });
    await expect(sendAccessor(world, "cat", AUTHORIZE, id, { change_id: seen })).rejects.toThrow("since you saw");
    expect(await sendAccessor(world, "cat", AUTHORIZE, id)).toMatchObject({
      approved: false,
      authorizations: [{ entity_name: "cat" }],
    });
    expect(await sendAccessor(world, "bob", AUTHORIZE, id)).toMatchObject({ approved: true });
    await sendAccessor(world, "ann", RUN, id);
  });

  it("runs as before if 0.4.0 held it, and approvers do not see the secrets that it stored for them", async () => {
    const id = await hold("update", USER, { password: "hunter2", token_policies: "mine" });
    const { store, services } = world.node;
    await requestCommands(store, ROOT_NAMESPACE, { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED }).write(
      (tx) => {
        const view = services.identities.rows.view(tx);
        const { basis: _, ...payload } = present(PAYLOAD_ROW.read(view, PAYLOADS + id), "the call is held");
        PAYLOAD_ROW.write(view, PAYLOADS + id, { ...payload, shown: { password: "hunter2" } });
      },
    );
    const request_data = { password: "(hidden)", token_policies: "mine" };
    expect(await world.callAs("cat", "read", "sys/approvals")).toMatchObject({
      data: { requests: [{ request_data }] },
    });
    const client = await world.stream("sys/approvals/watch", { token: world.tokenOf("cat") });
    expect(await client.take(1)).toMatchObject([{ request: { request_data } }]);
    await client.close();
    expect(await sendAccessor(world, "cat", AUTHORIZE, id)).toMatchObject({ request_data });
    await world.write(USER, { token_policies: "theirs" });
    await sendAccessor(world, "ann", RUN, id);
    expect(await world.read(USER)).toMatchObject({ token_policies: ["mine"] });
  });
});

describe("a held write of a secret", () => {
  const theirs = { ...STORED, password: "replaced" };
  const write = () => world.write(DB, { data: theirs });
  const versions = (section: string) => () => world.write(`secret/${section}/db`, { versions: [1] });
  const stateOf = async () => [
    await world.read("secret/metadata/db"),
    await world.read("secret/subkeys/db"),
    await world.read("plain/db"),
  ];
  const again = async () => {
    await world.call("delete", "secret/metadata/db");
    await world.write(DB, { data: STORED });
  };

  beforeEach(async () => {
    await world.fill({ "sys/mounts/plain": { type: "kv" }, "plain/db": STORED });
    await world.write("secret/rotation/db", { period: "720h", key: "password" });
    await world.policy("more", reads("*"));
  });

  describe.each(["before", "after"])("with a later write %s its approval", (when) => {
    it.each<[Operation, string, Body | undefined, () => Promise<unknown>]>([
      ["update", DB, { data: STORED }, write],
      ["update", DB, { data: { a: 1 } }, () => world.write(DB, { data: STORED })],
      ["update", DB, { data: STORED }, versions("delete")],
      ["update", "plain/db", STORED, () => world.write("plain/db", theirs)],
      ["delete", "plain/db", undefined, () => world.write("plain/db", theirs)],
      ["patch", DB, { data: { password: "mine" } }, write],
      ["patch", DB, { data: { more: "mine" } }, again],
      ["delete", DB, undefined, write],
      ["update", "secret/delete/db", { versions: [1] }, again],
      ["update", "secret/undelete/db", { versions: [1] }, versions("delete")],
      ["update", "secret/destroy/db", { versions: [1] }, again],
      ["delete", "secret/metadata/db", undefined, write],
      [
        "update",
        "secret/metadata/db",
        { max_versions: 1 },
        () => world.write("secret/metadata/db", { max_versions: 9 }),
      ],
      ["update", "secret/rotate/db", {}, write],
      ["update", "secret/copy/db", { destination: "secret/other" }, write],
    ])("ends, and undoes nothing: %s %s %j", async (operation, path, body, later) => {
      // Only a write that was held during an upgrade waits for its author.
      if (when === "after") await world.lowerVersion();
      const id = await hold(operation, path, body);
      if (when === "after") await sendAccessor(world, "cat", AUTHORIZE, id);
      await world.pass(1);
      await later();
      const state = await stateOf();
      if (when === "before") await sendAccessor(world, "cat", AUTHORIZE, id);
      await expect(sendAccessor(world, "ann", RUN, id)).rejects.toThrow("after this request was made");
      expect(await sendAccessor(world, "ann", REQUEST, id)).toMatchObject({ state: "withdrawn" });
      expect(await stateOf()).toEqual(state);
    });
  });

  it("ends after a later write also if 0.7.0 has held it", async () => {
    const id = await hold("update", DB, { data: STORED });
    const { store, services } = world.node;
    await requestCommands(store, ROOT_NAMESPACE, { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED }).write(
      (tx) => {
        const view = services.identities.rows.view(tx);
        const payload = present(PAYLOAD_ROW.read(view, PAYLOADS + id), "the call is held");
        PAYLOAD_ROW.write(view, PAYLOADS + id, { ...payload, askedState: undefined, lastMoves: undefined });
      },
    );
    expect(await sendAccessor(world, "ann", REQUEST, id)).toMatchObject({ state: "pending" });
    await world.pass(1);
    await write();
    expect(await sendAccessor(world, "cat", AUTHORIZE, id)).toMatchObject({ state: "withdrawn" });
  });

  const NEW = "secret/data/prod/new";
  it.each<[string, Body]>([
    [NEW, { data: { a: 1 } }],
    ["sys/change", { secrets: [{ path: NEW, version: 0, set: { a: 1 } }] }],
    ["secret/copy/db", { destination: "secret/prod/new" }],
  ])("ends when the folder of a new secret moves, and only then: %s", async (path, body) => {
    const move = (from: string) =>
      world.write(`secret/move/${from}`, { destination: `secret/${from}2`, recursive: true });
    await world.put("prod/earlier");
    await move("prod");
    await world.put("prod/app");
    await world.put("production/app");
    const waiting = await hold("update", path, body);
    await world.lowerVersion();
    const approved = await hold("update", path, body);
    await world.raiseVersion(SUPPORTED_VERSION);
    await move("production");
    expect(await sendAccessor(world, "cat", AUTHORIZE, approved)).toMatchObject({ state: "approved" });
    await move("prod");
    const reason = "the folder of secret/prod/new was moved";
    expect(await sendAccessor(world, "cat", AUTHORIZE, waiting)).toMatchObject({
      ended: { reason: expect.stringContaining(reason) },
    });
    await expect(sendAccessor(world, "ann", RUN, approved)).rejects.toThrow(reason);
    expect(await world.get("prod/new")).toBeUndefined();
  });
});
