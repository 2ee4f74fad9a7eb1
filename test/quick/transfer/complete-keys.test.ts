import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { protobuf } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Body, has, MemoryServer } from "./memory-server.ts";
import { countsOf, leftOf, OldVault } from "./old-vault.ts";

const SEED = "JBSWY3DPEHPK3PXP";
const OLDER = "the snapshot is older than the object: import again with a new one";
const base64 = (text: string) => Buffer.from(text).toString("base64");
const newKey = () => generateKeyPairSync("ec", { namedCurve: "P-256" });
const jwkOf = (kid: string) => ({ ...newKey().privateKey.export({ format: "jwk" }), kid, alg: "ES256", use: "sig" });

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });

async function storeTransitKey(name: string): Promise<void> {
  const { backup } = await from.read(`transit/backup/${name}`);
  const { policy, archived_keys: archive } = JSON.parse(Buffer.from(String(backup), "base64").toString());
  old.put({ [`transit/policy/${name}`]: policy, [`transit/archive/${name}`]: archive });
}

async function fillKeys(): Promise<void> {
  for (const type of ["aes256-gcm96", "hmac", "ed25519"]) {
    const size = type === "hmac" && { key_size: 32 };
    await from.write(`transit/keys/${type}`, { type, ...size, exportable: true, allow_plaintext_backup: true });
    await from.write(`transit/keys/${type}/rotate`);
    await storeTransitKey(type);
  }
  await from.fill({
    "transit/keys/late": {},
    "totp/keys/door": { key: SEED, period: 86_400 },
    "totp/keys/late": { key: SEED },
  });
  const ca = await from.write("pki/root/generate/exported", { common_name: "root", key_type: "ec", ttl: "100h" });
  await from.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
  const { serial_number } = await from.write("pki/issue/web", { common_name: "web" });
  await from.write("pki/revoke", { serial_number });
  const sshKey = newKey().privateKey.export({ format: "pem", type: "sec1" });
  await from.write("ssh/issuers/import", { private_key: sshKey, public_key: sshPublicKey(sshKey), set_default: true });
  old.put({
    "transit/import/policy/wrapping-key": {},
    "totp/key/door": { key: SEED, period: 86_400, digits: 6, skew: 1, algorithm: 0 },
    [`pki/config/key/${String(ca["key_id"])}`]: { private_key: ca["private_key"], name: "root-key" },
    "pki/config/keys": { default: ca["key_id"] },
    "pki/acme/accounts/11111111-1111-4111-8111-111111111111": {
      jwk: base64(JSON.stringify(newKey().publicKey.export({ format: "jwk" }))),
      status: "valid",
      contact: ["mailto:ann@example.com"],
      "acme-directory": "acme/",
      "account-created-date": old.timeIn(-1),
    },
    "pki/acme/accounts/11111111-1111-4111-8111-111111111111/orders/1": {},
    "pki/acme/eab/22222222-2222-4222-8222-222222222222": {
      "private-bytes": base64("k".repeat(32)),
      "acme-directory": "acme/",
    },
    "pki/novelty/1": {},
    "ssh/config/ca_private_key": { key: sshKey },
    "ssh/config/ca_public_key": { key: sshPublicKey(sshKey) },
  });
}

function sshPublicKey(pem: Buffer | string): string {
  const point = createPublicKey(pem).export({ format: "der", type: "spki" }).subarray(-65);
  const parts = [Buffer.from("ecdsa-sha2-nistp256"), Buffer.from("nistp256"), point];
  const blob = Buffer.concat(parts.flatMap((part) => [Buffer.of(0, 0, 0, part.length), part]));
  return `ecdsa-sha2-nistp256 ${blob.toString("base64")}`;
}

