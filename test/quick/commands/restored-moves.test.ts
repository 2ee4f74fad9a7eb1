/** An operator who does the tasks of a restore from the top gets the state that was lost. */
import { expect, it } from "vitest";
import { HOLD, restored } from "./restored-site.ts";
import { Site } from "./site.ts";

const SHARE = "sys/shares/secret/shop/viewer:hal";
const EDITOR = "sys/shares/secret/shop/editor:hal";
const EARLIER = `earlier-${Date.UTC(2030, 0, 1, 0, 20) + 1}:`;
const MARK = "write -f sys/expiring/mark/secret/data/shopping";
const MOVE = "kv move secret/shop/ secret/store/";

async function afterLosing(...lines: string[]) {
  const old = await Site.open();
  const { token } = await old.person("hal");
  for (const name of ["shop/db", "shop/key", "shopping"]) await old.put(name, { password: "first" });
  await old.write(SHARE);
  await old.read("secret/data/shop/db", { token });
  const { site, reconcile, tasks } = await restored(old, async () => {
    for (const line of lines) {
      old.time.jumpWall(1);
      expect(await old.run(line)).toMatchObject({ code: 0 });
    }
  });
  const shown = await reconcile();
  return {
    site,
    shown,
    reconcile,
    tasks: async () => (await tasks()).filter((task) => !task.startsWith("no records")),
  };
}

it.each([
  [
    ["token create", "kv put secret/shop/db a=1", "kv metadata delete secret/shop/key", MOVE],
    ["access data/shop/db", "withdrawn metadata/shop/key", "access move/shop", "write auth/token/create"],
  ],
  [
    [MOVE, "kv put secret/shop/db a=1", "kv metadata delete secret/store/key"],
    ["access move/shop", "access data/shop/db", "withdrawn metadata/store/key"],
  ],
  [
    ["kv metadata delete secret/shop/db", "kv move secret/shopping secret/shop/db"],
    ["withdrawn metadata/shop/db", "access move/shopping"],
  ],
  [
    ["secrets enable -path=team kv-v2", "kv put team/db a=1", "kv move team/db secret/db"],
    ["access sys/mounts/team", "access team/data/db", "access team/move/db"],
  ],
  [
    ["kv copy secret/shop/ secret/partner/", "kv metadata delete secret/partner/key"],
    ["access copy/shop", "withdrawn metadata/partner/key"],
  ],
  [
    ["kv copy secret/shopping secret/shop/list", MOVE],
    ["access copy/shopping", "access move/shop"],
  ],
  [
    ["kv copy secret/shopping secret/list", "kv metadata delete secret/shopping"],
    ["access copy/shopping", "withdrawn metadata/shopping"],
  ],
  [
    ["kv put secret/list a=1", "kv metadata delete secret/shopping", "kv put secret/list a=2"],
    ["access earlier:data/list", "withdrawn metadata/shopping", "write data/list"],
  ],
  [
    ["kv copy secret/shopping secret/a", "kv put secret/shopping a=1", "kv copy secret/shopping secret/b"],
    ["access earlier:copy/shopping", "access data/shopping", "access copy/shopping"],
  ],
  [
    [
      "kv put secret/shopping a=1",
      "kv metadata delete secret/shop/key",
      `write -f ${SHARE}`,
      "kv put secret/shop/db a=1",
    ],
    ["access data/shopping", "withdrawn metadata/shop/key", "access sys/shares/shop/viewer:hal", "write data/shop/db"],
  ],
  [
    ["kv put secret/shopping a=1", "secrets move secret kv"],
    ["access data/shopping", "access sys/remount"],
  ],
  [
    [MOVE, "kv put secret/shop/new a=1", "kv move secret/shop/ secret/mall/"],
    ["access earlier:move/shop", "access data/shop/new", "access move/shop"],
  ],
  [
    [
      "kv metadata put -max-versions=20 secret/shopping",
      "kv put secret/shopping a=1",
      "kv metadata put -cas-required secret/shopping",
    ],
    ["access earlier:metadata/shopping", "access data/shopping", "access metadata/shopping"],
  ],
  [
    ["kv reference set secret/shop/db a=secret/shopping#password", "kv put secret/list a=1"],
    ["access references/shop/db", "write data/list"],
  ],
  [
    ["secrets enable -path=flat kv", "kv put flat/key a=1", "kv metadata delete secret/shop/key"],
    ["access sys/mounts/flat", "access flat/key", "withdrawn metadata/shop/key"],
  ],
  [
    ["kv put secret/shopping a=1", MARK, "write sys/expiring/dismiss path=secret/data/shopping", MARK],
    [
      "access data/shopping",
      "access earlier:sys/expiring/mark/data/shopping",
      "access sys/expiring/dismiss",
      "access sys/expiring/mark/data/shopping",
    ],
  ],
  [
    ["secrets enable -path=flat kv", "kv put flat/old a=1", "kv put flat/key a=2", "kv put flat/old a=1 b=1"],
    ["write sys/mounts/flat", "write earlier:flat/old", "write flat/key", "write flat/old"],
  ],
  [["kv put secret/shopping a=1", "kv put secret/shopping a=2"], ["write data/shopping"]],
])("keeps the order of %j", async (lines, expected) => {
  const { tasks } = await afterLosing(...lines);
  expect((await tasks()).map((task) => task.replace("secret/", "").replace(/-\d+:/, ":"))).toEqual(expected);
});

