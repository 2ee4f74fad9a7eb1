import { X509Certificate } from "node:crypto";
import { serve } from "@strongroom/network/testing";
import { bodyOf } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { startProvider } from "../logins/oidc-provider.ts";
import {
  actions,
  address,
  confirm,
  facts,
  fill,
  labels,
  notices,
  pick,
  press,
  rows,
  sees,
  shows,
  text,
} from "./page.ts";
import { Site } from "./site.ts";
import { downloads, window } from "./window.ts";

const RUN = "Set up and test";
const steps = rows("Steps");
/** Returns the address of a server that refuses every request. */
const refusing = async () => (await serve((_request, response) => response.writeHead(403).end("{}"))).url;

const site: Site = new Site(async () => {
  await site.policy("shop", { "secret/data/shop/*": "read" });
});

describe("the set-up", () => {
  it("of a CA issues the first certificate, and replaces no CA", async () => {
    await site.write("sys/mounts/pki", { type: "pki" });
    await site.open("engines/pki/");
    await sees("This mount is empty");
    await site.open("setup/ca?mount=pki/");
    const answers = { "Name of the CA": "Shop CA", "Valid for": "1 year", Domain: "Shop.example" };
    await fill(answers);
    await press(RUN);
    await shows(notices, [
      "The CA has issued a certificate for www.shop.example.",
      "The private key is not stored. Download it now.",
    ]);
    expect(rows("Commands")().slice(0, 2)).toEqual([
      "strongroom secrets enable -path=pki pki",
      "strongroom secrets tune -max-lease-ttl=8784h pki",
    ]);
    expect(steps().slice(0, 2)).toEqual([
      "Enable the pki engine at pki/ was there already",
      "Raise the mount's longest lifetime to 1 year",
    ]);
    expect(steps()).toContainEqual(expect.stringContaining("Create the role shop.example, only for EC keys"));
    await press("Certificate");
    const { raw } = new X509Certificate((await downloads.get("www.shop.example.crt")) ?? "");
    const [named = ""] = /http:[\w/.:-]+\/crl\/der/.exec(raw.toString("latin1")) ?? [];
    expect(named).toContain(`${site.address}/v1/pki/issuer/`);
    await press("Download the CRL of ca");
    await shows(() => downloads.get("ca.crl"), expect.stringContaining("X509 CRL"));
    await press("Private key");
    expect(await downloads.get("www.shop.example.key")).toContain("PRIVATE KEY");
    expect(await site.read("pki/roles/shop.example")).toMatchObject({ allow_subdomains: true, allow_localhost: false });
    await site.open("setup/ca?mount=pki/");
    await fill(answers);
    await press(RUN);
    await shows(notices, ["The mount pki/ has a CA already. Choose another mount path under More options."]);
    await fill({ "Mount path": "secret" });
    await press("Try again");
    await shows(notices, ["A kv mount is at secret/. Choose another mount path."]);
  });

  it("of an AppRole tests the login, and leaves no token or secret ID behind", async () => {
    await site.open("setup");
    await press("AppRole A login for an application");
    await fill({ "Name of the application": "shop", "A secret ID lasts": "1 day" });
    await pick("Policies", "shop");
    await press(RUN);
    await shows(facts, { "Role ID": expect.any(String), Policies: "default, shop" });
    expect(facts()["Role ID"]).toBe((await site.read("auth/approle/role/shop/role-id"))?.["role_id"]);
    expect(await site.read("auth/approle/role/shop")).toMatchObject({ secret_id_ttl: 86_400, token_ttl: 3600 });
    expect(await site.node.call("list", "sys/leases/lookup/auth/approle/login/").then(bodyOf)).toEqual(undefined);
  });

  it("of an AppRole replaces no role that exists", async () => {
    if (!("approle/" in (await site.read("sys/auth")))) await site.write("sys/auth/approle", { type: "approle" });
    await site.write("auth/approle/role/old", { token_policies: "other" });
    await site.open("setup/approle");
    await fill({ "Name of the application": "old" });
    await pick("Policies", "shop");
    await press(RUN);
    await sees("auth/approle/role/old exists already");
    expect(await site.read("auth/approle/role/old")).toMatchObject({ token_policies: ["other"] });
  });

  it("of a database shows the failed step, and what an earlier try has left", async () => {
    const Address = (await refusing()).replace("http://", "");
    await site.open("setup/database");
    await fill({ Kind: "Redis or Valkey" });
    expect(labels()).not.toContain("Database");
    await fill({
      Kind: "PostgreSQL",
      Address,
      Database: "Shop",
      Username: "admin",
      Password: "tiger",
      Encryption: "None",
      "New users may": "Read and write",
    });
    expect(labels()).not.toContain("CA certificate");
    expect(steps().slice(1, 3)).toEqual([
      "Log in to the database, and store the connection shop",
      "Create the role shop-write: its users may read and write, and last an hour or up to a day",
    ]);
    await press(RUN);
    await expect.poll(actions).toContain("Try again");
    await fill({ "Mount path": "second" });
    await sees(
      "An earlier try with other answers did the following. Undo what you do not need. Enable the database engine at database/",
    );
    expect(text()).not.toContain("tiger");
    expect(await site.read("database/config/shop")).toBeUndefined();
  });

  it("of an LDAP login maps groups, and corrects its own writes", async () => {
    const url = (await refusing()).replace("http", "ldap");
    await site.open("setup/ldap");
    await fill({
      Address: url,
      "Search base": "dc=shop",
      "Search account": "cn=search",
      "Password of the search account": "a",
    });
    await fill({ Group: "Ops", "User for the test": "mia", "Password of that user": "b" });
    await pick("Policies of Ops", "shop");
    await sees("Passwords travel as plain text.", "Group 2");
    await press(RUN);
    await expect.poll(actions).toContain("Try again");
    expect(await site.read("identity/group/name/ldap-ops")).toMatchObject({
      type: "external",
      policies: ["shop"],
      alias: { name: "Ops" },
    });
    expect(await site.read("auth/ldap/config")).toMatchObject({
      url,
      userattr: "uid",
      groupdn: "dc=shop",
      starttls: false,
    });
    await fill({ Directory: "Active Directory", "StartTLS for ldap://": "Yes" });
    expect(text()).not.toContain("plain text");
    await press("Try again");
    await shows(
      () => site.read("auth/ldap/config"),
      expect.objectContaining({ userattr: "samaccountname", starttls: true }),
    );
    await expect.poll(actions).not.toContain("Stop");
  });

  it("of an OIDC login names the redirect URIs, and asks for scopes only with a group", async () => {
    await site.open("setup/oidc");
    await sees(`${site.address}/ui/vault/auth/oidc/oidc/callback`);
    await fill({ "Issuer URL": await refusing(), "Client ID": "console", "Client secret": "tiger" });
    expect(labels()).not.toContain("Scopes");
    await fill({ Group: "Ops" });
    await pick("Policies of Ops", "shop");
    expect(labels()).toEqual(expect.arrayContaining(["Scopes", "Claim with the groups"]));
    await press(RUN);
    await expect.poll(actions).toContain("Try again");
    expect(steps()).toContain("Create the group oidc-ops, which grants shop");
    expect(await site.read("identity/group/name/oidc-ops")).toBeUndefined();
  });

  it("of an OIDC login writes the recipe of the chosen provider, and shows the reason of its refusal", async () => {
    const { oidc_discovery_url: issuer } = await startProvider();
    await site.open("setup/oidc");
    await fill({ Provider: "Google", "Mount path": "google" });
    await sees("Create an OAuth client of the type Web application, with the redirect URIs.");
    expect(labels()).not.toContain("Group");
    await fill({ "Issuer URL": issuer, "Client ID": "console", "Client secret": "tiger", Domain: "example.org" });
    await press(RUN);
    await sees("Log in for the test");
    expect(await site.read("auth/google/role/default")).toMatchObject({
      name_claim: "email",
      oidc_scopes: ["email"],
      groups_claim: "",
      bound_claims: { hd: "example.org" },
    });

    const link = window.document.querySelector(`a[href^="${issuer}"]`);
    const { searchParams } = new URL(link?.getAttribute("href") ?? "");
    const refusal = { state: searchParams.get("state") ?? "", error: "org_internal", error_description: "Staff only." };
    const otherTab = new BroadcastChannel("strongroom-oidc-trial");
    onTestFinished(() => otherTab.close());
    otherTab.postMessage({ offered: new URLSearchParams(refusal).toString() });
    await expect.poll(notices).toContainEqual(expect.stringContaining("org_internal: Staff only."));

    await fill({ Provider: "Microsoft Entra ID", Group: "0a1b" });
    await pick("Policies of 0a1b", "shop");
    await press(RUN);
    await sees("Log in for the test");
    expect(await site.read("auth/google/config")).toMatchObject({ provider_config: { provider: "azure" } });
    const role = await site.read("auth/google/role/default");
    expect(role).toMatchObject({ user_claim: "oid", name_claim: "preferred_username", groups_claim: "groups" });
    expect(role).not.toHaveProperty("bound_claims.hd");
  });

  it("of a link reports a failed sync, and the list deletes the link", async () => {
    await site.open("setup/link");
    await fill({
      Direction: "Mirror the vault into a folder",
      Folder: "cloud",
      "Prefix in the vault": "shop/",
      Region: "eu-west-1",
    });
    await fill({ "Access key ID": "AKIAEXAMPLE", "Secret access key": "tiger", Endpoint: await refusing() });
    await press(RUN);
    await expect.poll(actions).toContain("Try again");
    expect(await site.read("sys/policies/acl/link-secret-from-aws")).toMatchObject({
      policy: 'path "secret/data/cloud/*" { capabilities = ["create", "update"] }',
    });
    await site.open("setup/links");
    await shows(facts, {
      State: "failing",
      From: "AWS Secrets Manager, names that begin with shop/",
      To: "secret/cloud/",
    });
    expect([actions(), notices()]).toEqual([["Sync now", "Delete"], [expect.stringContaining("403")]]);
    await press("Delete");
    await fill({ "Type from-aws to confirm": "from-aws" });
    await confirm("Delete");
    await sees("No links");
  });

  it("of backups asks what the store needs, and shows the node's refusal", async () => {
    await site.open("setup/backups");
    await sees("No backup is scheduled");
    await site.open("setup/backup");
    await fill({ "Access key ID": "AKIAEXAMPLE" });
    expect(labels().slice(0, 6)).toEqual([
      "Store",
      "Bucket",
      "Region",
      "Access key ID",
      "Secret access key",
      "How often",
    ]);
    await fill({ Store: "A folder of the nodes", Folder: "/backups", "How often": "Every day" });
    expect(labels()).toEqual([
      "Store",
      "Folder",
      "How often",
      "Backups to keep",
      "Restore to any moment of",
      "Name of the schedule",
    ]);
    expect(steps()[0]).toBe("Create the schedule main: every day, keeping the last 48");
    await press(RUN);
    await sees("This node writes no files");
  });

  it("offers a token only those that its rules allow", async () => {
    await site.open("setup/ca", await site.tokenWith({ "secret/data/a": "read" }));
    await sees("Your token may run none of the set-ups");
    await site.write("sys/auth/apps", { type: "approle" });
    await site.open("setup", await site.tokenWith({ "auth/apps/role/*": "read update" }));
    await shows(() => text().replace(/^.*do the same\. /, ""), "AppRole A login for an application");
    await press("AppRole A login for an application");
    await shows(steps, [
      "Enable the approle auth method at auth/apps/",
      "Create the role",
      expect.stringMatching(/^Test: /),
    ]);
    expect(address()).toBe("setup/approle");
  });
});
