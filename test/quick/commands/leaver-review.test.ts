/** The verdict of an offboarding, and its list "Review", which has no part in that verdict. */
import { expect, it } from "vitest";
import { Site } from "./site.ts";

interface Report {
  readonly clean: boolean;
  readonly review: readonly Readonly<Record<"kind" | "name" | "detail", string>>[];
  readonly open_items: number;
  readonly readable: object;
}

const DAY_MS = 86_400_000;

async function loginsOf(site: Site, client: string, body = {}): Promise<readonly string[]> {
  const { clean, review } = await site.write<Report>(`sys/offboard/${client}`, body);
  expect(clean).toBe(true);
  return review.flatMap(({ kind, name, detail }) => (kind === "login" ? `${name} ${detail}` : []));
}

async function aliasOf(site: Site, entityId: string): Promise<string> {
  const { aliases } = await site.read<{ aliases: { id: string }[] }>(`identity/entity/id/${entityId}`);
  return `identity/entity-alias/id/${aliases[0]?.id}`;
}

it("says Ended without a flag after the oldest records have expired, and after moves, copies and an import", async () => {
  const site = await Site.open();
  await site.policy("staff", { "+/data/*": "read" });
  const { token } = await site.person("lea", ["staff"]);
  for (const name of ["shop/db", "shop/mail", "shop/unread", "long-ago"]) await site.put(name, { password: name });
  await site.read("secret/data/long-ago", { token });
  // A stream begins a new segment each day, and retention deletes the oldest.
  const { files } = site.node.auditDisk;
  const oldest = [...files.keys()].filter((name) => name.endsWith(".jsonl"));
  site.time.skip(DAY_MS + 1000);
  await site.write("sys/mounts/other", { type: "kv-v2" });
  await site.pass(5);
  for (const name of ["db", "mail"]) await site.read(`secret/data/shop/${name}`, { token });
  for (const name of oldest) files.delete(name);
  await site.pass(5);
  const environment = { STRONGROOM_PASSPHRASE: "a long passphrase of words" };
  const changes = await site.session(
    "kv move secret/shop/ secret/store/",
    "kv copy secret/store/db other/db",
    "secrets move other kv",
    { line: "export ~/all.age", environment },
    "kv metadata delete secret/store/unread",
    { line: "import ~/all.age", environment },
  );
  expect(changes).not.toContain("exit");
  await site.pass(5);
  await site.put("store/mail", { password: "new" });
  expect(await site.session("offboard lea")).toMatchInlineSnapshot(`
    "$ offboard lea
    Kind | Name | State | Detail
    entity | lea | disabled
    token | <accessor> | revoked | userpass-lea, login

    Ended: lea cannot log in, and nothing with its origin works.

    Replace:
    Secret | State | Detail
    kv/db | due | knows password; via secret/data/shop/db
    secret/store/db | due | knows password; via secret/data/shop/db
    The client could read 3 further secrets.
    Not searched: records before 2030-01-02T00:00:01.000Z have expired.

    Not checked: what the client has learned or was handed without a read, such as a key share or a root token, and what other systems still accept.
    2 secrets need new values: see \`strongroom expiring\`."
  `);
  expect((await site.run("kv unshare -mark-due secret/store lea")).out).toContain("have expired");
  await site.write("auth/userpass/users/lea", { token_policies: [] });
  await site.write("identity/entity/name/lea", { policies: [] });
  expect((await site.run("kv unshare -mark-due secret/store lea")).code).toBe(0);
});

it("counts what is open for a strict script", async () => {
  const site = await Site.open();
  await site.policy("staff", { "auth/userpass/users/*": "create update", "sys/offboard/*": "update sudo" });
  await site.policy("audit", { "sys/audit-tail": "read sudo", "auth/token/revoke": "update" });
  const [lea, ida] = [await site.person("lea", ["staff"]), await site.person("ida", ["staff", "audit"])];
  await site.person("max");
  await site.write("auth/userpass/users/ann", { password: "known to lea" }, lea);
  const report = async (line: string) => (await site.json<{ data: Report }>({ line, token: ida.token })).data;
  const { review } = await report("offboard -format=json lea");
  expect(review.map(({ kind }) => kind)).toEqual(["login"]);
  expect(await report("offboard -format=json lea")).toMatchObject({ clean: true, review, open_items: 1 });
  expect(await report("offboard -format=json max")).toMatchObject({ review: [], open_items: 0 });
});

it("counts the further secrets that a policy, a group or a share let the client read, also when it is repeated", async () => {
  const site = await Site.open();
  for (const name of ["a/read", "a/other", "a/denied", "b/grouped", "c/shared", "d/foreign"]) await site.put(name);
  await site.policy("own", { "secret/data/a/*": "read", "secret/data/a/denied": "deny" });
  await site.policy("team", { "secret/data/b/*": "read" });
  const { id } = await site.person("lea");
  await site.write("auth/userpass/users/lea", { token_policies: ["own"] });
  await site.write("identity/group", { name: "team", policies: ["team"], member_entity_ids: [id] });
  await site.run("kv share secret/c lea viewer");
  await site.read("secret/data/a/read", await site.logInAs("lea"));
  for (let run = 0; run < 2; run++) {
    await site.pass(5);
    expect(await site.session("offboard lea")).toContain("The client could read 3 further secrets.");
  }
});

