/** The gaps of an import. The plan foresees each, and its remedy works as it is printed. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { AzureGraph, GoogleIam } from "@strongroom/cloud/testing";
import { temporaryDirectory } from "@strongroom/network/testing";
import { protobuf } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";
import { KEYTAB, PING_SETTINGS } from "./secret-files.ts";

const SEED = "JBSWY3DPEHPK3PXP";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let gaps: Body;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const device = (description: string, file_path = "discard") => ({ type: "file", description, options: { file_path } });

/** Runs the commands in a text. `files` has the content of FILE for each field. */
async function follow(text: unknown, files: Body = {}): Promise<void> {
  for (const [, input = "", line = ""] of String(text).matchAll(
    /(?:printf %s '([^']*)' \| )?strongroom ([\w/=@.: -]+)/g,
  )) {
    const filled = line.replace(/ (\w+)=@FILE/g, (_, field: string) => {
      const file = join(temporaryDirectory(), field);
      writeFileSync(file, (files[field] ?? "") as string);
      return ` ${field}=@${file}`;
    });
    const { code, err } = await to.run(filled.trim().split(" "), { input });
    expect(code, `${line}: ${err}`).toBe(0);
  }
}

/** Imports, and returns the gaps, which the plan must have foreseen. */
async function foreseen(...flags: string[]): Promise<Body> {
  const planned = (await imported("-plan", ...flags))["gaps"];
  expect((await imported(...flags))["gaps"]).toEqual(planned);
  return planned as Body;
}

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/audit/file": device("old"),
    "sys/mounts/kv": { type: "kv" },
    "sys/mounts/upgraded": { type: "kv" },
    "sys/mounts/transit": { type: "transit" },
    "transit/keys/key": { exportable: true, allow_plaintext_backup: true },
    "kv/app": { key: "there" },
    "sys/policies/acl/edited": { policy: rule("a") },
    "sys/policies/acl/removed": { policy: rule("a") },
    "identity/entity/name/again": {},
    "identity/entity/name/leaver": {},
  });
  await to.write("sys/audit/file", device("own", "stdout"));
  // In a merge, more of what happens here stays, and so needs a remedy.
  await to.write("sys/policies/acl/own", { policy: rule("a") });
  const { policy, archived_keys } = JSON.parse(atob(String((await from.read("transit/backup/key"))["backup"])));
  old.put({ "transit/policy/key": policy, "transit/archive/key": archived_keys, "kv/app": { key: "there" } });
  await old.storeMounts();
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move", () => {
  it("gives the source's audit device its name, keeps this cluster's under another, and follows a change", async () => {
    const own = { "strongroom-file/": device("own", "stdout") };
    expect(await imported()).toMatchObject({
      code: 0,
      notes: expect.arrayContaining([has("is now strongroom-file/")]),
    });
    expect(await to.read("sys/audit")).toMatchObject({ "file/": device("old"), ...own });
    await from.remove("sys/audit/file");
    await from.write("sys/audit/file", device("changed"));
    expect(await imported()).toMatchObject({ code: 0 });
    expect(await to.read("sys/audit")).toMatchObject({ "file/": device("changed"), ...own });
  });

  it("foresees each gap that needs no write, with its text", async () => {
    await from.remove("sys/mounts/upgraded", "identity/entity/name/again");
    await from.fill({
      "sys/mounts/upgraded": { type: "kv-v2" },
      "identity/entity/name/again": {},
      "sys/policies/acl/twin": { policy: rule("a") },
      "auth/token/roles/app": { allowed_policies: ["twin"] },
    });
    from.amend("read sys/mounts", (table) => ({ ...table, "a&b/": { type: "kv", accessor: "kv_1", config: {} } }));
    await old.storeMounts();
    await to.remove("sys/policies/acl/removed");
    await to.fill({
      "sys/policies/acl/edited": { policy: rule("b") },
      "sys/policies/acl/twin": { policy: rule("*") },
      "identity/entity/name/leaver": { disabled: true },
      "kv/app": { key: "here" },
      "transit/keys/key/rotate": {},
    });
    gaps = await foreseen();
    expect(gaps).toMatchObject({
      "transit/keys/key": has("import again after"),
      "a&b": has("Move it at the source"),
      upgraded: has("Import again with -delete"),
      "kv/different-secrets": has("Import again with -delete"),
      "auth/token/roles/app": has("twin is not the same here. Remove the cause"),
      "sys/policies/acl/twin/settings": has("strongroom delete"),
    });
  });

  it("has let the source win over the rehearsal's changes", async () => {
    for (const name of ["edited", "removed"])
      expect(await to.read(`sys/policies/acl/${name}`)).toMatchObject({ policy: rule("a") });
  });

  it("has no gap after the remedies, and revives no access that was ended here", async () => {
    for (const text of Object.values(gaps)) await follow(text);
    from.answers.delete("read sys/mounts");
    await old.storeMounts();
    const { id } = await to.read("identity/entity/name/leaver");
    expect(gaps[`identity/entity/id/${String(id)}/settings`]).toContain("End its access at the source too");
    await from.write("identity/entity/name/leaver", { disabled: true });
    expect(await imported("-delete", "-plan")).toMatchObject({ overwritten: ["kv/app"] });
    const report = await imported("-delete");
    expect([report["gaps"], report["overwritten"]]).toEqual([{}, ["kv/app"]]);
    expect(await to.read("kv/app")).toEqual({ key: "there" });
    expect(await to.read("identity/entity/name/leaver")).toMatchObject({ disabled: true });
    expect((await to.read("identity/entity/name/again"))["id"]).toBe(
      (await from.read("identity/entity/name/again"))["id"],
    );
  });

  it.each(["table", "json"])("names a secret that was written here, and asks before it is lost: %s", async (format) => {
    await to.write("kv/app", { key: "here" });
    const options = { other: from, typed: old.share, environment: { VAULT_FORMAT: format } };
    const { out, err } = await to.run(["import", "-complete", "-delete"], { ...options, answer: "no" });
    expect(out + err).toContain("Will delete what was written here to these copies:\n  kv/app\n");
    expect(await to.read("kv/app")).toEqual({ key: "here" });
    expect(await imported("-delete", "-yes")).toMatchObject({ overwritten: ["kv/app"] });
    expect(await imported("-delete", "-plan")).toMatchObject({ overwritten: [] });
  });

  it("has no gap once the source has ended a role too, has renamed a twin, and shows all to the token", async () => {
    await to.remove("auth/token/roles/app");
    await from.write("sys/mounts/pki", { type: "pki" });
    await old.storeMounts();
    const { id } = await from.write("identity/entity", { name: "twin" });
    from.amend(`read identity/entity/id/${String(id)}`, (entity) => ({ ...entity, name: "ANN" }));
    await from.write("identity/entity", { name: "ann" });
    from.refuse("list pki/certs");
    from.refuse("list pki/roles");
    const found = await foreseen();
    expect(found).toMatchObject({
      "auth/token/roles/app/settings": has("End its access at the source too, and import again with -delete"),
      "pki/failed-copies": has("Remove the cause"),
      "pki/roles": has("Check the token"),
    });
    expect(Object.values(found)).toContainEqual(has("Rename one at the source"));
    for (const key of from.answers.keys()) if (/ (?:pki|identity)/.test(key)) from.answers.delete(key);
    await from.remove("auth/token/roles/app");
    expect((await imported("-delete"))["gaps"]).toEqual({});
  });

  it("takes a new snapshot, all mounts, and the source's ID for a copy that is deleted here", async () => {
    const { method_id } = await from.write("identity/mfa/method/totp", { issuer: "shop" });
    await to.run(["import", "-only=identity/"], { other: from });
    await from.fill({ "sys/mounts/totp": { type: "totp" }, "totp/keys/door": { key: SEED, period: 86_400 } });
    await old.storeMounts();
    old.put({ [`sys/login-mfa/method/${String(method_id)}`]: protobuf([1, "totp"]) });
    const path = `identity/mfa/method/totp/${String(method_id)}`;
    const found = await foreseen("-only=identity/", "-only=totp/");
    expect(found).toEqual({
      [path]: has("another ID"),
      snapshot: has("The last import must include them"),
      "totp/keys/door": has("import again with a new one"),
    });
    await follow(found[path]);
    old.put({ "totp/key/door": { key: SEED, period: 86_400, digits: 6, skew: 1, algorithm: 0 } });
    expect((await imported())["gaps"]).toEqual({});
  });

  it("clears the settings and secrets that the source has cleared, and that its reads omit", async () => {
    const [role, connection, directory] = ["auth/gcp/role/web", "db/config/main", "auth/ldap/config"];
    const [url, plugin_name] = [`ldap://${from.host}`, "postgresql-database-plugin"];
    const details = {
      connection_url: `postgres://{{username}}:{{password}}@${from.host}/a`,
      username: "a",
      password: "b",
    };
    const database = { plugin_name, verify_connection: false, ...details };
    const account = { url, binddn: "cn=admin", bindpass: "old" };
    await from.fill({
      "sys/auth/gcp": { type: "gcp" },
      "sys/auth/ldap": { type: "ldap" },
      "sys/mounts/db": { type: "database" },
      "sys/config/cors": { allowed_origins: "*" },
      "auth/gcp/config": { custom_endpoint: { iam: from.address } },
      [role]: { type: "iam", bound_service_accounts: "*", bound_projects: "shop" },
      [connection]: { ...database, disable_escaping: true, max_open_connections: 9, username_template: "a" },
      [directory]: account,
    });
    await old.storeMounts();
    old.put({
      "auth/gcp/config": {},
      [directory]: account,
      [connection]: { plugin_name, connection_details: details },
    });
    expect((await imported())["gaps"]).toEqual({});

    await from.remove("sys/config/cors", connection);
    await from.fill({
      "auth/gcp/config": { custom_endpoint: { iam: "" } },
      [connection]: database,
      [directory]: { binddn: "", bindpass: "" },
    });
    from.amend(`read ${role}`, (data) => ({ ...data, bound_projects: undefined }));
    old.put({ [directory]: { url } });
    expect((await imported())["gaps"]).toEqual({});
    expect(await to.read(role)).toMatchObject({ bound_projects: [] });
    expect(await to.read(connection)).toMatchObject({
      connection_details: { disable_escaping: false, max_open_connections: 0, username_template: "" },
    });
    for (const path of ["sys/config/cors", "auth/gcp/config"])
      expect(await to.read(path)).toEqual(await from.read(path));
    await to.write(directory, { binddn: account.binddn });
    expect((await to.run(["write", "-f", `${directory}/rotate-root`])).err).toContain("configure binddn and bindpass");
  });

  it("brings an enforcement whose entity takes the name that a later one gives up", async () => {
    const { id: former } = await from.read("identity/entity/name/ann");
    await from.write(`identity/entity/id/${String(former)}`, { name: "former" });
    const { id } = await from.write("identity/entity", { name: "ann" });
    from.amend("list identity/entity/id", ({ keys }) => ({ keys: [...new Set([id, ...(keys as string[])])] }));
    const mfa_method_ids = await from.keys("identity/mfa/method/totp");
    await from.write("identity/mfa/login-enforcement/ann", { mfa_method_ids, identity_entity_ids: [id] });
    expect((await imported())["gaps"]).toEqual({});
  });

  it("refuses the cut-over after an import that has lost the source before its first write", async () => {
    from.refuse("list identity/entity/id", 502);
    await expect(imported("-plan")).rejects.toThrow("502");
    expect((await to.read("sys/move"))["proof"]).not.toBeNull();
    await expect(imported()).rejects.toThrow("502");
    from.answers.delete("list identity/entity/id");
    expect((await to.run(["cut-over"])).err).toContain("has not reached its end");
  });
});

