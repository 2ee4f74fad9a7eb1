/** Tests the routes of the trash with secrets: who sees and restores an entry, and when it is gone. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { rowCensus } from "../testing/scenes/tokens.ts";
import { settle, trashOf, trashScene, WEEK_SECONDS } from "../testing/scenes/trash.ts";

const DB = "secret/metadata/db";
const RESTORE = `sys/trash/restore/${DB}`;
const NOTHING = /the trash has nothing/;

let world: MemoryCluster;
beforeEach(async () => {
  world = await trashScene();
});
afterEach(() => world.close());

const remove = (path: string, token?: string) => world.call("delete", path, token ? { token } : {});
const paths = async (query?: string, token?: string) =>
  (await trashOf(world, query, token ? { token } : {})).map(({ path }) => path);

describe("a deleted secret", () => {
  it("is gone at once, and returns with its versions, settings and rotation", async () => {
    await world.write(DB, { max_versions: 5, custom_metadata: { team: "pay" } });
    await world.write("secret/rotation/db", { period: "720h", key: "password" });
    const reads = () => Promise.all([DB, "secret/data/db?version=1", "secret/rotation/db"].map((at) => world.read(at)));
    const before = await reads();
    expect(await remove(DB)).toEqual({ kind: "empty" });
    expect(await reads()).toEqual([undefined, undefined, undefined]);
    await world.write(RESTORE);
    expect([await reads(), await paths()]).toEqual([before, []]);
  });

  it("returns although its versions exceed a command", async () => {
    const value = (version: number) => ({ value: String(version).repeat(900_000) });
    for (let version = 0; version < 10; version++) await world.put("large", value(version));
    await remove("secret/metadata/large");
    await world.write("sys/trash/restore/secret/metadata/large");
    expect((await world.read("secret/data/large?version=4"))["data"]).toEqual(value(3));
  });

  it("keeps a destroyed version destroyed", async () => {
    await world.write("secret/destroy/db", { versions: [1] });
    await remove(DB);
    await world.write(RESTORE);
    expect((await world.read("secret/data/db?version=1"))?.["data"] ?? undefined).toBeUndefined();
  });

  it("returns without the versions that were destroyed meanwhile, while a later secret keeps its own", async () => {
    const passwords = async () =>
      Promise.all([1, 2].map(async (version) => (await world.read(`secret/data/db?version=${version}`))?.["data"]));
    await remove(DB);
    await world.write("secret/destroy/db", { versions: [1, 7] });
    const id = (await trashOf(world))[0]?.id;
    await world.put("db", { password: "later" });
    await remove(DB);
    await world.write(RESTORE);
    expect(await passwords()).toEqual([{ password: "later" }, undefined]);
    await remove(DB);
    await world.write(RESTORE, { id });
    expect(await passwords()).toEqual([null, { password: "two" }]);
    expect(await world.read(DB)).toMatchObject({ versions: { 1: { destroyed: true }, 2: { destroyed: false } } });
  });

  it("keeps a version that it has got since such a destruction", async () => {
    await remove(DB);
    await world.put("db", { password: "later" });
    await remove(DB);
    await world.write("secret/destroy/db", { versions: [2] });
    await world.write(RESTORE);
    await world.put("db", { password: "newest" });
    await remove(DB);
    await world.write(RESTORE);
    expect(await world.get("db")).toEqual({ password: "newest" });
  });

  it("frees its name, overwrites no successor, and is told from it by the ID", async () => {
    await remove(DB);
    await world.put("db", { password: "new" });
    expect(await world.code("update", RESTORE)).toMatch(/never overwrites/);
    await remove(DB);
    const [, older] = await trashOf(world);
    await world.write(RESTORE, { id: older?.id });
    expect((await world.read("secret/data/db?version=1"))["data"]).toEqual({ password: "one" });
    await remove(DB);
    await world.write(`sys/trash/purge/${DB}`);
    await settle(world);
    await world.write(RESTORE);
    expect(await world.read("secret/data/db")).toMatchObject({ data: { password: "new" }, metadata: { version: 1 } });
  });

  it("follows its source again", async () => {
    await world.write("secret/references/app", { keys: { password: "{{secret/db#password}}" } });
    await remove("secret/metadata/app");
    await settle(world);
    await world.write("sys/trash/restore/secret/metadata/app");
    await world.put("db", { password: "three" });
    await settle(world);
    expect(await world.get("app")).toEqual({ password: "three" });
  });

  it("is still due if a leaver knows it", async () => {
    await world.write("sys/expiring/mark/secret/data/db");
    await remove(DB);
    await settle(world, 2 * 86_400);
    await world.write(RESTORE);
    expect((await world.read("sys/expiring"))["items"]).toContainEqual(
      expect.objectContaining({ name: "secret/data/db" }),
    );
  });

  it("of a mount without versions returns, also after the mount has got them", async () => {
    await world.fill({ "sys/mounts/old": { type: "kv" }, "old/a": { n: 1 }, "old/b": { n: 2 } });
    for (const path of ["old/a", "old/b"]) await remove(path);
    await world.write("sys/trash/restore/old/a");
    await world.write("sys/mounts/old/tune", { options: { version: "2" } });
    await world.write("sys/trash/restore/old/b");
    await remove("old/metadata/a");
    await world.write("sys/trash/restore/old/metadata/a");
    expect([await world.read("old/data/a"), await world.read("old/data/b")]).toMatchObject([
      { data: { n: 1 } },
      { data: { n: 2 } },
    ]);
  });

  it("is restored once by two clients that race", async () => {
    await remove(DB);
    world.beforeNextCommit(() => world.other.call("update", RESTORE));
    expect(await world.code("update", RESTORE)).toMatch(NOTHING);
    expect(await world.get("db")).toEqual({ password: "two" });
  });
});

describe("an entry", () => {
  it("lasts seven days, and leaves no row behind", async () => {
    await settle(world);
    const before = await rowCensus(world);
    await world.put("other");
    await remove("secret/metadata/other");
    await settle(world, WEEK_SECONDS - 60);
    expect(await paths()).toEqual(["secret/metadata/other"]);
    world.time.advance(60_000);
    expect(await world.code("update", "sys/trash/restore/secret/metadata/other")).toMatch(NOTHING);
    await settle(world);
    expect(await rowCensus(world)).toEqual(before);
  });

  it("keeps its time when the operator shortens that of later ones", async () => {
    await world.put("other");
    await remove(DB);
    await world.write("sys/trash/config", { retention: "1h" });
    await remove("secret/metadata/other");
    await settle(world, 3600);
    expect(await paths()).toEqual([DB]);
  });

  it("is not made by a deletion that finds nothing", async () => {
    await remove("secret/metadata/absent");
    await remove("sys/mounts/absent");
    await remove("sys/policies/acl/absent");
    expect(await paths()).toEqual([]);
  });

  it("is not promised for a deletion that is final, to a client that may send it", async () => {
    const token = await world.token("none", { other: "read" });
    const retention = async (path: string, options = {}) =>
      (await world.read(`sys/trash/entries/${path}`, options))["retention"];
    const share = "sys/shares/secret/viewer:ann";
    expect([await retention(DB), await retention(share), await retention(share, { token })]).toEqual([
      WEEK_SECONDS,
      0,
      WEEK_SECONDS,
    ]);
  });

  it("stays after a look at its restore", async () => {
    await remove(DB);
    expect(await world.read(RESTORE)).toMatchObject({ path: DB, kind: "secret" });
    expect([await world.get("db"), await paths()]).toEqual([undefined, [DB]]);
  });
});

describe("the list", () => {
  it("says who has deleted, and selects by path, time and client", async () => {
    await world.policy("all", { "secret/*": "create delete" });
    const { token } = await world.person("ann", ["all"]);
    await world.put("app/key");
    await remove(DB);
    world.time.advance(3_600_000);
    await remove("secret/metadata/app/key", token);
    expect(await trashOf(world)).toMatchObject([{ deleted_by: "ann" }, { deleted_by: "root" }]);
    for (const query of ["by=ann", "since=10m", "prefix=secret/metadata/app/", "limit=1"])
      expect(await paths(query)).toEqual(["secret/metadata/app/key"]);
    expect(await paths(`after=${(await world.read<{ next: string }>("sys/trash?limit=1")).next}`)).toEqual([DB]);
  });
});

describe("a client", () => {
  it("sees and restores only what it may create, without a rule for the trash", async () => {
    await world.put("app/key");
    for (const path of [DB, "secret/metadata/app/key"]) await remove(path);
    const token = await world.token("app", { "secret/data/app/*": "create", "secret/data/db": "read update" });
    expect(await paths("", token)).toEqual(["secret/metadata/app/key"]);
    expect((await world.read(`sys/trash/entries/${DB}`, { token }))["entries"]).toEqual([]);
    for (const operation of ["read", "update"] as const)
      expect(await world.code(operation, RESTORE, { token })).toMatch(NOTHING);
    expect(await world.code("update", "sys/trash/restore/secret/metadata/app/key", { token })).toBe("ok");
  });

  it("cannot name another path's entry by its ID", async () => {
    await remove(DB);
    const [entry] = await trashOf(world);
    const body = { id: entry?.id };
    expect(await world.code("update", "sys/trash/purge/secret/metadata/other", { body })).toMatch(NOTHING);
  });

  it("cannot restore what its parameter rules might refuse", async () => {
    await world.person("admin", ["admin"]);
    await remove("auth/userpass/users/admin");
    const rule = 'capabilities = ["create", "update"] denied_parameters = { "token_policies" = [] }';
    const token = await world.token("desk", `path "auth/userpass/users/*" { ${rule} }`);
    expect(await world.code("update", "sys/trash/restore/auth/userpass/users/admin", { token })).toMatch(NOTHING);
  });

  it("is stopped by a deny on the trash, and needs sudo to purge", async () => {
    await remove(DB);
    const denied = await world.token("denied", { "secret/*": "create", "sys/trash/*": "deny" });
    const plain = await world.token("plain", { "secret/*": "create", "sys/trash/*": "update" });
    expect(await world.code("update", RESTORE, { token: denied })).toMatch(/^permission_denied/);
    expect(await world.code("update", `sys/trash/purge/${DB}`, { token: plain })).toMatch(/^permission_denied/);
  });

  it("waits for the approvers of a protected folder", async () => {
    await world.policy("approve", { "sys/control-group/authorize": "update" });
    const [ann, bob] = [await world.person("ann"), await world.person("bob", ["approve"])];
    await world.put("prod/key");
    await remove("secret/metadata/prod/key");
    for (const share of ["editor:ann", "approver:bob"]) await world.write(`sys/shares/secret/prod/${share}`);
    const options = { token: ann.token, wrapTtlSeconds: 600 };
    const held = await world.call("update", "sys/trash/restore/secret/metadata/prod/key", options);
    const body = { accessor: held.kind === "data" && held.wrap?.accessor };
    expect(await world.get("prod/key")).toBeUndefined();
    await world.write("sys/control-group/authorize", body, { token: bob.token });
    await world.write("sys/approvals/run", body, { token: ann.token });
    expect(await world.get("prod/key")).toEqual({ value: 1 });
  });

  it.each(["restore", "purge"])("has no approval to %s a later deletion of the path", async (step) => {
    const gate = `control_group = { factor "ops" { identity { group_names = ["ops"], approvals = 1 } } }`;
    const policy = `path "secret/*" { capabilities = ["create"] }
      path "sys/trash/${step}/*" { capabilities = ["update", "sudo"], ${gate} }`;
    await world.write("sys/policies/acl/gated", { policy });
    await world.policy("approve", { "sys/control-group/authorize": "update" });
    const [ann, bob] = [await world.person("ann", ["gated"]), await world.person("bob", ["approve"])];
    await world.write("identity/group/name/ops", { member_entity_ids: [bob.id] });
    await remove(DB);
    const held = await world.call("update", `sys/trash/${step}/${DB}`, { token: ann.token, wrapTtlSeconds: 600 });
    const body = { accessor: held.kind === "data" && held.wrap?.accessor };
    const seen = async () =>
      (await world.write<{ change: { id: string } }>("sys/control-group/request", body, { token: bob.token })).change
        .id;
    const approve = (change_id: string) =>
      world.code("update", "sys/control-group/authorize", { body: { ...body, change_id }, token: bob.token });
    const before = await seen();
    await world.put("db", { password: "unseen" });
    await remove(DB);
    expect([await approve(before), await paths()]).toEqual([
      expect.stringContaining("changed since you saw"),
      [DB, DB],
    ]);
    expect([await approve(await seen()), await paths()]).toEqual(["ok", [DB]]);
  });
});
