/** A move takes along all that belongs to its secrets, or changes nothing. */
import { GoogleServer } from "@strongroom/cloud/testing";
import { wrapOf } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { Site } from "./site.ts";

const ALL = "create read update patch delete list";

let site: Site;
beforeEach(async () => {
  site = await Site.open();
  await site.write("sys/mounts/other", { type: "kv-v2" });
  await site.put("shop/db", { password: "one" });
});
afterEach(() => site.close());

const refer = (follower: string, source: string, options = {}) =>
  site.write(follower.replace("/", "/references/"), { keys: { copy: `${source}#password` } }, options);
const valuesAt = async (name: string) => (await site.read(name.replace("/", "/data/")))?.["data"];
const report = (name: string) =>
  site.write("sys/consumer-reports", {
    host: "web-1",
    instance: "shop",
    secrets: [{ path: `secret/data/${name}`, version: 1 }],
  });
const trash = (name: string) => site.call("delete", `secret/metadata/${name}`);
const restore = (name: string) => site.run(`trash restore ${name.replace("/", "/metadata/")}`);

async function done(line: string): Promise<void> {
  expect(await site.run(line)).toMatchObject({ code: 0 });
}

async function editor(name: string, ...folders: readonly string[]): Promise<string> {
  const { token } = await site.person(name);
  for (const folder of folders) await done(`kv share secret/${folder} ${name} editor`);
  return token;
}

describe.each([
  ["secret/store/", ""],
  ["other/store/", ""],
  ["other/store/", "-one-by-one "],
])("a move to %s %s", (to, flag) => {
  const move = () => done(`kv move ${flag}secret/shop/ ${to}`);

  it("keeps a schedule and references in both directions, and a later secret at the old name flows nowhere", async () => {
    await site.put("common/smtp", { password: "smtp" });
    await site.write("secret/rotation/shop/db", { period: "1h", key: "password" });
    await refer("other/app", "secret/shop/db");
    await refer("secret/shop/web", "secret/shop/db");
    await refer("secret/shop/mail", "secret/common/smtp");
    await move();
    await site.put("shop/db", { password: "stranger" });
    await site.put("common/smtp", { password: "later" });
    await site.pass(3601);
    await site.pass(1);
    const { password } = (await valuesAt(`${to}db`)) as { password: string };
    expect(password).not.toBe("one");
    for (const follower of ["other/app", `${to}web`]) expect(await valuesAt(follower)).toEqual({ copy: password });
    expect(await valuesAt(`${to}mail`)).toEqual({ copy: "later" });
    expect([await site.get("shop/db"), await site.get("shop/mail")]).toEqual([{ password: "stranger" }, undefined]);
  });

  it("takes deleted secrets along, so that nothing can be restored at the old path", async () => {
    await site.put("shop/soft");
    await site.call("delete", "secret/data/shop/soft");
    for (const password of ["first", "second"]) {
      await site.put("shop/key", { password });
      await site.write("secret/rotation/shop/key", { period: "1h" });
      await site.pass(1);
      await trash("shop/key");
    }
    await site.put("shop/key", { password: "live" });
    await move();
    expect((await restore("secret/shop/key")).code).toBe(2);
    expect(await site.read("secret/metadata/shop/soft")).toBeUndefined();
    expect(await valuesAt(`${to}key`)).toEqual({ password: "live" });
    await done(`kv move ${to}key secret/live`);
    for (const password of ["second", "first"]) {
      expect((await restore(`${to}key`)).code).toBe(0);
      expect(await valuesAt(`${to}key`)).toEqual({ password });
      expect(await site.read(`${to}key`.replace("/", "/rotation/"))).toMatchObject({ period: "1h0m0s" });
      await done(`kv move ${to}key secret/${password}`);
    }
  });

  it("takes the followers of a deleted source along", async () => {
    await site.put("shop/stays");
    await refer("other/app", "secret/shop/db");
    await trash("shop/db");
    await move();
    await site.put("shop/db", { password: "stranger" });
    await site.pass(1);
    expect(await valuesAt("other/app")).toEqual({ copy: "one" });
    await site.run(`trash restore ${to}db`);
    await site.write(`${to}db`.replace("/", "/data/"), { data: { password: "two" } });
    await site.pass(1);
    expect(await valuesAt("other/app")).toEqual({ copy: "two" });
  });

  it("needs -force under a running program", async () => {
    await site.put("shop/a");
    await report("shop/db");
    const refused = await site.run(`kv move ${flag}secret/shop/ ${to}`);
    expect(refused).toMatchObject({ code: 2, err: expect.stringMatching(/web-1\/shop.*give -force/s) });
    expect(await site.get("shop/a")).toBeDefined();
    await done(`kv move -force ${flag}secret/shop/ ${to}`);
  });
});

