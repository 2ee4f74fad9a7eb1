/** The gaps of an import. The plan foresees each, and its remedy works as it is printed. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { protobuf } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

const SEED = "JBSWY3DPEHPK3PXP";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let gaps: Body;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const device = (description: string) => ({ type: "file", description, options: { file_path: "discard" } });

/** Runs the commands in a text. `files` has the content of FILE for each field. */
async function follow(text: unknown, files: Body = {}): Promise<void> {
  for (const [, input = "", line = ""] of String(text).matchAll(
    /(?:printf %s '([^']*)' \| )?strongroom ([\w/=@ -]+)/g,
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
  await to.write("sys/audit/file", device("own"));
  const { policy, archived_keys } = JSON.parse(atob(String((await from.read("transit/backup/key"))["backup"])));
  old.put({ "transit/policy/key": policy, "transit/archive/key": archived_keys, "kv/app": { key: "there" } });
  await old.storeMounts();
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move", () => {
  it("keeps this cluster's audit device, and only notes the source's", async () => {
    expect(await imported()).toMatchObject({ code: 0, noted: { "sys/audit/file": has("keeps its own") } });
    expect(await to.read("sys/audit")).toMatchObject({ "file/": { description: "own" } });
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
    expect((await imported("-delete"))["gaps"]).toEqual({});
    expect(await to.read("kv/app")).toEqual({ key: "there" });
    expect(await to.read("identity/entity/name/leaver")).toMatchObject({ disabled: true });
    expect((await to.read("identity/entity/name/again"))["id"]).toBe(
      (await from.read("identity/entity/name/again"))["id"],
    );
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