async function fillIdentity(): Promise<void> {
  const { id } = await from.write("identity/entity", { name: "ann" });
  const { method_id: totp } = await from.write("identity/mfa/method/totp", { issuer: "old" });
  const duo = { api_hostname: from.host, integration_key: "integration", secret_key: "hunter2" };
  const { method_id: duoId } = await from.write("identity/mfa/method/duo", duo);
  await from.write("identity/oidc/key/main", { algorithm: "ES256", allowed_client_ids: ["*"] });
  await from.write("identity/oidc/client/app", { key: "main", redirect_uris: ["https://app.example/back"] });
  const client = await from.read("identity/oidc/client/app");
  const [current, next, retired] = [jwkOf("current"), jwkOf("next"), jwkOf("retired")];
  const keys = [current, next, retired].map(({ kid, alg, use, kty = "", crv = "", x = "", y = "" }) => ({
    kid,
    alg,
    use,
    kty,
    crv,
    x,
    y,
  }));
  for (const path of ["identity/oidc", "identity/oidc/provider/default"])
    from.answers.set(`read ${path}/.well-known/keys`, () => ({ kind: "plain", status: 200, body: { keys } }));
  const settings = protobuf([2, protobuf([2, 30], [3, 0], [4, 6])]);
  const enrolments = [totp, "deleted"].map((method) => [10, protobuf([1, String(method)], [2, settings])] as const);
  old.put({
    "identity/packer/buckets/1": protobuf(
      [1, "1"],
      [2, protobuf([2, protobuf([2, protobuf([2, String(id)], ...enrolments)])])],
    ),
    [`sys/login-mfa/method/${String(totp)}`]: protobuf([1, "totp"]),
    [`sys/mfa/totpkeys/${String(totp)}/${String(id)}`]: { key: SEED },
    [`sys/login-mfa/method/${String(duoId)}`]: protobuf([
      8,
      protobuf([1, "integration"], [2, "hunter2"], [3, from.host]),
    ]),
    "identity/oidc_provider/client/app": client,
    "identity/oidc_tokens/named_keys/main": {
      signing_algorithm: "ES256",
      signing_key: current,
      next_signing_key: next,
      key_ring: [{ key_id: "current" }, { key_id: "next" }, { key_id: "retired", expire_at: old.timeIn(1) }],
    },
    ...Object.fromEntries(keys.map((key) => [`identity/oidc_tokens/public_keys/${key.kid}`, key])),
  });
}

