/** The secrets that a leaver knows stay in sight when they get another name. */
import { describe, expect, it } from "vitest";
import { restored } from "./restored-site.ts";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open();
  await site.write("sys/mounts/other", { type: "kv-v2" });
  for (const name of ["shop/db", "shop/unread"]) await site.put(name, { password: name });
  await site.policy("staff", { "secret/*": "read" });
  const { token } = await site.person("lea", ["staff"]);
  await site.read("secret/data/shop/db", { token });
  await site.pass(5);
  const due = async () =>
    [...new Set(JSON.stringify(await site.read("sys/expiring")).match(/\w+\/data\/[\w/]+/g))].sort();
  return { site, due, token };
}

describe("a secret that a leaver knows", () => {
  it.each([
    ["move secret/shop/ secret/store/", ["secret/data/store/db"]],
    ["move -one-by-one secret/shop/ other/", ["other/data/db"]],
    ["copy secret/shop/db other/db", ["other/data/db", "secret/data/shop/db"]],
  ])("is due after kv %s until it has a new value", async (line, paths) => {
    const { site, due } = await open();
    await site.session("offboard lea", `kv ${line}`);
    expect(await due()).toEqual(paths);
    for (const path of paths) await site.write(path, { data: { password: "new" } });
    expect(await due()).toEqual([]);
  });

  it("is due when it is undeleted days later", async () => {
    const { site, due } = await open();
    await site.session("offboard lea", "kv delete secret/shop/db");
    site.time.jumpWall(2 * 86_400_000);
    await site.pass(5);
    expect(await due()).toEqual([]);
    await site.run("kv undelete -versions=1 secret/shop/db");
    expect(await due()).toEqual(["secret/data/shop/db"]);
  });

  it.each(["secret/shop/ other/", "-one-by-one secret/shop/ other/", "secret/shop/db other/db", "secret/ other/"])(
    "keeps the offboarding from being clean after kv move %s",
    async (line) => {
      const { site } = await open();
      await site.run(`kv move ${line}`);
      expect(await site.session("offboard lea")).toMatch(/may have read secret\/shop\/db before a move.*exit 3/s);
      expect((await site.run("offboard -accept=secret/shop/ lea")).code).toBe(0);
    },
  );

  it.each([
    ["kv reference delete secret/app/db a b", 3],
    ["kv reference delete secret/app/db a", 3],
    ["kv reference delete secret/app/db", 3],
    ["kv move secret/app/ other/", 3],
    ["kv metadata delete secret/shop/db", 3],
    ["kv put secret/shop/db user=app", 3],
    ["kv get secret/app/db", 0],
  ])("may stay in a follower after %s (exit code %i)", async (line, code) => {
    const { site } = await open();
    await site.put("shop/db", { password: "shop/db", user: "app" });
    await site.session("kv reference set secret/app/db a=secret/shop/db#password b=secret/shop/db#password", line);
    const result = await site.run("offboard lea");
    expect([result.code, /has read in .*secret.app.db/.test(site.shown(result))]).toEqual([code, code === 3]);
    // Lea may have read the moved follower at its new path, so its source is in doubt too.
    expect((await site.run("offboard -accept=secret/app/db lea")).code).toBe(line.includes("move") ? 3 : 0);
    expect((await site.run("offboard -accept=secret/app/db -accept=secret/shop/db lea")).code).toBe(0);
  });

  it("may stay in a follower whose reference has ended during a hold", async () => {
    const { site: old } = await open();
    await old.session("kv reference set secret/app a=secret/shop/db#password");
    const { site } = await restored(old, () => old.pass(1));
    const { token } = await site.person("max", ["staff"]);
    await site.read("secret/data/shop/db", { token });
    await site.pass(5);
    expect(await site.session("kv reference delete secret/app", "offboard max")).toContain("has read in secret/app");
  });

  it.each(["a", "b"])("stays due in a follower of two known secrets after %s is replaced", async (key) => {
    const { site, due, token } = await open();
    await site.read("secret/data/shop/unread", { token });
    await site.session("kv reference set secret/app a=secret/shop/db#password b=secret/shop/unread#password");
    await site.session("offboard lea", "kv reference delete secret/app", `kv patch secret/app ${key}=new`);
    expect(await due()).toContain("secret/data/app");
  });

  it("is due in a key that the secret has composed of it, and in the followers of that key", async () => {
    const { site, due } = await open();
    await site.write("secret/references/shop/db", { keys: { header: "Bearer {{secret/shop/db#password}}" } });
    await site.session("kv reference set secret/app a=secret/shop/db#header", "offboard lea");
    await site.session("kv reference delete secret/shop/db", "kv patch secret/shop/db password=new");
    expect(await due()).toEqual(["secret/data/app", "secret/data/shop/db"]);
  });

  it("may stay in a key that the secret had composed of it", async () => {
    const { site } = await open();
    await site.write("secret/references/shop/db", { keys: { header: "Bearer {{secret/shop/db#password}}" } });
    await site.session("kv reference delete secret/shop/db", "kv patch secret/shop/db password=new");
    await site.pass(5);
    expect(await site.session("offboard lea")).toMatch(/has read in secret.shop.db.*exit 3/s);
  });

  it("is listed as a source only with the follower through which it was read", async () => {
    const { site, token } = await open();
    await site.put("vendor", { key: "abc" });
    await site.session("kv reference set secret/app a=secret/shop/unread#password b=secret/vendor#key");
    await site.read("secret/data/app", { token });
    const line = "read -format=json sys/audit-search readers=true untraced=true client=lea path=secret/data/shop/";
    const { sources } = JSON.parse((await site.run(line)).out).data;
    expect(sources).toEqual([{ path: "secret/data/shop/unread", via: "secret/data/app" }]);
  });

  it.each([
    ["kv get secret/app/db", []],
    ["kv reference delete secret/app/db url", ["other/data/job", "secret/data/app/db"]],
    ["kv move other/job secret/job", ["secret/data/job"]],
  ])("is due in each follower that keeps it after %s", async (line, paths) => {
    const { site, due } = await open();
    await site.put("app/db", { own: "unread" });
    await site.put("shop/db", { password: "shop/db", pin: "unread" });
    await site.session(
      "kv reference set secret/app/db url=secret/shop/db#password pin=secret/shop/db#pin",
      "kv reference set other/job url=secret/app/db#url",
      "offboard lea",
      line,
      "kv patch secret/shop/db password=new",
    );
    await site.pass(5);
    expect(await due()).toEqual(paths);
  });

  it.each([
    ["host=second", ["secret/data/app"]],
    ["password=second", []],
  ])("is due in a later follower for as long as its text has it (%s)", async (change, paths) => {
    const { site, due } = await open();
    await site.session("offboard lea", "kv patch secret/shop/db host=first pin=unread");
    const url = "{{secret/shop/db#password}}@{{secret/shop/db#host}}";
    await site.write("secret/references/app", { keys: { url, pin: "secret/shop/db#pin" } });
    expect(await due()).toContain("secret/data/app");
    await site.run(`kv patch secret/shop/db ${change}`);
    await site.pass(5);
    await site.session("kv reference delete secret/app", "kv patch secret/shop/db password=third");
    expect(await due()).toEqual(paths);
  });

  it.each([
    "postgres://app:PW@HOST:5432/db",
    "redis://:PW@HOST",
    "Server=HOST;Password=&PW;",
    "Server=HOST;Password=Shop@PW",
    "postgres://app:Shop&PW@HOST",
    "jdbc:sqlserver://HOST:1433;user=a@b;password=PW",
    "smtp://post@shop.example:PW@HOST:587",
    "r:6379,password=PW,name=HOST",
    "password = 'PW' host=HOST",
    "jdbc:mysql://HOST/db?password=PW&a=HOST",
    "Pwd=PW;Server=HOST",
  ])("is due in %s until the password changes", async (form) => {
    const { site, due, token } = await open();
    const put = (password: string, host: string) =>
      site.put("shop/db", { url: form.replace("PW", password).replaceAll("HOST", host) });
    await put("first", "a");
    await site.read("secret/data/shop/db", { token });
    await put("first", "b");
    await site.run("offboard lea");
    await put("first", "c");
    expect(await due()).toEqual(["secret/data/shop/db"]);
    await put("second", "c");
    expect(await due()).toEqual([]);
  });

  it.each(["postgres://app:a%20b%26c@db", "jdbc:mysql://db?password=a+b%26c&ssl=true", "Password=a b&c;Server=db"])(
    "stays due when it becomes a part of %s",
    async (url) => {
      const { site, due, token } = await open();
      await site.put("shop/db", { password: "a b&c" });
      await site.read("secret/data/shop/db", { token });
      await site.run("offboard lea");
      await site.put("shop/db", { url });
      expect(await due()).toEqual(["secret/data/shop/db"]);
    },
  );

  it("is dismissed by the name that `expiring` shows, and not marked by a path that reads nothing", async () => {
    const { site, due } = await open();
    await site.session("offboard lea", "write sys/expiring/dismiss path=secret/shop/db");
    for (const path of ["shop/db", "data/absent"])
      await expect(site.write(`sys/expiring/mark/secret/${path}`)).rejects.toThrow("no secret is at");
    expect(await due()).toEqual([]);
  });

  it("is found without a doubt after a flood of refused requests", async () => {
    const { site, token } = await open();
    await site.write("sys/batch-read", { paths: Array.from({ length: 200 }, (_, i) => `hidden/${i}`) }, { token });
    await site.pass(5);
    expect(await site.session("offboard lea")).toMatch(/secret\/shop\/db.*Clean/s);
  });

  it("is named if its mount has moved between the read and the move", async () => {
    const { site } = await open();
    await site.session("secrets move secret kv", "kv move kv/shop/ other/");
    expect(await site.session("offboard lea")).toContain("shop/db before a move");
  });

  it("is named by kv unshare after a move of all secrets of the mount", async () => {
    const { site } = await open();
    await site.session("kv share secret/shop lea viewer", "kv move secret/ other/");
    expect(await site.session("kv unshare other/shop lea")).toContain("read and may have been moved");
  });

  it.each([
    ["secrets move old kv", "kv"],
    ["kv enable-versioning old", "old"],
  ])("is named by kv unshare after %s", async (line, mount) => {
    const { site, token } = await open();
    await site.policy("staff", { "old/*": "read" });
    await site.session("secrets enable -path=old kv", "kv put old/shop/db a=b");
    await site.read("old/shop/db", { token });
    expect(await site.session(line, `kv unshare ${mount}/shop lea`)).toContain("new paths: old/shop/db.");
  });

  it("is a doubt if its mount was disabled after a move", async () => {
    const { site } = await open();
    await site.run("kv move secret/ other/");
    await site.data("delete", "sys/mounts/secret");
    expect(await site.session("offboard lea")).toMatch(/the disabled secret\/:.*exit 3/s);
    expect((await site.run("offboard -accept=secret/ lea")).code).toBe(0);
  });

  it("is not taken for moved after a refused move, or that of another secret", async () => {
    const { site } = await open();
    await site.put("shop/d");
    await site.session("kv move secret/shop/db secret/shop/unread", "kv move secret/shop/d other/d");
    expect((await site.run("offboard lea")).code).toBe(0);
  });
});

