import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { escapeLiteral } from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";
import { Postgres } from "./testing/postgres.ts";

const CREATION = `CREATE USER "{{name}}" WITH PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}";`;

/** Each of these characters means something in a URL or in SQL. */
const ADMIN_PASSWORD = "p@ss/w:rd%41\\'";

const postgres = new Postgres();
const mount = new EffectMount(databaseFactory);
afterAll(() => mount.close());

interface Creds {
  readonly username: string;
  readonly password: string;
}

const creds = async (role = "readonly"): Promise<Creds> => {
  const answer = await mount.ask(`GET creds/${role}`);
  expect(answer.error).toBe(undefined);
  return JSON.parse(answer.text) as Creds;
};

beforeAll(async () => {
  await postgres.query("CREATE TABLE fruit AS SELECT 'pear' AS name");
  await postgres.query(`CREATE ROLE "vault-admin" CREATEROLE LOGIN PASSWORD ${escapeLiteral(ADMIN_PASSWORD)}`);
  await postgres.query('GRANT ALL ON fruit TO "vault-admin" WITH GRANT OPTION');
  const configured = await mount.ask("POST config/postgres-prod", {
    plugin_name: "postgresql-database-plugin",
    connection_url: postgres.url,
    allowed_roles: "readonly, app-*",
    username: "vault-admin",
    password: ADMIN_PASSWORD,
  });
  expect(configured).toEqual({ status: 204, text: "", warnings: [] });
  const role = { db_name: "postgres-prod", creation_statements: CREATION, default_ttl: "1h", max_ttl: "24h" };
  expect(await mount.ask("POST roles/readonly", role)).toMatchObject({ status: 204 });
});

const refused = (login: Creds): Promise<void> =>
  expect(postgres.query("SELECT 1", { user: login.username, password: login.password })).rejects.toThrow(
    "password authentication failed",
  );
const works = async (login: Creds): Promise<void> => {
  expect(await postgres.query("SELECT 1", { user: login.username, password: login.password })).toEqual([1]);
};