describe("a reference in the trash", () => {
  beforeEach(() => refer("secret/app", "secret/shop/db"));
  const replaceSource = async () => {
    await site.pass(1);
    await done("kv move secret/shop/ secret/store/");
    await site.put("shop/db", { password: "stranger" });
  };

  it("does not follow the old name when its secret returns", async () => {
    await trash("app");
    await replaceSource();
    expect(site.shown(await restore("secret/app"))).toContain("its source has moved");
    await site.pass(1);
    expect(await site.get("app")).toEqual({ copy: "one" });
  });

  it("cannot return by itself", async () => {
    await site.call("delete", "secret/references/app");
    await replaceSource();
    expect((await site.run("trash restore secret/references/app")).err).toContain("has moved");
  });

  it("prevents the move while its whole engine lies there", async () => {
    await refer("other/app", "secret/shop/db");
    await done("secrets disable other");
    expect((await site.run("kv move secret/shop/ secret/store/")).err).toContain("An engine in the trash follows");
  });
});

describe("a move that would give more than its client could make", () => {
  it("is refused for the source of a secret that the client may not write", async () => {
    await refer("secret/prod/app", "secret/shop/db");
    const token = await editor("ann", "shop/", "mine/");
    const { code, err } = await site.run({ line: "kv move secret/shop/db secret/mine/db", token });
    expect([code, await site.get("mine/db")]).toEqual([2, undefined]);
    expect(err).toContain("cannot follow the move");
    expect(err).not.toContain("prod");
  });

  it("is refused for a rotation that the client may not set", async () => {
    await site.write("secret/rotation/shop/db", { period: "1h", key: "password" });
    const token = await site.token("mover", { "secret/*": ALL, "secret/rotation/store/*": "deny" });
    const { err } = await site.run({ line: "kv move secret/shop/ secret/store/", token });
    expect(err).toContain('"update" on "secret/rotation/store/db"');
  });

  it("is refused if the owner of a reference could not follow", async () => {
    const grants = { "secret/data/shop/*": "read", "secret/+/app": `${ALL} sudo` };
    await refer("secret/app", "secret/shop/db", { token: await site.token("owner", grants) });
    expect((await site.run("kv move secret/shop/ secret/store/")).err).toContain(
      "would stop, since its owner lacks the rights at the new path",
    );
  });

  it("brings a rotation into a protected folder only with the approvers' knowledge", async () => {
    const token = await editor("ann", "shop/", "prod/");
    await site.person("bob");
    await done("kv protect secret/prod/ bob");
    await site.write("secret/rotation/shop/db", { period: "1h", key: "password" }, { token });
    const held = await site.callAs("ann", "update", "secret/move/shop/db", { body: { destination: "secret/prod/db" } });
    const id = wrapOf(held).accessor;
    const asBob = (line: string) => site.run({ line, token: site.tokenOf("bob") });
    expect((await asBob(`approvals show ${id}`)).out).toContain('arrives with a rotation of the key "password"');
    await asBob(`approvals approve ${id}`);
    expect(await site.run({ line: `approvals run ${id}`, token })).toMatchObject({ code: 0 });
    expect(await site.read("secret/rotation/prod/db")).toMatchObject({ key: "password" });
  });
});

