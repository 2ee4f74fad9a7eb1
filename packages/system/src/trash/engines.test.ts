/** Objects of engines whose surroundings change while they lie in the trash. */
import { X509Certificate } from "node:crypto";
import { databaseFactory, pkiFactory, sshFactory, transitFactory } from "@strongroom/secrets";
import { beforeEach, describe, expect, it } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { settle } from "../testing/scenes/trash.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster({ backends: [databaseFactory, pkiFactory, sshFactory, transitFactory] });
  for (const type of ["database", "pki", "ssh", "transit"]) await world.write(`sys/mounts/${type}`, { type });
});

const remove = (path: string) => world.data("delete", path);
const restore = (path: string, token?: string) =>
  world.code("update", `sys/trash/restore/${path}`, token ? { token } : {});
const restored = (path: string) => world.call("update", `sys/trash/restore/${path}`);

describe("an issuer of a PKI mount", () => {
  const CA = { key_type: "ec", common_name: "root", ttl: "100h" };
  const issue = (issuer = "default") => world.write(`pki/issuer/${issuer}/issue/web`, { common_name: "a.test" });
  let root: Record<string, unknown>;
  beforeEach(async () => {
    root = await world.write("pki/root/generate/internal", { ...CA, issuer_name: "old", key_name: "old" });
    await world.write("pki/roles/web", { key_type: "ec", allow_any_name: true, ttl: "1h" });
  });

  it.each([[["pki/root"]], [["pki/issuer/old", "pki/key/old"]], [["pki/issuer/default"]]])(
    "signs again after the deletion of %s, and its CRL keeps each revocation",
    async (paths) => {
      const [before, meanwhile] = [await issue(), await issue()];
      await world.write("pki/revoke", { serial_number: before["serial_number"] });
      for (const path of paths) await remove(path);
      await world.write("pki/revoke", { serial_number: meanwhile["serial_number"] });
      for (const path of paths.toReversed()) expect(await restore(path)).toBe("ok");
      const leaf = new X509Certificate(String((await issue())["certificate"]));
      expect(leaf.verify(new X509Certificate(String(root["certificate"])).publicKey)).toBe(true);
      const crl = Buffer.from(
        String((await world.read("pki/issuer/default/crl"))["crl"]).replace(/-----.*-----/g, ""),
        "base64",
      );
      for (const { serial_number } of [before, meanwhile])
        expect(crl.toString("hex")).toContain(String(serial_number).replaceAll(":", ""));
    },
  );

  it("is found by its ID, and gets its key when that returns later", async () => {
    for (const path of ["pki/issuer/old", "pki/key/old"]) await remove(path);
    expect(await restored(`pki/issuer/${String(root["issuer_id"])}`)).toMatchObject({
      warnings: [expect.stringContaining("cannot sign until")],
    });
    await restore(`pki/key/${String(root["key_id"])}`);
    expect(await issue()).toHaveProperty("certificate");
  });

  it("leaves the default to a newer one, and is not imported twice", async () => {
    await remove("pki/issuer/old");
    const newer = await world.write("pki/root/generate/internal", { ...CA, common_name: "newer" });
    expect(await restored("pki/issuer/old")).toMatchObject({ warnings: [expect.stringContaining("another default")] });
    expect(await world.read("pki/config/issuers")).toMatchObject({ default: newer["issuer_id"] });
    await remove("pki/issuer/old");
    await world.write("pki/issuers/import/cert", { pem_bundle: root["certificate"] });
    expect(await restore("pki/issuer/old")).toContain("the certificate of old is in use again");
  });

  it.each(["before", "after"])("stays revoked if that happened %s its deletion", async (when) => {
    const { csr } = await world.write("pki/intermediate/generate/internal", { ...CA, common_name: "team" });
    const { certificate, serial_number } = await world.write("pki/root/sign-intermediate", {
      csr,
      ttl: "50h",
      common_name: "team",
    });
    const {
      imported_issuers: [id],
    } = await world.write<{ imported_issuers: string[] }>("pki/intermediate/set-signed", { certificate });
    if (when === "before") await world.write(`pki/issuer/${id}/revoke`);
    await remove(`pki/issuer/${id}`);
    if (when === "after") await world.write("pki/revoke", { serial_number });
    await restore(`pki/issuer/${id}`);
    expect(await world.read(`pki/issuer/${id}`)).toMatchObject({ revoked: true });
    await expect(issue(id)).rejects.toThrow("lacks the usage");
  });

  it("joins the chain of an intermediate that has arrived meanwhile", async () => {
    await world.write("sys/mounts/team", { type: "pki" });
    const { csr } = await world.write("team/intermediate/generate/internal", { ...CA, common_name: "team" });
    const { certificate } = await world.write("pki/root/sign-intermediate", { csr, ttl: "50h", common_name: "team" });
    await remove("pki/issuer/old");
    const { imported_issuers } = await world.write<{ imported_issuers: string[] }>("pki/issuers/import/cert", {
      pem_bundle: certificate,
    });
    await restore("pki/issuer/old");
    expect((await world.read(`pki/issuer/${imported_issuers.join()}`))["ca_chain"]).toHaveLength(2);
  });

  it("needs the right to make one, and not that to change one", async () => {
    await remove("pki/issuer/old");
    expect(await restore("pki/issuer/old", await world.token("editor", { "pki/issuer/*": "update" }))).toContain(
      "may create",
    );
    expect(await restore("pki/issuer/old", await world.token("maker", { "pki/root/generate/*": "update" }))).toBe("ok");
  });
});

