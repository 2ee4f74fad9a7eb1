/** The commands of the trash, and the lines with which deleting commands say how to undo them. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const GATE = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';

async function open(...names: readonly string[]): Promise<Site> {
  const site = await Site.open();
  for (const name of names) await site.put(name);
  return site;
}

/** Runs a deletion, and returns the words of the line that it prints, without the program's name. */
async function undoOf(site: Site, line: string): Promise<string> {
  const { err } = await site.run(line);
  return /^To undo it.*?: strongroom (.*)$/m.exec(err)?.[1] ?? `no line in ${err}`;
}

describe("a deleting command", () => {
  it("prints the day of the purge and the line that undoes it, unless it has deleted nothing", async () => {
    const site = await open("db", "app");
    await site.fill({ "sys/mounts/old": { type: "kv" }, "old/a": { n: 1 }, "sys/namespaces/team": {} });
    await site.person("ann");
    await site.policy("ci", { "secret/*": "read" });
    const lines = ["kv delete secret/db", "kv metadata delete secret/app", "kv delete old/a", "policy delete ci"];
    const more = ["delete auth/userpass/users/ann", "auth disable userpass", "namespace delete team"];
    expect(
      await site.session(...lines, ...more, "secrets disable old", "secrets disable old", "trash list"),
    ).toMatchInlineSnapshot(`
      "$ kv delete secret/db
      ! To undo it, if your policies allow: strongroom kv undelete -versions=1 secret/db
      Success! Deleted version 1 of secret/db
      $ kv metadata delete secret/app
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/metadata/app -id=<id>
      Success! Deleted secret/app with all its versions
      $ kv delete old/a
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore old/a -id=<id>
      Success! Deleted old/a
      $ policy delete ci
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore sys/policies/acl/ci -id=<id>
      Success! Deleted policy: ci
      $ delete auth/userpass/users/ann
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore auth/userpass/users/ann -id=<id>
      Success! Data deleted (if it existed) at: auth/userpass/users/ann
      $ auth disable userpass
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore sys/auth/userpass -id=<id>
      Success! Disabled the auth method (if it existed) at: userpass/
      $ namespace delete team
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore sys/namespaces/team -id=<id>
      Success! Namespace deletion scheduled: team
      $ secrets disable old
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore sys/mounts/old -id=<id>
      Success! Disabled the secrets engine (if it existed) at: old/
      $ secrets disable old
      Success! Disabled the secrets engine (if it existed) at: old/
      $ trash list
      Path | Kind | Deleted by | Deleted | Kept until | ID
      sys/mounts/old | secrets engine | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      sys/namespaces/team | namespace | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      sys/auth/userpass | auth method | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      auth/userpass/users/ann | user | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      sys/policies/acl/ci | policy | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      old/a | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      secret/metadata/app | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>"
    `);
  });

  it("prints a line that works in its namespace, also after a later deletion at that path", async () => {
    const site = await open();
    const mount = { "team/sys/mounts/kv": { type: "kv-v2" } };
    await site.fill({ "sys/namespaces/team": {}, ...mount, "team/kv/data/db": { data: { n: 1 } } });
    const lines = [
      await undoOf(site, "kv delete -namespace=team kv/db"),
      await undoOf(site, "kv metadata delete team/kv/db"),
    ];
    lines.push(await undoOf(site, "secrets disable -namespace=team kv"));
    await site.fill(mount);
    await site.run("secrets disable -namespace=team kv");
    for (const line of lines.reverse()) expect(await site.run(line)).toMatchObject({ code: 0 });
    expect((await site.read("team/kv/data/db"))["data"]).toEqual({ n: 1 });
  });

  it("promises nothing to a token that may not restore, and spends none of its uses", async () => {
    const site = await open("a", "b", "c");
    await site.policy("eraser", { "secret/metadata/*": "delete" });
    const created = await site.run("token create -policy=eraser -use-limit=2 -field=token");
    const steps = ["a", "b"].map((name) => ({ line: `delete secret/metadata/${name}`, token: created.out }));
    await site.write("sys/trash/config", { retention: "1h" });
    expect(
      await site.session(...steps, "write sys/trash/config retention=0", "kv metadata delete secret/c"),
    ).toMatchInlineSnapshot(`
      "$ delete secret/metadata/a
      ! The trash keeps it until 2030-01-01 01:00 UTC.
      ! This token may not restore it. One that may create it can: strongroom trash restore secret/metadata/a
      Success! Data deleted (if it existed) at: secret/metadata/a
      $ delete secret/metadata/b
      ! The trash could not be asked whether it keeps this. See: strongroom trash list
      Success! Data deleted (if it existed) at: secret/metadata/b
      $ write sys/trash/config retention=0
      Success! Data written to: sys/trash/config
      $ kv metadata delete secret/c
      Success! Deleted secret/c with all its versions"
    `);
  });
});

