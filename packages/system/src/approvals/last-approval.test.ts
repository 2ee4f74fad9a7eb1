import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Operation } from "@strongroom/logical";
import { SUPPORTED_VERSION } from "@strongroom/storage";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { bodyOf, type CallOptions, wrapOf } from "../testing/test-node.ts";

type Body = Readonly<Record<string, unknown>>;

const DB = "secret/data/db";
const NEXT = { data: { password: "next" } };
const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';
const GATE = 'control_group = { factor "sec" { identity { group_names = ["security"] approvals = 1 } } }';

const LINK = {
  direction: "mirror",
  service: "aws",
  region: "eu-west-1",
  endpoint: "http://127.0.0.1:1",
  access_key: "id",
  secret_key: "key",
  policies: ["own"],
};

let world: MemoryCluster;
beforeEach(async () => {
  world = await approvalScene();
  await world.policy("own", `path "secret/*" { ${ALL} ${GATE} }\npath "plain/*" { ${ALL} ${GATE} }`);
});
afterEach(() => world.close());

async function hold(operation: Operation, path: string, body?: Body, options: CallOptions = {}) {
  const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
  return wrapOf(await world.callAs("ann", operation, path, { ...(body && { body }), contentType, ...options }));
}
const approve = (id: string, person = "bob") => sendAccessor(world, person, "control-group/authorize", id);
const shown = (id: string, person = "ann") => sendAccessor(world, person, "control-group/request", id);
const run = (id: string) => sendAccessor(world, "ann", "approvals/run", id);
const unwrap = (token: string) => world.call("update", "sys/wrapping/unwrap", { token });
const currentVersion = async () => (await world.read("secret/metadata/db"))["current_version"];