it("has a task for each use of a path that has moved in between", async () => {
  const { site, tasks } = await afterLosing(`delete ${SHARE}`, MOVE, `write -f ${SHARE}`, `delete ${SHARE}`);
  const later = ["access secret/move/shop", `withdrawn first:${SHARE}`, `withdrawn ${SHARE}`];
  expect(await tasks()).toEqual([`withdrawn ${EARLIER}${SHARE}`, ...later]);
  await site.run(`${HOLD} done ${EARLIER}${SHARE}`);
  expect(await tasks()).toEqual(later);
});

it.each([
  ["kv share -for=1h secret/shop hal editor", "withdraw that access"],
  ["kv share secret/shop hal editor", undefined],
  ["kv undelete -versions=1 secret/shop/db", "only for versions"],
  ["kv destroy -versions=1 secret/shop/db", "only for versions"],
])("names the limit of %s", async (line, limit) => {
  expect(/(withdraw that access|only for versions)/.exec((await afterLosing(line)).shown)?.[1]).toBe(limit);
});

it.each([
  [MARK, "access sys/expiring/mark/secret/data/shopping"],
  ["kv metadata delete secret/shop/key", "withdrawn secret/metadata/shop/key"],
  [
    "kv copy secret/shop/db secret/db",
    `withdrawn first:${EDITOR}`,
    "access secret/copy/shop/db",
    `withdrawn ${EDITOR}`,
  ],
  [
    "kv move secret/shopping secret/list",
    `withdrawn first:${EDITOR}`,
    "access secret/move/shopping",
    `withdrawn ${EDITOR}`,
  ],
])("does not ask to repeat a share that has ended after %s", async (line, ...expected) => {
  const { tasks } = await afterLosing(`write -f ${EDITOR}`, line, `delete ${EDITOR}`);
  expect(await tasks()).toEqual(expected);
});

it.each(["flat/key", "secret/key"])("lists a copy that was edited later before %s loses its value", async (name) => {
  const old = await Site.open();
  await old.session("secrets enable -path=flat kv", "write secret/config max_versions=1", `kv put ${name} a=1`);
  const { reconcile, tasks } = await restored(old, async () => {
    for (const line of ["put secret/copy a=1", `put ${name} a=2`, "patch secret/copy b=1"]) {
      old.time.jumpWall(1);
      await old.run(`kv ${line}`);
    }
  });
  await reconcile();
  const writes = (await tasks()).filter((task) => task.startsWith("write"));
  expect(writes.slice(0, -2)).toEqual([`write ${EARLIER}secret/data/copy`]);
});