it("the zero-address list of SSH returns without a role that is gone", async () => {
  const role = { key_type: "otp", default_user: "u" };
  await world.fill({ "ssh/roles/a": role, "ssh/roles/b": role, "ssh/config/zeroaddress": { roles: "a,b" } });
  for (const path of ["ssh/config/zeroaddress", "ssh/roles/a"]) await remove(path);
  expect(await restored("ssh/config/zeroaddress")).toMatchObject({
    warnings: [expect.stringContaining("left out: a")],
  });
  expect(await world.read("ssh/config/zeroaddress")).toEqual({ roles: ["b"] });
});

describe("a transit key", () => {
  const KEY = "transit/keys/cards";
  const encrypt = () => world.write("transit/encrypt/cards", { plaintext: "dGV4dA==" });
  beforeEach(() =>
    world.fill({
      [KEY]: { exportable: true, allow_plaintext_backup: true },
      [`${KEY}/config`]: { deletion_allowed: true },
    }),
  );

  it("returns without the versions that were trimmed", async () => {
    const first = await encrypt();
    await world.write(`${KEY}/rotate`);
    await world.write(`${KEY}/config`, { min_encryption_version: 2, min_decryption_version: 2 });
    await world.write(`${KEY}/trim`, { min_available_version: 2 });
    await remove(KEY);
    await restore(KEY);
    await expect(world.write(`${KEY}/config`, { min_decryption_version: 1 })).rejects.toThrow();
    await expect(world.write("transit/decrypt/cards", first)).rejects.toThrow();
  });

  it("is deleted and restored with as many versions as a key may have", async () => {
    const { ciphertext } = await encrypt();
    const saved = JSON.parse(atob(String((await world.read("transit/backup/cards"))["backup"])));
    const versions = Array.from({ length: 4000 }, (_, at) => [at + 1, saved.policy.keys[1]]);
    const policy = { ...saved.policy, keys: Object.fromEntries(versions), latest_version: 4000 };
    await world.write("transit/restore/cards", { backup: btoa(JSON.stringify({ ...saved, policy })), force: true });
    await expect(world.write(`${KEY}/rotate`)).rejects.toThrow("too many versions");
    await remove(KEY);
    expect(await restore(KEY)).toBe("ok");
    expect(await world.write("transit/decrypt/cards", { ciphertext })).toEqual({ plaintext: "dGV4dA==" });
  });
});

describe("an account of a database", () => {
  const [CONNECTION, ROLE] = ["database/config/shop", "database/static-roles/app"];
  const connection = (user: string) => ({
    plugin_name: "postgresql-database-plugin",
    connection_url: `postgresql://${user}:p@127.0.0.1:1/shop`,
    allowed_roles: "*",
    verify_connection: false,
  });
  const role = (username: string) => ({
    db_name: "shop",
    username,
    rotation_period: "1h",
    paused: true,
    password: "known",
  });
  beforeEach(() => world.fill({ [CONNECTION]: connection("admin"), [ROLE]: role("app") }));

  it("gets no second owner from the trash", async () => {
    await world.write("database/config/reports", connection("reports"));
    for (const path of [ROLE, "database/config/reports"]) await remove(path);
    await world.fill({ "database/static-roles/newer": role("app"), "database/static-roles/reports": role("reports") });
    expect(await restore(ROLE)).toContain("a password has one owner");
    expect(await restore("database/config/reports")).toContain('which the connection "reports" logs in as');
  });

  it("gets no second owner in a race with the restore", async () => {
    await remove(ROLE);
    world.beforeNextCommit(() => world.write("database/static-roles/newer", role("app")));
    expect(await restore(ROLE)).toContain("a password has one owner");
  });

  it("is still due if a leaver knows its password, whichever of role and connection returns first", async () => {
    await world.write("sys/expiring/mark/database/static-creds/app");
    for (const path of [ROLE, CONNECTION]) await remove(path);
    await settle(world, 2 * 86_400);
    expect([await restore(ROLE), await restore(CONNECTION)]).toEqual(["ok", "ok"]);
    expect(await world.read("database/static-creds/app")).toMatchObject({ password: "known" });
    expect((await world.read("sys/expiring"))["items"]).toContainEqual(
      expect.objectContaining({ name: "database/static-creds/app" }),
    );
  });

  it("does not share its name with a role", async () => {
    await remove(ROLE);
    await world.write("database/roles/app", {
      db_name: "shop",
      creation_statements: ['CREATE ROLE "{{name}}" PASSWORD {{password}}'],
    });
    expect(await restore(ROLE)).toContain("never overwrites");
    await remove("database/roles/app");
    expect([await restore(ROLE), await restore("database/roles/app")]).toEqual([
      "ok",
      expect.stringContaining("never overwrites"),
    ]);
  });
});
