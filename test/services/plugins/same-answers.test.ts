/** The same programs under Strongroom and OpenBao give the same answers to one script, with real Redis and OpenLDAP. */
import { execFileSync, spawnSync } from "node:child_process";
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { DYNAMIC_ROLE, dnOf, PASSWORD, person, Slapd } from "../directory/slapd.ts";
import { installPlugins } from "./programs.ts";
import { type Json, Transcript } from "./transcript.ts";

const PROGRAMS = [
  "test-plugin",
  "vault-plugin-auth-jwt",
  "vault-plugin-database-redis",
  "vault-plugin-secrets-openldap",
] as const;

const PEERS = ["OpenBao", undefined] as const;

const home = realpathSync(mkdtempSync(join(tmpdir(), "strongroom-plugins-")));
const slapd = new Slapd([person("service")]);
const redis = new Service("redis", async (port) =>
  execFileSync("redis-cli", ["-p", `${port}`, "ping"], { stdio: "pipe" }),
);
const servers: DevServer[] = [];
let hashes: Record<(typeof PROGRAMS)[number], string>;

beforeAll(async () => {
  // The folder is still empty at the start, because a development server would register what it finds there.
  const directory = join(home, "plugins");
  mkdirSync(directory);
  for (const peer of PEERS) {
    servers.push(await DevServer.start(home, peer, { flags: [`-dev-plugin-dir=${directory}`] }));
  }
  hashes = await installPlugins(directory, ...PROGRAMS);
}, 900_000);

afterAll(async () => {
  await Promise.all(servers.map((server) => server.close()));
  rmSync(home, { recursive: true, force: true });
});

async function expectSameAnswers(script: (server: Transcript) => Promise<void>): Promise<void> {
  const transcripts = servers.map(({ address }, i) => new Transcript(PEERS[i] ?? "Strongroom", address));
  for (const transcript of transcripts) {
    await script(transcript).catch((cause: unknown) => {
      const lines = transcript.lines.map((line) => JSON.stringify(line)).join("\n");
      throw new Error(`The script has failed under ${transcript.product}, after:\n${lines}`, { cause });
    });
  }
  const [theirs, ours] = transcripts;
  expect(ours?.lines).toEqual(theirs?.lines);
}

function register(server: Transcript, entry: string, command: (typeof PROGRAMS)[number], args: string[] = []) {
  return server.prepare(`PUT sys/plugins/catalog/${entry}`, { command, args, sha256: hashes[command] });
}

/** Follows a credential from its issue to its revocation. */
async function useCredential(server: Transcript, path: string, works: (data: Json) => boolean): Promise<void> {
  const { status, data, lease_id } = await server.ask(`GET ${path}`);
  expect(status).toBe(200);
  expect(works(data)).toBe(true);
  expect(await server.ask("PUT sys/leases/renew", { lease_id, increment: 600 })).toMatchObject({ status: 200 });
  expect(works(data)).toBe(true);
  await server.ask("PUT sys/leases/revoke", { lease_id, sync: true });
  expect(works(data)).toBe(false);
  await server.ask("PUT sys/leases/renew", { lease_id }, { isOwnError: true });
}

/** OpenBao lacks the call `DeregisterRotationJob`, without which the plugin stores no settings. So it gets their row. */
async function configureDirectory(server: Transcript): Promise<unknown> {
  if (server.product !== "OpenBao") return server.prepare("POST directory/config", slapd.engineConfig);
  const { uuid } = (await server.prepare("GET sys/mounts")).data["directory/"] as Json;
  const row = { LDAP: { ...slapd.engineConfig, schema: "openldap", credential_type: 1, request_timeout: 90 } };
  return server.prepare(`PUT sys/raw/logical/${String(uuid)}/config`, { value: JSON.stringify(row) });
}

function redisAccepts({ username, password }: Json): boolean {
  const input = `AUTH ${String(username)} ${String(password)}\n`;
  return spawnSync("redis-cli", ["-p", `${redis.port}`], { input, encoding: "utf8" }).stdout.trim() === "OK";
}