it("asks to check each task whose request the backup may have", async () => {
  const old = await Site.open();
  const beforeBackup = async () => {
    for (const name of ["copy", "key", "copy"]) {
      await old.put(name, { a: 1 });
      await old.policy("staff", { [name]: "read" });
      old.time.jumpWall(1);
    }
  };
  const { site, reconcile } = await restored(old, () => old.put("late", { a: 1 }), beforeBackup);
  expect(await reconcile()).toMatch(/first:sys.*earlier-/s);
  const { tasks } = await site.read<{ tasks: Record<"path" | "remedy", string>[] }>("sys/storage/raft/hold");
  const certain = tasks.filter(({ remedy }) => !remedy.includes("check first"));
  expect(certain.map(({ path }) => path)).toEqual(["since-restore", "node-1", "secret/data/late"]);
});

it("asks to check the writes that an earlier restore has lost", async () => {
  const old = await Site.open();
  const first = await restored(old, () => old.put("db", { a: 1 }));
  await first.reconcile();
  await first.site.session("kv put secret/db a=1", `${HOLD} done secret/data/db`, `${HOLD} release`);
  const second = await restored(first.site, () => first.site.pass(1));
  expect(await second.reconcile(undefined, `${first.records()} `)).toMatch(/secret.data.db .*\n.*check first/);
});

it("says how to repeat the write of a reference", async () => {
  const old = await Site.open();
  await old.session("kv put secret/db a=1", "kv reference set secret/app a=secret/db#a");
  const { reconcile } = await restored(old, () => old.put("db", { a: 2 }).then(() => old.pass(5)));
  expect(await reconcile()).toMatch(/secret.data.app .*\n.*`kv patch`.*Leave the reference alone/);
});

it("keeps each reference stopped that was stopped after the backup", async () => {
  const old = await Site.open();
  await old.put("db", { a: "first" });
  const names = ["job", "web"];
  for (const name of names) await old.run(`kv reference set secret/${name} a=secret/db#a`);
  const { site, reconcile, tasks } = await restored(old, async () => {
    await old.put("db", { a: "second" }).then(() => old.pass(5));
    for (const name of names) await old.write("sys/standing/stop", { path: `secret/references/${name}` });
    await old.put("db", { a: "private" });
  });
  await reconcile();
  for (const task of await tasks()) {
    const [, path] = task.split("withdrawn sys/standing/stop/");
    if (path) await site.write("sys/standing/stop", { path });
  }
  for (const name of names) await site.run(`kv patch secret/${name} a=second`);
  await site.session("kv put secret/db a=private", `${HOLD} release -yes`);
  await site.pass(5);
  expect(await site.read("sys/storage/raft/hold")).toMatchObject({ held: false });
  for (const name of names) expect(await site.read(`secret/data/${name}`)).toMatchObject({ data: { a: "second" } });
});

it.each([
  ["secret/references/web", "kv reference set secret/web a=secret/shopping#password"],
  ["secret/rotation/shopping", "kv rotation set -period=720h -key=password secret/shopping"],
])("leaves %s to its owner, before later changes of access", async (path, line) => {
  const { shown, tasks } = await afterLosing(line, `delete ${SHARE}`);
  expect(await tasks()).toEqual([`access ${path}`, `withdrawn ${SHARE}`]);
  expect(shown).toContain("Let the same client make it again");
});

const FOLLOW = "kv reference set secret/web a=secret/shopping#password";
const REVOKE = "token revoke -mode=path auth/userpass/login/hal";
it.each([
  [[FOLLOW, REVOKE], "set stop"],
  [[FOLLOW, "offboard hal"], "set stop"],
  [[REVOKE, FOLLOW], "set"],
  [[REVOKE, FOLLOW, REVOKE], "set stop"],
  [[FOLLOW, FOLLOW, REVOKE, REVOKE], "set set stop"],
  [[FOLLOW, REVOKE, FOLLOW, REVOKE], "set stop set stop"],
])("asks to stop a reference that a revocation may have stopped in %j", async (lines, expected) => {
  const { tasks } = await afterLosing(...lines, "kv put secret/shopping password=private");
  const own = (await tasks()).filter((task) => task.includes("references/web"));
  expect(own.map((task) => (task.includes("standing/stop/") ? "stop" : "set")).join(" ")).toBe(expected);
  expect(new Set(own).size).toBe(own.length);
});