describe("an offboarding that cannot see all reads of a value", () => {
  it.each(["shop/db", "shop/", ""])("is not clean after a copy of secret/%s, also before the read", async (source) => {
    const { site, token } = await open();
    await site.run(`kv copy secret/${source} other/${source}`);
    await site.pass(5);
    await site.read("secret/data/shop/db", { token });
    expect(await site.session("offboard lea")).toMatch(/has read secret\/shop\/db, which kv copy.*exit 3/s);
    expect((await site.run("offboard -accept=secret/shop/db lea")).code).toBe(0);
  });

  it("is not clean after a read of the copy, although that has a new value", async () => {
    const { site, token } = await open();
    await site.run("kv copy secret/shop/unread secret/twin");
    expect((await site.run("offboard -plan lea")).code).toBe(0);
    await site.read("secret/data/twin", { token });
    await site.put("twin", { password: "new" });
    expect(await site.session("offboard lea")).toMatch(/has read secret\/twin, which kv copy.*exit 3/s);
  });

  it.each([
    ["sys/import-record/part", { content: "a" }],
    ["other/restore/db", { versions: { 1: { data: { password: "a" }, created_time: "2029-01-01T00:00:00Z" } } }],
  ])("is not clean after an import has written %s", async (path, body) => {
    const { site } = await open();
    await site.put("restore/db");
    await site.write("sys/import-record/gaps/list");
    expect((await site.run("offboard -plan lea")).code).toBe(0);
    await site.write(path, body);
    await site.data("delete", "sys/import-record");
    expect(await site.session("offboard lea")).toMatch(/Unknown.*-accept=imports.*exit 3/s);
    expect((await site.run("offboard -accept=imports lea")).code).toBe(0);
  });

  it("is not clean after an import of an export", async () => {
    const { site } = await open();
    const environment = { STRONGROOM_PASSPHRASE: "a long passphrase of words" };
    const shown = await site.session(
      { line: "export ~/all.age", environment },
      "kv metadata delete secret/shop/unread",
      { line: "import ~/all.age", environment },
    );
    expect(shown).not.toContain("exit");
    expect(await site.session("offboard lea")).toContain("-accept=imports");
  });

  it("says what a clean result leaves out", async () => {
    const { site } = await open();
    expect(await site.session("offboard -since=2029-12-01 lea")).toMatch(/^Clean.*\nNot checked: .*before 2029-12-01/m);
  });
});