describe("a plain import", () => {
  const plain = (...flags: string[]) => to.report(["import", ...flags], { other: from });
  async function expectComplete(): Promise<void> {
    const report = await plain();
    expect([report["gaps"], report["code"]], JSON.stringify(report)).toEqual([{}, 0]);
    expect(await to.run(["cut-over"])).toMatchObject({ code: 0 });
  }
  beforeEach(async () => {
    await Promise.all([from.close(), to.close()]);
    [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  });

  it("has no gap after the commands that enter the credentials", async () => {
    for (const type of ["pki", "totp", "transit"]) await from.write(`sys/mounts/${type}`, { type });
    for (const type of ["approle", "userpass", "ldap"]) await from.write(`sys/auth/${type}`, { type });
    const ca = await from.write("pki/root/generate/exported", { common_name: "root", key_type: "ec", ttl: "9h" });
    const duo = { integration_key: "integration", secret_key: "hunter2" };
    await from.fill({
      "totp/keys/door": { key: SEED },
      "transit/keys/cards": {},
      "auth/approle/role/web": {},
      "auth/userpass/users/ann": { password: "old" },
      "auth/ldap/config": { url: `ldap://${from.host}`, binddn: "cn=admin", bindpass: "old" },
      "identity/mfa/method/duo": { api_hostname: from.host, ...duo },
    });
    const report = await plain();
    const files = {
      ...duo,
      pem_bundle: ca["private_key"],
      url: `otpauth://totp/a:b?secret=${SEED}`,
      password: "new",
      bindpass: "new",
    };
    for (const text of Object.values(report["credentials"] as Body)) await follow(text, files);
    await follow(String((report["gaps"] as Body)["totp/keys/door"]).replace("NAME", "door"), files);
    expect(report["left_out"]).toContainEqual(has("write exportable=true and allow_plaintext_backup=true"));
    await from.write("transit/keys/cards/config", { exportable: true, allow_plaintext_backup: true });
    await plain();
    // Only the operator knows when all clients of a role have new secret IDs.
    expect(await to.keys("auth/approle/role/web/secret-id")).toHaveLength(1);
    await to.run(["bridge", "dismiss", "auth/approle/role/web"]);
    expect((await to.report(["bridge", "status"]))["gaps"]).toEqual([]);
  });

  it("has no gap after the commands for the clouds, and then gives their credentials", async () => {
    const [google, azure] = [new GoogleIam(), new AzureGraph()];
    for (const cloud of [google, azure]) {
      await cloud.listen();
      onTestFinished(() => cloud.close());
    }
    for (const type of ["aws", "gcp", "azure"])
      await from.fill({ [`sys/mounts/${type}`]: { type }, [`sys/auth/${type}`]: { type } });
    const aws = {
      access_key: "AKIAOLD",
      secret_key: "hunter2",
      iam_endpoint: from.address,
      sts_endpoint: from.address,
    };
    const token_scopes = "https://www.googleapis.com/auth/cloud-platform";
    const bindings = 'resource "//cloudresourcemanager.googleapis.com/projects/shop" { roles = ["roles/viewer"] }';
    const azure_roles = JSON.stringify([{ role_name: "Reader", scope: `/subscriptions/${azure.subscriptionId}` }]);
    google.addAccount("web");
    const account = { service_account_email: "web@shop.iam.gserviceaccount.com", token_scopes };
    await from.fill({
      "aws/config/root": aws,
      "auth/aws/config/client": aws,
      "gcp/config": google.fields(),
      "auth/gcp/config": google.fields(),
      "azure/config": { ...azure.fields(), subscription_id: azure.subscriptionId },
      "auth/azure/config": { ...azure.fields(), resource: "shop" },
      "gcp/roleset/web": { project: "shop", bindings, token_scopes },
      "gcp/static-account/web": account,
      "gcp/impersonated-account/web": account,
      "azure/roles/kept": { azure_roles, persist_app: true },
    });
    const { credentials } = await plain();
    expect(Object.keys(credentials as Body)).toHaveLength(6);
    const files = { ...aws, ...google.fields(), ...azure.fields() };
    await follow(Object.values(credentials as Body).join("\n"), files);
    await follow(((await plain())["left_out"] as string[]).join("\n"));
    await expectComplete();
    for (const kind of ["roleset", "static-account", "impersonated-account"])
      expect(await to.read(`gcp/${kind}/web/token`)).toHaveProperty("token");
    expect(await to.report(["read", "azure/creds/kept"])).toHaveProperty("client_secret");
  });

  it("has no gap after the commands for a keytab, PingID, a revocation list and an audit device", async () => {
    await from.write("sys/mounts/pki", { type: "pki" });
    const { certificate } = await from.write("pki/root/generate/internal", { common_name: "root", key_type: "ec" });
    const crl = (await from.read("pki/cert/crl"))["certificate"];
    await from.remove("sys/mounts/pki");
    const [keytab, settings_file_base64] = [KEYTAB.toString("base64"), btoa(PING_SETTINGS)];
    const { method_id } = await from.write("identity/mfa/method/pingid", { settings_file_base64 });
    await from.fill({
      "sys/auth/cert": { type: "cert" },
      "sys/auth/kerberos": { type: "kerberos" },
      "auth/cert/crls/old": { crl },
      "auth/cert/certs/web": { certificate },
      "auth/kerberos/config": { keytab, service_account: "a", remove_instance_name: true },
      "identity/mfa/login-enforcement/all": { mfa_method_ids: [method_id], auth_method_types: ["cert"] },
      "sys/audit/team/siem": { type: "socket", options: { address: from.host, skip_test: "true" } },
      "sys/audit/web": { type: "http", options: { uri: from.address, headers: '{"Key":["a"]}', skip_test: "true" } },
    });
    const found = (await plain())["gaps"] as Body;
    expect(found).toMatchObject({ "auth/cert/certs/web": has("Withheld"), "sys/audit/web": has("uri=@FILE") });
    // A file usually ends with a line break.
    const files = { crl, keytab: `${keytab}\n`, settings_file_base64: `${settings_file_base64}\n` };
    for (const text of Object.values(found))
      await follow(String(text).replace("NAME", "old"), { ...files, uri: from.address, headers: '{"Key":["a"]}' });
    await expectComplete();
    for (const path of ["auth/cert/certs/web", "auth/kerberos/config", "sys/audit"])
      expect(await to.read(path)).toEqual(await from.read(path));
  });

  it("gives an entity the source's ID after it and the record are deleted", async () => {
    const { id } = await from.write("identity/entity", { name: "ann" });
    await plain("-only=identity/");
    expect((await plain("-only=identity/", "-keep-ids"))["left_out"]).toEqual([has("delete it and sys/import-record")]);
    await to.remove("identity/entity/name/ann", "sys/import-record");
    expect((await plain("-only=identity/", "-keep-ids"))["gaps"]).toEqual({});
    expect(await to.read("identity/entity/name/ann")).toMatchObject({ id });
  });

  it("stops when its token ends, and continues with another", async () => {
    const { out: token } = await from.run(["token", "create", "-field=token"]);
    from.answers.set("list identity/entity/id", async (own) => {
      await from.write("auth/token/revoke", { token: token.trim() });
      return own();
    });
    const ended = await to.run(["import"], { other: from, environment: { VAULT_REMOTE_TOKEN: token.trim() } });
    expect(ended).toEqual({ code: 2, out: "", err: has("may have expired. Check the token in VAULT_REMOTE_TOKEN") });
    from.answers.clear();
    expect(await plain()).toMatchObject({ code: 0 });
  });

  it("neither deletes nor compares what the token may not read", async () => {
    await from.fill({ "auth/token/roles/app": {}, "sys/rotate/config": { interval: "100h" } });
    await plain();
    for (const key of ["read sys/rotate/config", "list sys/policies/acl"]) from.refuse(key);
    const report = await plain("-delete");
    expect(report).toMatchObject({ deleted: [], deleted_at_source: [], access: { gains: [] } });
  });

  it("copies the other secrets if the source fails to read one", async () => {
    for (const name of ["broken", "whole"]) await from.write(`secret/data/${name}`, { data: { name } });
    from.refuse("read secret/data/broken", 500);
    expect(await plain("-only=secret/")).toMatchObject({ code: 2, gaps: { "secret/failed-copies": has("broken") } });
    expect(await to.keys("secret/metadata/")).toEqual(["whole"]);
    await from.write("secret/destroy/broken", { versions: [1] });
    expect(await plain("-only=secret/")).toMatchObject({ code: 0 });
  });
});
