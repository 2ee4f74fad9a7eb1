/** The secrets that a leaver knows stay in sight when they get another name. */
import { describe, expect, it } from "vitest";
import { restored } from "./restored-site.ts";
import { Site } from "./site.ts";

interface Report {
  readonly clean: boolean;
  readonly replace: readonly { readonly name: string }[];
}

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
  const replace = async (client = "lea") => {
    const { data } = await site.json<{ data: Report }>(`offboard -format=json ${client}`);
    expect(data.clean).toBe(true);
    return data.replace.map(({ name }) => name);
  };
  return { site, due, token, replace };
}

describe("the plan of an offboarding", () => {
  it("is no success for a token that may only read it", async () => {
    const { site } = await open();
    const planWith = async (name: string, capabilities: string) => {
      const token = await site.token(name, { "sys/offboard/*": capabilities, "sys/audit-tail": "read sudo" });
      return await site.run({ line: "offboard -plan lea", token });
    };
    expect(await planWith("reader", "read sudo")).toMatchObject({
      code: 3,
      out: expect.stringContaining("this token may read the plan, but not offboard"),
    });
    expect((await planWith("operator", "read update sudo")).code).toBe(0);
  });
});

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

  it.each([
    ["secret/shop/ other/", "other/db"],
    ["-one-by-one secret/shop/ other/", "other/db"],
    ["secret/shop/db other/db", "other/db"],
    ["secret/ other/", "other/shop/db"],
  ])("is found and marked under its present name after kv move %s", async (line, name) => {
    const { site, due, replace } = await open();
    await site.run(`kv move ${line}`);
    expect([await replace(), await due()]).toEqual([[name], [name.replace("/", "/data/")]]);
  });

  it("is found after a move although the leaver has also read the secret that has its path now", async () => {
    const { site, token, replace } = await open();
    await site.session("kv move secret/shop/db other/db", "kv put secret/shop/db password=second");
    await site.pass(5);
    await site.read("secret/data/shop/db", { token });
    expect(await replace()).toEqual(["other/db", "secret/shop/db"]);
  });

  it("is found although it had its path only while another secret was away", async () => {
    const { site, token, replace } = await open();
    for (const lines of [
      ["kv move secret/shop/db secret/away", "kv put secret/shop/db password=second"],
      ["kv move secret/shop/db other/db", "kv move secret/away secret/shop/db"],
    ]) {
      await site.session(...lines);
      await site.pass(5);
      await site.read("secret/data/shop/db", { token });
      await site.pass(5);
    }
    expect(await replace()).toEqual(["other/db", "secret/shop/db"]);
  });

  it.each([
    ["kv reference delete secret/app/db a b", ["secret/app/db", "secret/shop/db"]],
    ["kv reference delete secret/app/db a", ["secret/app/db", "secret/shop/db"]],
    ["kv reference delete secret/app/db", ["secret/app/db", "secret/shop/db"]],
    ["kv move secret/app/ other/", ["other/db", "secret/shop/db"]],
    ["kv metadata delete secret/shop/db", ["secret/app/db"]],
    ["kv put secret/shop/db user=app", ["secret/app/db"]],
    ["kv get secret/app/db", ["secret/shop/db"]],
  ])("is listed in a follower that keeps it after %s", async (line, names) => {
    const { site, replace } = await open();
    await site.put("shop/db", { password: "shop/db", user: "app" });
    await site.session("kv reference set secret/app/db a=secret/shop/db#password b=secret/shop/db#password", line);
    expect(await replace()).toEqual(names);
  });

  it("is listed in a follower whose reference has ended during a hold", async () => {
    const { site: old } = await open();
    await old.session("kv reference set secret/app a=secret/shop/db#password");
    const { site } = await restored(old, () => old.pass(1));
    const { token } = await site.person("max", ["staff"]);
    await site.read("secret/data/shop/db", { token });
    await site.pass(5);
    expect(await site.session("kv reference delete secret/app", "offboard max")).toContain("secret/app | due");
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

  it("is listed in a key that the secret had composed of it", async () => {
    const { site } = await open();
    await site.write("secret/references/shop/db", { keys: { header: "Bearer {{secret/shop/db#password}}" } });
    await site.session("kv reference delete secret/shop/db", "kv patch secret/shop/db password=new");
    await site.pass(5);
    expect(await site.session("offboard lea")).toContain("secret/shop/db | due | knows header");
  });

  it.each([
    ["kv get secret/app/db", []],
    ["kv reference delete secret/app/db url", ["other/data/job", "secret/data/app/db"]],
    ["kv move other/job secret/job", []],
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

  it("is found without a gap after a flood of refused requests", async () => {
    const { site, token } = await open();
    await site.write("sys/batch-read", { paths: Array.from({ length: 200 }, (_, i) => `hidden/${i}`) }, { token });
    await site.pass(5);
    expect(await site.write("sys/offboard/lea")).toMatchObject({
      replace: [{ name: "secret/shop/db" }],
      not_searched: [],
    });
  });

  it("is named if its mount has moved between the read and the move", async () => {
    const { site, replace } = await open();
    await site.session("secrets move secret kv", "kv move kv/shop/ other/");
    expect(await replace()).toEqual(["other/db"]);
  });

  it("is marked by kv unshare after a move of all secrets of the mount", async () => {
    const { site, due } = await open();
    await site.session("kv share secret/shop lea viewer", "kv move secret/ other/");
    expect(await site.session("kv unshare -mark-due other/shop lea")).toContain(
      "has read or written these:\n  other/shop/db\n",
    );
    expect(await due()).toEqual(["other/data/shop/db"]);
  });

  it.each([
    ["secrets move old kv", "kv"],
    ["kv enable-versioning old", "old"],
  ])("is named by kv unshare and offboard after %s", async (line, mount) => {
    const { site, token, replace } = await open();
    await site.policy("staff", { "old/*": "read" });
    await site.session("secrets enable -path=old kv", "kv put old/shop/db a=b");
    await site.read("old/shop/db", { token });
    expect(await site.session(line, `kv unshare ${mount}/shop lea`)).toContain(
      `has read or written these:\n  ${mount}/shop/db\n`,
    );
    expect(await replace()).toContain(`${mount}/shop/db`);
  });

  it("is named if its mount was disabled after a move", async () => {
    const { site, replace } = await open();
    await site.run("kv move secret/ other/");
    await site.data("delete", "sys/mounts/secret");
    expect(await replace()).toEqual(["other/shop/db"]);
  });

  it("is not taken for moved after a refused move, or that of another secret", async () => {
    const { site, replace } = await open();
    await site.put("shop/d");
    await site.session("kv move secret/shop/db secret/shop/unread", "kv move secret/shop/d other/d");
    expect(await replace()).toEqual(["secret/shop/db"]);
  });
});

describe("a copy", () => {
  it("is listed while it has a value that was read at the original, also after the copy", async () => {
    const { site, token, replace } = await open();
    await site.session("kv copy secret/shop/unread other/a", "kv copy other/a other/b", "kv put other/a password=own");
    await site.pass(5);
    await site.session("kv patch secret/shop/unread more=later");
    await site.read("secret/data/shop/unread", { token });
    expect(await replace()).toEqual(["other/b", "secret/shop/db", "secret/shop/unread"]);
  });

  it("that was read leads to its original, although the copy has a new value", async () => {
    const { site, token, replace } = await open();
    await site.run("kv copy secret/shop/unread secret/twin");
    await site.pass(5);
    await site.read("secret/data/twin", { token });
    await site.put("twin", { password: "new" });
    expect(await replace()).toEqual(["secret/shop/db", "secret/shop/unread"]);
  });
});

it("says which period an offboarding leaves out", async () => {
  const { site } = await open();
  expect(await site.session("offboard -since=2029-12-01 lea")).toMatch(/^Not checked: all before 2029-12-01/m);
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