describe("kv unshare of a folder without a read", () => {
  const NONE = "has no read by";
  const unshared = (site: Site) => site.session("kv share other/team lea viewer", "kv unshare other/team lea");

  it("has a doubt if the server ignores the question for untraced reads, as release 0.5.0 does", async () => {
    const { site } = await open();
    await site.session("kv put other/team/key a=b");
    expect(await unshared(site)).toContain(NONE);
    const { core } = site.node;
    const handle = core.handle.bind(core);
    core.handle = (request) =>
      handle({ ...request, query: new Map([...request.query].filter(([name]) => name !== "untraced")) });
    const shown = await unshared(site);
    expect(shown).toContain("does not search for reads of moved");
    expect(shown).not.toContain(NONE);
  });

  it.each([
    ["secret/shop/ other/team/", "shop/db", "may be copies: secret/data/shop/db."],
    ["other/team/key secret/twin", "twin", "may be copies: secret/data/twin."],
    ["other/ secret/all/", "all/team/key", "may be copies: secret/data/all/team/key."],
    ["secret/shop/unread other/team/db", "shop/db", NONE],
  ])("judges kv copy %s and a later read of %s", async (copy, name, expected) => {
    const { site, token } = await open();
    await site.session("kv put other/team/key a=b", `kv copy ${copy}`);
    await site.pass(5);
    await site.read(`secret/data/${name}`, { token });
    expect(await unshared(site)).toContain(expected);
  });

  it.each([
    ["sys/import-record/part", { content: "a" }],
    ["secret/restore/db", { versions: { 1: { data: { a: "b" }, created_time: "2029-01-01T00:00:00Z" } } }],
    ["other/restore/team/db", { versions: { 1: { data: { a: "b" }, created_time: "2029-01-01T00:00:00Z" } } }],
  ])("has a doubt after an import has written %s", async (path, body) => {
    const { site } = await open();
    await site.session("kv put other/team/key a=b", "kv put other/restore/db a=b");
    await site.write("sys/import-record/gaps/list");
    expect(await unshared(site)).toContain(NONE);
    await site.write(path, body);
    expect(await unshared(site)).toContain("secrets were imported");
  });
});

