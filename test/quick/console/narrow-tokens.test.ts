/** What the pages offer to tokens with few rules. */
import { run } from "@strongroom/cli/testing";
import { describe, expect, it } from "vitest";
import {
  actions,
  commands,
  confirm,
  copied,
  facts,
  fill,
  notices,
  press,
  rows,
  sees,
  shows,
  submit,
  text,
} from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site(async () => {
  for (const name of ["team", "other"]) await site.write(`sys/namespaces/${name}`);
});

describe("a token", () => {
  it("whose rules lie in a child namespace is led there", async () => {
    await site.write("team/sys/mounts/a/kv", { type: "kv" });
    await site.open("", await site.tokenWith({ "team/a/kv/*": "read" }));
    await shows(rows("Your namespaces"), ["team"]);
    await press("team");
    await sees("a/kv/");
  });

  it("without the default policy finds its folders, also when it logs in at a namespace below its own", async () => {
    await site.fill({
      "team/sys/namespaces/web": {},
      "team/web/sys/mounts/kv": { type: "kv" },
      "team/sys/policies/acl/bare": { policy: 'path "web/kv/shop/*" { capabilities = ["read"] }' },
    });
    const { token } = await site.logIn("team/auth/token/create", { policies: ["bare"], no_default_policy: true });
    await site.open("?namespace=team/web", null);
    await press("Token");
    await fill({ Token: token });
    await press("Log in");
    await sees("kv/shop/");
  });

  it("that is denied its rules is told what it lacks, copies the newest values, and can be copied", async () => {
    await site.put("own/first", { n: "1" });
    const token = await site.tokenWith(
      { "secret/data/own/*": "create read", "sys/*": "deny" },
      { no_default_policy: true },
    );
    await site.open("", token);
    await sees("Your token may not read its own rules");
    await site.open("secrets/secret/own/first", token);
    await expect.poll(actions).toContain("Copy or move");
    expect(text()).not.toMatch(/Report a leak|Who|Consumers/);
    await press("Copy or move");
    await fill({ "New name": "own/second" });
    await press("Copy secret");
    await sees("Confirm again to copy only the newest values.");
    await confirm("Copy secret");
    expect(await site.get("own/second")).toEqual({ n: "1" });
    await press("Your token token");
    expect(await copied("the token")).toBe(token);
  });

  it("without sudo or list creates a policy in a namespace", async () => {
    await site.open(
      "access/policies/web?namespace=team",
      await site.tokenWith({ "team/sys/policies/acl/web": "read update" }),
    );
    await press("Review changes");
    await sees(
      "your token needs update and sudo on sys/policies/diff",
      "VAULT_NAMESPACE=team strongroom policy write web",
    );
    await confirm("Save");
    expect((await site.read("team/sys/policies/acl/web"))["policy"]).toMatch("secret/data/app/*");
  });

  it("without sudo is told why it gets no audit trail", async () => {
    await site.open("audit", await site.tokenWith({ "sys/audit-tail": "read" }));
    await expect.poll(notices).toContainEqual(expect.stringContaining("sudo"));
  });

  it("that may only invite finds People, with the invitations alone", async () => {
    await site.write("sys/auth/userpass", { type: "userpass" });
    await site.open(
      "",
      await site.tokenWith({ "identity/invitation/*": "update list", "auth/userpass/users/*": "create" }),
    );
    await press("People");
    await press("Invite");
    await fill({ Name: "newt" });
    await submit("Name");
    await sees("Done");
    await confirm("Done");
    await sees("newt invited");
    expect(notices()).toEqual([]);
  });

  it("that only reads is shown durations with units, and no card without details", async () => {
    await site.write("sys/mounts/database", { type: "database" });
    const connection_url = "postgresql://{{username}}:{{password}}@db.test/shop";
    const connection = { plugin_name: "postgresql-database-plugin", connection_url, verify_connection: false };
    await site.write("database/config/idle", { ...connection, username: "a", password: "b" });
    const token = await site.tokenWith({ "sys/mounts/database/tune": "read", "database/config/idle": "read update" });
    await site.open("engines/database/tune", token);
    await shows(facts, expect.objectContaining({ max_lease_ttl: "768h" }));
    await site.open("engines/database/config/idle", token);
    await expect.poll(actions).toContain("Save");
    expect(text()).not.toContain("Details");
  });
});

describe("a policy for secrets", () => {
  it("that writes without reading is warned that all keys are replaced", async () => {
    await site.put("infra/dns", { username: "shop", password: "hunter2" });
    await site.open("secrets/secret/infra/dns", await site.tokenWith({ "secret/data/infra/*": "create update" }));
    await press("Write");
    await sees("Saving replaces all of its keys");
    await fill({ "Key 1": "token", "Value of token": "new" });
    await press("Review changes");
    await confirm("Save");
    expect(await site.get("infra/dns")).toEqual({ token: "new" });
  });

  it("that reads and patches edits as usual, also inside of an object", async () => {
    await site.put("nested", { options: { a: 1, b: 2 }, kept: null });
    await site.open("secrets/secret/nested", await site.tokenWith({ "secret/data/nested": "read patch" }));
    await press("Change options");
    await fill({ "Value of options": '{"a":3}' });
    await press("Review changes");
    await confirm("Save");
    expect(await site.get("nested")).toEqual({ options: { a: 3 }, kept: null });
  });

  it.each(["update", "patch"])("with %s on the metadata is shown commands that it may run", async (capability) => {
    const path = `secret/metadata/labelled-${capability}`;
    await site.write(path, { custom_metadata: { "a=b": "1", c: "2" } });
    const token = await site.tokenWith({ [path]: `read ${capability}` });
    const runAfter = async (edit: () => Promise<void>) => {
      const before = commands();
      await edit();
      await expect.poll(commands).not.toEqual(before);
      const words = commands().join().replaceAll("'", "").split(" ");
      const { code } = await run(words, { environment: { VAULT_ADDR: site.address, VAULT_TOKEN: token } });
      return [code, (await site.read(path))["custom_metadata"]];
    };
    await site.open(`secrets/secret/labelled-${capability}?view=versions`, token);
    await press("Edit metadata");
    await sees("Add a custom key");
    expect(await runAfter(() => fill({ "Custom value 1": "3" }))).toEqual([0, { "a=b": "3", c: "2" }]);
    await press("Remove a=b");
    await expect.poll(actions).not.toContain("Remove a=b");
    expect(await runAfter(() => press("Remove c"))).toEqual([0, null]);
  });
});
