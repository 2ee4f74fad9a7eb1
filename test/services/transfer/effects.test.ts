/** What clients get after `strongroom import`, compared with what they get from the OpenBao that was imported. */
import { execFileSync } from "node:child_process";
import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";

type Body = Readonly<Record<string, unknown>>;
interface Reply {
  readonly status: number;
  readonly lease_duration: number;
  readonly data: Readonly<Record<string, string>>;
  readonly auth: Body & { readonly client_token: string; readonly entity_id: string };
}

const PASSWORD = "correct-horse";
const CONFIGURATION = `
default_lease_ttl = "1h"
max_lease_ttl = "12h"
user_lockout "all" {
  lockout_threshold = "2"
  lockout_duration = "30m"
}`;

const home = mkdtempSync(join(tmpdir(), "strongroom-effects-"));
const postgres = new Postgres();
const rule = (path: string) => ({ policy: `path "${path}" { capabilities = ["read"] }` });

let bao: DevServer;
let ours: DevServer;

const there = (path: string, body: Body = {}) => bao.ask("POST", path, body);
const here = (path: string, body: Body = {}) => ours.ask("POST", path, body);

/** `request` is for example "GET sys/mounts". */
async function send(server: DevServer, request: string, body?: Body, token = "root"): Promise<Reply> {
  const [method = "", path] = request.split(" ");
  const headers = { "X-Vault-Token": token };
  const response = await fetch(`${server.address}/v1/${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  return { ...JSON.parse((await response.text()) || "{}"), status: response.status };
}

const statusOf = async (path: string, token?: string) => (await send(ours, `GET ${path}`, undefined, token)).status;
const login = (server: DevServer, path: string, body: Body = { password: PASSWORD }) =>
  send(server, `POST ${path}`, body, "");

function command(flags: string, { token = "root", answer }: { token?: string; answer?: string } = {}) {
  const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: token };
  const args = ["import", "-rate=0", ...flags.split(" "), bao.address];
  return run(args, { environment, ...(answer !== undefined && { answer }) });
}

async function imported(flags: string, token = "root") {
  const { code, out, err } = await command(`-format=json ${flags}`, { token });
  expect(out, err).not.toBe("");
  return { code, ...JSON.parse(out).data };
}

/** Makes a namespace at the source with the secrets `kv/a` and `kv/b`, and the user `ada`, who may read them. */
async function team(path: string): Promise<void> {
  await there(path.replace(/[^/]+$/, "sys/namespaces/$&"));
  await there(`${path}/sys/mounts/kv`, { type: "kv-v2" });
  await there(`${path}/sys/policies/acl/reader`, rule("kv/*"));
  await there(`${path}/sys/auth/people`, { type: "userpass" });
  await there(`${path}/auth/people/users/ada`, { password: PASSWORD, token_policies: "reader" });
  for (const name of ["a", "b"]) {
    // A new mount with versions refuses writes for a moment.
    await vi.waitFor(() => there(`${path}/kv/data/${name}`, { data: { name } }), { timeout: 30_000 });
  }
}

function openssl(args: string, files: Readonly<Record<string, string | Uint8Array>>): string {
  for (const [name, content] of Object.entries(files)) writeFileSync(join(home, name), content);
  return execFileSync("openssl", args.split(" "), { cwd: home, encoding: "utf8", stdio: "pipe" });
}

beforeAll(async () => {
  writeFileSync(join(home, "bao.hcl"), CONFIGURATION);
  const flags = [`-config=${join(home, "bao.hcl")}`];
  [bao, ours] = await Promise.all([DevServer.start(home, "OpenBao", { flags }), DevServer.start(home)]);
});

afterAll(async () => {
  for (const server of [bao, ours]) await server.close();
  rmSync(home, { recursive: true });
});

describe("the clients of a source whose configuration shortens all lifetimes", () => {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const claims = [{ alg: "EdDSA" }, { sub: "job", aud: "ci", exp: 4e9, iat: 1e9, nbf: 1e9 }];
  const unsigned = claims.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const jwt = `${unsigned}.${sign(null, Buffer.from(unsigned), privateKey).toString("base64url")}`;
  const logins: Readonly<Record<string, (server: DevServer) => Promise<Reply>>> = {
    userpass: (server) => login(server, "auth/people/login/ada"),
    "userpass with a maximum of its own": (server) => login(server, "auth/brief/login/ada"),
    "userpass in a namespace": (server) => login(server, "shop/auth/people/login/ada"),
    JWT: (server) => login(server, "auth/jwt/login", { role: "ci", jwt }),
    AppRole: async (server) => {
      const { secret_id } = await server.ask("POST", "auth/approle/role/web/secret-id", {});
      return login(server, "auth/approle/login", { role_id: "web", secret_id });
    },
    "a child token": (server) => send(server, "POST auth/token/create", { policies: ["default"] }),
    "a batch token of a role": (server) => send(server, "POST auth/token/create/ci", {}),
    "a child token in a namespace": (server) => send(server, "POST shop/auth/token/create", { policies: ["reader"] }),
  };

  beforeAll(async () => {
    await team("shop");
    for (const type of ["approle", "jwt"]) await there(`sys/auth/${type}`, { type });
    await there("sys/auth/people", { type: "userpass" });
    await there("sys/auth/brief", { type: "userpass", config: { max_lease_ttl: "30m" } });
    await there("sys/auth/brief/tune", { user_lockout_config: { lockout_threshold: "3" } });
    for (const mount of ["people", "brief"]) await there(`auth/${mount}/users/ada`, { password: PASSWORD });
    await there("auth/approle/role/web", { role_id: "web" });
    await there("auth/jwt/config", {
      jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })],
      jwt_supported_algs: ["EdDSA"],
    });
    await there("auth/jwt/role/ci", { role_type: "jwt", user_claim: "sub", bound_audiences: "ci" });
    await there("auth/token/roles/ci", {
      allowed_policies: "default",
      token_type: "batch",
      orphan: true,
      renewable: false,
    });
    await postgres.query(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);
    await there("sys/mounts/db", { type: "database" });
    const connection = { connection_url: postgres.url, username: "admin", password: PASSWORD, allowed_roles: "*" };
    await there("db/config/main", { plugin_name: "postgresql-database-plugin", ...connection });
    await there("db/roles/app", {
      db_name: "main",
      creation_statements: `CREATE ROLE "{{name}}" PASSWORD '{{password}}'`,
    });
    await there("sys/mounts/pki", { type: "pki" });
    const { private_key } = await there("pki/root/generate/exported", {
      common_name: "Root",
      key_type: "ec",
      ttl: "12h",
    });
    await there("pki/roles/web", { allow_any_name: true, key_type: "ec" });
    await there("sys/mounts/plain", { type: "kv" });
    await there("plain/a", { pin: "1" });

    expect(await imported("-keep-ids")).toMatchObject({ code: 0, not_compared: {}, failed: {}, different: [] });
    for (const mount of ["auth/people", "auth/brief", "shop/auth/people"])
      await here(`${mount}/users/ada`, { password: PASSWORD });
    await here("db/config/main", { password: PASSWORD });
    await here("pki/keys/import", { pem_bundle: private_key });
  });

  it.each(Object.entries(logins))("get the same token with %s", async (_, logIn) => {
    const tokenAt = async (server: DevServer) => {
      const { client_token, lease_duration, policies, renewable, token_type, orphan } = (await logIn(server)).auth;
      const renewed = await send(server, "POST auth/token/renew-self", { increment: "999h" }, client_token);
      const hoursMax = renewable ? Math.round(Number(renewed.auth?.["lease_duration"]) / 1800) / 2 : undefined;
      return { lease_duration, policies, renewable, token_type, orphan, hoursMax };
    };
    const original = await tokenAt(bao);
    expect(original.lease_duration).toBeLessThanOrEqual(3600);
    expect(await tokenAt(ours)).toEqual(original);
  });

  it("get the same leases and certificates", async () => {
    const lifetimesAt = async (server: DevServer) => {
      const { data } = await send(server, "POST pki/issue/web", { common_name: "www.example.com" });
      const { validToDate, validFromDate } = new X509Certificate(data["certificate"] ?? "");
      return {
        database: (await send(server, "GET db/creds/app")).lease_duration,
        plain: (await send(server, "GET plain/a")).lease_duration,
        certificate: Math.floor((validToDate.getTime() - validFromDate.getTime()) / 60_000) * 60,
      };
    };
    const hour = { database: 3600, plain: 3600, certificate: 3600 };
    expect([await lifetimesAt(bao), await lifetimesAt(ours)]).toEqual([hour, hour]);
  });

  it("are locked out after as many wrong passwords", async () => {
    for (const server of [bao, ours]) {
      for (const mount of ["people", "brief"]) {
        for (const _ of [1, 2]) await login(server, `auth/${mount}/login/ada`, { password: "wrong" });
      }
      const logins = ["people", "brief"].map(async (mount) => (await login(server, `auth/${mount}/login/ada`)).status);
      expect(await Promise.all(logins)).toEqual([403, 200]);
    }
  });

  it("gain access if a lifetime is made longer here", async () => {
    await here("sys/auth/approle/tune", { max_lease_ttl: "24h" });
    expect(await imported("-replace -only=auth/approle")).toMatchObject({
      code: 3,
      access: { unrestricted: { "auth/approle/role/web": "sys/auth/approle has a looser max_lease_ttl here" } },
    });
  });

  it("are not compared where the token cannot read the configuration", async () => {
    const policy = 'path "*" { capabilities = ["read", "list", "sudo"] }';
    await there("shop/sys/policies/acl/mover", { policy });
    const { auth } = await send(bao, "POST shop/auth/token/create", { policies: ["mover"] });
    await here("sys/namespaces/copy");
    const { out } = await command("-remote-namespace=shop -ns=copy", { token: auth.client_token });
    expect(out).toMatch(/Not compared:\n {2}sys\/auth\/people: It inherits lockout_threshold.*in what was compared/s);
  });
});

describe("the certificates of a source", () => {
  const entriesAt = async (server: DevServer) => {
    const { crl = "" } = await server.ask("GET", "ca/issuer/default/crl");
    const text = openssl("crl -in crl.pem -noout -text", { "crl.pem": crl });
    const entries = text.match(/Serial Number: \w+\s+Revocation Date: .*/g) ?? [];
    return { entries: entries.toSorted(), number: Number(/CRL Number: \s+(\w+)/.exec(text)?.[1]) };
  };

  it("stay revoked, and no issuer answers for them before all revocations are here", async () => {
    await there("sys/mounts/ca", { type: "pki" });
    const root = await there("ca/root/generate/exported", { common_name: "CA", key_type: "ec", ttl: "12h" });
    await there("ca/roles/web", { allow_any_name: true, key_type: "ec" });
    const issue = () => there("ca/issue/web", { common_name: "www.example.com" });
    const [first, second, valid, later] = [await issue(), await issue(), await issue(), await issue()];
    for (const { serial_number } of [first, second]) await there("ca/revoke", { serial_number });
    const denied =
      'path "ca/certs/revoked/*" { capabilities = ["deny"] }\npath "ca/certs/revoked" { capabilities = ["deny"] }';
    await there("sys/policies/acl/no-list", { policy: `path "*" { capabilities = ["read", "list"] }\n${denied}` });
    await there("auth/token/create", { id: "no-list", policies: ["no-list"] });

    const { code, withheld } = await imported("-only=ca", "no-list");
    expect([code, Object.values(withheld)]).toEqual([2, [expect.stringContaining("signs no CRL")]]);
    await here("ca/keys/import", { pem_bundle: root["private_key"] });
    expect(await statusOf("ca/issuer/default/crl")).toBe(400);

    expect(await imported("-only=ca")).toMatchObject({ code: 0, withheld: {} });
    await there("ca/revoke", { serial_number: later["serial_number"] });
    expect(await imported("-only=ca")).toMatchObject({ code: 0, certificates: 1 });
    const [original, copy] = [await entriesAt(bao), await entriesAt(ours)];
    expect([copy.entries, copy.entries.length]).toEqual([original.entries, 3]);
    expect(copy.number).toBeGreaterThan(original.number);
    const ocsp = ({ certificate = "" }: Readonly<Record<string, string>>) =>
      openssl(`ocsp -issuer ca.pem -CAfile ca.pem -cert leaf.pem -url ${ours.address}/v1/ca/ocsp -no_proxy 127.0.0.1`, {
        "ca.pem": root["certificate"] ?? "",
        "leaf.pem": certificate,
      });
    expect([ocsp(first), ocsp(valid)]).toEqual([
      expect.stringContaining(": revoked"),
      expect.stringContaining(": good"),
    ]);
    expect(await here("ca/revoke", { serial_number: valid["serial_number"] })).toMatchObject({ state: "revoked" });
  });
});

describe("the entities of a source", () => {
  it("keep their IDs, and with them their secrets", async () => {
    await team("ids");
    const { entity_id } = (await login(bao, "ids/auth/people/login/ada")).auth;
    const { id } = await there("ids/identity/group", {
      name: "staff",
      policies: "home",
      member_entity_ids: [entity_id],
    });
    await there("ids/sys/mounts/home", { type: "kv" });
    await there("ids/sys/policies/acl/home", rule("home/{{identity.entity.id}}/{{identity.groups.names.staff.id}}"));
    await there(`ids/home/${entity_id}/${id}`, { pin: "1" });
    expect(await imported("-only=ids -keep-ids")).toMatchObject({ code: 0, changed: {} });
    await here("ids/auth/people/users/ada", { password: PASSWORD });
    const { auth } = await login(ours, "ids/auth/people/login/ada");
    expect([auth.entity_id, await statusOf(`ids/home/${entity_id}/${id}`, auth.client_token)]).toEqual([
      entity_id,
      200,
    ]);
    const later = await there("ids/identity/entity", { name: "later" });
    await imported("-only=ids");
    expect((await ours.ask("GET", "ids/identity/entity/name/later"))["id"]).toBe(later["id"]);
    expect(await imported("-only=ids -keep-ids")).toMatchObject({ code: 0, different: [] });
  });

  it.each(["-keep-ids", "-yes"])("take over those that a trial has made here (%s)", async (flag) => {
    const name = `trial${flag}`;
    // The record has -keep-ids from earlier imports.
    await ours.ask("DELETE", "sys/import-record");
    await team(name);
    await imported(`-only=${name} ${flag}`);
    await here(`${name}/auth/people/users/ada`, { password: PASSWORD });
    const trial = (await login(ours, `${name}/auth/people/login/ada`)).auth;
    const { entity_id } = (await login(bao, `${name}/auth/people/login/ada`)).auth;
    await there(`${name}/sys/policies/acl/not-b`, { policy: 'path "kv/data/b" { capabilities = ["deny"] }' });
    await there(`${name}/identity/group`, { name: "temps", policies: "not-b", member_entity_ids: [entity_id] });
    expect(await imported(`-only=${name} -replace ${flag}`)).toMatchObject({ code: 0, different: [], withheld: {} });
    const statuses = ["a", "b"].map((secret) => statusOf(`${name}/kv/data/${secret}`, trial.client_token));
    expect(await Promise.all(statuses)).toEqual([200, 403]);
    expect((await ours.ask("LIST", `${name}/identity/entity/id`))["keys"]).toHaveLength(1);
  });
});

describe("what the source has deleted", () => {
  const remove = async (path: string) => {
    await bao.ask("DELETE", path);
    await expect
      .poll(async () => (await send(bao, `GET ${path}`)).status, { timeout: 30_000 })
      .toBeGreaterThanOrEqual(400);
  };

  it("is listed also if it is a namespace, and -delete removes it after asking", async () => {
    for (const path of ["org", "org/sub", "org/sub/inner"]) await team(path);
    expect(await imported("-only=org")).toMatchObject({ code: 0 });
    for (const path of ["org/sub/sys/namespaces/inner", "org/sys/namespaces/sub", "org/kv/metadata/a"])
      await remove(path);
    const gone = ["org/kv/a", "org/sys/namespaces/sub"];
    expect(await imported("-only=org -replace")).toMatchObject({ code: 3, deleted_at_source: gone });
    expect(await imported("-only=org -delete -plan")).toMatchObject({ will_delete: gone });
    const refused = await command("-only=org -delete", { answer: "no" });
    expect(refused).toMatchObject({ code: 1, out: expect.stringContaining("org/sys/namespaces/sub, with all in it") });
    expect(await statusOf("org/kv/data/a")).toBe(200);
    expect(await imported("-only=org -delete")).toMatchObject({ code: 0, deleted: gone, deleted_at_source: [] });
    const paths = ["org/kv/metadata/a", "org/kv/data/b", "org/sys/namespaces/sub"];
    expect(await Promise.all(paths.map((path) => statusOf(path)))).toEqual([404, 200, 404]);
  });

  it("stays if it was changed here, or contains something that was", async () => {
    await team("mixed");
    await there("mixed/identity/entity", { name: "again", policies: "reader" });
    await there("mixed/identity/group", { name: "old", policies: "reader" });
    await imported("-only=mixed");
    await here("mixed/kv/data/b", { data: { name: "changed" } });
    for (const path of [
      "sys/mounts/kv",
      "auth/people/users/ada",
      "identity/entity/name/again",
      "identity/group/name/old",
    ]) {
      await remove(`mixed/${path}`);
    }
    await there("mixed/identity/entity", { name: "again" });
    const { code, deleted_at_source } = await imported("-only=mixed -delete");
    expect([code, deleted_at_source.toSorted()]).toEqual([2, ["mixed/kv/b", "mixed/sys/mounts/kv"]]);
    const paths = ["kv/data/a", "kv/data/b", "auth/people/users/ada", "identity/group/name/old"];
    expect(await Promise.all(paths.map((path) => statusOf(`mixed/${path}`)))).toEqual([404, 200, 404, 404]);
    expect(await ours.ask("GET", "mixed/identity/entity/name/again")).toMatchObject({ policies: [] });
  });
});

describe("a repeated import", () => {
  it("reads the versions of changed secrets only, and keeps the times of new versions", async () => {
    await team("again");
    await there("again/kv/metadata/b", { delete_version_after: "99h" });
    expect(await imported("-only=again")).toMatchObject({ code: 0, unchanged: 0 });
    await there("again/kv/data/b", { data: { name: "new" } });
    const policy = 'path "*" { capabilities = ["read", "list"] }\npath "again/kv/data/a" { capabilities = ["deny"] }';
    await there("sys/policies/acl/not-a", { policy });
    await there("auth/token/create", { id: "not-a", policies: ["not-a"] });
    expect(await imported("-only=again/kv", "not-a")).toMatchObject({ code: 0, unchanged: 1, failed: {} });
    const timesAt = async (server: DevServer) => {
      const { metadata } = await server.ask<{ metadata: Record<string, string> }>("GET", "again/kv/data/b");
      return [metadata["created_time"], metadata["deletion_time"]].map((time = "") => Date.parse(time));
    };
    expect(await timesAt(ours)).toEqual(await timesAt(bao));
  });

  it("notices a deleted version, a change here, and a setting that cannot move", async () => {
    await there("again/kv/delete/a", { versions: [1] });
    await here("again/kv/destroy/b", { versions: [2] });
    await there("again/kv/metadata/c", { metadata_cas_required: true });
    for (const unchanged of [0, 1]) {
      expect(await imported("-only=again/kv -replace")).toMatchObject({
        code: 2,
        unchanged,
        different: ["again/kv/b"],
        left_out: [expect.stringContaining("metadata_cas_required of secrets: again/kv/c.")],
      });
    }
    expect(await statusOf("again/kv/data/a")).toBe(404);
  });
});

describe("a source that refuses a part of the work", () => {
  it("has its locked namespace listed, and the others copied", async () => {
    for (const path of ["both", "both/locked", "both/open"]) await team(path);
    await there("both/sys/namespaces/api-lock/lock/locked");
    const { code, failed, deleted_at_source } = await imported("-only=both");
    expect([code, failed, deleted_at_source]).toEqual([2, { "both/locked/": expect.stringContaining("locked") }, []]);
    expect(await statusOf("both/open/kv/data/a")).toBe(200);
  });

  it("is read more slowly after its quota has blocked the import", async () => {
    for (let i = 0; i < 20; i++) await there(`plain/many/${i}`, { i });
    await there("sys/quotas/rate-limit/plain", { path: "plain/", rate: 15, block_interval: "2s" });
    expect(await imported("-only=plain")).toMatchObject({ code: 0, failed: {} });
    expect((await ours.ask("LIST", "plain/many"))["keys"]).toHaveLength(20);
  });
});

describe("many secrets", () => {
  const names = Array.from({ length: 120 }, (_, i) => `old/s${i}`);
  const copy = ({ address }: DevServer, line: string) =>
    run(["kv", "copy", ...line.split(" ")], { environment: { VAULT_ADDR: address, VAULT_TOKEN: "root" } });

  it("are imported and copied in batches", async () => {
    await there("sys/mounts/many", { type: "kv-v2" });
    await vi.waitFor(() => there("many/data/old/s0", { data: { name: "first" } }), { timeout: 30_000 });
    for (const name of names) await there(`many/data/${name}`, { data: { name } });
    expect(await imported("-only=many")).toMatchObject({ code: 0 });
    expect((await copy(ours, "-one-by-one many/old/ many/new/")).out).toBe("Success! 120 secrets were copied.\n");
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root" };
    for (const section of ["restore", "copy"]) {
      const { out } = await run(["audit", "search", `-path=many/${section}/old/s0`], { environment });
      expect(out).toContain("via sys/batch-write");
    }
  });

  it("are copied version by version at OpenBao", async () => {
    expect(await copy(bao, "many/old/s0 many/one")).toMatchObject({ code: 0 });
    expect(await bao.ask("GET", "many/data/one?version=1")).toMatchObject({ data: { name: "first" } });
    expect((await copy(bao, "many/old/s1 many/one")).err).toContain("many/one exists already");
    expect((await copy(bao, "many/none many/two")).err).toContain("No secret found");
    expect((await copy(bao, "many/old/ many/new/")).out).toContain("120 secrets were copied");
    expect(await bao.ask("GET", "many/data/new/s119")).toMatchObject({ data: { name: "old/s119" } });
  });
});

describe("an MFA enforcement of a namespace with children", () => {
  it("covers their logins here too", async () => {
    await team("guarded");
    await team("guarded/child");
    const { method_id } = await there("guarded/identity/mfa/method/totp", { issuer: "x" });
    const enforcement = { mfa_method_ids: [method_id], auth_method_types: ["userpass"] };
    await there("guarded/identity/mfa/login-enforcement/all", enforcement);
    expect(await imported("-only=guarded")).toMatchObject({ code: 0 });
    for (const server of [bao, ours]) {
      const { auth } = await login(server, "guarded/child/auth/people/login/ada");
      expect(auth?.client_token ?? "").toBe("");
    }
    expect(await ours.ask("GET", "guarded/identity/mfa/login-enforcement/all")).toMatchObject({ inheritable: true });
  });
});