describe("trash restore", () => {
  it("takes a path, a KV name, an ID and another place, and says who gains", async () => {
    const site = await open("db");
    const ann = await site.person("ann");
    await site.write("identity/group", { name: "devs", policies: ["deploy"], member_entity_ids: [ann.id] });
    for (const path of ["identity/group/name/devs", "secret/metadata/db", "sys/auth/userpass"])
      await site.call("delete", path);
    const lines = ["-plan identity/group/name/devs", "identity/group/name/devs", "secret/db", "secret/db", "userpass"];
    const more = ["sys/auth/userpass -id=0", "sys/auth/userpass -to=people", "-since=1h"];
    expect(await site.session(...[...lines, ...more].map((line) => `trash restore ${line}`))).toMatchInlineSnapshot(`
      "$ trash restore -plan identity/group/name/devs
      Restore the group identity/group/name/devs, deleted by root at 2030-01-01 00:00 UTC.
        Access for ann: policy deploy
      This is the plan. Nothing was changed.
      $ trash restore identity/group/name/devs
      Success! Restored the group identity/group/name/devs, deleted by root at 2030-01-01 00:00 UTC.
        Access for ann: policy deploy
      $ trash restore secret/db
      Success! Restored the secret secret/metadata/db, deleted by root at 2030-01-01 00:00 UTC.
      $ trash restore secret/db
      ! The trash has nothing at secret/metadata/db that this token may create.
      ! See what it has with: strongroom trash list
      ! A deleted version of a secret returns with \`strongroom kv undelete\`.
      exit 2
      $ trash restore userpass
      ! The trash has nothing at userpass that this token may create.
      ! Did you mean: strongroom trash restore sys/auth/userpass -id=<id>
      ! See what it has with: strongroom trash list
      exit 2
      $ trash restore sys/auth/userpass -id=0
      ! The trash has nothing at sys/auth/userpass with this ID that this token may create.
      ! Did you mean: strongroom trash restore sys/auth/userpass -id=<id>
      ! See what it has with: strongroom trash list
      exit 2
      $ trash restore sys/auth/userpass -to=people
      Success! Restored the auth method sys/auth/userpass at sys/auth/people, deleted by root at 2030-01-01 00:00 UTC.
        Its tokens and their leases do not return: its clients must log in again.
      $ trash restore -since=1h
      ! Give either a PATH, or both -since and -by without -id and -to.
      exit 1"
    `);
  });

  it("restores a folder whose secrets follow each other, and fails in the plan too if a name is taken", async () => {
    const names = Array.from({ length: 20 }, (_, i) => `shop/${String(i).padStart(2, "0")}`);
    const site = await open(...names);
    const follows = (name: string, source: string) =>
      site.write(`secret/references/shop/${name}`, { keys: { value: `secret/shop/${source}#value` } });
    await follows("01", "02");
    await follows("04", "03");
    await site.run("kv delete -recursive secret/shop/");
    expect((await site.run("trash restore -plan secret/shop/")).code).toBe(0);
    await site.put("shop/10");
    const planned = await site.run("trash restore -plan secret/shop/");
    expect([planned.code, planned.out.match(/Not possible now/g)?.length]).toEqual([2, 1]);
    const { code, out, err } = await site.run("trash restore secret/shop/");
    expect([code, err]).toEqual([
      2,
      expect.stringMatching(/^Not restored: the secret secret\/metadata\/shop\/10 .*\n$/),
    ]);
    const named = (verb: string) =>
      [...out.matchAll(new RegExp(`^${verb} the secret (.*)`, "gm"))].map(([, path]) => path);
    expect(named("Restored")).toEqual(named("Restore").filter((path) => path !== "secret/metadata/shop/10"));
    expect(named("Restored")).toHaveLength(19);
    for (const name of ["02", "03"]) await site.write(`secret/data/shop/${name}`, { data: { value: name } });
    await site.pass(5);
    expect([await site.get("shop/01"), await site.get("shop/04")]).toEqual([{ value: "02" }, { value: "03" }]);
  });

  it("brings back a namespace right after its deletion", async () => {
    const site = await open();
    await site.write("sys/namespaces/team");
    const line = await undoOf(site, "namespace delete team");
    expect(await site.run(line)).toMatchObject({ code: 0, out: expect.stringContaining("Restored the namespace") });
  });

  it("waits for an approval like the deletion", async () => {
    const site = await open("db");
    await site.policy("gated", `path "secret/*" { capabilities = ["create", "delete"] ${GATE} }`);
    await site.policy("approve", { "sys/control-group/authorize": "update" });
    const [{ token }, bob] = [await site.person("ann", ["gated"]), await site.person("bob", ["approve"])];
    await site.write("identity/group", { name: "security", member_entity_ids: [bob.id] });
    const approved = (line: string) => {
      const onError = (text: string): void => {
        const accessor = /approvals approve (\w+)/.exec(text)?.[1];
        if (accessor) void site.write("sys/control-group/authorize", { accessor }, { token: bob.token });
      };
      return { line: `${line} -approval-reason=why -approval-wait`, token, onError };
    };
    const steps = [{ line: "trash restore secret/db", token }, approved("trash restore secret/db")];
    expect(await site.session(approved("delete secret/metadata/db"), ...steps)).toMatchInlineSnapshot(`
      "$ delete secret/metadata/db -approval-reason=why -approval-wait
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/metadata/db -id=<id>
      Success! Data deleted (if it existed) at: secret/metadata/db
      $ trash restore secret/db
      ! Approval is required: this request needs 1 approval from the group "security".
      ! Ask for it with -approval-reason=TEXT. Add -approval-wait to wait for it.
      exit 2
      $ trash restore secret/db -approval-reason=why -approval-wait
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      Success! Restored the secret secret/metadata/db, deleted by ann at 2030-01-01 00:00 UTC."
    `);
    expect(await site.get("db")).toEqual({ value: 1 });
  });
});