async function fillPasswords(): Promise<void> {
  const url = `postgresql://{{username}}:{{password}}@${from.host}/db`;
  const details = { connection_url: url, username: "admin", password: "hunter2" };
  const plugin = { plugin_name: "postgresql-database-plugin", allowed_roles: ["*"], verify_connection: false };
  const directory = { url: `ldap://${from.host}`, binddn: "cn=admin", bindpass: "hunter2" };
  const role = { db_name: "main", rotation_period: "24h", password: "current", paused: true };
  await from.fill({
    "database/config/main": { ...plugin, ...details },
    "database/config/moved": { ...plugin, ...details },
    "database/static-roles/settled": { ...role, username: "settled" },
    "database/static-roles/rotating": { ...role, username: "rotating" },
    "auth/ldap/config": directory,
    "auth/userpass/users/ann": { password: "pw" },
    "auth/userpass/users/empty": { password: "pw" },
    "auth/userpass/users/late": { password: "pw" },
  });
  old.put({
    "database/config/main": { ...plugin, connection_details: details },
    "database/config/moved": { ...plugin, connection_details: { ...details, username: "former" } },
    "database/static-role/settled": { static_account: { password: "current" } },
    "database/static-role/rotating": { static_account: { password: "current" } },
    "database/wal/1": { type: "staticRotationKey", data: { role_name: "rotating", new_password: "pending" } },
    "database/wal/2": { type: "other" },
    "auth/ldap/config": directory,
    "rabbitmq/config/connection": { connection_uri: from.address, username: "admin", password: "hunter2" },
    "auth/userpass/user/ann": { PasswordHash: base64(`$2a$10$${"a".repeat(53)}`) },
    "auth/userpass/user/empty": {},
    "core/login/lockedUsers/a/b": {},
    "core/novelty": {},
  });
}

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  for (const type of ["transit", "totp", "pki", "ssh", "database", "rabbitmq", "kv"])
    await from.write(`sys/mounts/${type}`, { type });
  for (const type of ["ldap", "userpass"]) await from.write(`sys/auth/${type}`, { type });
  await old.storeMounts();
  await from.write("sys/mounts/late", { type: "kv" });
  for (const fill of [fillKeys, fillIdentity, fillPasswords]) await fill();

  for (const key of ["1", "2", "3"]) await from.write("secret/data/app", { data: { key } });
  await from.fill({
    "kv/same": { key: "same" },
    "kv/stale": { key: "new" },
    "kv/odd": { key: "odd" },
    "late/a": { key: "a" },
  });
  old.putSecret("app", [{ state: "destroyed" }, { data: { key: "2" }, state: "deleted" }, { data: { key: "3" } }]);
  old.put({ "kv/same": { key: "same" }, "kv/stale": { key: "old" }, "kv/odd": "no JSON" });
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move of keys and passwords", () => {
  it("counts in a plan what would arrive, and writes nothing", async () => {
    expect(countsOf(await imported("-plan"))).toMatchObject({
      "transit/ keys": [0, 3, 1],
      "totp/ keys": [0, 1, 1],
      "pki/ CA keys": [0, 1, 0],
      "ssh/ CA keys": [0, 1, 0],
      "identity/ OIDC keys": [0, 1, 0],
      "identity/ TOTP enrolments": [0, 1, 1],
      "auth/userpass/ passwords": [0, 1, 2],
    });
    expect(to.writes.filter((one) => /^update (?!sys\/import-record(?:-stamp|\/gaps\/list)?$)/.test(one))).toEqual([]);
  });

  it("proves what the source can confirm, and calls all else that is missing a gap", async () => {
    const report = await imported();
    expect(JSON.stringify(report)).not.toMatch(/hunter2|PRIVATE KEY|JBSWY/);
    expect(leftOf(report, true)).toEqual([
      "auth/userpass/ 1 passwords: a row was not understood: it has no hash of a password",
      `auth/userpass/ 1 passwords: ${OLDER}`,
      `database/ 1 secrets of settings: ${OLDER}`,
      has("database/ 1 unfinished changes: the source has yet to undo it"),
      has("kv/ 1 secrets: it came through the API, without deleted versions"),
      "kv/ 1 secrets: the source serves another value than its snapshot has",
      "late/ 1 mounts: the source has mounted it after the snapshot",
      "pki/ 1 rows novelty/: Strongroom does not know this kind of row",
      `totp/ 1 keys: ${OLDER}`,
      `transit/ 1 keys: ${OLDER}`,
    ]);
    expect(countsOf(report)).toMatchObject({
      "auth/ldap/ secrets of settings": [0, 1, 0],
      "database/ credentials of static roles": [2, 0, 0],
      "database/ secrets of settings": [0, 1, 1],
      "database/ unfinished rotations": [0, 1, 0],
      "identity/ OIDC applications": [0, 1, 0],
      "identity/ OIDC keys": [1, 0, 0],
      "identity/ TOTP enrolments": [0, 1, 1],
      "identity/ secrets of MFA services": [0, 1, 0],
      "kv/ secrets": [1, 0, 2],
      "pki/ ACME accounts": [0, 1, 0],
      "pki/ ACME binding keys": [0, 1, 0],
      "pki/ ACME orders": [0, 0, 1],
      "pki/ CA keys": [1, 0, 0],
      "pki/ CRLs": [1, 0, 0],
      "pki/ revocations": [1, 0, 0],
      "rabbitmq/ secrets of settings": [0, 1, 0],
      "secret/ secrets": [1, 0, 0],
      "ssh/ CA keys": [1, 0, 0],
      "sys/ lockouts": [0, 0, 1],
      "sys/ rows core/novelty": [0, 0, 1],
      "totp/ keys": [1, 0, 1],
      "transit/ keys": [3, 0, 1],
      "transit/ wrapping keys": [0, 0, 1],
    });
    expect(report).toMatchObject({ code: 2, gaps: { "pki/novelty": has("does not know this kind of row") } });
    expect(report["credentials"]).toEqual({});
    expect(await to.read("sys/move/proof")).toMatchObject({ "transit/": has(" proven, ") });
    const { proof } = await to.read("sys/move");
    expect(Object.keys((proof as Body)["rotations"] as Body)).toEqual(["database/static-roles/settled"]);
  });

  it("leaves a cluster that signs, decrypts and undeletes as the source does", async () => {
    const { ciphertext } = await from.write("transit/encrypt/aes256-gcm96", { plaintext: "aGk=", key_version: 1 });
    expect(await to.write("transit/decrypt/aes256-gcm96", { ciphertext })).toMatchObject({ plaintext: "aGk=" });
    const { issuing_ca: ca } = await from.write("pki/issue/web", { common_name: "there" });
    expect(await to.write("pki/issue/web", { common_name: "here" })).toMatchObject({ issuing_ca: ca });
    for (const path of ["pki/config/keys", "pki/config/issuers", "identity/oidc/client/app"])
      expect(await to.read(path)).toEqual(await from.read(path));
    expect(await to.read("database/static-creds/settled")).toMatchObject({ password: "current" });
    expect(await to.read("secret/metadata/app")).toMatchObject({
      max_versions: 5,
      custom_metadata: { team: "web" },
      versions: { 1: { destroyed: true }, 2: { destroyed: false, deletion_time: has("2023-11-14") } },
    });
    await to.write("secret/undelete/app", { versions: [2] });
    expect(await to.read("secret/data/app?version=2")).toMatchObject({ data: { key: "2" } });
    await to.write("secret/delete/app", { versions: [2] });
    expect(await to.read("late/a")).toEqual({ key: "a" });
  });

  it("follows the source's rotations and deletions, and replaces each secret that was set here", async () => {
    for (const name of ["aes256-gcm96", "hmac", "ed25519"]) {
      await from.write(`transit/keys/${name}/rotate`);
      await storeTransitKey(name);
    }
    await to.write("transit/keys/ed25519/rotate");
    await to.write("auth/userpass/users/ann/password", { password: "set here" });
    await to.write("auth/ldap/config", { bindpass: "set here" });
    await from.write("secret/data/app", { data: { key: "4" } });
    const versions = ["3", "4"].map((key) => ({ data: { key } }));
    old.putSecret("app", [{ state: "destroyed" }, { data: { key: "2" }, state: "deleted" }, ...versions]);
    old.put({
      "auth/userpass/user/ann": { PasswordHash: base64(`$2a$10$${"b".repeat(53)}`) },
      "auth/ldap/config": { url: `ldap://${from.host}`, binddn: "cn=admin", bindpass: "rotated" },
      "rabbitmq/config/connection": { connection_uri: from.address, username: "admin", password: "rotated" },
      "pki/acme/eab/22222222-2222-4222-8222-222222222222": null,
      "database/wal/1": null,
      "database/wal/2": null,
    });
    to.seen.length = 0;
    const report = await imported();
    const eab = "pki/eab/22222222-2222-4222-8222-222222222222/made-here";
    for (const path of ["auth/ldap/config", "auth/userpass/users/ann", "transit/keys/ed25519", "database/wal/2", eab])
      expect(Object.keys(report["gaps"] as Body)).not.toContain(path);
    expect(countsOf(report)).toMatchObject({ "transit/ keys": [3, 0, 1], "ssh/ CA keys": [1, 0, 0] });
    expect(
      to.seen.filter((one) => /^(?:update|delete) (?:rabbitmq|ssh|totp|database|auth|pki\/(?:eab|keys))/.test(one)),
    ).toEqual([
      "update database/static-roles/rotating",
      "update rabbitmq/config/connection",
      "update auth/ldap/config",
      "update auth/userpass/users/ann/password",
      "delete pki/eab/22222222-2222-4222-8222-222222222222",
    ]);
    expect(await to.read("transit/keys/hmac")).toMatchObject({ latest_version: 3 });
    expect(await to.read("secret/data/app")).toMatchObject({ data: { key: "4" } });
    await expect(to.logIn("auth/userpass/login/ann", { password: "set here" })).rejects.toThrow("invalid");
  });

  it("brings back CA keys that were deleted here, and foresees a key that was made here", async () => {
    await to.remove("pki/root", "ssh/config/ca");
    await to.write("ssh/config/ca", { key_type: "ed25519" });
    const connection = { connection_uri: from.address, username: "admin", password: "again" };
    await to.write("rabbitmq/config/connection", { ...connection, password: "set here", verify_connection: false });
    old.put({ "rabbitmq/config/connection": connection });
    const only = ["-only=pki/", "-only=ssh/", "-only=rabbitmq/"];
    const { gaps } = await imported("-plan", ...only);
    expect(gaps).not.toHaveProperty(["rabbitmq/config/connection"]);
    expect(Object.values(gaps as Body)).toContainEqual(has("import again after: strongroom delete ssh/config/ca"));
    expect((await imported(...only))["gaps"]).toEqual(gaps);
    await to.remove("ssh/config/ca");
    expect(countsOf(await imported(...only))).toMatchObject({ "pki/ CA keys": [1, 0, 0], "ssh/ CA keys": [1, 0, 0] });
  });

  it("tells Vault's own completion of a role from a client's change", async () => {
    await from.write("sys/auth/approle", { type: "approle" });
    await old.storeMounts();
    const fresh = await MemoryServer.start();
    onTestFinished(fresh.close);
    const outdatedBy = async (change: Body) => {
      old.put({ "auth/approle/role/web": { hmac_key: "k", secret_id_prefix: "" } });
      old.afterSaving = () =>
        old.put({ "auth/approle/role/web": { hmac_key: "k", secret_id_prefix: "secret_id/", ...change } });
      const args = ["import", "-complete", "-only=auth/approle/"];
      return (await fresh.report(args, { other: from, typed: old.share }))["snapshot_outdated"];
    };
    expect([await outdatedBy({}), await outdatedBy({ token_ttl: 1 })]).toEqual([null, has("1 in auth/approle/")]);
  });
});