it("does not admit a leaver whose entity is deleted by a share", async () => {
  const site = await Site.open();
  await site.person("kim");
  await site.write("sys/offboard/kim");
  await site.data("delete", "identity/entity/name/kim");
  expect(await site.session("kv share secret/ops kim viewer")).toContain("this name was offboarded");
});

it("does not take a name for a client because a request has sent it as its token", async () => {
  const site = await Site.open();
  await expect(site.read("secret/data/db", { token: "null" })).rejects.toThrow();
  site.time.jumpWall(10_000);
  expect(await site.session("offboard -yes null")).toContain("no entity, login, role or live token");
});

it.each(["", "eu/"])("warns of another entity with the leaver's login name in %j", async (place) => {
  const site = await Site.open();
  const { id } = await site.person("joe");
  await site.write("sys/namespaces/eu");
  await site.write(`${place}sys/auth/other`, { type: "userpass" });
  const { accessor: mount_accessor } = await site.read(`${place}sys/auth/other`);
  const other = await site.write(`${place}identity/entity-alias`, { name: "joe", mount_accessor });
  const plan = await site.session(`offboard -plan ${id}`);
  expect(plan.match(/also logs in at \S+/g)).toEqual([`also logs in at ${place}auth/other/,`]);
  expect(await site.session(`offboard -yes ${id}`)).toContain("also logs in");
  expect(await site.session(`offboard -yes ${String(other["canonical_id"])}`)).not.toContain("also logs in");
});

