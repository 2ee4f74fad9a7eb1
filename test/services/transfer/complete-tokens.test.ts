/** `import -complete` with what clients hold at a real source: secret IDs, tokens, cubbyholes and leases. */
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { moveSources } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { DYNAMIC_ROLE, dnOf, PASSWORD, person, Slapd } from "../directory/slapd.ts";
import { importComplete } from "./complete-move.ts";

type Server = { readonly address: string };

const home = mkdtempSync(join(tmpdir(), "strongroom-complete-tokens-"));
const postgres = new Postgres();
const slapd = new Slapd([person("lent")]);
const { publicKey, privateKey } = generateKeyPairSync("ed25519");

const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const APP = ["kv/a", "db/creds/*", "ldap/*", "pki/issue/*", "ssh/creds/*", "auth/token/create*"]
  .map((path) => rule(path, "read", "update"))
  .join("");

const SAME =
  "id accessor policies identity_policies entity_id display_name meta path orphan creation_ttl renewable role";

function jwt(groups: string[]) {
  const parts = [{ alg: "EdDSA" }, { sub: "job", groups, team: "b", aud: "ci", exp: 4e9, iat: 1e9, nbf: 1e9 }];
  const unsigned = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${unsigned}.${sign(null, Buffer.from(unsigned), privateKey).toString("base64url")}`;
}

beforeAll(() => postgres.query(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD '${PASSWORD}'`));
afterAll(() => rmSync(home, { recursive: true, force: true }));

