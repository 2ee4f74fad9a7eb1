/** What an offboarding leaves to do when the restored cluster lacks the records of the leaver. */
import { PacedApi } from "@strongroom/transfer";
import { expect, it, vi } from "vitest";
import { asWritten, restored, works } from "./restored-site.ts";
import { Site } from "./site.ts";

it.each([
  [[""], true],
  [["", "auth/"], false],
  [["auth/", ""], true],
])("leaves a task unless the last offboarding was clean (accepted: %j)", async (accepted, isListed) => {
  const old = await Site.open();
  await old.policy("users", { "auth/userpass/users/*": "create update" });
  const { token } = await old.person("max", ["users"]);
  await old.write("auth/userpass/users/eve", { password: "known to max" }, { token });
  const { reconcile, tasks } = await restored(old, async () => {
    for (const accept of accepted) await old.write("sys/offboard/max", { accept });
  });
  await reconcile();
  await reconcile();
  expect((await tasks()).includes("withdrawn sys/offboard/max")).toBe(isListed);
});

it.each(["person", "role", "token"] as const)(
  "lists a value that a %s knows, and that was replaced before the offboarding",
  async (kind) => {
    const old = await Site.open();
    await old.policy("staff", { "secret/*": "read" });
    await old.write("sys/auth/approle", { type: "approle" });
    await old.write("auth/approle/role/web", { role_id: "web", token_policies: "staff" });
    const { secret_id } = await old.write("auth/approle/role/web/secret-id");
    const created = await old.logIn("auth/token/create", { policies: ["staff"] });
    const { name, token } = {
      person: { ...(await old.person("max", ["staff"])), name: "max" },
      role: {
        ...(await old.logIn("auth/approle/login", { role_id: "web", secret_id })),
        name: "auth/approle/role/web",
      },
      token: { ...created, name: created.accessor },
    }[kind];
    for (const secret of ["db", "other"]) await old.put(secret, { password: "first" });
    await old.read("secret/data/db", { token });
    await old.read("secret/data/other");
    const { reconcile, tasks } = await restored(old, async () => {
      for (const secret of ["db", "other"]) await old.put(secret, { password: "second" });
      await old.write(`sys/offboard/${name}`);
    });
    await reconcile();
    expect((await tasks()).filter((task) => task.startsWith("password"))).toEqual(["password secret/data/db"]);
  },
);

it("asks for the aliases that a leaver has got after the backup", async () => {
  const old = await Site.open();
  const { id } = await old.person("wes");
  await old.write("sys/auth/other", { type: "userpass" });
  const { accessor } = await old.read("sys/auth/other");
  const { reconcile, tasks } = await restored(old, async () => {
    await old.write("identity/entity-alias", { name: "wesley", mount_accessor: accessor, canonical_id: id });
    await old.write("sys/offboard/wes");
  });
  expect(await reconcile()).toContain("Give the entity each alias");
  expect(await tasks()).toContain("withdrawn sys/offboard/wes");
});

it.each(["", "eu/"])("refuses the logins that leavers have first used after the backup (namespace: %j)", async (at) => {
  const old = await Site.open();
  const body = { password: "correct-horse" };
  if (at !== "") await old.write("sys/namespaces/eu");
  await old.write(`${at}sys/auth/staff/pw`, { type: "userpass" });
  const { accessor } = await old.read(`${at}sys/auth/staff/pw`);
  const names = ["first", "linked", "known", "stays"];
  for (const name of names) await old.write(`${at}auth/staff/pw/users/${name}`, body);
  const logIn = (site: Site, name: string) => site.logIn(`${at}auth/staff/pw/login/${name}`, body);
  await logIn(old, "known");
  const { id } = await old.write(`${at}identity/entity`, { name: "wes" });
  const { site, reconcile, tasks } = await restored(old, async () => {
    await old.write(`${at}identity/entity-alias`, { name: "linked", mount_accessor: accessor, canonical_id: id });
    for (const name of names) await logIn(old, name);
    for (const name of names.slice(0, -1)) await old.write(`sys/offboard/${at}staff-pw-${name}`);
  });
  const { commits } = site.node.store;
  expect(await reconcile(asWritten, "-plan ")).toContain(`withdrawn: ${at}staff-pw-first`);
  expect(site.node.store.commits).toBe(commits);
  await reconcile();
  expect(await Promise.all(names.map((name) => works(logIn(site, name))))).toEqual([false, false, false, true]);
  const named = (await tasks()).filter((task) => task.startsWith(`withdrawn ${at}staff-pw`));
  expect(named).toEqual([`withdrawn ${at}staff-pw-first`, `withdrawn ${at}staff-pw-linked`]);
});