it.each([
  ["deleted", "read"],
  ["deleted", "list"],
  ["deleted", "nothing"],
  ["renamed", "nothing"],
  ["kept", "read"],
] as const)("examines a login from before -since whose alias was %s, and that did %s since", async (fate, deed) => {
  const site = await Site.open();
  await site.put("db");
  await site.policy("staff", { "secret/data/db": "read", "secret/metadata/": "list" });
  const { id, token } = await site.person("mia", ["staff"]);
  site.time.jumpWall(10 * 60_000);
  if (deed === "read") await site.read("secret/data/db", { token });
  if (deed === "list") await site.data("list", "secret/metadata/", { token });
  const { aliases } = await site.read<{ aliases: { id: string }[] }>(`identity/entity/id/${id}`);
  const alias = `identity/entity-alias/id/${aliases[0]?.id}`;
  if (fate === "deleted") await site.data("delete", alias);
  if (fate === "renamed") await site.write(alias, { name: "other" });
  const doubt = { answer: "unknown", reasons: [expect.stringContaining("auth/userpass/users/mia")] };
  // The second run finds no tokens of hers.
  for (let run = 0; run < 2; run++) {
    const { verdict } = await site.write<{ verdict: object }>(`sys/offboard/${id}`, { since: "2030-01-01T00:05:00Z" });
    expect(verdict).toMatchObject(fate === "kept" ? { answer: "yes" } : doubt);
  }
});

it("doubts a person of whom neither an alias nor a record shows the login, and rotates nothing", async () => {
  const site = await Site.open();
  const { id } = await site.write<{ id: string }>("identity/entity", { name: "mia" });
  const offboard = (body: object) => site.write(`sys/offboard/${id}`, { rotate: true, ...body });
  expect(await offboard({ since: "1h" })).toMatchObject({
    problems: [expect.stringContaining("nothing was rotated"), expect.stringContaining("-accept=no-alias")],
  });
  expect(await offboard({ since: "1h", accept: "no-alias" })).toMatchObject({ clean: true });
  expect(await offboard({})).toMatchObject({ clean: true });
  await site.write("sys/auth/other", { type: "userpass" });
  const { accessor: mount_accessor } = await site.read("sys/auth/other");
  await site.write("identity/entity-alias", { name: "mia", canonical_id: id, mount_accessor });
  expect(await offboard({ since: "1h" })).toMatchObject({ clean: true });
});

it("doubts the entity that a login without the alias has made, also after the user is deleted", async () => {
  const site = await Site.open();
  const { id } = await site.person("mia");
  const { aliases } = await site.read<{ aliases: { id: string }[] }>(`identity/entity/id/${id}`);
  await site.data("delete", `identity/entity-alias/id/${aliases[0]?.id}`);
  await site.write("auth/userpass/users/mia/password", { password: "a second password" });
  const { token } = await site.logIn("auth/userpass/login/mia", { password: "a second password" });
  const second = (await site.read<{ entity_id: string }>("auth/token/lookup-self", { token })).entity_id;
  const offboard = async (name: string, body = {}) =>
    (await site.write<{ verdict: object }>(`sys/offboard/${name}`, body)).verdict;
  const user = { reasons: [expect.stringContaining("through auth/userpass/users/mia:")] };
  expect(await offboard(id, { accept: "identity/" })).toMatchObject(user);
  await site.data("delete", "auth/userpass/users/mia");
  const reasons = [expect.stringContaining(`identity/entity/id/${second}`)];
  expect(await offboard(id)).toMatchObject({ answer: "unknown", reasons });
  await offboard(second);
  expect(await offboard(id)).toMatchObject({ answer: "yes" });
});

it.each([true, false])("doubts a login without a password only if its alias is gone: %s", async (isGone) => {
  const site = await Site.open();
  await site.write("sys/auth/approle", { type: "approle" });
  await site.write("auth/approle/role/shop", { role_id: "shop" });
  const { secret_id } = await site.write<{ secret_id: string }>("auth/approle/role/shop/secret-id", {});
  const { token } = await site.logIn("auth/approle/login", { role_id: "shop", secret_id });
  const { entity_id: id } = await site.read<{ entity_id: string }>("auth/token/lookup-self", { token });
  const { aliases } = await site.read<{ aliases: { id: string }[] }>(`identity/entity/id/${id}`);
  if (isGone) await site.data("delete", `identity/entity-alias/id/${aliases[0]?.id}`);
  const { verdict } = await site.write<{ verdict: object }>(`sys/offboard/${id}`, {});
  expect(JSON.stringify(verdict).includes("auth/approle/login")).toBe(isGone);
});