describe.each(moveSources())("a complete move from %s", { timeout: SERVICE_START_MS }, (peer) => {
  /** OpenBao's clients are in a namespace. */
  const namespace = peer === "OpenBao" ? "team/" : "";
  /** OpenBao has LDAP only as plugins. */
  const withLdap = <T>(...items: T[]): T[] => (peer === "OpenBao" ? [] : items);
  let source: RaftPeer;
  let ours: DevServer;
  const tokens: Record<string, { client_token: string; accessor: string; entity_id: string }> = {};
  const secretIds: Record<string, string> = {};
  const leases: Record<string, { lease_id: string; data: Record<string, string> }> = {};
  let wrapped = "";

  /** Returns the status with the members of the response. */
  async function call(server: Server, path: string, body?: object, token = "root", headers: object = {}) {
    const response = await fetch(`${server.address}/v1/${path}`, {
      method: body === undefined ? "GET" : "POST",
      headers: { "X-Vault-Token": token, "X-Vault-Namespace": namespace, ...headers },
      ...(body && { body: JSON.stringify(body) }),
    });
    return { status: response.status, ...JSON.parse((await response.text()) || "{}") };
  }
  async function there(path: string, body?: object, token?: string, headers?: object) {
    const response = await call(source, path, body, token, headers);
    expect(response.errors, path).toBeUndefined();
    return response;
  }
  const held = (name: string) => tokens[name]?.client_token ?? "";
  const create = async (name: string, body: object, by = "root") => {
    tokens[name] = (await there("auth/token/create", { policies: ["app", "spare"], ttl: "1h", ...body }, by)).auth;
  };
  const logIn = (server: Server, name: string) =>
    call(server, "auth/approle/login", { role_id: "web", secret_id: secretIds[name] }, "");
  const statusOf = async (name: string, path = "kv/a") => (await call(ours, path, undefined, held(name))).status;
  const hasUser = async (name: string) =>
    JSON.stringify(await postgres.query("SELECT rolname FROM pg_roles")).includes(
      leases[name]?.data["username"] ?? "?",
    );
  async function move(...flags: string[]) {
    const { code, out, err } = await importComplete(source, ours, "-format=json", ...flags);
    expect(out, err).not.toBe("");
    const { data } = JSON.parse(out) as {
      data: Record<"left" | "mounts", Record<string, unknown>[]> & { notes: string[] };
    };
    for (const secret of [...Object.values(secretIds), ...Object.keys(tokens).map(held)])
      expect(out + err).not.toContain(secret);
    const gaps = data.left.filter(({ gap }) => gap);
    return {
      code,
      data,
      gaps,
      row: (mount: string, what: string) =>
        data.mounts.find((row) => row["mount"] === namespace + mount && row["what"] === what),
    };
  }

  beforeAll(async () => {
    const reaches = [postgres.port, slapd.port];
    [source, ours] = await Promise.all([RaftPeer.start(home, peer, { reaches }), DevServer.start(home)]);
    return () => Promise.all([source.close(), ours.close()]);
  }, SERVICE_START_MS);

  beforeAll(async () => {
    if (namespace !== "") await source.ask("POST", "sys/namespaces/team");
    for (const type of ["approle", "userpass", "jwt", ...withLdap("ldap")]) await there(`sys/auth/${type}`, { type });
    for (const [path, type] of Object.entries({ kv: "kv", db: "database", pki: "pki", ssh: "ssh" })) {
      await there(`sys/mounts/${path}`, { type });
    }
    const { accessor } = (await there("sys/auth")).data["jwt/"];
    const connection = { connection_url: postgres.url, username: "admin", password: PASSWORD, allowed_roles: "*" };
    const claims = { role_type: "jwt", user_claim: "sub", groups_claim: "groups", claim_mappings: { team: "team" } };
    for (const [path, body] of Object.entries({
      "kv/a": { n: 1 },
      "kv/b": { n: 2 },
      "sys/policies/acl/app": { policy: APP },
      "sys/policies/acl/own": { policy: rule(`kv/{{identity.entity.aliases.${accessor}.metadata.team}}`, "read") },
      "auth/approle/role/web": { role_id: "web", token_policies: "app,spare", token_ttl: "20m" },
      "auth/approle/role/fleet": { token_type: "batch", token_ttl: "5m" },
      "auth/userpass/users/Ann": { password: PASSWORD, token_policies: "app", token_ttl: "21m" },
      "auth/jwt/config": {
        jwt_validation_pubkeys: publicKey.export({ type: "spki", format: "pem" }),
        jwt_supported_algs: "EdDSA",
      },
      "auth/jwt/role/ci": { ...claims, bound_audiences: "ci", token_ttl: "22m" },
      "auth/userpass/users/bob": { password: PASSWORD, token_policies: "app" },
      "auth/token/roles/cron": { token_period: "23m", allowed_policies: "app", orphan: true },
      "db/config/shop": { plugin_name: "postgresql-database-plugin", ...connection },
      "db/roles/app": {
        db_name: "shop",
        default_ttl: "1h",
        creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
      },
      "pki/root/generate/internal": { common_name: "ca", key_type: "ec", ttl: "48h" },
      "pki/roles/web": { allow_any_name: true, key_type: "ec", generate_lease: true, ttl: "1h" },
      "ssh/roles/otp": { key_type: "otp", default_user: "web", cidr_list: "10.0.0.0/8" },
    })) {
      await there(path, body);
    }
    const { id } = (await there("identity/group", { name: "builders", type: "external", policies: "own" })).data;
    await there("identity/group-alias", { name: "builders", mount_accessor: accessor, canonical_id: id });

    for (const [name, body] of Object.entries({
      web: { metadata: '{"host":"a"}' },
      counted: { num_uses: 3 },
      early: {},
      late: {},
      ours: {},
    })) {
      secretIds[name] = (await there("auth/approle/role/web/secret-id", body)).data.secret_id;
    }
    tokens["approle"] = (await logIn(source, "web")).auth;
    tokens["userpass"] = (await there("auth/userpass/login/Ann", { password: PASSWORD })).auth;
    tokens["jwt"] = (await there("auth/jwt/login", { role: "ci", jwt: jwt(["builders"]) })).auth;
    tokens["merged"] = (await there("auth/userpass/login/bob", { password: PASSWORD })).auth;
    const into = (await there("identity/entity", { name: "bob" })).data.id;
    await there("identity/entity/merge", { from_entity_ids: [tokens["merged"]?.entity_id], to_entity_id: into });
    tokens["cron"] = (await there("auth/token/create/cron", {})).auth;
    for (const name of ["parent", "early", "late", "ours"]) await create(name, { meta: { name } });
    await create("child", {}, held("parent"));
    await create("freed", {}, held("late"));
    await create("counted", { num_uses: 3 });
    await create("batch", { type: "batch" }, held("parent"));
    const inRoot = { "X-Vault-Namespace": "" };
    tokens["chosen"] = (
      await there("auth/token/create", { id: "chosen-by-hand", policies: ["default"] }, "root", inRoot)
    ).auth;
    tokens["root"] = (await there("auth/token/create-orphan", { policies: ["root"] }, "root", inRoot)).auth;
    await source.ask("POST", "cubbyhole/note", { n: 3 }, held("chosen"));
    await there("cubbyhole/deep/note", { n: 4 }, held("child"));
    wrapped = (await there("kv/a", undefined, "root", { "X-Vault-Wrap-TTL": "1h" })).wrap_info.token;

    for (const name of ["approle", "child", "batch", "late", "root"])
      leases[name] = await there("db/creds/app", undefined, held(name));
    for (const fill of withLdap(fillLdap)) await fill();
    leases["certificate"] = await there("pki/issue/web", { common_name: "web" }, held("parent"));
    for (const name of ["otp", "redeemed"])
      leases[name] = await there("ssh/creds/otp", { ip: "10.0.0.1" }, held("approle"));
    await there("ssh/verify", { otp: leases["redeemed"]?.data["key"] });
    await there("auth/token/revoke", { token: held("early") });
    await there("auth/approle/role/web/secret-id/destroy", { secret_id: secretIds["early"] });
  }, SERVICE_START_MS);

  async function fillLdap() {
    await there("auth/ldap/config", { ...slapd.loginConfig, token_policies: "app", token_ttl: "24m" });
    await there("sys/mounts/ldap", { type: "ldap" });
    await there("ldap/config", slapd.engineConfig);
    await there("ldap/role/app", DYNAMIC_ROLE);
    await there("ldap/library/pool", { service_account_names: "lent" });
    tokens["ldap"] = (await there("auth/ldap/login/ada", { password: PASSWORD })).auth;
    leases["directory"] = await there("ldap/creds/app", undefined, held("parent"));
    await there("ldap/library/pool/check-out", {}, held("approle"));
    await there("ldap/library/pool/check-in", {}, held("approle"));
    leases["loan"] = await there("ldap/library/pool/check-out", {}, held("parent"));
  }

  it("brings tokens and secret IDs that work at once, and spends no counted use", async () => {
    const plan = await move("-plan");
    const { code, data, gaps, row } = await move();
    expect({ code, gaps }).toEqual({ code: 0, gaps: [] });
    expect(row("auth/approle/", "secret IDs")).toMatchObject({ copied: 4, left: 0 });
    expect(row("db/", "leases")).toEqual(plan.row("db/", "leases"));
    expect(data.notes.join()).toMatch(
      /Batch tokens do not move.* 768h\S* from auth\/token\/create.* 5m\S* from \S*role\/fleet/,
    );
    for (const name of ["approle", "userpass", "jwt", "cron", "child", ...withLdap("ldap")]) {
      const [before, after] = await Promise.all(
        [source, ours].map(
          async (server) => (await call(server, "auth/token/lookup-self", undefined, held(name))).data,
        ),
      );
      for (const key of SAME.split(" ")) expect.soft(after[key], `${key} of ${name}`).toEqual(before[key]);
      expect(Date.parse(after.expire_time)).toBe(Date.parse(before.expire_time));
    }
    expect([
      await statusOf("jwt", "kv/b"),
      await statusOf("early"),
      await statusOf("batch"),
      await statusOf("root"),
    ]).toEqual([200, 403, 403, 403]);
    expect(await statusOf("merged")).toBe(200);
    expect((await call(ours, "cubbyhole/deep/note", undefined, held("child"))).data).toEqual({ n: 4 });
    expect(await ours.ask("GET", "cubbyhole/note", undefined, held("chosen"))).toEqual({ n: 3 });
    expect((await logIn(ours, "web")).auth).toMatchObject({
      metadata: { host: "a" },
      entity_id: tokens["approle"]?.entity_id,
    });
    expect((await logIn(ours, "early")).status).toBe(400);
    for (const refusal of [
      await logIn(ours, "counted"),
      await call(ours, "kv/a", undefined, held("counted")),
      await call(ours, "sys/wrapping/unwrap", {}, wrapped),
      await call(ours, "ssh/verify", { otp: leases["otp"]?.data["key"] }),
      ...withLdap(await call(ours, "ldap/library/pool/check-in", {}, held("parent"))),
      await call(ours, "sys/leases/renew", { lease_id: leases["approle"]?.lease_id }),
    ]) {
      expect.soft(refusal.errors?.join()).toContain("only the old server");
    }
  });

  it("keeps out the tokens and secret IDs of what it withholds, until that is mended", async () => {
    // The source has no policy of this name, so the import does not replace it.
    const spare = `${namespace}sys/policies/acl/spare`;
    await ours.ask("POST", spare, { policy: rule("kv/b", "read") });
    const { code, gaps } = await move();
    expect(code).toBe(3);
    expect(gaps.map(({ mount, what }) => [mount, what].join(" "))).toEqual(
      expect.arrayContaining(
        ["auth/approle/ secret IDs", "auth/approle/ tokens", "auth/token/ tokens"].map((each) => namespace + each),
      ),
    );
    expect([await statusOf("approle"), await statusOf("child"), (await logIn(ours, "web")).status]).toEqual([
      403, 403, 400,
    ]);
    await ours.ask("DELETE", spare);
    expect(await move()).toMatchObject({ code: 0, gaps: [] });
    expect([await statusOf("approle"), await statusOf("child"), (await logIn(ours, "web")).status]).toEqual([
      200, 200, 200,
    ]);
  });

  it("ends here what has ended there, and brings again what has ended here", async () => {
    await there("auth/token/revoke-orphan", { token: held("late") });
    await until(async () => !(await hasUser("late")));
    await there("auth/approle/role/web/secret-id/destroy", { secret_id: secretIds["late"] });
    await logIn(source, "counted");
    await there("kv/a", undefined, held("counted"));
    await there("auth/token/renew-self", {}, held("ours"));
    await there("auth/jwt/login", { role: "ci", jwt: jwt([]) });
    await call(ours, "auth/token/revoke-accessor", { accessor: tokens["ours"]?.accessor });
    await call(ours, "auth/approle/role/web/secret-id/destroy", { secret_id: secretIds["ours"] });
    const { gaps } = await move("-root-tokens");
    // Both servers of this test have a token with the ID `root`.
    expect(gaps).toMatchObject([{ count: 1, reason: "another token has its ID or its accessor here" }]);
    expect([await statusOf("root"), await statusOf("child")]).toEqual([200, 200]);
    expect(await move()).toMatchObject({ code: 0, gaps: [] });
    const statuses = await Promise.all(["late", "ours", "root", "freed"].map((name) => statusOf(name)));
    expect([...statuses, await statusOf("jwt", "kv/b"), await statusOf("jwt", "auth/token/lookup-self")]).toEqual([
      403, 200, 403, 200, 403, 200,
    ]);
    expect([(await logIn(ours, "late")).status, (await logIn(ours, "ours")).status]).toEqual([400, 200]);
    expect((await call(ours, "sys/leases/lookup", { lease_id: leases["late"]?.lease_id })).status).toBe(400);
  });

  it("renews, spends and revokes after the cut-over", async () => {
    await source.close();
    await ours.ask("POST", "sys/move/cut-over");
    const renewals = ["approle", "userpass", "jwt", "cron", ...withLdap("ldap")].map((name) =>
      call(ours, "auth/token/renew-self", {}, held(name)),
    );
    expect((await Promise.all(renewals)).map(({ auth, errors }) => errors ?? auth.lease_duration / 60)).toEqual([
      20,
      21,
      22,
      23,
      ...withLdap(24),
    ]);
    const lease_id = leases["approle"]?.lease_id;
    expect(await call(ours, "sys/leases/renew", { lease_id, increment: "3h" }, held("approle"))).toMatchObject({
      lease_id,
      lease_duration: 10_800,
    });
    const inRoot = { "X-Vault-Namespace": "" };
    expect((await call(ours, "sys/leases/lookup", { lease_id }, "root", inRoot)).data).toMatchObject({ id: lease_id });
    const extended = await postgres.query(
      "SELECT rolname FROM pg_roles WHERE rolvaliduntil > now() + interval '2 hours'",
    );
    expect(JSON.stringify(extended)).toContain(leases["approle"]?.data["username"]);

    expect((await call(ours, "sys/wrapping/lookup", { token: wrapped })).data).toMatchObject({
      creation_path: "kv/a",
      creation_ttl: 3600,
    });
    expect((await call(ours, "sys/wrapping/unwrap", {}, wrapped)).data).toEqual({ n: 1 });
    const spent = [];
    for (let use = 0; use < 3; use++) spent.push(await statusOf("counted"), (await logIn(ours, "counted")).status);
    expect(spent).toEqual([200, 200, 200, 200, 403, 400]);
    const verify = (name: string) => call(ours, "ssh/verify", { otp: leases[name]?.data["key"] });
    expect([(await verify("otp")).data, (await verify("redeemed")).status]).toEqual([
      { ip: "10.0.0.1", username: "web", role_name: "otp" },
      400,
    ]);

    const binds = (name: string, user: string) =>
      slapd.accepts(dnOf(leases[name]?.data[user] ?? ""), leases[name]?.data["password"] ?? "");
    const revocation = async () =>
      (await call(ours, `pki/cert/${leases["certificate"]?.data["serial_number"]}`)).data.revocation_time;
    const alive = async () => [
      await hasUser("child"),
      await hasUser("batch"),
      ...withLdap(binds("directory", "username"), binds("loan", "service_account_name")),
      (await revocation()) === 0,
    ];
    expect(await alive()).not.toContain(false);
    await call(ours, "ldap/library/pool", { paused: false });
    await call(ours, "auth/token/revoke", { token: held("parent") });
    await eventually(async () => expect(await alive()).not.toContain(true));
    expect([await hasUser("approle"), await hasUser("root")]).toEqual([true, true]);
    await call(ours, "sys/leases/revoke", { lease_id: leases["root"]?.lease_id });
    expect(await hasUser("root")).toBe(false);
  });
});
