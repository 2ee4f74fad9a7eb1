import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open(Date.now());
  for (const name of ["shop/db", "shop/prod/db"]) await site.put(name, { password: "first" });
  const [ann, bob] = [await site.person("ann"), await site.person("bob")];
  const may = async (token: string, path = "secret/data/shop/db") =>
    (await site.run(`token capabilities ${token} ${path}`)).out.trim();
  return { site, ann, bob, may };
}

/** The lead manages the shares of `shop/`, but writes only its subfolder `dev/`. */
async function lead() {
  const { site } = await open();
  await site.put("shop/dev/db");
  await site.write("sys/protections/secret/shop/prod", { approvers: ["bob"] });
  await site.policy("lead", {
    "sys/shares/secret/shop/*": "read list update delete",
    "secret/+/shop/*": "read list",
    "secret/+/shop/dev/*": "create read update patch delete list",
  });
  return { site, token: (await site.person("lead", ["lead"])).token };
}

describe("the plan of a share or a protection", () => {
  it.each([
    ["kv share secret/shop ann editor", "a share gives only what the policies of this token allow"],
    ["kv share -app=token secret/shop web editor", "a share gives only what the policies of this token allow"],
    ["kv share -app=kubernetes -subject=shop/web secret/shop web viewer", "no auth method for kubernetes"],
    ["kv share -app=token secret/shop/dev web proposer", "a proposer needs a login"],
    ["kv protect secret/shop ann", "a share gives only what the policies of this token allow"],
    ["kv protect -approvals=3 secret/shop/dev ann bob", "3 approvals need that many approvers"],
    ["kv unprotect -approval-reason=why secret/shop/prod", "a share gives only what the policies of this token allow"],
  ])("is refused like its run: %s", async (line, reason) => {
    const { site, token } = await lead();
    const planned = await site.run({ line: `${line} -plan`, token });
    expect(planned).toMatchObject({ code: 2, out: "", err: expect.stringContaining(reason) });
    const run = await site.run({ line, token });
    expect([run.code, run.err]).toEqual([2, expect.stringContaining(reason)]);
  });

  it.each([
    ["kv share -app=token secret/shop/dev web viewer", "sys/shares/*", "denied_parameters = { credential = [] }"],
    ["kv share secret/shop/dev ann viewer", "sys/shares/*", 'allowed_parameters = { ttl = [3600], "*" = [] }'],
    ["kv protect secret/shop/dev ann", "sys/protections/*", "denied_parameters = { approvers = [] }"],
    ["kv protect secret/shop/dev ann", "sys/protections/secret/shop/dev", 'policy = "deny"'],
  ])("is refused like its run: %s, if %s has %s", async (line, path, limit) => {
    const { site } = await open();
    const rules = { "secret/*": "", "sys/shares/*": "", [path]: limit };
    const capabilities = 'capabilities = ["create", "read", "update", "patch", "delete", "list"]';
    const policy = Object.entries(rules).map(([name, more]) => `path "${name}" {\n${capabilities}\n${more}\n}\n`);
    await site.policy("lead", policy.join(""));
    const { token } = await site.person("lead", ["lead"]);
    const planned = await site.run({ line: `${line} -plan`, token });
    expect(planned).toMatchObject({ code: 2, out: "", err: expect.stringContaining("this token may not write sys/") });
    expect(await site.run({ line, token })).toMatchObject({ code: 2, err: expect.stringContaining("denied") });
    const allowed = await site.run({ line: "kv share -for=1h secret/shop/dev bob viewer -plan", token });
    expect(allowed.code).toBe(0);
  });

  it.each([
    "kv share secret/shop/dev ann editor",
    "kv share -app=token secret/shop/dev web viewer",
    "kv share -app=approle secret/shop/dev web viewer",
    "kv protect secret/shop/dev ann",
    "kv unshare secret/shop/dev bob",
  ])("passes, writes no row and shows no credential: %s", async (line) => {
    const { site, token } = await lead();
    await site.fill({ "sys/auth/approle": { type: "approle" }, "sys/shares/secret/shop/dev/viewer:bob": {} });
    const before = await site.node.store.rows();
    const planned = await site.run({ line: `${line} -plan`, token });
    expect([planned.code, planned.err]).toEqual([0, expect.not.stringContaining("refused")]);
    expect(await site.node.store.rows()).toEqual(before);
    expect((await site.run({ line, token })).code).toBe(0);
  });

  it("answers with the refusal alone, and counts the sudo of the planned path", async () => {
    const { site, token } = await lead();
    const ask = (name: string, body = {}) => {
      const requests = [{ operation: "update", path: `sys/shares/secret/${name}`, body }];
      return site.call("update", "sys/request-plan", { token, body: { requests, rehearse: true } });
    };
    const issued = await ask("shop/dev/viewer:application:web", { credential: "token" });
    expect(issued).toMatchObject({ data: { results: [{ refusal: "" }] } });
    expect(JSON.stringify(issued)).not.toMatch(/"auth":\{|hvs\./);
    expect(await ask("other/viewer:unknown-user")).toMatchObject({
      data: {
        results: [{ refusal: expect.stringMatching(/may not write sys\/shares\/secret\/other\/viewer:unknown-user$/) }],
      },
    });
    await site.policy("lead", { "sys/shares/secret/shop/*": "list update sudo" });
    expect(await ask("shop/editor:ann")).toMatchObject({ data: { results: [{ refusal: "" }] } });
  });
});

describe("kv share", () => {
  it("plans a share, makes it, and lists who has access", async () => {
    const { site, ann, bob, may } = await open();
    await site.write("identity/group/name/support", { member_entity_ids: [bob.id] });
    await site.token("backup", { "secret/data/*": "read" });
    expect(await site.session("kv share -plan secret/shop ann editor")).toMatchInlineSnapshot(`
      "$ kv share -plan secret/shop ann editor
      Add ann as editor of secret/shop/
      This is the plan. Nothing was changed."
    `);
    expect(await may(ann.token)).toBe("deny");
    const shown = await site.session(
      "kv share secret/shop ann editor",
      "kv share -for=8h -mount=secret shop support viewer",
      "kv share secret/shop",
    );
    expect(shown.replace(/\d{4}-\d\d-\d\dT[\d:]{8}Z/g, "<time>")).toMatchInlineSnapshot(`
      "$ kv share secret/shop ann editor
      Add ann as editor of secret/shop/
      Success! Shared secret/shop/ with ann as editor.
      $ kv share -for=8h -mount=secret shop support viewer
      Add the group support as viewer of secret/shop/
      Success! Shared secret/shop/ with the group support as viewer for 8h.
      $ kv share secret/shop
      Name | Kind | Access | Through | Until
      ann | person | editor | share of secret/shop/
      support | group | viewer | share of secret/shop/ | <time>
      root | token | read, write | policy root
      token-backup | token | read | policy backup"
    `);
    expect([await may(ann.token), await may(bob.token)]).toEqual(["create, delete, patch, read, update", "read"]);
    site.time.jumpWall(9 * 3_600_000);
    expect(await may(bob.token)).toBe("deny");
  });

  it("gives an application a credential, and the line that starts it", async () => {
    const { site, may } = await open();
    expect(
      await site.session(
        "kv share -app=token -plan secret/shop web viewer",
        "kv share -app=token -for=1h secret/shop web viewer",
      ),
    ).toMatchInlineSnapshot(`
      "$ kv share -app=token -plan secret/shop web viewer
      Add the application web as viewer of secret/shop/
      Create the token token-web
      This is the plan. Nothing was changed.
      $ kv share -app=token -for=1h secret/shop web viewer
      ! WARNING! The line leaves out subfolders. Add those that the program needs.
      Add the application web as viewer of secret/shop/
      Create the token token-web
      Success! Shared secret/shop/ with the application web as viewer for 1h.

      This line starts a program with the secrets. It contains the credential, and is shown only once:

        VAULT_ADDR=<address> VAULT_TOKEN=<token> strongroom run secret/shop/ -- PROGRAM"
    `);
    const { out: token } = await site.run("kv share -app=token -field=token secret/shop/prod job editor");
    expect([await may(token), await may(token, "secret/data/shop/prod/db")]).toEqual([
      "deny",
      "create, delete, patch, read, update",
    ]);
  });

  it("shares a folder of a namespace in that namespace", async () => {
    const { site } = await open();
    await site.write("sys/namespaces/team");
    await site.write("team/sys/mounts/kv", { type: "kv" });
    const { out } = await site.run("kv share -app=token -field=command team/kv/shop web viewer");
    expect(site.shown({ code: 0, out, err: "" })).toMatchInlineSnapshot(
      `"VAULT_ADDR=<address> VAULT_NAMESPACE=team VAULT_TOKEN=<token> strongroom run kv/shop/ -- PROGRAM"`,
    );
    expect((await site.run("policy list")).out).toBe("default\nroot\n");
    expect((await site.run("policy list -namespace=team")).out).toMatch(/^share\//m);
  });

  it("refuses incomplete wishes, unknown names, and flags for a single request", async () => {
    const { site } = await open();
    const lines = [
      "secret/shop ann",
      "secret/shop ann owner",
      "-for=1h secret/shop",
      "-subject=a/b secret/shop ann viewer",
      "-path=k8s secret/shop ann viewer",
      "-app=ssh secret/shop web viewer",
      "-for=9000h secret/shop ann viewer",
      "-wrap-ttl=1m secret/shop ann viewer",
      "secret/shop policy:ci viewer",
      "secret/shop nobody viewer",
    ];
    expect(await site.session(...lines.map((line) => `kv share ${line}`))).toMatchInlineSnapshot(`
      "$ kv share secret/shop ann
      ! Give a name and a role: strongroom kv share FOLDER NAME viewer|proposer|editor
      exit 1
      $ kv share secret/shop ann owner
      ! Give a name and a role: strongroom kv share FOLDER NAME viewer|proposer|editor
      exit 1
      $ kv share -for=1h secret/shop
      ! Give a name and a role: strongroom kv share FOLDER NAME viewer|proposer|editor
      exit 1
      $ kv share -subject=a/b secret/shop ann viewer
      ! -subject and -path need -app=METHOD.
      exit 1
      $ kv share -path=k8s secret/shop ann viewer
      ! -subject and -path need -app=METHOD.
      exit 1
      $ kv share -app=ssh secret/shop web viewer
      ! Invalid -app "ssh": use one of token, approle, kubernetes, github, gitlab.
      exit 1
      $ kv share -for=9000h secret/shop ann viewer
      ! Invalid value "9000h" for flag -for: use a duration from 1s to 8784h0m0s, such as 90s.
      exit 1
      $ kv share -wrap-ttl=1m secret/shop ann viewer
      ! This command sends several requests, so they cannot be wrapped, printed or held for approval. -plan shows its steps.
      exit 1
      $ kv share secret/shop policy:ci viewer
      ! "policy:ci" names no policy of this namespace. Write the policy first.
      exit 1
      $ kv share secret/shop nobody viewer
      ! No person or group of this namespace is named "nobody". Someone with single sign-on must log in once, with a role that has a name_claim. Invite only a person without a login.
      exit 1"
    `);
  });
});

describe("kv unshare", () => {
  it("takes a share back, names what was read, and marks it as due on request", async () => {
    const { site, ann, may } = await open();
    await site.run("kv share secret/shop ann viewer");
    for (const name of ["shop/prod/db", "shop/db"]) await site.read(`secret/data/${name}`, { token: ann.token });
    site.time.jumpWall(1000);
    expect(await site.session({ line: "kv unshare -plan secret/shop ann", answer: "y" })).toMatchInlineSnapshot(`
      "$ kv unshare -plan secret/shop ann
      Remove ann as viewer of secret/shop/
      This is the plan. Nothing was changed.
      Its result would be:
      Ended: the present shares, policies and credentials of ann do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because ann has read or written these:
        secret/shop/db
        secret/shop/prod/db"
    `);
    expect(await may(ann.token)).toBe("read");
    const declined = { line: "kv unshare secret/shop ann", answer: "no" };
    expect(await site.session("kv unshare secret/shop ann", declined)).toMatchInlineSnapshot(`
      "$ kv unshare secret/shop ann
      Remove ann as viewer of secret/shop/
      Success! Took back the share of secret/shop/ with ann.
      Ended: the present shares, policies and credentials of ann do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because ann has read or written these:
        secret/shop/db
        secret/shop/prod/db
      To mark them as due, repeat the command with -mark-due.
      $ kv unshare secret/shop ann
      ! WARNING! secret/shop/ itself was not shared with ann.
      ! Mark them as due, so that they get new values? [y/N]
      No share was changed.
      Ended: the present shares, policies and credentials of ann do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because ann has read or written these:
        secret/shop/db
        secret/shop/prod/db"
    `);
    expect(await may(ann.token)).toBe("deny");
    const due = async () => (await site.run("expiring")).out.match(/secret\/\S+/g) ?? [];
    expect(await due()).toEqual([]);
    await site.put("shop/db", { password: "second" });
    expect(await site.session({ ...declined, answer: "Y" })).toMatchInlineSnapshot(`
      "$ kv unshare secret/shop ann
      ! WARNING! secret/shop/ itself was not shared with ann.
      ! Mark them as due, so that they get new values? [y/N]
      No share was changed.
      Ended: the present shares, policies and credentials of ann do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because ann has read or written these:
        secret/shop/prod/db
      1 secret needs new values: see \`strongroom expiring\`."
    `);
    expect(await due()).toEqual([expect.stringContaining("shop/prod/db")]);
    await site.put("shop/prod/db", { password: "second" });
    expect((await site.run("kv unshare -mark-due secret/shop ann")).out.split("\n").at(-2)).toBe(
      "They are due if they return.",
    );
    const codeWith = async (flag: string) => (await site.run(`kv unshare ${flag}secret/shop ann`)).code;
    expect(await codeWith("-mark-due ")).toBe(0);
    await site.session("kv move secret/shop/db secret/shop/postgres");
    expect([await codeWith(""), await codeWith("-mark-due ")]).toEqual([0, 0]);
  });

  it("says that another way remains, and ends the credential of an application", async () => {
    const { site } = await open();
    await site.policy("wide", { "secret/data/*": "read" });
    await site.person("cy", ["wide"]);
    await site.run("kv share secret/shop cy viewer");
    const { out: token } = await site.run("kv share -app=token -field=token secret/shop web viewer");
    await site.read("secret/data/shop/db", { token });
    site.time.jumpWall(1000);
    expect(await site.session("kv unshare secret/shop cy", "kv unshare secret/shop web")).toMatchInlineSnapshot(`
      "$ kv unshare secret/shop cy
      Remove cy as viewer of secret/shop/
      Success! Took back the share of secret/shop/ with cy.
      Not ended:
        the token userpass-cy can still read through the policy wide
        the role auth/userpass/users/cy can still read through the policy wide
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace: cy has read or written no current value here.
      exit 3
      $ kv unshare secret/shop web
      Revoke the tokens with the policy share/web-viewer-<id>
      End the credentials of web
      Remove the application web as viewer of secret/shop/
      Success! Took back the share of secret/shop/ with the application web.
      Ended: the present shares, policies and credentials of the application web do not reach secret/shop/.
      Not checked: rights to make credentials or change policies, and credentials of others.
      Replace, because the application web has read or written these:
        secret/shop/db
      To mark them as due, repeat the command with -mark-due and the name application:web."
    `);
    expect((await site.run({ line: "token lookup", token })).code).toBe(2);
    expect(await site.json({ line: "kv unshare -format=json secret/shop application:web", answer: "y" })).toEqual({
      data: expect.objectContaining({ steps: [], read: ["secret/data/shop/db"] }),
    });
  });
});

describe("kv protect", () => {
  it("holds every writer, and is lifted again in an emergency", async () => {
    const { site, ann } = await open();
    await site.run("kv share secret/shop ann editor");
    await site.token("deploy", { "secret/data/*": "update" });
    const put = async () => (await site.run({ line: "kv put secret/shop/prod/db a=b", token: ann.token })).code;
    expect(await site.session("kv protect -plan secret/shop/prod bob")).toMatchInlineSnapshot(`
      "$ kv protect -plan secret/shop/prod bob
      ! WARNING! Without a share or a policy for secret/shop/prod/, bob sees which keys change, but no values. To show them, add a share as viewer.
      Add bob as approver of secret/shop/prod/
      This is the plan. Nothing was changed."
    `);
    expect(await put()).toBe(0);
    expect(await site.session("kv protect secret/shop/prod bob")).toMatchInlineSnapshot(`
      "$ kv protect secret/shop/prod bob
      ! WARNING! Without a share or a policy for secret/shop/prod/, bob sees which keys change, but no values. To show them, add a share as viewer.
      Add bob as approver of secret/shop/prod/
      Success! secret/shop/prod/ requires approval for changes.
      Changes in secret/shop/prod/ need the approval of bob.
      Nobody writes directly in secret/shop/prod/."
    `);
    expect(await put()).toBe(2);
    expect(
      await site.session("kv unprotect secret/shop/prod", "kv unprotect -emergency=retired secret/shop/prod"),
    ).toMatchInlineSnapshot(`
      "$ kv unprotect secret/shop/prod
      ! DELETE sys/protections/secret/shop/prod: 403 * permission denied: secret/shop/prod/ is protected, and only a login can ask for approval. In an emergency, a token with sudo passes with a reason: -emergency=REASON, or the header Strongroom-Emergency
      exit 2
      $ kv unprotect -emergency=retired secret/shop/prod
      Remove bob as approver of secret/shop/prod/
      Success! secret/shop/prod/ itself does not require approval for changes."
    `);
    expect(await put()).toBe(0);
  });

  it("sets the number and the direct writers, names what the consumers also read, and waits to weaken", async () => {
    const { site, ann } = await open();
    const cat = await site.person("cat");
    await site.policy("lead", {
      "sys/shares/secret/shop/*": "list update delete",
      "secret/*": "create read update patch delete list",
    });
    await site.write(`identity/entity/id/${ann.id}`, { policies: ["lead"] });
    for (const name of ["common/env", "flags/env"]) await site.put(name);
    for (const name of ["bob", "cat"]) await site.run(`kv share secret/shop ${name} viewer`);
    const deploy = (await site.run("kv share -app=token -field=token secret/shop/prod deploy editor")).out.trim();
    await site.run("kv share secret/common application:deploy viewer");
    const secrets = ["shop/prod/db", "flags/env"].map((name) => ({ path: `secret/data/${name}`, version: 1 }));
    await site.write("sys/consumer-reports", { host: "web-1", instance: "shop", secrets });
    const asAnn = (line: string) => ({ line, token: ann.token });
    expect(
      await site.session(
        asAnn("kv protect -approvals=2 -direct=application:deploy secret/shop/prod bob cat"),
        { line: "kv put -field=version secret/shop/prod/tag tag=1", token: deploy },
        asAnn("kv protect -approvals=1 secret/shop/prod"),
        asAnn("kv put -emergency=down secret/shop/prod/tag tag=2"),
        "kv put -emergency=down -field=version secret/shop/prod/tag tag=3",
      ),
    ).toMatchInlineSnapshot(`
      "$ kv protect -approvals=2 -direct=application:deploy secret/shop/prod bob cat
      ! WARNING! Consumers of secret/shop/prod/ also read secret/common/, secret/flags/, where changes need no approval.
      Add bob as approver of secret/shop/prod/
      Add cat as approver of secret/shop/prod/
      Require 2 approvals in secret/shop/prod/
      Add the application deploy as direct writer of secret/shop/prod/
      Success! secret/shop/prod/ requires approval for changes.
      Changes in secret/shop/prod/ need 2 approvals from bob or cat.
      These write directly in secret/shop/prod/: the application deploy.
      $ kv put -field=version secret/shop/prod/tag tag=1
      1
      $ kv protect -approvals=1 secret/shop/prod
      ! Approval is required: this request needs 2 approvals, like all changes of secret/shop/prod/.
      ! Ask for it with -approval-reason=TEXT. Add -approval-wait to wait for it.
      exit 2
      $ kv put -emergency=down secret/shop/prod/tag tag=2
      ! PUT secret/data/shop/prod/tag: 403 * permission denied: passing a protection in an emergency needs sudo on "secret/data/shop/prod/tag"
      exit 2
      $ kv put -emergency=down -field=version secret/shop/prod/tag tag=3
      2"
    `);
    const told = await site.run({ line: "approvals list", token: cat.token });
    expect(told.err).toMatch(
      /root passed the protection of secret\/shop\/prod\/ in an emergency: .*tag. Reason: "down"/,
    );

    const { err } = await site.run(asAnn("kv unprotect -approval-reason=retired secret/shop/prod"));
    const id = /approvals approve (\w+)/.exec(err)?.[1];
    for (const name of ["bob", "cat"]) await site.run({ line: `approvals approve ${id}`, token: site.tokenOf(name) });
    expect(await site.run("kv put secret/shop/prod/tag tag=4")).toMatchObject({ code: 0 });
  });
});

describe("the shares of a folder", () => {
  it("go along with kv move and secrets move", async () => {
    const { site, ann, may } = await open();
    await site.run("kv share secret/shop ann viewer");
    expect(await site.session("kv move secret/shop/ secret/store/", "secrets move secret/ kv/")).toMatchInlineSnapshot(`
      "$ kv move secret/shop/ secret/store/
      Success! 2 secrets were moved.
      Moved the share with ann as viewer of secret/shop/.
      $ secrets move secret/ kv/
      Success! Moved secret/ to kv/"
    `);
    expect([await may(ann.token), await may(ann.token, "kv/data/store/db")]).toEqual(["deny", "read"]);
  });

  it("stay behind or follow later, as -shares says", async () => {
    const { site, ann, may } = await open();
    await site.run("kv share secret/shop ann viewer");
    const move = (choice: string) => `kv move -shares=${choice} secret/shop/ secret/store/`;
    expect(await site.session(move("all"), move("leave"))).toMatchInlineSnapshot(`
      "$ kv move -shares=all secret/shop/ secret/store/
      ! Invalid -shares "all": use one of take, leave, only.
      exit 1
      $ kv move -shares=leave secret/shop/ secret/store/
      ! WARNING! The share with ann as viewer of secret/shop/ stays behind.
      Success! 2 secrets were moved."
    `);
    expect(await may(ann.token, "secret/data/store/db")).toBe("deny");
    expect(await site.session(move("only"), move("only"))).toMatchInlineSnapshot(`
      "$ kv move -shares=only secret/shop/ secret/store/
      ! WARNING! secret/store/ has other secrets, which the shares of secret/shop/ would open too.
      Moved the share with ann as viewer of secret/shop/.
      $ kv move -shares=only secret/shop/ secret/store/
      ! WARNING! The share of secret/store/ gives ann access to secret/store/.
      There is no share to move."
    `);
    expect(await may(ann.token, "secret/data/store/db")).toBe("read");
  });

  it("keep the gate of the secrets that a move has skipped", async () => {
    const { site } = await open();
    await site.run("kv protect -direct=policy:root secret/shop bob");
    await site.run("kv put secret/store/db password=other");
    await site.run("kv move -emergency=now -skip-existing -shares=take secret/shop/ secret/store/");
    for (const folder of ["shop", "store"])
      expect(await site.session(`kv move secret/${folder}/db secret/free`)).toContain("need approval");
  });

  it("do not shed a gate or a deny by a move", async () => {
    const { site, ann } = await open();
    await site.run("kv share secret/shop ann editor");
    await site.run("kv protect secret/shop/prod bob");
    await site.policy("closed", { "secret/data/shop/db": "deny" });
    await site.write(`identity/entity/id/${ann.id}`, { policies: ["closed"] });
    expect(
      await site.session("kv move secret/shop/prod/db secret/shop/free", "secrets move -emergency=now secret/ kv/"),
    ).toMatchInlineSnapshot(`
      "$ kv move secret/shop/prod/db secret/shop/free
      ! Changes in secret/shop/prod/ need approval, and those of secret/shop/free would not.
      ! Nothing was moved. Choose an empty destination that has the same approvers and the same restrictions in policies.
      ! To move anyway, give -shares=take or -shares=leave.
      exit 2
      $ secrets move -emergency=now secret/ kv/
      ! POST sys/remount: 400 * these policies restrict shared folders of secret/, and would no longer: closed. Add their rules for the new paths first, or end these shares
      exit 2"
    `);
    expect(await site.get("shop/prod/db")).toEqual({ password: "first" });
  });
});