describe("plugins under Strongroom and OpenBao", () => {
  it("issue, renew and revoke a user of Redis", () =>
    expectSameAnswers(async (server) => {
      await register(server, "database/redis-plugin", "vault-plugin-database-redis");
      await server.prepare("POST sys/mounts/database", { type: "database" });
      const account = { host: "127.0.0.1", port: redis.port, username: "default", password: SERVICE_PASSWORD };
      const config = { plugin_name: "redis-plugin", allowed_roles: "app", ...account };
      await server.ask("POST database/config/wrong", { ...config, password: "wrong" }, { isOwnError: true });
      await server.prepare("POST database/config/redis", config);
      await server.ask("GET database/config/redis", undefined, { compare: ["plugin_name", "allowed_roles"] });
      const role = { db_name: "redis", creation_statements: ['["~*", "+@read"]'], default_ttl: 300, max_ttl: 3600 };
      await server.ask("POST database/roles/app", role);
      await useCredential(server, "database/creds/app", redisAccepts);
    }));

  it("issue, renew, revoke and rotate accounts of OpenLDAP", () =>
    expectSameAnswers(async (server) => {
      const accepts = ({ username, password }: Json) => slapd.accepts(dnOf(String(username)), String(password));
      await register(server, "secret/ldap-plugin", "vault-plugin-secrets-openldap");
      await server.prepare("POST sys/mounts/directory", { type: "ldap-plugin" });
      await server.ask("GET directory/config");
      await server.ask("POST directory/config", { url: slapd.url });
      await configureDirectory(server);
      await server.ask("GET directory/config", undefined, { compare: ["url", "binddn", "bindpass", "schema"] });
      await server.ask("LIST directory/role");
      await server.ask("POST directory/role/app", { ...DYNAMIC_ROLE, default_ttl: 300, max_ttl: 3600 });
      await server.ask("GET directory/role/app");
      await server.ask("LIST directory/role");
      await server.ask("GET directory/creds/absent");
      await useCredential(server, "directory/creds/app", accepts);

      const role = { username: "service", dn: dnOf("service"), rotation_period: "1h" };
      await server.ask("POST directory/static-role/service", role);
      const first = (await server.ask("GET directory/static-cred/service")).data;
      expect([accepts(first), accepts({ ...first, password: PASSWORD })]).toEqual([true, false]);
      await server.ask("POST directory/rotate-role/service");
      const second = (await server.ask("GET directory/static-cred/service")).data;
      expect([accepts(first), accepts(second)]).toEqual([false, true]);

      const last = (await server.ask("GET directory/creds/app")).data;
      await server.prepare("DELETE sys/mounts/directory");
      await expect.poll(() => accepts(last)).toBe(false);
    }));

  it("log in with a JWT, and renew and revoke its token", async () => {
    const { publicKey, privateKey } = generateKeyPairSync("ed25519");
    const jwtOf = (claims: object): string => {
      const iat = Math.floor(Date.now() / 1000);
      const all = { aud: "app", sub: "ada", iat, exp: iat + 3600, ...claims };
      const signed = [{ alg: "EdDSA" }, all]
        .map((json) => Buffer.from(JSON.stringify(json)).toString("base64url"))
        .join(".");
      return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString("base64url")}`;
    };
    await expectSameAnswers(async (server) => {
      const logIn = (role: string, jwt: string) => server.ask("POST auth/ci/login", { role, jwt }, { token: "" });
      await register(server, "auth/jwt-plugin", "vault-plugin-auth-jwt");
      await server.prepare("POST sys/auth/ci", { type: "jwt-plugin" });
      const { accessor } = (await server.prepare("GET sys/auth")).data["ci/"] as Json;
      const group = await server.prepare("POST identity/group", { type: "external", policies: ["admins"] });
      const alias = { name: "admins", mount_accessor: accessor, canonical_id: group.data["id"] };
      await server.prepare("POST identity/group-alias", alias);
      const pem = publicKey.export({ format: "pem", type: "spki" });
      await server.ask("POST auth/ci/config", { jwt_validation_pubkeys: [pem], jwt_supported_algs: ["EdDSA"] });
      await server.ask("POST auth/ci/role/app", {
        role_type: "jwt",
        bound_audiences: ["app"],
        user_claim: "sub",
        groups_claim: "groups",
        claim_mappings: { team: "team" },
        token_policies: ["app"],
        token_ttl: 300,
      });
      await server.ask("GET auth/ci/role/app");
      await server.ask("LIST auth/ci/role");
      await server.ask("GET auth/ci/role/app", undefined, { token: "", isOwnError: true });
      await logIn("absent", jwtOf({}));
      await logIn("app", jwtOf({ aud: "other" }));
      const login = await logIn("app", jwtOf({ groups: ["admins"], team: "shop" }));
      expect(login.auth).toMatchObject({ policies: ["admins", "app", "default"] });
      const token = String(login.auth["client_token"]);
      const compare = ["display_name", "meta", "path", "policies", "identity_policies", "creation_ttl", "orphan"];
      const lookUp = () => server.ask("GET auth/token/lookup-self", undefined, { token, compare, isOwnError: true });
      expect(await server.ask("POST auth/token/renew-self", { increment: 600 }, { token })).toMatchObject({
        status: 200,
      });
      expect(await lookUp()).toMatchObject({ status: 200 });
      await server.ask("DELETE auth/ci/role/app");
      await server.ask("POST auth/token/renew-self", {}, { token, isOwnError: true });
      await server.ask("POST auth/token/revoke-self", {}, { token });
      expect(await lookUp()).toMatchObject({ status: 403 });
    });
  });

  it("answer each kind of request, response and error", () =>
    expectSameAnswers(async (server) => {
      const own = { isOwnError: true };
      const echoed = { compare: ["operation", "path", "data", "mount_point", "remote_address"] };
      await register(server, "secret/test", "test-plugin");
      const config = { default_lease_ttl: "10m", max_lease_ttl: "1h" };
      await server.prepare("POST sys/mounts/test", { type: "test", config });
      const policy = 'path "test/*" { capabilities = ["create", "read"] }';
      await server.prepare("PUT sys/policies/acl/creator", { policy });
      const token = String(
        (await server.prepare("POST auth/token/create", { policies: ["creator"] })).auth["client_token"],
      );

      await server.ask("POST test/data/a/b", { value: "é\n", colour: "red" }, { token });
      await server.ask("POST test/data/a/b", { value: "2" }, { token, ...own });
      await server.ask("POST test/data/a/b", { value: { nested: true } });
      await server.ask("POST test/data/c", {});
      for (const line of ["GET test/data/a/b", "GET test/data/absent", "LIST test/data", "GET test/data/a?list=true"]) {
        await server.ask(line);
      }
      await server.ask("DELETE test/data/a/b");
      await server.ask("LIST test/data");
      for (const line of ["GET test/nowhere", "POST test/nowhere", "DELETE test/counter", "GET test/fault/plain"]) {
        await server.ask(line);
      }
      await server.ask("GET test/echo?a=1&b=2&b=3", undefined, echoed);
      await server.ask("POST test/echo?ignored=1", { n: 1.5, list: [null, true] }, echoed);
      await server.ask("GET test/admin", undefined, { token, ...own });
      await server.ask("GET test/admin", undefined, echoed);
      await server.ask("GET test/public/x", undefined, { token: "", ...echoed });
      await server.ask("GET test/echo", undefined, { token: "", ...own });
      await server.ask("GET test/system", undefined, { compare: ["default_ttl", "max_ttl"] });
      await server.ask("GET test/raw?status=418&body=short");
      await server.ask("GET test/counter?help=1", undefined, { compare: [] });

      const { wrap_info } = await server.ask("GET test/counter", undefined, { headers: { "X-Vault-Wrap-TTL": "60" } });
      await server.ask("POST sys/wrapping/unwrap", { token: wrap_info["token"] });
      const { lease_id } = await server.ask("POST test/creds/app", { ttl: 120 });
      await server.ask("PUT sys/leases/renew", { lease_id });
      await server.ask("GET test/creds/app");
      await server.ask("PUT sys/leases/revoke-prefix/test/creds", { sync: true });
      expect(await server.ask("LIST test/issued")).toMatchObject({ status: 404 });
    }));
});