it.each([
  [[`write -f ${EDITOR}`], true],
  [[`delete ${SHARE}`, `write -f ${SHARE}`], true],
  [[`delete ${SHARE}`], false],
])("leaves a share to its client, whose right may have been timed, after %j", async (lines, isLeft) => {
  expect((await afterLosing(...lines)).shown.includes("Leave it to that client")).toBe(isLeft);
});

it("asks to end a timed membership that may have lapsed between two grants", async () => {
  const old = await Site.open();
  const group = await old.write<{ id: string }>("identity/group", { name: "oncall" });
  const path = `identity/membership/${group.id}/${(await old.person("kim")).id}`;
  await old.write(path, { ttl: "4h" });
  const { reconcile, tasks } = await restored(old, async () => {
    for (const ttl of ["2s", "4h"]) await old.write(path, { ttl }).then(() => old.pass(5));
  });
  expect(await reconcile()).toContain("delete it first");
  expect((await tasks()).slice(0, 2)).toEqual([`access first:${path}`, `access ${path}`]);
});

it("points to the timed members in both tasks of a group, since a write of its members leaves them", async () => {
  const write = "write identity/group/name/oncall member_entity_ids=";
  expect((await afterLosing(write, write)).shown.match(/temporary_members/g)).toHaveLength(2);
});

it("counts the patches that one task stands for", async () => {
  const { shown } = await afterLosing("kv patch secret/shopping a=1", "kv patch secret/shopping b=1");
  expect(shown).toContain("The records have 2 such requests, by root");
});

it("does not ask to write a value again that a leaver may know", async () => {
  const { shown } = await afterLosing("kv put secret/shop/db a=1", "write -f sys/offboard/hal");
  expect(shown).toMatch(/write: secret.data.shop.db .*\n.*replace it with a new one/);
});

it("keeps the copy of a value that a leaver knows due, and marks no later value", async () => {
  const copy = "kv copy secret/shop/db secret/store/db";
  const { site, reconcile } = await afterLosing("write -f sys/offboard/hal", copy);
  await site.run(copy);
  await site.put("shop/db", { password: "second" });
  await reconcile();
  const { out } = await site.run("expiring");
  expect([out.includes("store/db"), out.includes("shop/db")]).toEqual([true, false]);
});

it("asks for a new value at an earlier write of a secret that a leaver knows", async () => {
  const put = "kv put secret/shop/db a=1";
  const { shown } = await afterLosing(put, "kv copy secret/shop/db secret/db", put, "write -f sys/offboard/hal");
  expect(shown).toMatch(/earlier-\d+:secret.data.shop.db .*\n.*replace it with a new one/);
});

it("lists withdrawn access first if too many writes precede a deletion", async () => {
  const old = await Site.open();
  await old.policy("old", { a: "read" });
  const { reconcile, tasks } = await restored(old, async () => {
    for (let at = 0; at <= 500; at++) await old.put(`app/${at}`);
    old.time.jumpWall(1);
    for (const path of ["secret/metadata/app/0", "sys/policies/acl/old"]) await old.data("delete", path);
  });
  await reconcile();
  expect((await tasks()).slice(0, 2)).toEqual(["withdrawn order", "withdrawn sys/policies/acl/old"]);
});

it("lists the withdrawals of a policy's changes before the writes in between, and its grants after them", async () => {
  const path = "sys/policies/acl/default";
  const change = `write ${path} policy=path"a"{capabilities=["deny"]}`;
  const { tasks } = await afterLosing(change, `write -f ${SHARE}`, change);
  expect(await tasks()).toEqual([`access first:${path}`, `access ${SHARE}`, `access ${path}`]);
});

it("sends the operator to the new path of a value that a leaver knows", async () => {
  const { shown } = await afterLosing("write -f sys/offboard/hal", MOVE);
  expect(shown).toMatch(
    /password: secret.data.shop.db .*\n.*If secret.move.shop has moved it, do that at its new path/,
  );
});