describe("trash purge", () => {
  it("asks at a terminal, says that other entries remain, and takes a folder only with its slash", async () => {
    const site = await open();
    for (const name of ["db", "db", "shop/a", "shop/in/b", "shopping"]) {
      await site.put(name);
      await site.call("delete", `secret/metadata/${name}`);
    }
    const steps = [{ line: "trash purge secret/db", answer: "no" }, "trash purge secret/db", "trash list secret/db"];
    expect(
      await site.session(...steps, "trash purge secret/shop", "trash purge secret/shop/", "trash list"),
    ).toMatchInlineSnapshot(`
      "$ trash purge secret/db
      ! Path | Kind | Deleted by | Deleted | Kept until | ID
      ! secret/metadata/db | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      ! Erase "secret/metadata/db" for good? Type "yes": Nothing was changed.
      exit 1
      $ trash purge secret/db
      ! WARNING! The trash still has another entry of secret/metadata/db. Repeat the command to purge the next.
      Success! Purged the secret secret/metadata/db
      $ trash list secret/db
      Path | Kind | Deleted by | Deleted | Kept until | ID
      secret/metadata/db | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      $ trash purge secret/shop
      ! Nothing was changed. To purge all that was deleted in this folder, give secret/shop/.
      exit 1
      $ trash purge secret/shop/
      Success! Purged the secret secret/metadata/shop/in/b
      Success! Purged the secret secret/metadata/shop/a
      $ trash list
      Path | Kind | Deleted by | Deleted | Kept until | ID
      secret/metadata/shopping | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>
      secret/metadata/db | secret | root | 2030-01-01 00:00 UTC | 2030-01-08 00:00 UTC | <id>"
    `);
  });
});