it("lists a restored value that the leaver has read before a merge", async () => {
  const old = await Site.open();
  await old.policy("staff", { "secret/*": "read" });
  await old.put("db", { password: "first" });
  const { id, token } = await old.person("max", ["staff"]);
  await old.read("secret/data/db", { token });
  const merged = await old.write("identity/entity", { name: "maxim" });
  await old.write("identity/entity/merge", { from_entity_ids: [id], to_entity_id: merged["id"] });
  const { reconcile, tasks } = await restored(old, async () => {
    await old.put("db", { password: "second" });
    await old.write("sys/offboard/maxim");
  });
  await reconcile();
  expect(await tasks()).toContain("password secret/data/db");
});

it("lists a move and the change of an approver in their order", async () => {
  const old = await Site.open();
  for (const name of ["lea", "bob"]) await old.person(name);
  await old.put("shop/db", { password: "first" });
  await old.write("sys/shares/secret/shop/approver:lea");
  const [move, add, remove] = [
    "secret/move/shop",
    "sys/shares/secret/store/approver:bob",
    "sys/shares/secret/store/approver:lea",
  ];
  const { reconcile, tasks } = await restored(old, async () => {
    await old.write(move, { destination: "secret/store/", recursive: true });
    old.time.jumpWall(1);
    await old.write(add);
    old.time.jumpWall(1);
    await old.node.call("delete", remove);
  });
  expect(await reconcile(asWritten, "-plan ")).toMatch(new RegExp([move, add, remove].join(".*"), "s"));
  await reconcile();
  expect((await tasks()).slice(0, 3)).toEqual([`access ${move}`, `access ${add}`, `withdrawn ${remove}`]);
});

it.each(["dan", "bob"])("never asks to delete the only approver (bob, eve, and then %s)", async (last) => {
  const old = await Site.open();
  for (const name of ["bob", "eve", "dan"]) await old.person(name);
  const protect = async (name: string) => {
    old.time.jumpWall(1);
    expect(await old.run({ line: `kv protect secret/shop ${name}` })).toMatchObject({ code: 0 });
  };
  await protect("bob");
  const { reconcile } = await restored(old, () => protect("eve").then(() => protect(last)));
  const shown = await reconcile();
  expect(shown).toContain("with one `strongroom kv protect`");
  expect(shown).not.toMatch(/delete it again|repeat both/);
});

it.each([
  [[], ["kv move secret/shop/ secret/store/", "kv put secret/store/db password=second"], true],
  [[], ["secrets move secret kv", "kv put kv/shop/db password=second"], true],
  [["kv move secret/shop/db secret/db"], ["kv put secret/db password=second"], true],
  [["kv copy secret/shop/db secret/db"], ["kv put secret/db password=second"], true],
  [["kv move secret/shop/db secret/db"], [], false],
  [[], ["kv put secret/move/db password=second"], false],
])("warns of restored values that were read at another path (%j, backup, %j)", async (before, after, warns) => {
  const old = await Site.open();
  await old.policy("staff", { "secret/*": "read" });
  await old.put("shop/db", { password: "first" });
  const { token } = await old.person("max", ["staff"]);
  await old.read("secret/data/shop/db", { token });
  expect(await old.session(...before)).not.toContain("exit");
  const { reconcile } = await restored(old, async () => {
    expect(await old.session(...after)).not.toContain("exit");
    await old.write("sys/offboard/max");
  });
  expect(/withdrawn: sys.offboard.max .*\n.*from other paths/.test(await reconcile())).toBe(warns);
});

it("refuses the token of a leaver who logs in while that login is being closed", async () => {
  const old = await Site.open();
  const body = { password: "correct-horse" };
  await old.write("sys/auth/staff", { type: "userpass" });
  await old.write("auth/staff/users/yan", body);
  const { site, reconcile } = await restored(old, async () => {
    await old.logIn("auth/staff/login/yan", body);
    await old.write("sys/offboard/staff-yan");
  });
  const tokens: string[] = [];
  const call = Reflect.get(PacedApi.prototype, "call");
  using _ = vi.spyOn(PacedApi.prototype, "call").mockImplementation(async function (this: PacedApi, request, accepted) {
    if (request.method === "PUT" && request.path.startsWith("identity/entity"))
      tokens.push((await site.logIn("auth/staff/login/yan", body)).token);
    return call.call(this, request, accepted);
  });
  await reconcile();
  const valid = await Promise.all(tokens.map((token) => works(site.read("auth/token/lookup-self", { token }))));
  expect(valid).toEqual([false, false]);
});

it.each([
  [["1m"], false],
  [["1h"], true],
  [["1m", "1h"], true],
  [["1h", "1m"], false],
])("ends a token whose last renewal has run out (%j)", async (increments, isValid) => {
  const old = await Site.open();
  const { token, accessor } = await old.logIn("auth/token/create", { policies: ["default"], ttl: "9h" });
  const { site, reconcile } = await restored(old, async () => {
    for (const increment of increments) await old.write("auth/token/renew-accessor", { accessor, increment });
  });
  expect(await reconcile()).toContain("access: auth/token/renew-accessor");
  expect(await works(site.read("auth/token/lookup-self", { token }))).toBe(isValid);
});