it.each(["creates", "moves", "merges"])("names the login that a leaver %s into another entity", async (way) => {
  const site = await Site.open();
  await site.policy("admin", { "identity/*": "create read update sudo" });
  const [mia, bob] = [await site.person("mia", ["admin"]), await site.person("bob")];
  await site.write("sys/auth/other", { type: "userpass" });
  const alias = { name: "spare", mount_accessor: await site.accessor("other") };
  const { canonical_id: first } = way === "creates" ? {} : await site.write("identity/entity-alias", alias);
  if (way === "merges")
    await site.write("identity/entity/merge", { to_entity_id: bob.id, from_entity_ids: [first] }, mia);
  else await site.write("identity/entity-alias", { ...alias, canonical_id: bob.id }, mia);
  await site.pass(5);
  // The alias names its maker, so no record is needed.
  expect(await loginsOf(site, "mia", { since: "1s" })).toEqual([
    expect.stringMatching(
      /^identity\/entity-alias\/id\/\S+ the client has bound spare at auth\/other\/ to the entity bob: delete the alias if/,
    ),
  ]);
  await site.person("max");
  expect(await loginsOf(site, "max")).toEqual([]);
});

it.each(["", "eu/"])("lists another entity with the leaver's login name in %j", async (place) => {
  const site = await Site.open();
  const { id } = await site.person("joe");
  await site.write("sys/namespaces/eu");
  await site.write(`${place}sys/auth/other`, { type: "userpass" });
  const { accessor: mount_accessor } = await site.read(`${place}sys/auth/other`);
  const other = await site.write(`${place}identity/entity-alias`, { name: "joe", mount_accessor });
  expect(await loginsOf(site, id)).toEqual([expect.stringContaining(`joe at ${place}auth/other/ is another entity`)]);
  expect(await loginsOf(site, String(other["canonical_id"]))).toEqual([]);
});

it.each([
  ["deleted", ["has no alias", "auth/userpass/users/mia used at"]],
  ["renamed", ["auth/userpass/users/mia used at"]],
  ["kept", []],
])("lists the leaver's own user if its alias was %s", async (fate, expected) => {
  const site = await Site.open();
  await site.put("db");
  await site.policy("staff", { "secret/data/db": "read" });
  const { id, token } = await site.person("mia", ["staff"]);
  site.time.jumpWall(10 * 60_000);
  await site.read("secret/data/db", { token });
  if (fate === "deleted") await site.data("delete", await aliasOf(site, id));
  if (fate === "renamed") await site.write(await aliasOf(site, id), { name: "other" });
  // The login is older than the period, and the second run finds no tokens of hers.
  for (let run = 0; run < 2; run++)
    expect(await loginsOf(site, id, { since: "2030-01-01T00:05:00Z" })).toEqual(
      expected.map((text) => expect.stringContaining(text)),
    );
});

it("lists the entity that a login without the alias has made, also after the user is deleted", async () => {
  const site = await Site.open();
  const { id } = await site.person("mia");
  await site.data("delete", await aliasOf(site, id));
  await site.write("auth/userpass/users/mia/password", { password: "a second password" });
  const { token } = await site.logIn("auth/userpass/login/mia", { password: "a second password" });
  const second = (await site.read<{ entity_id: string }>("auth/token/lookup-self", { token })).entity_id;
  await site.data("delete", "auth/userpass/users/mia");
  expect((await loginsOf(site, id)).join()).toContain(second);
  await site.write(`sys/offboard/${second}`);
  expect((await loginsOf(site, id)).join()).not.toContain(second);
});

it.each([true, false])("lists a login without a password only if its alias is gone: %s", async (isGone) => {
  const site = await Site.open();
  await site.write("sys/auth/approle", { type: "approle" });
  await site.write("auth/approle/role/shop", { role_id: "shop" });
  const { secret_id } = await site.write<{ secret_id: string }>("auth/approle/role/shop/secret-id", {});
  const { token } = await site.logIn("auth/approle/login", { role_id: "shop", secret_id });
  const { entity_id: id } = await site.read<{ entity_id: string }>("auth/token/lookup-self", { token });
  if (isGone) await site.data("delete", await aliasOf(site, id));
  expect((await loginsOf(site, id)).join().includes("auth/approle/login")).toBe(isGone);
});

it("lists the open sessions of a database whose engine the client has used", async () => {
  const site = await Site.open();
  for (const name of ["used", "unused"]) await site.write(`sys/mounts/${name}`, { type: "database" });
  await site.write("used/config/db", {
    plugin_name: "postgresql-database-plugin",
    connection_url: "postgres://app@127.0.0.1:1/db",
    verify_connection: false,
  });
  await site.policy("staff", { "used/*": "read" });
  await site.read("used/config/db", await site.person("lea", ["staff"]));
  expect((await site.session("offboard lea")).match(/^sessions.*/gm)).toEqual([
    "sessions | used/ | open sessions stay on replicas, with many plugins, and for static roles until their next rotation: end them in the database",
  ]);
});