describe("kv delete -recursive", () => {
  async function shop() {
    const site = await open("shop/a", "shop/prod/db", "shop/earlier", "shopping");
    const [ann] = [await site.person("ann"), await site.person("bob")];
    for (const share of ["shop/editor:ann", "viewer:bob"]) await site.write(`sys/shares/secret/${share}`);
    await site.policy("lead", { other: "read" });
    await site.write("sys/protections/secret/shop/prod", {
      approvers: ["bob"],
      direct: ["policy:root", "policy:lead"],
    });
    await site.call("delete", "secret/metadata/shop/earlier");
    await site.pass(60);
    return { site, token: ann.token };
  }

  it("shows its plan, and ends the shares that would open later secrets", async () => {
    const { site, token } = await shop();
    const line = "kv delete -recursive secret/shop";
    expect(
      await site.session(`${line} -plan`, { line, answer: "no" }, line, line, "kv list secret/"),
    ).toMatchInlineSnapshot(`
      "$ kv delete -recursive secret/shop -plan
      ! WARNING! secret/shop/prod/ stays protected, also for secrets that are restored. To end that: strongroom kv unprotect secret/shop/prod/
      Delete secret/shop/a
      Delete secret/shop/prod/db
      Remove ann as editor of secret/shop/
      The trash keeps the secrets for 7 days.
      This is the plan. Nothing was changed.
      $ kv delete -recursive secret/shop
      ! WARNING! secret/shop/prod/ stays protected, also for secrets that are restored. To end that: strongroom kv unprotect secret/shop/prod/
      ! Delete secret/shop/? Type "yes": Nothing was changed.
      Delete secret/shop/a
      Delete secret/shop/prod/db
      Remove ann as editor of secret/shop/
      The trash keeps the secrets for 7 days.
      exit 1
      $ kv delete -recursive secret/shop
      ! WARNING! secret/shop/prod/ stays protected, also for secrets that are restored. To end that: strongroom kv unprotect secret/shop/prod/
      ! The trash keeps it until 2030-01-08 00:01 UTC.
      ! To undo it: strongroom trash restore secret/shop/ -since=2030-01-01T00:01:00Z
      ! A restore does not bring back ann as editor of secret/shop/. This does: strongroom write -f sys/shares/secret/shop/editor:entity:<id>
      Delete secret/shop/a
      Delete secret/shop/prod/db
      Remove ann as editor of secret/shop/
      The trash keeps the secrets for 7 days.
      Success! Deleted 2 secrets and ended 1 share of secret/shop/
      $ kv delete -recursive secret/shop
      ! Nothing was changed: the folder secret/shop/ has no secrets.
      $ kv list secret/
      Keys
      shopping"
    `);
    await site.put("shop/later");
    expect(await site.code("read", "secret/data/shop/later", { token })).toMatch(/^permission_denied/);
  });

  it("prints a line that brings back only its own secrets, still protected", async () => {
    const { site, token } = await shop();
    const { err } = await site.run("kv delete -recursive secret/shop/");
    const [line = "", share = ""] = [...err.matchAll(/(?:undo it|This does): strongroom (.*)/g)].map(
      ([, words]) => words,
    );
    expect(await site.session(line, "kv list secret/shop")).toMatchInlineSnapshot(`
      "$ trash restore secret/shop/ -since=2030-01-01T00:01:00Z
      Restore the secret secret/metadata/shop/prod/db
      Restore the secret secret/metadata/shop/a
      Restored the secret secret/metadata/shop/prod/db
      Restored the secret secret/metadata/shop/a
      $ kv list secret/shop
      Keys
      a
      prod/"
    `);
    await site.run(share);
    expect((await site.run({ line: "kv put secret/shop/a n=2", token })).code).toBe(0);
    expect((await site.run({ line: "kv put secret/shop/prod/db n=2", token })).err).toContain("Approval is required");
  });

  it("sends a hundred secrets in a request", async () => {
    const site = await open();
    const writes = Array.from({ length: 201 }, (_, i) => [`secret/data/many/${i}`, { data: { i } }]);
    await site.write("sys/batch-write", { writes: Object.fromEntries(writes) });
    expect((await site.run("kv delete -recursive secret/many/")).out).toContain("Deleted 201 secrets");
    const { out } = await site.run("audit search -path=sys/batch-delete -format=json");
    expect((JSON.parse(out) as { requests: unknown[] }).requests).toHaveLength(3);
    expect((await site.run("trash restore secret/many/")).out.match(/^Restored/gm)).toHaveLength(201);
  });

  it("lists the secrets of many subfolders in the order of their names", async () => {
    const folders = Array.from({ length: 20 }, (_, i) => `apps/${String(i).padStart(2, "0")}`);
    const names = ["apps/-first", ...folders.flatMap((each) => [`${each}/in/db`, `${each}/key`]), "apps/last"];
    const { out } = await (await open(...names)).run("kv delete -recursive -plan secret/apps/");
    expect(out.match(/(?<=^Delete secret\/).*/gm)).toEqual(names);
  });

  it("names the namespace that was typed", async () => {
    const site = await open();
    await site.fill({
      "sys/namespaces/team": {},
      "team/sys/mounts/secret": { type: "kv" },
      "team/secret/n/a": { n: 1 },
    });
    const { out } = await site.run("kv delete -recursive -yes team/secret/n/");
    expect(out).toMatch(/^Delete team\/secret\/n\/a\n.*of team\/secret\/n\/\n$/s);
  });

  it.each([
    { obstacle: "a gate on a share", path: "sys/shares/secret/shop/editor*", named: "the share with" },
    { obstacle: "a gate on a secret", path: "secret/metadata/shop/a", named: "secret/shop/a" },
  ])("plans the refusal by $obstacle", async ({ path, named }) => {
    const { site } = await shop();
    await site.policy("lead", { "secret/metadata/shop/*": "list delete", "sys/shares/*": "list read delete" });
    await site.write("sys/policies/acl/gated", { policy: `path "${path}" { capabilities = ["delete"] ${GATE} }` });
    const { token } = await site.person("lead", ["lead", "gated"]);
    const line = "kv delete -recursive -yes secret/shop/";
    const [plan, run] = [await site.run({ line: `${line} -plan`, token }), await site.run({ line, token })];
    expect(plan).toMatchObject({ code: 2, err: expect.stringContaining(`Would not be deleted: ${named}`) });
    expect(run).toMatchObject({ code: 2, err: expect.stringContaining(`Not deleted: ${named}`) });
  });

  it("keeps the shares if a secret stays, and needs -yes if the deletion is final", async () => {
    const { site, token } = await shop();
    const line = "kv delete -recursive secret/shop/";
    await site.policy("lead", {
      "secret/metadata/shop/*": "list delete",
      "secret/metadata/shop/a": "deny",
      "sys/shares/*": "list delete",
    });
    const lead = await site.person("lead", ["lead"]);
    expect(
      await site.session({ line, token: lead.token }, "write sys/trash/config retention=0", line),
    ).toMatchInlineSnapshot(`
      "$ kv delete -recursive secret/shop/
      ! WARNING! secret/shop/prod/ stays protected, also for secrets that are restored. To end that: strongroom kv unprotect secret/shop/prod/
      ! Not deleted: secret/shop/a: permission denied
      ! This token may not restore 1 secret. The trash shows them to one that may create them.
      Delete secret/shop/a
      Delete secret/shop/prod/db
      Remove ann as editor of secret/shop/
      The trash keeps the secrets for 7 days.
      Deleted only 1 secret and ended 0 shares of secret/shop/
      exit 2
      $ write sys/trash/config retention=0
      Success! Data written to: sys/trash/config
      $ kv delete -recursive secret/shop/
      ! WARNING! secret/shop/prod/ stays protected, also for secrets that are restored. To end that: strongroom kv unprotect secret/shop/prod/
      ! Nothing was changed. Without a terminal, confirm a deletion that may be final with -yes.
      Delete secret/shop/a
      Remove ann as editor of secret/shop/
      This server keeps no deletions, so the secrets are erased for good.
      exit 1"
    `);
    expect(await site.code("read", "secret/data/shop/a", { token })).toBe("ok");
  });
});
