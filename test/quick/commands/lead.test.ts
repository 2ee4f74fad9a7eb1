/** A team lead works with only the policy of the guide. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const GUIDE = readFileSync(new URL("../../../docs/guides/access/sharing.md", import.meta.url), "utf8");
const LEAD = /```hcl\n([^`]+)```/.exec(GUIDE)?.[1] ?? "";
const WEB = "sys/shares/secret/shop/viewer:application:web";

async function open(policy = LEAD) {
  const site = await Site.open(Date.now());
  for (const name of ["shop/db", "shop/prod/db", "pay/db"]) await site.put(name, { password: "first" });
  await site.write("sys/auth/approle", { type: "approle" });
  await site.policy("lead", policy);
  const lea = await site.person("lea", ["lead"]);
  const asLead = (line: string) => ({ line, token: lea.token });
  const reads = async (token: string) => {
    const codes = [];
    for (const name of ["shop/db", "pay/db"])
      codes.push((await site.run({ line: `kv get secret/${name}`, token })).code);
    return codes.map((code) => code === 0);
  };
  /** Returns a token of the application. */
  const connect = async (method: string, flags = "", token = lea.token) => {
    const line = `kv share -format=json -app=${method} ${flags}secret/shop web viewer`;
    const { data } = await site.json<{ data: Record<string, string> }>({ line, token });
    const login = `write -field=token auth/approle/login role_id=${data["role_id"]} secret_id=${data["secret_id"]}`;
    return data["token"] ?? (await site.run(login)).out.trim();
  };
  return { site, lea, asLead, reads, connect };
}

describe.each(["token", "approle"])("a lead's application with the method %s", (method) => {
  it("reads the folder and nothing else, also after the lead's logout, until the lead takes it back", async () => {
    const { site, asLead, reads, connect } = await open();
    const [first, second] = [await connect(method), await connect(method)];
    expect([await reads(first), await reads(second)].flat()).toEqual([true, false, true, false]);
    for (const line of ["kv put secret/shop/db a=1", "token create", `write ${WEB} credential=token`])
      expect((await site.run({ line, token: first })).code).toBe(2);
    await site.run(asLead("token revoke -self"));
    expect(await reads(first)).toEqual([true, false]);
    const { token } = await site.logInAs("lea");
    expect((await site.run({ line: "kv unshare secret/shop web", token })).code).toBe(0);
    expect((await site.run("list auth/approle/role")).out + (await site.run("policy list")).out).not.toContain("web");
    await connect(method, "", token);
    expect([await reads(first), await reads(second)].flat()).not.toContain(true);
  });

  it("ends at the time that was asked", async () => {
    const { site, reads, connect } = await open();
    const token = await connect(method, "-for=10m ");
    site.time.advance(601_000);
    expect(await reads(token)).toEqual([false, false]);
  });

  it("ends with the timed membership of the lead, although the share lasts", async () => {
    const { site, reads, connect } = await open();
    const lasting = await connect(method);
    await site.write("identity/group/name/on-call", { policies: ["lead"] });
    const max = await site.person("max");
    await site.run("group add -for=1h on-call max");
    await expect(connect("approle", "", max.token)).rejects.toThrow("can only make a token");
    const timed = await connect("token", "", max.token);
    expect(await reads(timed)).toEqual([true, false]);
    await site.run("group remove on-call max");
    expect([(await reads(timed))[0], (await reads(lasting))[0]]).toEqual([false, true]);
  });

  it("is found by the lead's offboarding, which revokes a token and leaves a secret ID to the operator", async () => {
    const { site, reads, connect } = await open();
    const token = await connect(method);
    const { code, out } = await site.run("offboard -yes lea");
    expect(out).toContain("web");
    expect([code, (await reads(token))[0]]).toEqual(method === "token" ? [0, false] : [3, true]);
  });

  it.each(["kv share secret/pay application:web viewer", "kv share secret/shop/prod application:web editor", "policy"])(
    "gets no further credential once it has more: %s",
    async (line) => {
      const { site, connect } = await open();
      await connect(method);
      const [policy = ""] = /share\/web\S+/.exec((await site.run("policy list")).out) ?? [];
      await (line === "policy" ? site.policy(policy, { "secret/data/pay/*": "read" }) : site.run(line));
      await expect(connect(method)).rejects.toThrow("has further access");
    },
  );

  it("is not the application of that name in another folder", async () => {
    const { site, reads, connect } = await open();
    await site.run(`kv share -app=${method} secret/pay web viewer`);
    expect(await reads(await connect(method))).toEqual([true, false]);
  });

  it.each([
    ['path "secret/data/shop/prod/*" { capabilities = ["deny"] }', "a share gives only"],
    [
      'path "auth/token/create*" { capabilities = ["deny"] }\npath "auth/approle/*" { capabilities = ["deny"] }',
      "denies",
    ],
  ])("is refused by %s", async (rule, reason) => {
    const { site, connect } = await open(LEAD + rule);
    await expect(connect(method)).rejects.toThrow(reason);
    expect((await site.run("policy list")).out).not.toContain("web");
  });
});