describe("creds", () => {
  it("creates a user with the role's rights, until its lease ends", async () => {
    const { username, password } = await creds();
    expect(username).toMatch(/^v-.*-readonly-[A-Za-z0-9]{20}-\d{10}$/);
    const login = { user: username, password };
    expect(await postgres.query("SELECT name FROM fruit", login)).toEqual(["pear"]);
    await expect(postgres.query("DELETE FROM fruit", login)).rejects.toThrow("permission denied");
    await mount.revoke(mount.lease);
    await refused({ username, password });
    expect(await postgres.users()).toEqual([]);
  });

  it("ends the open sessions of a revoked user, and keeps its objects", async () => {
    const creation = `${CREATION} GRANT CREATE ON SCHEMA public TO "{{name}}"`;
    await postgres.query('GRANT CREATE ON SCHEMA public TO "vault-admin" WITH GRANT OPTION');
    await mount.ask("POST roles/app-maker", { db_name: "postgres-prod", creation_statements: [creation] });
    const { username, password } = await creds("app-maker");
    const session = await postgres.connect({ user: username, password });
    await session.query("CREATE TABLE made AS SELECT 7 AS seven");
    await mount.revoke(mount.lease);
    await expect(session.query("SELECT 1")).rejects.toThrow();
    expect(await postgres.query("SELECT seven FROM made")).toEqual([7]);
    expect(await postgres.users()).toEqual([]);
  });

  it("extends the user with its lease", async () => {
    const { username } = await creds();
    const validUntil = () => postgres.query(`SELECT rolvaliduntil::text FROM pg_roles WHERE rolname = '${username}'`);
    expect(await validUntil()).toEqual(["2030-01-01 13:00:05+00"]);
    mount.nowMs += 1_800_000;
    await mount.renew(mount.lease);
    expect(await validUntil()).toEqual(["2030-01-01 13:30:05+00"]);
    await mount.revoke(mount.lease);
  });

  it("ends the user by the present while the log time is ahead", async () => {
    mount.aheadMs = 86_400_000;
    onTestFinished(() => {
      mount.aheadMs = 0;
    });
    const { username } = await creds();
    const secondsLeft = async () => {
      const query = `SELECT extract(epoch FROM rolvaliduntil) FROM pg_roles WHERE rolname = '${username}'`;
      return Number((await postgres.query(query))[0]) - (mount.nowMs - mount.aheadMs) / 1000;
    };
    expect(await secondsLeft()).toBe(3605);
    mount.nowMs += 1_800_000;
    await mount.renew(mount.lease);
    expect(await secondsLeft()).toBe(3605);
    await mount.revoke(mount.lease);
  });

  it("revokes with the role's statements, or with those of the lease if the role is deleted", async () => {
    const role = {
      db_name: "postgres-prod",
      creation_statements: CREATION,
      revocation_statements: [
        `INSERT INTO revoked VALUES ('{{name}}'); REVOKE ALL ON fruit, revoked, made FROM "{{name}}"; DROP ROLE "{{name}}"`,
      ],
    };
    await postgres.query("CREATE TABLE revoked (name text)");
    await postgres.query('GRANT ALL ON revoked TO "vault-admin"');
    await mount.ask("POST roles/app-logged", role);
    const { username } = await creds("app-logged");
    await mount.ask("DELETE roles/app-logged");
    await mount.revoke(mount.lease);
    expect(await postgres.query("SELECT name FROM revoked")).toEqual([username]);
  });

  it("removes the user if the role's statements are empty", async () => {
    const role = { db_name: "postgres-prod", creation_statements: CREATION, revocation_statements: [" ; ", "-- none"] };
    await mount.ask("POST roles/app-empty", role);
    const login = await creds("app-empty");
    await mount.revoke(mount.lease);
    await refused(login);
  });

  it("leaves neither user nor lease behind if a statement fails", async () => {
    const broken = { db_name: "postgres-prod", creation_statements: `${CREATION}; GRANT missing TO "{{name}}"` };
    await mount.ask("POST roles/app-broken", broken);
    expect(await mount.ask("GET creds/app-broken")).toMatchObject({
      status: 500,
      error: 'database connection "postgres-prod": role "missing" does not exist (SQLSTATE 42704)',
    });
    expect(mount.leases.size).toBe(0);
    expect(await postgres.users()).toEqual([]);
  });

  it("has a user for each lease, however many clients there are and whichever sessions the server closes", async () => {
    const closeSessions = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'strongroom'`;
    const requests = Array.from({ length: 40 }, () => mount.ask("GET creds/readonly"));
    for (let i = 0; i < 5; i++) await postgres.query(closeSessions);
    const statuses = (await Promise.all(requests)).map(({ status }) => status);
    expect(statuses).toContain(200);
    await mount.revoke();
    expect(mount.leases.size).toBe(statuses.filter((status) => status === 200).length);
    expect(await postgres.users()).toHaveLength(mount.leases.size);
    for (const lease of mount.leases.values()) await mount.revoke(lease);
    expect(await postgres.users()).toEqual([]);
  });

  it("refuses roles that the connection does not allow", async () => {
    await mount.ask("POST roles/other", { db_name: "postgres-prod", creation_statements: CREATION });
    expect(await mount.ask("GET creds/other")).toMatchObject({
      status: 400,
      error: '"other" is not an allowed role: add it to allowed_roles of its connection',
    });
    expect(await mount.ask("GET creds/nothing")).toMatchObject({ status: 400, error: "unknown role: nothing" });
  });
});

describe("names and passwords with quotes, percent signs and backslashes", () => {
  const PASSWORD = `q'"\\ %41 $$ ; -- {{name}} é`;
  const url = () => postgres.url;

  beforeAll(async () => {
    mount.generatePassword = () => PASSWORD;
    const template = '{{ printf "v-\\"; DROP TABLE fruit; -- \'\\\\%%s %s" (random 8) }}';
    const connection = { plugin_name: "postgresql-database-plugin", connection_url: url(), allowed_roles: "*" };
    const login = { username: "postgres", password: SERVICE_PASSWORD };
    const own = { username_template: template, password_policy: "odd", password_authentication: "scram-sha-256" };
    expect(await mount.ask("POST config/odd", { ...connection, ...login, ...own })).toMatchObject({ status: 204 });
  });

  it.each([
    [`CREATE USER "{{name}}" PASSWORD '{{password}}'`],
    [`CREATE USER {{name}} PASSWORD {{password}}`],
    [`CREATE USER "{{name}}" PASSWORD E'{{password}}'`],
    [`CREATE USER "{{name}}" PASSWORD $${"$"}{{password}}$$`],
    [`DO $x$ BEGIN CREATE USER "{{name}}" PASSWORD '{{password}}'; END $x$`],
    [Buffer.from(`CREATE USER "{{name}}"; ALTER USER "{{name}}" PASSWORD '{{password}}'`).toString("base64")],
  ])("are only data in %s", async (statement) => {
    for (const password_authentication of ["password", "scram-sha-256"]) {
      await mount.ask("POST config/odd", { password_authentication });
      await mount.ask("POST roles/odd", { db_name: "odd", creation_statements: statement });
      const login = await creds("odd");
      expect(login.password).toBe(PASSWORD);
      expect(login.username).toContain(`"; DROP TABLE fruit; -- '\\%s`);
      await works(login);
      await mount.revoke(mount.lease);
      expect(await postgres.users()).toEqual([]);
    }
  });
});

describe("rotate-root", () => {
  it("sets a password that is stored only in the server", async () => {
    expect(await mount.ask("POST rotate-root/postgres-prod")).toMatchObject({ status: 204 });
    await refused({ username: "vault-admin", password: ADMIN_PASSWORD });
    await works(await creds());
    await mount.revoke(mount.lease);
  });

  it("fails no request that has read the old password", async () => {
    mount.beforeEffect = async () => {
      mount.beforeEffect = () => Promise.resolve();
      expect(await mount.ask("POST rotate-root/postgres-prod")).toMatchObject({ status: 204 });
    };
    await works(await creds());
    await mount.revoke(mount.lease);
  });
});

describe("static roles", () => {
  const current = async (): Promise<Creds> => (await mount.data("GET static-creds/app-batch")) as Creds;

  beforeAll(async () => {
    await postgres.query("CREATE ROLE batch LOGIN PASSWORD 'first'");
    // Version 16 and later let a role change only the users that it administers.
    await postgres.query('GRANT batch TO "vault-admin" WITH ADMIN OPTION');
  });

  it("rotate the password at once, on request, and when the period has passed", async () => {
    const role = { db_name: "postgres-prod", username: "batch", rotation_period: "1h" };
    expect(await mount.ask("POST static-roles/app-batch", role)).toMatchObject({ status: 204 });
    await refused({ username: "batch", password: "first" });
    const passwords = [await current()];
    await mount.ask("POST rotate-role/app-batch");
    passwords.push(await current());
    mount.nowMs += 3_599_000;
    await mount.tick();
    expect(await current()).toMatchObject({ ttl: 1, password: passwords[1]?.password });
    mount.nowMs += 1000;
    await mount.tick();
    passwords.push(await current());
    expect(new Set(passwords.map(({ password }) => password)).size).toBe(3);
    for (const old of passwords.slice(0, 2)) await refused(old);
    await works(await current());
  });

  it("hold up neither other roles nor new users while another session locks one", async () => {
    await postgres.query("CREATE ROLE free LOGIN");
    const locking = await postgres.connect({ user: "postgres", password: SERVICE_PASSWORD });
    await locking.query("BEGIN; ALTER ROLE batch CONNECTION LIMIT 9");
    const blocked = mount.ask("POST rotate-role/app-batch");
    await expect.poll(() => postgres.query("SELECT count(*)::int FROM pg_locks WHERE NOT granted")).toEqual([1]);
    const role = { db_name: "postgres-prod", username: "free", rotation_period: "1h" };
    expect(await mount.ask("POST static-roles/app-free", role)).toMatchObject({ status: 204 });
    await works(await creds());
    await locking.end();
    expect(await blocked).toMatchObject({ status: 204 });
    await works(await current());
  });

  it("are not created if the user does not exist", async () => {
    const role = { db_name: "postgres-prod", username: "nobody", rotation_period: "1h" };
    expect(await mount.ask("POST static-roles/app-nobody", role)).toMatchObject({ status: 500 });
    expect(await mount.ask("GET static-roles/app-nobody")).toMatchObject({ status: 404 });
  });

  it("take over a password without a rotation", async () => {
    await postgres.query("ALTER ROLE batch PASSWORD 'imported'");
    await mount.ask("DELETE static-roles/app-batch");
    const role = { db_name: "postgres-prod", username: "batch", rotation_schedule: "0 0 * * SAT" };
    await mount.ask("POST static-roles/app-batch", { ...role, password: "imported", skip_import_rotation: true });
    expect(await current()).toMatchObject({ password: "imported", last_vault_rotation: null });
    await works(await current());
  });
});
