import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

describe("the versions of a policy", () => {
  async function open() {
    const site = await Site.open();
    for (const may of ["read", "read list"]) {
      await site.policy("app", { "secret/*": may });
      site.time.jumpWall(60_000);
    }
    return site;
  }

  it("are listed with their authors, and with the state of the policy", async () => {
    const site = await open();
    const shown = await site.session(
      "policy rollback -version=1 -ttl=1h app",
      "policy history app",
      "policy list",
      "policy delete app",
      "policy history app",
      "policy list -format=json",
      "policy history none",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ policy rollback -version=1 -ttl=1h app
      Success! Restored version 1 of policy: app
      $ policy history app
      Version | Time | Author | Entity | Notes
      1 | 2030-01-01T00:00:00Z | root
      2 | 2030-01-01T00:01:00Z | root
      3 | 2030-01-01T00:02:00Z | root | restores 1; current; expires 2030-01-01T01:02:00Z
      $ policy list
      app
      default
      root
      $ policy delete app
      ! The trash keeps it until 2030-01-08 00:02 UTC.
      ! To undo it: strongroom trash restore sys/policies/acl/app -id=<id>
      Success! Deleted policy: app
      $ policy history app
      Version | Time | Author | Entity | Notes
      1 | 2030-01-01T00:00:00Z | root
      2 | 2030-01-01T00:01:00Z | root
      3 | 2030-01-01T00:02:00Z | root | restores 1; deleted 2030-01-01T00:02:00Z
      $ policy list -format=json
      [
        "default",
        "root"
      ]
      $ policy history none
      ! No policy named: none
      exit 2"
    `);
  });

  it("are read and compared", async () => {
    const site = await open();
    const shown = await site.session(
      "policy read -version=1 app",
      "policy read -version=3 app",
      "policy diff -from=1 app",
      "policy diff -from=2 -to=2 app",
      "policy diff app",
      "policy diff -to=2 app app.hcl",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ policy read -version=1 app
      path "secret/*" { capabilities = ["read"] }
      $ policy read -version=3 app
      ! The policy app has no version 3. It has: 1, 2
      exit 2
      $ policy diff -from=1 app
      --- app version 1
      +++ app version 2
      @@ -1,1 +1,1 @@
      -path "secret/*" { capabilities = ["read"] }
      +path "secret/*" { capabilities = ["read","list"] }
      $ policy diff -from=2 -to=2 app
      The versions 2 and 2 have the same text.
      $ policy diff app
      ! Give either a FILE, or a version with -from.
      exit 1
      $ policy diff -to=2 app app.hcl
      ! Give either a FILE, or a version with -from.
      exit 1"
    `);
  });
});

describe("the holders of a policy", () => {
  async function open() {
    const site = await Site.open();
    await site.put("app/db", { password: "first" });
    await site.policy("app", { "secret/data/app/*": "read update", "secret/data/app/root": "deny" });
    const ann = await site.person("ann", ["app"]);
    await site.write("identity/group/name/staff", { policies: "app", member_entity_ids: [ann.id] });
    await site.write("secret/references/copy", { keys: { password: "secret/app/db#password" } });
    await site.token("job", { "secret/data/copy": "read" });
    return site;
  }

  it("are listed by who-can, for a path and for a folder", async () => {
    const site = await open();
    expect(
      await site.session(
        "policy who-can read secret/data/app/db",
        "policy who-can -client=ann update secret/data/app/",
      ),
    ).toMatchInlineSnapshot(`
      "$ policy who-can read secret/data/app/db
      Kind | Name | ID or accessor | Details | Granted by
      entity | ann | <id> | userpass-ann | app:1 "secret/data/app/*" from group staff
      group | staff | <id> | app:1 "secret/data/app/*"
      token | root | <accessor> | id <id> | root
      token | root | <accessor> | id <id>, via secret/copy | root
      token | token-job | <accessor> | created by root, id <id>, via secret/copy | job:1 "secret/data/copy"
      token | userpass-ann | <accessor> | auth/userpass/users/ann, id <id> | app:1 "secret/data/app/*"
      role | auth/userpass/users/ann | app:1 "secret/data/app/*"
      reference | copy | secret/references/copy | to secret/copy, owner root
      $ policy who-can -client=ann update secret/data/app/
      Kind | Name | ID or accessor | Details | Reaches | Granted by
      entity | ann | <id> | userpass-ann | secret/app/* except secret/app/root | app:1 "secret/data/app/*" from group staff
      token | userpass-ann | <accessor> | auth/userpass/users/ann, id <id> | secret/app/* except secret/app/root | app:1 "secret/data/app/*"
      role | auth/userpass/users/ann | secret/app/* except secret/app/root | app:1 "secret/data/app/*""
    `);
  });

  it("gain and lose in a diff, which writes nothing", async () => {
    const site = await open();
    const before = await site.read("sys/policies/acl/app");
    site.file("app.hcl", 'path "secret/data/app/*" { capabilities = ["read", "delete"] }');
    expect(
      await site.session("policy diff -client=ann app ~/app.hcl", {
        line: "policy diff app -",
        input: String(before["policy"]),
      }),
    ).toMatchInlineSnapshot(`
      "$ policy diff -client=ann app ~/app.hcl
      Kind | Name | ID or accessor | Details | Path | Change
      entity | ann | <id> | userpass-ann | secret/data/app/* | gains delete; loses update
      entity | ann | <id> | userpass-ann | secret/data/app/root | gains delete, read
      token | userpass-ann | <accessor> | auth/userpass/users/ann, id <id> | secret/data/app/* | gains delete; loses update
      token | userpass-ann | <accessor> | auth/userpass/users/ann, id <id> | secret/data/app/root | gains delete, read
      role | auth/userpass/users/ann | secret/data/app/* | gains delete; loses update
      role | auth/userpass/users/ann | secret/data/app/root | gains delete, read
      $ policy diff app -
      No entity, group, token, login role, link or webhook gains or loses access."
    `);
    expect(await site.read("sys/policies/acl/app")).toEqual(before);
  });
});
