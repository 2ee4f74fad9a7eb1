/** `strongroom import` with Vault as the source: its defaults, and the settings that have another effect here. */
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";
import { PASSWORD, person, Slapd } from "../directory/slapd.ts";
import { fillWithDefaults, type Sample } from "./default-objects.ts";

type Body = Readonly<Record<string, unknown>>;

const rule = (path: string, ...capabilities: readonly string[]): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`;

const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const jwt = (sub: string, groups: readonly string[]): Body => {
  const parts = [{ alg: "EdDSA" }, { sub, groups, aud: "ci", exp: 4e9, iat: 1e9, nbf: 1e9 }];
  const unsigned = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return { role: "ci", jwt: `${unsigned}.${sign(null, Buffer.from(unsigned), privateKey).toString("base64url")}` };
};

const home = mkdtempSync(join(tmpdir(), "strongroom-from-vault-"));
const postgres = new Postgres();
const slapd = new Slapd([person("batch")]);

beforeAll(async () => {
  await postgres.query(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);
  await postgres.query("CREATE ROLE batch LOGIN");
});

afterAll(() => rmSync(home, { recursive: true, force: true }));

describe.each(VAULTS)("an import from %s", { timeout: SERVICE_START_MS }, (peer) => {
  let vault: DevServer;
  let ours: DevServer;
  let byHand: readonly Sample[];

  beforeAll(async () => {
    const reaches = [postgres.port, slapd.port];
    [vault, ours] = await Promise.all([DevServer.start(home, peer, { reaches }), DevServer.start(home)]);
    return () => Promise.all([vault.close(), ours.close()]);
  }, SERVICE_START_MS);

  function command(...flags: readonly string[]) {
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    return run(["import", "-rate=0", ...flags, vault.address], { environment });
  }

  async function expectComplete(): Promise<void> {
    const { code, out, err } = await command();
    expect.soft(code, out + err).toBe(0);
    expect(out).toContain("None gained access.");
  }

  it("brings a mount of each type and a default object of each kind, twice", async () => {
    const connection = { connection_url: postgres.url, username: "admin", password: PASSWORD, allowed_roles: "*" };
    const filled = await fillWithDefaults(vault, {
      database: { plugin_name: "postgresql-database-plugin", ...connection },
      directory: { ...slapd.engineConfig },
    });
    ({ byHand } = filled);
    expect.soft(filled.refused).toEqual([]);
    expect.soft(filled.written.length).toBeGreaterThan(80);
    await expectComplete();
    await expectComplete();
  });

  it("names the objects that need an operator, and is complete once they are there", async () => {
    for (const { path, body } of byHand) await vault.ask("POST", path, body);
    const { code, out } = await command();
    // A certificate role is here already, and its revocation list is not.
    expect(code).toBe(3);
    await ours.ask("POST", "ldap/config", { bindpass: PASSWORD });
    for (const { path, body } of byHand.filter(({ route }) => !route.includes("static-role"))) {
      expect.soft(out).toContain(`strongroom write ${path.replace(/\/sample$/, "")}`);
      await ours.ask("POST", path, body);
    }
    await expectComplete();
    await expectComplete();
  });

  // The import treats both versions alike from here on.
  if (peer !== VAULTS[0]) return;

  describe("with objects that restrict", () => {
    const there = (path: string, body: Body = {}) => vault.ask("POST", path, body);
    const policy = (name: string, ...rules: readonly string[]) =>
      there(`sys/policies/acl/${name}`, { policy: rules.join("\n") });

    async function imported(...flags: readonly string[]) {
      const { code, out, err } = await command("-format=json", ...flags);
      expect(out, err).not.toBe("");
      return { code, ...JSON.parse(out).data };
    }

    /** Mounts an auth method, and returns its accessor. */
    async function method(path: string, type: string): Promise<string | undefined> {
      await there(`sys/auth/${path}`, { type });
      return (await vault.ask("GET", `sys/auth/${path}`))["accessor"];
    }

    /** Logs in at both servers, and returns the statuses with which they answer the login or else a read of `path`. */
    function statusesOf(login: string, body: Body, path: string): Promise<number[]> {
      return Promise.all(
        [vault, ours].map(async ({ address }) => {
          const response = await fetch(`${address}/v1/auth/${login}`, { method: "POST", body: JSON.stringify(body) });
          if (!response.ok) return response.status;
          const { auth } = (await response.json()) as { auth: { client_token: string } };
          return (await fetch(`${address}/v1/${path}`, { headers: { "X-Vault-Token": auth.client_token } })).status;
        }),
      );
    }

    beforeAll(async () => {
      for (const path of ["prod/db", "test/db"]) await there(`kv/${path}`, { a: "b" });
      await policy("wide", rule("kv/*", "read"));
      await policy("no-prod", rule("kv/prod/*", "deny"));
    });

    it("keeps a disabled entity, the deny of a group and that of alias_metadata in force", async () => {
      const sso = await method("sso", "jwt");
      const keys = [publicKey.export({ type: "spki", format: "pem" })];
      await there("auth/sso/config", { jwt_validation_pubkeys: keys, jwt_supported_algs: ["EdDSA"] });
      const claims = { user_claim: "sub", groups_claim: "groups", bound_audiences: "ci" };
      await there("auth/sso/role/ci", { role_type: "jwt", ...claims, token_policies: "wide" });
      const bo = await there("identity/entity", { name: "bo", disabled: true });
      await there("identity/entity-alias", { name: "bo@example.org", mount_accessor: sso, canonical_id: bo["id"] });
      const group = await there("identity/group", { name: "contractors", type: "external", policies: "no-prod" });
      await there("identity/group-alias", { name: "contractors", mount_accessor: sso, canonical_id: group["id"] });
      const barred = `{{identity.entity.aliases.${await method("apps", "approle")}.custom_metadata.barred}}`;
      await policy("barred", rule("kv/*", "read"), rule(`kv/${barred}/*`, "deny"));
      const open = { role_id: "web", bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.0/8" };
      await there("auth/apps/role/web", { ...open, token_policies: "barred", alias_metadata: { barred: "prod" } });

      await expectComplete();
      expect([
        await statusesOf("sso/login", jwt("Bo@example.org", []), "kv/test/db"),
        await statusesOf("sso/login", jwt("al@example.org", ["Contractors"]), "kv/prod/db"),
        await statusesOf("sso/login", jwt("al@example.org", ["Contractors"]), "kv/test/db"),
        await statusesOf("apps/login", { role_id: "web" }, "kv/prod/db"),
        await statusesOf("apps/login", { role_id: "web" }, "kv/test/db"),
      ]).toEqual([403, 403, 200, 403, 200].map((status) => [status, status]));
    });

    it("names each policy, role and entity that has another effect here, until the operator accepts it", async () => {
      const accessorOf = async (path: string) => (await vault.ask("GET", `sys/auth/${path}`))["accessor"];
      await policy(
        "sso-admin",
        rule("auth/sso/*", "update"),
        rule("auth/sso/role/*", "deny"),
        rule("auth/sso/config", "deny"),
      );
      await policy("ssh-admin", rule("ssh/*", "update"), rule("ssh/config/*", "deny"));
      await policy(
        "by-secret-id",
        rule(`kv/{{identity.entity.aliases.${await accessorOf("apps")}.metadata.barred}}/*`, "deny"),
      );
      await policy("asterisk", 'path "kv/a" { capabilities = ["update"]\nallowed_parameters = { v = ["*"] } }');
      await policy("in-list", 'path "kv/b" { capabilities = ["update"]\ndenied_parameters = { v = ["a"] } }');
      await policy("by-team", rule("kv/{{identity.entity.metadata.team}}/db", "deny"));
      await policy("orphans", rule("auth/token/create/sample", "update", "sudo"));
      await policy("lister", rule("kv*", "deny"), rule("kv/*", "list"));
      // These reach no further here than at Vault.
      await policy("all-but-pay", rule("kv2/*", "create", "read", "update", "delete"), rule("kv2/+/pay/*", "deny"));
      await policy("admin", rule("*", "create", "read", "update", "delete", "list", "sudo"));
      await there("auth/apps/role/long", { secret_id_ttl: "8760h" });
      const { id } = await there("identity/entity", { name: "cy", policies: "no-prod", metadata: { team: "+" } });
      await there("identity/entity-alias", { name: "cy", mount_accessor: await accessorOf("cert"), canonical_id: id });
      await there("auth/sso/login", jwt("di@example.org", ["contractors"]));
      const di = await there("identity/lookup/entity", {
        alias_name: "di@example.org",
        alias_mount_accessor: await accessorOf("sso"),
      });
      await there("identity/entity-alias", {
        name: "di",
        mount_accessor: await accessorOf("github"),
        canonical_id: di["id"],
      });
      const effects = {
        [`identity/entity/id/${di["id"]}`]: "first-login",
        [`identity/entity/id/${id}`]: "alias-case",
        "sys/policies/acl/by-secret-id": "alias-metadata",
        "sys/policies/acl/asterisk": "asterisk",
        "sys/policies/acl/in-list": "denied-in-list",
        "sys/policies/acl/sso-admin": "further-endpoint",
        "sys/policies/acl/ssh-admin": "further-endpoint",
        "sys/policies/acl/lister": "list-of-folder",
        "auth/token/roles/sample": "orphan",
        "auth/apps/role/long": "secret-id-ttl",
        "sys/policies/acl/by-team": "unsafe-value",
      };

      const { code, out } = await command("-replace");
      expect([code, out.includes("None gained")], out).toEqual([2, false]);
      expect(out).toContain("sys/policies/acl/sso-admin: auth/sso/* also grants auth/sso/cel/role/:name");
      const done = await imported(...Object.keys(effects).map((path) => `-accept=${path}`));
      expect(Object.fromEntries(done.other_effects.map(({ path, effect }: Body) => [path, effect]))).toEqual(effects);
      expect(done).toMatchObject({ code: 0, access: { verdict: { answer: "yes" } } });
    });
  });
});
