/** A team lead works with only the policy of the guide. */
import { generateKeyPairSync, sign } from "node:crypto";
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
    const timed = await connect(method, "", max.token);
    expect(await reads(timed)).toEqual([true, false]);
    await site.run("group remove on-call max");
    expect([(await reads(timed))[0], (await reads(lasting))[0]]).toEqual([false, true]);
  });

  it.each(["before", "after"])("ends when the lead's expiring policy is deleted, %s a lasting one", async (order) => {
    const { site, reads, connect } = await open();
    await site.write("sys/policies/acl/incident", { policy: LEAD, ttl: "4h" });
    const max = await site.person("max", ["incident"]);
    const earlier = order === "after" ? await connect(method) : undefined;
    const timed = await connect(method, "", max.token);
    const lasting = earlier ?? (await connect(method));
    expect(await reads(timed)).toEqual([true, false]);
    await site.run("policy delete incident");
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

describe("a lead's pipeline", () => {
  const REPOSITORY = { repository_id: "4711", ref: "refs/heads/main", event_name: "push" };
  const PROJECT = { project_id: "4711", ref_type: "branch", ref_protected: "true" };

  async function withProvider(method: string) {
    const opened = await open();
    const { site, asLead } = opened;
    const { publicKey, privateKey } = generateKeyPairSync("ed25519");
    await site.write(`sys/auth/${method}`, { type: "jwt" });
    const pem = publicKey.export({ type: "spki", format: "pem" });
    await site.write(`auth/${method}/config`, { jwt_validation_pubkeys: [pem], jwt_supported_algs: ["EdDSA"] });
    const logIn = async (role: string, claims: object) => {
      const iat = Math.floor(site.time.wallMs() / 1000);
      const parts = [{ alg: "EdDSA" }, { ...claims, aud: "strongroom", iat, exp: iat + 600 }];
      const text = parts.map((each) => Buffer.from(JSON.stringify(each)).toString("base64url")).join(".");
      const jwt = `${text}.${sign(null, Buffer.from(text), privateKey).toString("base64url")}`;
      return (await site.run(`write -field=token auth/${method}/login role=${role} jwt=${jwt}`)).out.trim();
    };
    const admit = async (subject: string) => {
      const line = `kv share -field=command -app=${method} -subject=${subject} secret/shop web viewer`;
      return /-login=role=(\S+)/.exec((await site.run(asLead(line))).out)?.[1] ?? "";
    };
    return { ...opened, logIn, admit };
  }

  it.each([
    ["github", REPOSITORY, { ref: "refs/heads/other" }],
    ["gitlab", PROJECT, { ref_protected: "false" }],
  ])(
    "of %s logs in as its subject, and reads only the folder until the lead takes it back",
    async (method, claims, other) => {
      const { site, asLead, reads, logIn, admit } = await withProvider(method);
      const role = await admit("4711");
      expect([role, await admit("4711"), await admit("*")]).toEqual([expect.stringMatching(/^web\.\w{16}$/), role, ""]);
      const token = await logIn(role, claims);
      expect([await reads(token), await logIn(role, { ...claims, ...other })]).toEqual([[true, false], ""]);
      expect((await site.run(asLead("kv unshare secret/shop web"))).code).toBe(0);
      expect([await reads(token), await logIn(role, claims)]).toEqual([[false, false], ""]);
    },
  );

  it("takes neither the role nor the entity that an administrator has for the same repository", async () => {
    const { site, asLead, reads, logIn, admit } = await withProvider("github");
    const settings = { role_type: "jwt", user_claim: "repository_id", bound_audiences: "strongroom" };
    await site.write("auth/github/role/web", { ...settings, bound_claims: REPOSITORY });
    const [before, own] = [await site.run("read auth/github/role/web"), await logIn("web", REPOSITORY)];
    const { out: entityId } = await site.run({ line: "read -field=entity_id auth/token/lookup-self", token: own });
    await site.run(`kv share secret/pay ${entityId.trim()} viewer`);
    const role = await admit("4711@mine");
    await site.write(`auth/github/role/${role}`, { token_ttl: "5m" });
    const token = await logIn(role, { ...REPOSITORY, ref: "refs/heads/mine" });
    expect([await reads(token), await reads(own)].flat()).toEqual([true, false, false, true]);
    await site.run(asLead("kv unshare secret/shop web"));
    expect(await site.run("read auth/github/role/web")).toEqual(before);
  });

  it("in Kubernetes gets a role for one service account", async () => {
    const { site, asLead } = await open();
    await site.write("sys/auth/kubernetes", { type: "kubernetes" });
    const admit = (subject: string) => asLead(`write -field=role ${WEB} credential=kubernetes subject=${subject}`);
    expect((await site.run(admit("shop/*"))).err).toContain("needs a subject");
    const { out: role } = await site.run(admit("shop/web"));
    expect(await site.json(`read -format=json auth/kubernetes/role/${role.trim()}`)).toMatchObject({
      data: {
        bound_service_account_namespaces: ["shop"],
        bound_service_account_names: ["web"],
        token_policies: [expect.stringMatching(/^share\/web-viewer-/)],
        token_no_default_policy: true,
      },
    });
  });
});

describe("a lead's commands", () => {
  it.each(["secret/shop", "secret/shop/prod"])("give a direct writer of %s no further credential", async (folder) => {
    const { site, asLead } = await open();
    await site.person("bob");
    const connect = asLead("kv share -app=token secret/shop deploy editor");
    const lines = [connect, connect, asLead(`kv protect -direct=application:deploy ${folder} bob`)];
    for (const line of lines) expect((await site.run(line)).code).toBe(0);
    expect(await site.run(connect)).toMatchObject({ code: 2, err: expect.stringContaining("without approval") });
  });

  it("tell an approver from a deleted one of the same name", async () => {
    const { site, asLead } = await open();
    const protect = async (line: string) => {
      await site.write("identity/group/name/sec", {});
      expect((await site.run(line)).code).toBe(0);
    };
    await protect("kv protect secret/shop sec");
    await site.run("delete identity/group/name/sec");
    await protect("write -f -emergency=replaced sys/shares/secret/shop/approver:group:sec");
    const { out } = await site.run(asLead("kv share secret/shop"));
    expect(out).toMatch(/approval of the group sec(?: \(deleted\) or the group sec| or the group sec \(deleted\))\./);
  });

  it("exit with 0 when they have worked, and say what they have not checked", async () => {
    const { site, asLead } = await open();
    await site.person("ann");
    const lines = [
      "kv share secret/shop ann editor",
      "kv share -plan -app=approle secret/shop web viewer",
      "kv protect secret/shop/prod",
      "kv share secret/shop",
      "kv protect -direct= secret/shop/prod",
      "kv unshare secret/shop ann",
    ];
    expect(await site.session(...lines.map(asLead))).toMatchInlineSnapshot(`
      "$ kv share secret/shop ann editor
      Add ann as editor of secret/shop/
      Success! Shared secret/shop/ with ann as editor.
      $ kv share -plan -app=approle secret/shop web viewer
      Add the application web as viewer of secret/shop/
      Give web a role in auth/approle/
      This is the plan. Nothing was changed.
      $ kv protect secret/shop/prod
      ! WARNING! Nobody approves their own requests, so lea cannot change or end this protection alone.
      Add lea as approver of secret/shop/prod/
      Success! secret/shop/prod/ requires approval for changes.
      Changes in secret/shop/prod/ need the approval of lea.
      Nobody writes directly in secret/shop/prod/.
      $ kv share secret/shop
      Name | Kind | Access | Through | Until
      ann | person | editor | share of secret/shop/

      Changes in secret/shop/prod/ need the approval of lea.
      Nobody writes directly in secret/shop/prod/.
      Unknown: the list may be incomplete, because only a token with update and sudo on sys/policies/who-can sees the access that policies give.
      $ kv protect -direct= secret/shop/prod
      Success! secret/shop/prod/ requires approval for changes.
      Changes in secret/shop/prod/ need the approval of lea.
      Nobody writes directly in secret/shop/prod/.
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

  it("refuse a number of approvals that the lead could never get", async () => {
    const { site, asLead } = await open();
    for (const name of ["sam", "tom"]) await site.person(name);
    const protect = (words: string) => site.run(asLead(`kv protect ${words}`));
    const refusal = { code: 1, err: expect.stringContaining("For 2 approvals, name 3 approvers or a group.") };
    expect(await protect("-approvals=2 secret/shop/prod lea sam")).toMatchObject(refusal);
    expect((await protect("-plan secret/shop/prod lea")).err).toContain("lea cannot change or end this protection");
    expect(await protect("-approvals=2 secret/shop/prod lea sam tom")).toMatchObject({ code: 0 });
    expect(await protect("secret/shop/prod lea sam")).toMatchObject(refusal);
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
