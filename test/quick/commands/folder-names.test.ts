/** The commands for folders tell a folder from a secret, and say what deletions and moves do to shares. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open(Date.now());
  await site.write("sys/mounts/plain", { type: "kv" });
  for (const name of ["shop/db", "shop/prod/db"]) await site.put(name, { password: "first" });
  await site.write("plain/shop/db", { password: "first" });
  const [ann] = [await site.person("ann"), await site.person("bob")];
  const shares = async () => (await site.data("list", "sys/shares/"))["keys"];
  return { site, ann, shares };
}

describe("a command for folders", () => {
  it.each(["secret/shop/db", "secret/shop/db/", "plain/shop/db"])("refuses the secret %s", async (name) => {
    const { site, shares } = await open();
    for (const line of [
      "share @",
      "share @ ann editor",
      "share -plan @ ann editor",
      "share -app=token @ web viewer",
      "unshare @ ann",
      "protect @ bob",
      "unprotect @",
    ]) {
      const { code, out, err } = await site.run(`kv ${line.replace("@", name)}`);
      expect([code, out, err], line).toEqual([
        1,
        "",
        expect.stringMatching(/is a secret.*Give its folder, \w+\/shop\/,/),
      ]);
    }
    expect([await shares(), (await site.run("policy list")).out]).toEqual([[], "default\nroot\n"]);
  });

  it("says what to type, and that works", async () => {
    const { site } = await open();
    const { err } = await site.run("kv protect secret/shop/db bob");
    const move = err.trim().split("strongroom ").at(-1) ?? "";
    expect(
      await site.session("kv protect secret/shop/db bob", move, "kv protect secret/shop/db bob"),
    ).toMatchInlineSnapshot(`
      "$ kv protect secret/shop/db bob
      ! The path secret/shop/db is a secret, and only a folder can be shared or protected. Give its folder, secret/shop/, instead. To single it out, first move it into a folder of its own: strongroom kv move secret/shop/db secret/shop/db/
      exit 1
      $ kv move secret/shop/db secret/shop/db/
      Success! 1 secret was moved.
      $ kv protect secret/shop/db bob
      ! WARNING! Without a share or a policy for secret/shop/db/, bob sees which keys change, but no values. To show them, add a share as viewer.
      Add bob as approver of secret/shop/db/
      Success! secret/shop/db/ requires approval for changes.
      Changes in secret/shop/db/ need the approval of bob.
      Nobody writes directly in secret/shop/db/."
    `);
  });

  it("warns of an empty folder, and of a secret that has a folder's name", async () => {
    const { site } = await open();
    await site.put("shop/prod", { password: "first" });
    for (const line of [
      "share @ ann viewer",
      "share @",
      "protect @ ann",
      "unprotect -emergency=now @",
      "unshare @ ann",
    ]) {
      const run = async (name: string) => await site.run(`kv ${line.replace("@", `secret/shop/${name}`)}`);
      expect([await run("prd"), await run("prod")], line).toMatchObject([
        { code: 0, err: "WARNING! The folder secret/shop/prd/ has no secrets yet.\n" },
        {
          code: 0,
          err: expect.stringMatching(/^WARNING! The secret secret\/shop\/prod is not in the folder[^\n]+\n$/),
        },
      ]);
    }
  });

  it("lists and ends what was stored under a secret's name earlier", async () => {
    const { site, shares } = await open();
    for (const share of ["viewer:ann", "approver:bob"]) await site.write(`sys/shares/secret/shop/db/${share}`);
    for (const line of [
      "share secret/shop/db",
      "unshare secret/shop/db ann",
      "unprotect -emergency=now secret/shop/db",
    ])
      expect(await site.run(`kv ${line}`), line).toMatchObject({
        code: 0,
        err: expect.stringContaining("is not in the folder"),
      });
    expect(await shares()).toEqual([]);
  });

  it("warns if its token cannot look at the folder", async () => {
    const { site } = await open();
    const token = await site.token("blind", { "sys/shares/*": "list update sudo", "secret/config": "read" });
    const { err } = await site.run({ line: "kv protect secret/shop/db bob", token });
    expect(err).toContain("check that it is a folder and not a secret");
  });
});

describe("the deletion of a folder's last secret", () => {
  it("tells of the shares that stay", async () => {
    const { site } = await open();
    for (const line of ["share secret/shop ann editor", "protect secret/shop/prod bob", "share plain/shop ann viewer"])
      await site.run(`kv ${line}`);
    expect(
      (
        await site.session(
          "kv metadata delete secret/shop/db",
          "kv delete -emergency=now secret/shop/prod/db",
          "kv metadata delete -emergency=now secret/shop/prod/db",
          "kv delete plain/shop/db",
        )
      ).replaceAll(/until .* UTC/g, "until <time>"),
    ).toMatchInlineSnapshot(`
      "$ kv metadata delete secret/shop/db
      ! The trash keeps it until <time>.
      ! To undo it: strongroom trash restore secret/metadata/shop/db -id=<id>
      Success! Deleted secret/shop/db with all its versions
      $ kv delete -emergency=now secret/shop/prod/db
      ! To undo it, if your policies allow: strongroom kv undelete -versions=1 secret/shop/prod/db
      Success! Deleted version 1 of secret/shop/prod/db
      $ kv metadata delete -emergency=now secret/shop/prod/db
      ! WARNING! secret/shop/ is empty, but keeps its shares for later secrets: ann as editor. To end them: strongroom kv unshare secret/shop/ NAME
      ! WARNING! secret/shop/prod/ is empty, but keeps its shares for later secrets: bob as approver. To end them: strongroom kv unprotect secret/shop/prod/
      ! The trash keeps it until <time>.
      ! To undo it: strongroom trash restore secret/metadata/shop/prod/db -id=<id>
      Success! Deleted secret/shop/prod/db with all its versions
      $ kv delete plain/shop/db
      ! WARNING! plain/shop/ is empty, but keeps its shares for later secrets: ann as viewer. To end them: strongroom kv unshare plain/shop/ NAME
      ! The trash keeps it until <time>.
      ! To undo it: strongroom trash restore plain/shop/db -id=<id>
      Success! Deleted plain/shop/db"
    `);
  });

  it("succeeds for an editor who may not list the shares", async () => {
    const { site, ann } = await open();
    await site.run("kv share secret/shop/prod ann editor");
    const line = "kv metadata delete secret/shop/prod/db";
    expect(await site.run({ line, token: ann.token })).toMatchObject({
      code: 0,
      err: expect.not.stringContaining("WARNING"),
    });
  });
});

describe("kv move", () => {
  it("tells an editor of the protection and the shares that leave and arrive", async () => {
    const { site, ann } = await open();
    for (const name of ["stage/db", "live/db"]) await site.put(`shop/${name}`, { password: "first" });
    for (const line of [
      "protect secret/shop/prod bob",
      "protect secret/shop/live bob",
      "share secret/shop/stage bob editor",
    ])
      await site.run(`kv ${line}`);
    await site.policy("mover", { "secret/*": "create read update patch delete list sudo" });
    await site.write(`identity/entity/id/${ann.id}`, { policies: ["mover"] });
    const moves = ["prod/ @old/", "stage/ @prod/", "prod/db @live/next"].map((ends) => ({
      line: `kv move -emergency=now @${ends}`.replaceAll("@", "secret/shop/"),
      token: ann.token,
    }));
    expect(await site.session(...moves)).toMatchInlineSnapshot(`
      "$ kv move -emergency=now secret/shop/prod/ secret/shop/old/
      ! WARNING! The protection in secret/shop/prod/ has moved to secret/shop/old/. Later secrets in secret/shop/prod/ do not have it.
      Success! 1 secret was moved.
      $ kv move -emergency=now secret/shop/stage/ secret/shop/prod/
      ! WARNING! The shares of secret/shop/stage/ have moved along, and now give access to secret/shop/prod/.
      Success! 1 secret was moved.
      $ kv move -emergency=now secret/shop/prod/db secret/shop/live/next
      ! WARNING! The shares of a folder above secret/shop/prod/db do not reach secret/shop/live/next.
      ! WARNING! Other approvers protect the moved secrets at secret/shop/live/next.
      Success! 1 secret was moved."
    `);
  });

  it("tells an administrator the same, with names", async () => {
    const { site } = await open();
    await site.run("kv protect secret/shop/prod bob");
    expect(
      await site.session(
        "kv move -emergency=now secret/shop/prod/ secret/shop/old/",
        "kv move -emergency=now secret/shop/db secret/shop/old/next",
      ),
    ).toMatchInlineSnapshot(`
      "$ kv move -emergency=now secret/shop/prod/ secret/shop/old/
      ! WARNING! The protection in secret/shop/prod/ has moved to secret/shop/old/. Later secrets in secret/shop/prod/ do not have it.
      Success! 1 secret was moved.
      Moved the share with bob as approver of secret/shop/prod/.
      $ kv move -emergency=now secret/shop/db secret/shop/old/next
      ! WARNING! secret/shop/old/ is protected, so bob approves changes of secret/shop/old/next.
      Success! 1 secret was moved."
    `);
  });
});