describe("the last approval", () => {
  const folder = (destination: string) => ({ destination, recursive: true });
  const has = (members: Body) => expect.objectContaining(members);
  const destroyed = has({ versions: { 1: has({ destroyed: true }) } });

  it.each<[Operation, string, Body | undefined, string, unknown]>([
    ["update", DB, NEXT, DB, has(NEXT)],
    ["update", "secret/data/new", NEXT, "secret/data/new", has(NEXT)],
    ["patch", DB, { data: { a: 1 } }, DB, has({ data: { password: "hunter2", a: 1 } })],
    ["delete", DB, undefined, DB, has({ data: null })],
    ["update", "secret/delete/db", { versions: [1] }, DB, has({ data: null })],
    ["update", "secret/undelete/gone", { versions: [1] }, "secret/data/gone", has({ data: { value: 1 } })],
    ["update", "secret/destroy/db", { versions: [1] }, "secret/metadata/db", destroyed],
    ["update", "secret/metadata/db", { max_versions: 3 }, "secret/metadata/db", has({ max_versions: 3 })],
    ["delete", "secret/metadata/db", undefined, "secret/metadata/db", undefined],
    ["update", "secret/copy/db", { destination: "secret/b" }, "secret/data/b", has({ data: { password: "hunter2" } })],
    ["update", "secret/move/db", { destination: "secret/b" }, DB, undefined],
    ["update", "secret/copy/app", folder("secret/b"), "secret/data/b/one", has({ data: { value: 1 } })],
    ["update", "secret/move/app", folder("secret/b"), "secret/data/b/one", has({ data: { value: 1 } })],
    ["update", "secret/rotation/db", { period: "48h" }, "secret/rotation/db", has({ period: "48h0m0s" })],
    ["update", "secret/rotate/db", {}, DB, has({ metadata: has({ version: 2 }) })],
    ["update", "plain/db", { a: 2 }, "plain/db", { a: 2 }],
    ["delete", "plain/db", undefined, "plain/db", undefined],
  ])("applies %s %s %j after its author has left", async (operation, path, body, read, after) => {
    await world.fill({ "sys/mounts/plain": { type: "kv" }, "plain/db": { a: 1 } });
    await world.write("secret/rotation/db", { period: "720h", key: "password" });
    for (const name of ["gone", "app/one"]) await world.put(name);
    await world.call("delete", "secret/data/gone");
    const { accessor: id, token } = await hold(operation, path, body);
    await world.callAs("ann", "update", "auth/token/revoke-self");
    expect(await world.read(read)).not.toEqual(after);
    expect(await approve(id)).toMatchObject({ state: "done", approved: true, apply_on_approval: true });
    const state = await world.read(read);
    expect(state).toEqual(after);
    await unwrap(token);
    expect(await world.read(read)).toEqual(state);
    await expect(unwrap(token)).rejects.toThrow("not valid");
  });

  it("puts a deleted secret into the trash in its author's name, and restores it", async () => {
    await approve((await hold("delete", "secret/metadata/db")).accessor);
    expect(await world.read("sys/trash")).toMatchObject({ entries: [{ deleted_by: "ann" }] });
    await approve((await hold("update", "sys/trash/restore/secret/metadata/db")).accessor);
    expect(await currentVersion()).toBe(1);
  });

  it("is audited as a write of the author, with the approver", async () => {
    await approve((await hold("update", DB, NEXT)).accessor);
    const records = world.nodes.flatMap((node) => node.auditRecords()).map((record) => JSON.stringify(record));
    const applied = records.filter((text) => text.includes('"approved_by"') && text.includes(`"path":"${DB}"`));
    expect(applied).toHaveLength(2);
    for (const text of applied) expect(text).toMatch(/"display_name":"userpass-ann".*"entity_name":"bob"/);
  });

  it("writes once when two approvers race", async () => {
    const { accessor: id } = await hold("update", DB, NEXT);
    world.beforeNextCommit(() => approve(id, "cat"));
    await expect(approve(id)).rejects.toMatchObject({ subcode: "request_done" });
    expect(await shown(id)).toMatchObject({ version: 2, authorizations: [{ entity_name: "cat" }] });
    expect(await currentVersion()).toBe(2);
  });

  it.each(["before", "after"])("is all or nothing if its node fails %s the commit", async (when) => {
    const { accessor: id } = await hold("update", DB, NEXT);
    const commit = world.store.commit.bind(world.store);
    vi.spyOn(world.store, "commit").mockImplementationOnce(async (...given) => {
      if (when === "after") await commit(...given);
      throw new Error("the node has failed");
    });
    await expect(approve(id)).rejects.toThrow();
    const isDone = when === "after";
    expect([(await shown(id))["state"], await currentVersion()]).toEqual(isDone ? ["done", 2] : ["pending", 1]);
    await approve(id).catch(() => undefined);
    expect([await run(id), await currentVersion()]).toEqual([has({ version: 2 }), 2]);
  });

  it.each<[string, () => Promise<unknown>]>([
    ["permission denied", () => world.policy("own", { other: "read" })],
    ["has lost access", () => world.call("delete", "auth/userpass/users/ann")],
    ["now also require", () => world.policy("own", `path "secret/*" { ${ALL} ${GATE.replace("= 1", "= 2")} }`)],
    ["check-and-set", () => world.write("secret/config", { cas_required: true })],
  ])("writes nothing, and ends the request with the reason: %s", async (reason, change) => {
    const { accessor: id, token } = await hold("update", DB, NEXT);
    world.beforeNextCommit(change);
    expect(await approve(id)).toMatchObject({ state: "withdrawn", ended: { reason: expect.stringContaining(reason) } });
    await expect(unwrap(token)).rejects.toThrow(reason);
    expect(await currentVersion()).toBe(1);
  });

  it("moves no secret of a folder if one of them cannot move", async () => {
    for (const name of ["app/a", "app/b"]) await world.put(name);
    const { accessor: id } = await hold("update", "secret/move/app", folder("secret/new"));
    await world.put("new/b");
    expect(await approve(id)).toMatchObject({ state: "withdrawn" });
    expect([await world.get("app/a"), await world.get("new/a")]).toEqual([{ value: 1 }, undefined]);
  });

  it("leaves the call of a rotation's webhook to the leader", async () => {
    let calls = 0;
    await using server = createServer((request, response) => {
      calls++;
      request.resume().on("end", () => response.writeHead(204).end());
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const webhook_url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await world.write("secret/rotation/db", { period: "720h", key: "password", webhook_url });
    const { accessor: id } = await hold("update", "secret/rotate/db", {});
    await approve(id);
    expect(await shown(id)).toMatchObject({ state: "done", warnings: [expect.stringContaining("has begun")] });
    expect(await shown(id, "bob")).not.toHaveProperty("warnings");
    await expect.poll(() => world.pass(1).then(currentVersion), { timeout: 20_000 }).toBe(2);
    await world.pass(60);
    expect([calls, await currentVersion()]).toEqual([1, 2]);
  });

  it.each<[string, Body]>([
    ["secret/references/prod/db", { keys: { a: "secret/db#password" } }],
    ["secret/rotation/prod/db", { period: "720h", key: "value", webhook_url: "http://127.0.0.1:1" }],
    ["secret/links/aws", { ...LINK, folder: "prod" }],
  ])("sets %s for an author who has logged out, and it stops with her user", async (path, body) => {
    await world.policy("own", `path "secret/*" { ${ALL} }`);
    await world.put("prod/db");
    await world.write("sys/protections/secret/prod", { approvers: ["bob"] });
    const { accessor: id } = await hold("update", path, body);
    await world.callAs("ann", "update", "auth/token/revoke-self");
    await world.runTasks("lease-expiry", "token-sweep");
    expect(await approve(id)).toMatchObject({ state: "done" });
    const standing = async () => JSON.stringify(await world.read(path));
    expect(await standing()).toContain(world.id("ann"));
    expect(await standing()).not.toContain("is deleted");
    await world.call("delete", "auth/userpass/users/ann");
    expect(await standing()).toContain("with which its owner logged in, is deleted");
  });

  it("applies the write of an application", async () => {
    await world.write("sys/auth/approle", { type: "approle" });
    await world.write("auth/approle/role/ci", { role_id: "ci", token_policies: "own", token_type: "batch" });
    const { secret_id } = await world.write("auth/approle/role/ci/secret-id");
    const { token } = await world.logIn("auth/approle/login", { role_id: "ci", secret_id }, { token: null });
    expect(await approve((await hold("update", DB, NEXT, { token })).accessor)).toMatchObject({ version: 2 });
  });
});

describe("a client of the previous release", () => {
  it("gets the response once, however many calls race for it", async () => {
    const { accessor: id, token } = await hold("update", DB, NEXT);
    await approve(id);
    await expect(sendAccessor(world, "bob", "approvals/run", id)).rejects.toThrow("only its requester");
    const calls = [unwrap(token).then(bodyOf), run(id), run(id)];
    const results = await world.time.advanceUntil(Promise.allSettled(calls));
    expect(results.filter(({ status }) => status === "fulfilled")).toMatchObject([{ value: { version: 2 } }]);
    expect(await currentVersion()).toBe(2);
  });

  it("gets it wrapped if its policy requires that", async () => {
    await world.policy("own", `path "secret/*" { ${ALL} min_wrapping_ttl = "1m" ${GATE} }`);
    const { accessor: id, token } = await hold("update", DB, NEXT, { wrapTtlSeconds: 60 });
    await approve(id);
    await world.pass(120);
    const wrapped = wrapOf(await unwrap(token));
    expect(wrapped).toMatchObject({ ttlSeconds: 60, creationPath: DB });
    expect(await world.code("update", "sys/wrapping/unwrap", { token: wrapped.token })).toBe("ok");
  });

  it("runs a write that was held during the upgrade, which stores no row of the new release", async () => {
    await world.lowerVersion();
    const [{ accessor: id }, refused] = [await hold("update", DB, NEXT), await hold("update", DB, NEXT)];
    await sendAccessor(world, "bob", "approvals/refuse", refused.accessor);
    for (const folder of ["outcome", "decider"]) expect(await identityRows(world, `approval-${folder}`)).toEqual([]);
    await world.raiseVersion(SUPPORTED_VERSION);
    expect([(await approve(id))["state"], await currentVersion()]).toEqual(["approved", 1]);
    expect([(await run(id))["version"], await currentVersion()]).toEqual([2, 2]);
  });
});

describe("an ended request", () => {
  it("keeps the names of its keys, and is in its approver's history until it expires", async () => {
    const applied = await hold("patch", DB, { data: { password: "hunter2", old: null } });
    const refused = await hold("delete", DB);
    await sendAccessor(world, "bob", "approvals/refuse", refused.accessor);
    await approve(applied.accessor);
    const keys = [
      { name: "password", kind: "written" },
      { name: "old", kind: "removed" },
    ];
    const done = { id: applied.accessor, effect: { secrets: [{ name: "secret/db", keys }] } };
    expect(await shown(applied.accessor)).toMatchObject(done);
    const history = (person: string) => world.read("sys/approvals?decided=true", { token: world.tokenOf(person) });
    expect(await history("bob")).toMatchObject({ requests: [done, { id: refused.accessor, state: "refused" }] });
    expect(JSON.stringify(await history("bob"))).not.toContain("hunter2");
    expect(await history("cat")).toMatchObject({ requests: [] });
    await world.pass(86_401);
    await world.pass(1);
    expect(await identityRows(world, "approval")).toEqual([]);
  });
});

describe("the approver of an undelete", () => {
  it("learns the place, the time and the keys of each version", async () => {
    await world.write(DB, NEXT);
    await world.write("secret/delete/db", { versions: [1] });
    const { accessor: id } = await hold("update", "secret/undelete/db", { versions: [1, 7] });
    expect(await shown(id, "bob")).toMatchObject({
      effect: {
        notes: [
          expect.stringMatching(/^Version 1 is older than the current version 2, and is deleted.* the key password\.$/),
          "Version 7 is destroyed or does not exist.",
        ],
      },
    });
    expect(JSON.stringify(await shown(id))).not.toContain("password");
  });
});