describe("a link", () => {
  async function push(policy: string): Promise<GoogleServer> {
    const vault = new GoogleServer();
    await vault.listen();
    onTestFinished(() => vault.close());
    await site.policy("link", { [policy]: "read" });
    const link = { ...vault.fields(), direction: "push", folder: "shop", policies: "link", delete: true };
    await site.write("secret/links/cloud", link);
    await site.pass(2);
    return vault;
  }

  it("moves with its folder, and sends nothing from the old one", async () => {
    const vault = await push("secret/data/*");
    await site.put("shop/db", { password: "queued" });
    await done("kv move secret/shop/ secret/store/");
    for (const name of ["shop/db", "shop/new"]) await site.put(name, { password: "stranger" });
    await site.pass(61);
    expect(await site.read("secret/links/cloud")).toMatchObject({ folder: "store/", state: "synced" });
    expect([vault.value("db"), vault.value("new")]).toEqual(['{"password":"queued"}', undefined]);
  });

  it.each([
    ["secret/data/shop/*", "secret/shop/ secret/store/", "its policies and its owner must allow the same"],
    ["secret/data/*", "secret/shop/ other/shop/", "it belongs to its engine"],
    ["secret/data/*", "secret/shop/ secret/taken/", "the destination has other secrets"],
    ["secret/data/*", "secret/shop/db secret/store/db", "give -force"],
  ])("with read on %s prevents the move %s", async (policy, paths, reason) => {
    await push(policy);
    await site.put("taken/other");
    expect(await site.run(`kv move ${paths}`)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
  });
});

describe("kv move -plan", () => {
  let token: string;
  let id: string;
  beforeEach(async () => {
    token = await editor("ann", "shop/");
    await editor("eve", "shop/");
    await site.person("bob");
    await done("kv protect -direct=policy:root secret/shop/ bob");
    await site.write("secret/rotation/shop/db", { period: "1h", key: "password" });
    await report("shop/db");
    await site.policy("web", { "secret/data/shop/*": "read" });
    await site.policy("all", { "secret/data/*": "read" });
    id = wrapOf(await site.callAs("eve", "update", "secret/data/shop/new", { body: { data: { a: "1" } } })).accessor;
  });

  it("names all that belongs to the secrets or uses their path, and changes nothing", async () => {
    await refer("other/app", "secret/shop/db");
    await site.put("shop/old");
    await trash("shop/old");
    const plan = await site.session("kv move -plan secret/shop/ secret/store/");
    expect(plan).toMatchInlineSnapshot(`
      "$ kv move -plan secret/shop/ secret/store/
      1 secret with 1 version would move from secret/shop/ to secret/store/.

      Moves along:
        The rotation of secret/shop/db moves along.
        The reference of other/app changes, and follows secret/store/db.
        secret/shop/old in the trash moves along, and can be restored at the new path.
        The share with ann as editor of secret/shop/.
        The share with bob as approver of secret/shop/.
        The share with eve as editor of secret/shop/.

      Ends:
        The request <accessor> of eve ends: Create secret/shop/new.

      Stays:
        The policy web names the old path: secret/data/shop/*.

      Needs -force:
        1 running program uses secret/shop/db: web-1/shop.

      Prevents the move:
        secret/shop/ is protected, and only a login can ask for approval. In an emergency, a token with sudo passes with a reason: -emergency=REASON, or the header Strongroom-Emergency.
      exit 2"
    `);
    expect(await site.get("shop/db")).toEqual({ password: "one" });
    await done("kv move -emergency=now -force secret/shop/ secret/store/");
    const { out } = await site.run({ line: `approvals show ${id}`, token: site.tokenOf("eve") });
    expect(out).toContain("the folder of secret/shop/new was moved");
  });

  it("says what a narrow token cannot look at", async () => {
    expect(await site.session({ line: "kv move -plan secret/shop/db secret/shop/pg", token })).toMatchInlineSnapshot(`
      "$ kv move -plan secret/shop/db secret/shop/pg
      1 secret with 1 version would move from secret/shop/db to secret/shop/pg.

      Moves along:
        The rotation of secret/shop/db moves along.

      Needs -force:
        1 running program uses secret/shop/db.

      Needs approval:
        This change needs approval. Give its reason with -approval-reason.

      Not looked at:
        The names of the programs need read on sys/consumers/secret/shop/db.
        The policies that name the old path need list on sys/policies/acl.
        The shares and approvers need list on sys/shares/ of the source.
      exit 2"
    `);
    expect(await site.session({ line: "kv move -plan secret/shop/db secret/pg", token })).toMatchInlineSnapshot(`
      "$ kv move -plan secret/shop/db secret/pg
      No secret would move from secret/shop/db to secret/pg.

      Prevents the move:
        permission denied: this token needs the capability "create" on "secret/data/pg".

      Not looked at:
        The shares and approvers need list on sys/shares/ of the source.
      exit 2"
    `);
  });
});
