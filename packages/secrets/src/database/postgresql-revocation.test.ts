import { testContext } from "@strongroom/logical/testing";
import { issue } from "@strongroom/network/testing";
import { Client } from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { exposureHooks, markedKeys } from "../common/exposures.ts";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";
import { CONNECTIONS, requireConnection } from "./connection-row.ts";
import { EXPOSED_PASSWORD } from "./exposed-password.ts";
import { Postgres } from "./testing/postgres.ts";

const CREATE = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
const authority = issue("authority");
const identity = issue("server", { issuer: authority });

/** The recipes are those of docs/guides/engines/database.md. */
describe.each([15, 18])("PostgreSQL %i without a superuser", (version) => {
  const postgres = new Postgres({
    version: String(version),
    "tls.crt": identity.cert,
    "tls.key": identity.key,
    "client-ca.crt": authority.cert,
    hba: 'hostssl all "vault-admin" all scram-sha-256\nhost all trusted all trust',
  });
  const mount = new EffectMount(databaseFactory);
  afterAll(() => mount.close());

  const configure = (name: string, query: string, more: object = {}) =>
    mount.ask(`POST config/${name}`, {
      plugin_name: "postgresql-database-plugin",
      connection_url: postgres.url.replace("sslmode=disable", query),
      allowed_roles: "*",
      username: "vault-admin",
      password: "change-me",
      ...more,
    });

  async function newUser(creation: string, more: object = {}) {
    await mount.ask("DELETE roles/app");
    await mount.ask("POST roles/app", { db_name: "main", creation_statements: creation, ...more });
    const { text, error } = await mount.ask("GET creds/app");
    expect(error).toBe(undefined);
    const data = JSON.parse(text) as Record<"username" | "password" | "client_certificate" | "private_key", string>;
    return { ...data, user: data.username };
  }

  const isLockedOut = (login: { readonly user: string; readonly password: string }) =>
    expect(postgres.query("SELECT 1", login)).rejects.toThrow("not permitted to log in");

  beforeAll(async () => {
    for (const statement of [
      `CREATE ROLE "vault-admin" LOGIN CREATEROLE PASSWORD 'change-me'`,
      "CREATE TABLE fruit AS SELECT 'pear' AS name",
      'GRANT SELECT ON ALL TABLES IN SCHEMA public TO "vault-admin" WITH GRANT OPTION',
      "CREATE ROLE certified",
      'GRANT certified TO "vault-admin" WITH ADMIN OPTION',
      "CREATE ROLE batch LOGIN",
      'GRANT batch TO "vault-admin" WITH ADMIN OPTION',
      "CREATE ROLE trusted LOGIN",
      "CREATE DATABASE other",
    ]) {
      await postgres.query(statement);
    }
    await postgres.query("GRANT CREATE ON SCHEMA public TO PUBLIC", { database: "other" });
    expect(await configure("main", "sslmode=require")).toMatchObject({ status: 204 });
  });

  it("drops a user with grants, open sessions and a table in another database", async () => {
    const login = await newUser(`${CREATE}; GRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}"`);
    expect(await postgres.query("SELECT name FROM fruit", login)).toEqual(["pear"]);
    const session = await postgres.connect({ ...login, database: "other" });
    await session.query("CREATE TABLE made AS SELECT 7");
    await session.query("BEGIN; LOCK made");
    await mount.revoke(mount.lease);
    await expect(session.query("SELECT 1")).rejects.toThrow();
    expect(await postgres.users()).toEqual([]);
    const owner = "SELECT tableowner FROM pg_tables WHERE tablename = 'made'";
    expect(await postgres.query(owner, { database: "other" })).toEqual(["vault-admin"]);
  });

  it("drops a user whose privileges on a sequence and a table are none on their columns, in each database", async () => {
    const grants = (grantee: string) => [
      `GRANT USAGE ON SEQUENCE "Next id" TO "${grantee}" WITH GRANT OPTION`,
      `GRANT DELETE, TRUNCATE ON queue TO "${grantee}" WITH GRANT OPTION`,
    ];
    const inBoth = async (statements: readonly string[]) => {
      for (const database of ["postgres", "other"])
        for (const statement of statements) await postgres.query(statement, { database });
    };
    await inBoth(['CREATE SEQUENCE "Next id"', "CREATE TABLE queue (id int)", ...grants("vault-admin")]);
    const login = await newUser([CREATE, ...grants("{{name}}")].join(";"));
    expect(await postgres.query(`SELECT nextval('"Next id"')::int`, login)).toEqual([1]);
    for (const statement of grants(login.user))
      await postgres.query(statement, { user: "vault-admin", password: "change-me", database: "other" });
    await mount.revoke(mount.lease);
    expect(await postgres.users()).toEqual([]);
    await inBoth(['DROP SEQUENCE "Next id"', "DROP TABLE queue"]);
  });

  it("locks a user out and names the database if its objects cannot be taken over, and keeps no membership", async () => {
    const login = await newUser(CREATE);
    await postgres.query("CREATE TABLE closed ()", { ...login, database: "other" });
    await postgres.query("REVOKE CONNECT ON DATABASE other FROM PUBLIC");
    const session = await postgres.connect(login);
    await expect(mount.revoke(mount.lease)).rejects.toThrow('in the database "other": permission denied');
    await isLockedOut(login);
    await expect(session.query("SELECT 1")).rejects.toThrow();
    expect(await postgres.query(`SELECT pg_has_role('vault-admin', '${login.user}', 'USAGE')`)).toEqual([false]);
    await postgres.query("GRANT CONNECT ON DATABASE other TO PUBLIC");
    await mount.revoke();
    expect(await postgres.users()).toEqual([]);
  });

  it("ends a session that holds a lock on its own role", async () => {
    const session = await postgres.connect(await newUser(CREATE));
    await session.query("BEGIN; ALTER ROLE CURRENT_USER PASSWORD 'mine'");
    await mount.revoke(mount.lease);
    expect(await postgres.users()).toEqual([]);
  });

  it("locks a user out while another change holds the engine's lock", async () => {
    const login = await newUser(CREATE);
    const other = await postgres.connect({ user: "postgres", password: "parts" });
    await other.query("SELECT pg_advisory_lock(1400140399, 1)");
    const revoked = mount.revoke(mount.lease);
    await expect.poll(() => postgres.query("SELECT 1", login).catch(String)).toContain("not permitted to log in");
    await other.end();
    await revoked;
  });

  it.each([`DROP ROLE "{{name}}"`, `SELECT missing('{{name}}')`])("locks a user out if %s fails", async (statement) => {
    const login = await newUser(`${CREATE}; GRANT SELECT ON fruit TO "{{name}}"`, { revocation_statements: statement });
    const session = await postgres.connect(login);
    await expect(mount.revoke(mount.lease)).rejects.toThrow("SQLSTATE");
    await isLockedOut(login);
    await expect(session.query("SELECT 1")).rejects.toThrow();
    await mount.ask("POST roles/app", { revocation_statements: [] });
    await mount.revoke();
    expect(await postgres.users()).toEqual([]);
  });

  it("leaves the login of a user that the role's statements keep", async () => {
    const login = await newUser(CREATE, { revocation_statements: `ALTER ROLE "{{name}}" CONNECTION LIMIT 5` });
    await mount.revoke(mount.lease);
    expect(await postgres.query("SELECT 1", login)).toEqual([1]);
    await postgres.query(`DROP ROLE "${login.user}"`);
  });

  it("drops a user that is a member of the connection's user, directly or through a group", async () => {
    await postgres.query('CREATE ROLE "Deputies" IN ROLE "vault-admin", postgres');
    await postgres.query('REVOKE postgres FROM "Deputies"');
    await configure("super", "", { username: "postgres", password: "parts" });
    // Since version 16 a creator is a member of its users, so only a superuser can make such a user.
    const own = version < 16 ? [`${CREATE} IN ROLE "vault-admin"`, `${CREATE} IN ROLE "Deputies"`] : [];
    const roles = [...own.map((creation) => [creation, "main"]), [`${CREATE}; GRANT postgres TO "{{name}}"`, "super"]];
    for (const [creation = "", db_name] of roles) {
      const session = await postgres.connect(await newUser(creation, { db_name }));
      await mount.revoke(mount.lease);
      await expect(session.query("SELECT 1")).rejects.toThrow();
      expect(await postgres.users()).toEqual([]);
    }
  });

  it("gives and ends logins by certificate, and still logs in by password itself", async () => {
    const credential_config = { key_type: "ec", ca_cert: authority.cert, ca_private_key: authority.key };
    mount.nowMs = Date.now();
    const role = { credential_type: "client_certificate", credential_config };
    const {
      user,
      client_certificate: cert,
      private_key: key,
    } = await newUser('CREATE USER "{{name}}" IN ROLE certified', role);
    const ssl = { ca: authority.cert, cert, key };
    const session = new Client({ host: "127.0.0.1", port: postgres.port, database: "other", user, ssl });
    await session.on("error", () => undefined).connect();
    await session.query("CREATE TABLE certified ()");
    await mount.ask("POST reset/main");
    await mount.revoke(mount.lease);
    expect(await postgres.users()).toEqual([]);
  });

  it.each([
    ["channel_binding=require&require_auth=scram-sha-256&keepalives=1", {}, undefined],
    ["sslmode=require&host=localhost&hostaddr=127.0.0.1", { tls_ca: authority.cert }, "certificate was not accepted"],
    ["host=localhost&hostaddr=127.0.0.1", { tls_ca: authority.cert }, "tls_skip_name_verify=true"],
    ["keepalives=1", { tls_ca: authority.cert }, undefined],
    ["sslmode=verify-ca&host=localhost&hostaddr=127.0.0.1", { tls_ca: authority.cert }, undefined],
    [
      "sslmode=verify-full&host=localhost&hostaddr=127.0.0.1",
      { tls_ca: authority.cert },
      "certificate was not accepted",
    ],
    ["sslmode=require", { tls_ca: authority.cert, tls_server_name: "db.example" }, "certificate was not accepted"],
    ["sslmode=require", { tls_ca: issue("stranger").cert }, "certificate was not accepted"],
    ["channel_binding=require&sslmode=disable", { username: "postgres", password: "parts" }, "channel_binding=require"],
    ["channel_binding=require", { username: "trusted" }, "channel_binding=require"],
    ["require_auth=md5", {}, "method scram-sha-256, which require_auth excludes"],
    ["require_auth=!none", { username: "trusted" }, "method none, which require_auth excludes"],
  ])("verifies a connection with %s (%#)", async (query, more, reason) => {
    const { error } = await configure("tried", query, more);
    expect(error).toEqual(reason && expect.stringContaining(reason));
    await mount.ask("DELETE config/tried");
  });

  it("accepts any name for a connection of 0.7.0, shows that, and keeps it until it is narrowed", async () => {
    await configure("old", "host=localhost&hostaddr=127.0.0.1", { tls_ca: authority.cert, verify_connection: false });
    const { hasCurrentDefaults: _new, ...row } = requireConnection(mount.storage, "old");
    CONNECTIONS.write(mount.storage, "old", row);
    const open = { connection_details: { tls_skip_name_verify: true } };
    expect(await mount.data("GET config/old")).toMatchObject(open);
    expect((await mount.ask("POST config/old", { allowed_roles: "app" })).error).toBeUndefined();
    expect(await mount.data("GET config/old")).toMatchObject(open);
    const { error } = await mount.ask("POST config/old", { tls_skip_name_verify: false });
    expect(error).toContain("certificate was not accepted");
    await mount.ask("DELETE config/old");
  });

  it("rotates its own password and that of a static role", async () => {
    await mount.ask("POST static-roles/batch", { db_name: "main", username: "batch", rotation_period: "24h" });
    expect(await mount.ask("POST rotate-root/main")).toMatchObject({ status: 204 });
    expect(await mount.ask("POST rotate-role/batch")).toMatchObject({ status: 204 });
    const { password } = (await mount.data("GET static-creds/batch")) as { readonly password: string };
    expect(await postgres.query("SELECT 1", { user: "batch", password })).toEqual([1]);
  });

  it("ends the sessions of a static role that no leaver knows only on request", async () => {
    const { password } = (await mount.data("GET static-creds/batch")) as { readonly password: string };
    const session = await postgres.connect({ user: "batch", password });
    await mount.ask("POST rotate-role/batch");
    await session.query("SELECT 1");
    expect(await mount.ask("POST rotate-role/batch", { end_sessions: true })).toMatchObject({ warnings: [] });
    await expect.poll(() => session.query("SELECT 1").catch(() => "ended")).toBe("ended");
  });

  describe("a static role that a leaver knows", () => {
    const due = async () => [
      ...(await markedKeys(EXPOSED_PASSWORD, { storage: mount.storage, name: "batch", nowMs: mount.nowMs })),
    ];

    /** Returns a function that tries the session which she has opened. */
    async function leave(): Promise<() => Promise<string>> {
      const { password } = (await mount.data("GET static-creds/batch")) as { readonly password: string };
      const session = await postgres.connect({ user: "batch", password });
      onTestFinished(() => session.end());
      const reads = [{ timeMs: ++mount.nowMs, version: 0, isWebhook: false }];
      const context = { ...testContext(), storage: mount.storage, nowMs: mount.nowMs };
      await exposureHooks(EXPOSED_PASSWORD).markDue(context, "static-creds/batch", reads);
      expect(await due()).toEqual(["password"]);
      return () =>
        session.query("SELECT 1").then(
          () => "open",
          () => "ended",
        );
    }

    it("loses its sessions in a rotation on request", async () => {
      const state = await leave();
      expect(await mount.ask("POST rotate-role/batch")).toMatchObject({ status: 204 });
      await expect.poll(state).toBe("ended");
      expect(await due()).toEqual([]);
    });

    it("loses its sessions in a scheduled rotation", async () => {
      const state = await leave();
      mount.nowMs += 86_400_000;
      await mount.tick();
      await expect.poll(state).toBe("ended");
      expect(await due()).toEqual([]);
    });

    it("keeps them if the request says so", async () => {
      const state = await leave();
      await mount.ask("POST rotate-role/batch", { end_sessions: false });
      expect([await state(), await due()]).toEqual(["open", []]);
    });

    it("stays due until a rotation can end them", async () => {
      const state = await leave();
      // The password changes, and only a superuser may end the session of another.
      await postgres.query(`CREATE FUNCTION set_batch(text) RETURNS void SECURITY DEFINER LANGUAGE plpgsql
        AS $$ BEGIN EXECUTE format('ALTER ROLE batch PASSWORD %L', $1); END $$`);
      await postgres.query("ALTER ROLE batch SUPERUSER");
      await mount.ask("POST static-roles/batch", { rotation_statements: "SELECT set_batch('{{password}}')" });
      expect((await mount.ask("POST rotate-role/batch")).warnings.join()).toContain("sessions");
      expect([await state(), await due()]).toEqual(["open", ["sessions of batch"]]);
      await postgres.query("ALTER ROLE batch NOSUPERUSER");
      await mount.ask("POST static-roles/batch", { rotation_statements: [] });
      await mount.ask("POST rotate-role/batch");
      await expect.poll(state).toBe("ended");
      expect(await due()).toEqual([]);
    });
  });

  it("rotates a static role whose session holds a lock on it, if the sessions are to end", async () => {
    const login = async () => {
      const { password } = (await mount.data("GET static-creds/batch")) as { readonly password: string };
      return { user: "batch", password };
    };
    const before = await login();
    const session = await postgres.connect(before);
    await session.query("BEGIN; ALTER ROLE CURRENT_USER PASSWORD 'mine'");
    expect(await mount.ask("POST rotate-role/batch", { end_sessions: true })).toEqual({
      status: 204,
      text: "",
      warnings: [],
    });
    await expect(session.query("COMMIT")).rejects.toThrow();
    await expect(postgres.query("SELECT 1", before)).rejects.toThrow("password authentication failed");
    expect(await postgres.query("SELECT 1", await login())).toEqual([1]);
  });

  it("warns if it may not end the sessions of a revoked user", async () => {
    const login = await newUser(CREATE, { revocation_statements: "SELECT 'NOLOGIN is set elsewhere'" });
    await postgres.query(`ALTER ROLE "${login.user}" SUPERUSER`);
    const session = await postgres.connect(login);
    await mount.revoke(mount.lease);
    expect(mount.logged).toContainEqual(expect.stringContaining("open sessions of the user go on"));
    await session.end();
  });
});