describe("a lead's commands", () => {
  it("exit with 0 when they have worked, and say what they have not checked", async () => {
    const { site, asLead } = await open();
    await site.person("ann");
    const lines = [
      "kv share secret/shop ann editor",
      "kv share -plan -app=approle secret/shop web viewer",
      "kv share -app=github -subject=4711 secret/shop ci viewer",
      "kv protect secret/shop/prod",
      "kv share secret/shop",
      "kv unprotect secret/shop/prod",
      "kv unshare secret/shop ann",
    ];
    expect(await site.session(...lines.map(asLead))).toMatchInlineSnapshot(`
      "$ kv share secret/shop ann editor
      Add ann as editor of secret/shop/
      Success! Shared secret/shop/ with ann as editor.
      $ kv share -plan -app=approle secret/shop web viewer
      Add the application web as viewer of secret/shop/
      Create a role for web in auth/approle/
      This is the plan. Nothing was changed.
      $ kv share -app=github -subject=4711 secret/shop ci viewer
      ! Only an administrator sets up this login. Choose a token or AppRole.
      exit 1
      $ kv protect secret/shop/prod
      ! WARNING! Without a share or a policy for secret/shop/prod/, lea sees which keys change, but no values. To show them, add a share as viewer.
      ! WARNING! only a token with update and sudo on sys/policies/who-can sees the access that policies give
      Add lea as approver of secret/shop/prod/
      Success! secret/shop/prod/ requires approval for changes.
      Changes in secret/shop/prod/ need the approval of lea.
      It is unknown whether someone can write without it.
      $ kv share secret/shop
      Name | Kind | Access | Through | Until
      ann | person | editor | share of secret/shop/

      Changes in secret/shop/prod/ need the approval of lea.
      Unknown: the list may be incomplete, because only a token with update and sudo on sys/policies/who-can sees the access that policies give.
      $ kv unprotect secret/shop/prod
      ! WARNING! only a token with update and sudo on sys/policies/who-can sees the access that policies give
      Remove lea as approver of secret/shop/prod/
      Success! secret/shop/prod/ itself does not require approval for changes.
      $ kv unshare secret/shop ann
      Remove ann as editor of secret/shop/
      Success! Took back the share of secret/shop/ with ann.
      Ended: ann has no share that reaches secret/shop/.
      Not checked: access that policies give. An administrator sees it with: strongroom kv share secret/shop/
      Replace: unknown. Each value that ann could read may be known.
      Not searched: this token needs update on sys/expiring/mark/secret/data/shop/*."
    `);
    expect((await site.run(asLead("kv share -app=token secret/pay web viewer"))).code).toBe(2);
  });

  it("exit with 3 while the share of a group is left", async () => {
    const { site, asLead } = await open();
    await site.person("ann");
    await site.session("write -f identity/group/name/devs", "group add devs ann", "kv share secret/shop devs viewer");
    await site.run("kv share secret/shop ann editor");
    const { code, out } = await site.run(asLead("kv unshare secret/shop ann"));
    expect([code, out]).toEqual([
      3,
      expect.stringContaining("ann is still viewer of secret/shop/ through the group devs"),
    ]);
  });
});
