import { makeServerCertificates } from "@strongroom/cluster";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { EffectMount } from "../../../testing/effect-mount.ts";
import { databaseFactory } from "../../backend.ts";
import type { ConnectionSettings } from "../../driver.ts";
import { driverContract } from "../../testing/driver-contract.ts";
import { mysqlDriver } from "./driver.ts";
import { MysqlSessions } from "./sessions.ts";

const certificates = makeServerCertificates({ hosts: ["127.0.0.1"], nowMs: Date.now(), entropy: nodeEntropy });

const CREATION = "CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'";

describe.each([
  ["MariaDB", "mariadb"],
  ["MySQL", "mysql"],
])("%s", (_name, service) => {
  const logIn = async ({ username = "root", password = SERVICE_PASSWORD, port = server.port } = {}) => {
    const login = { user: username, password, allowPublicKeyRetrieval: true };
    const session = await createConnection({ host: "127.0.0.1", port, ...login });
    session.on("error", () => undefined);
    return {
      ask: (sql = "SELECT 1") => session.query(sql),
      close: () => session.end(),
    };
  };

  const server: Service = new Service(service, async (port) => (await logIn({ port })).close(), {
    "tls.crt": certificates.certPem,
    "tls.key": certificates.keyPem,
  });

  describe("the contract", () => {
    driverContract({
      covers: "database/drivers/mysql",
      driver: mysqlDriver,
      server,
      administrator: "root",
      address: (port) => ({ connectionUrl: `{{username}}:{{password}}@tcp(127.0.0.1:${port})/` }),
      tls: { ca: certificates.caPem, certificate: certificates.certPem, settings: () => ({}) },
      creation: [`${CREATION}; GRANT SELECT ON *.* TO '{{name}}'@'%'`],
      adminCreation: [`${CREATION}; GRANT ALL ON *.* TO '{{name}}'@'%' WITH GRANT OPTION;`],
      brokenCreation: [CREATION, "GRANT NONSENSE '{{password}}' TO '{{name}}'@'%'"],
      oddName: "v-o'b\"r`%41\\'n;-- $$/@:é",
      logIn,
    });
  });

  const settings = (): ConnectionSettings => ({
    name: "orders",
    connectionUrl: `{{username}}:{{password}}@tcp(127.0.0.1:${server.port})/`,
    username: "root",
    password: SERVICE_PASSWORD,
    disableEscaping: false,
    maxOpenConnections: 2,
    maxIdleConnections: 2,
    maxConnectionLifetimeSeconds: 0,
    tls: undefined,
    extra: new Map(),
  });

  it.each([
    ["", true],
    ["?tls=preferred", true],
    ["?tls=false", false],
  ])("encrypts the connection with %j: %s", async (parameters, encrypted) => {
    const connectionUrl = settings().connectionUrl + parameters;
    const sessions = new MysqlSessions(await import("mysql2"), { ...settings(), connectionUrl });
    const session = await sessions.open(new AbortController().signal);
    const [[, cipher] = []] = await session.query("SHOW STATUS LIKE 'Ssl_cipher'");
    expect(cipher !== "").toBe(encrypted);
    session.end();
  });

  describe("an account that is no superuser", () => {
    const mount = new EffectMount(databaseFactory);
    const asRoot = async (...statements: string[]): Promise<void> => {
      const root = await logIn();
      for (const sql of statements) await root.ask(sql);
      await root.close();
    };
    const read = async (path: string) =>
      JSON.parse((await mount.ask(`GET ${path}`)).text) as Parameters<typeof logIn>[0];
    const works = (login: Parameters<typeof logIn>[0]) =>
      logIn(login).then(
        (session) => session.close().then(() => true),
        () => false,
      );
    const configure = (name: string, username: string) =>
      mount.ask(`POST config/${name}`, {
        plugin_name: "mysql-database-plugin",
        connection_url: settings().connectionUrl,
        allowed_roles: "*",
        username,
        password: "first",
      });
    const grant = async (privilege: string): Promise<void> => {
      await asRoot(`GRANT ${privilege} ON *.* TO manager`);
      // Open sessions keep their global privileges.
      mount.restart();
    };
    beforeAll(async () => {
      const users = ["manager", "batch", "plain"].map((name) => `CREATE USER ${name} IDENTIFIED BY 'first'`);
      await asRoot(...users, "GRANT CREATE USER ON *.* TO manager", "GRANT SELECT ON mysql.user TO manager");
      await configure("main", "manager");
      await mount.ask("POST roles/app", { db_name: "main", creation_statements: CREATION });
      await mount.ask("POST static-roles/batch", { db_name: "main", username: "batch", rotation_period: "1h" });
    });
    afterAll(() => mount.close());

    it("warns of sessions that it cannot see or end, and ends them once it may", async () => {
      const session = await logIn(await read("static-creds/batch"));
      const warnings = async () => {
        const leased = await logIn(await read("creds/app"));
        await mount.revoke(mount.lease);
        await leased.close().catch(() => undefined);
        const rotation = await mount.ask("POST rotate-role/batch", { end_sessions: true });
        return [...mount.logged.splice(0), ...(rotation.warnings ?? [])];
      };
      expect(await warnings()).toEqual(Array(2).fill(expect.stringMatching(/cannot be seen: .* PROCESS$/)));
      await grant("PROCESS");
      expect(await warnings()).toEqual(Array(2).fill(expect.stringContaining("cannot be ended")));
      await grant(service === "mysql" ? "CONNECTION_ADMIN" : "CONNECTION ADMIN");
      await mount.ask("POST rotate-role/batch");
      await session.ask();
      expect(await warnings()).toEqual([]);
      await expect.poll(() => session.ask().catch(() => "ended")).toBe("ended");
    });

    it("drops a user whose trigger has a fixed definer, and keeps the trigger working", async () => {
      await asRoot(
        "CREATE DATABASE shop",
        "CREATE TABLE shop.orders (total INT)",
        "CREATE USER 'shop-owner'@'%' ACCOUNT LOCK",
        "GRANT ALL ON shop.* TO 'shop-owner'@'%'",
        "GRANT ALL ON shop.* TO manager WITH GRANT OPTION",
      );
      const privilege = service === "mysql" ? "SET_ANY_DEFINER" : "SET USER";
      await asRoot(`GRANT ${privilege} ON *.* TO manager WITH GRANT OPTION`);
      mount.restart();
      const grants = ["ALL ON shop.*", `${privilege} ON *.*`].map((each) => `GRANT ${each} TO '{{name}}'@'%'`);
      await mount.ask("POST roles/migration", { db_name: "main", creation_statements: [CREATION, ...grants] });
      const migrate = async (definer: string) => {
        const user = await read("creds/migration");
        const session = await logIn(user);
        await session.ask("DROP TRIGGER IF EXISTS shop.twice");
        await session.ask(
          `CREATE ${definer} TRIGGER shop.twice BEFORE INSERT ON shop.orders FOR EACH ROW SET NEW.total = 2 * NEW.total`,
        );
        await session.close();
        return { user, lease: mount.lease };
      };
      const careless = await migrate("");
      if (service === "mysql") await expect(mount.revoke(careless.lease)).rejects.toThrow("with a fixed DEFINER");
      const careful = await migrate("DEFINER = 'shop-owner'@'%'");
      for (const { user, lease } of [careless, careful]) {
        await mount.revoke(lease);
        expect(await works(user)).toBe(false);
      }
      const root = await logIn();
      await root.ask("INSERT INTO shop.orders VALUES (21)");
      expect((await root.ask("SELECT total FROM shop.orders"))[0]).toEqual([{ total: 42 }]);
      await root.close();
    });

    it.runIf(service === "mysql")(
      "discards a second password, unless the role's own statements retain it",
      async () => {
        const retain = (name: string, password: string) =>
          `ALTER USER ${name} IDENTIFIED BY '${password}' RETAIN CURRENT PASSWORD`;
        await asRoot(
          retain("manager", "other"),
          retain("manager", "first"),
          retain("batch", "other"),
          retain("batch", "next"),
        );
        for (const [username, path] of [
          ["manager", "rotate-root/main"],
          ["batch", "rotate-role/batch"],
        ]) {
          expect(await works({ username, password: "other" })).toBe(true);
          expect((await mount.ask(`POST ${path}`)).warnings).toEqual([]);
          expect(await works({ username, password: "other" })).toBe(false);
        }
        await mount.ask("POST static-roles/batch", { rotation_statements: retain("batch", "{{password}}") });
        for (const endsSessions of [false, true]) {
          const known = await read("static-creds/batch");
          await mount.ask("POST rotate-role/batch", { end_sessions: endsSessions });
          expect([await works(known), await works(await read("static-creds/batch"))]).toEqual([!endsSessions, true]);
        }
      },
    );

    it.runIf(service === "mysql")(
      "rotates its own password without any privilege, and warns of a second one",
      async () => {
        await configure("plain", "plain");
        expect((await mount.ask("POST rotate-root/plain")).warnings).toEqual([
          expect.stringContaining("second password"),
        ]);
        expect(await works({ username: "plain", password: "first" })).toBe(false);
      },
    );
  });

  describe("statements", () => {
    const wait = { signal: new AbortController().signal };
    const open = (change: object = {}) => mysqlDriver.open({ ...settings(), ...change }, nodeEntropy);
    const user = (username: string, value = "s\\'3\"cret") => ({
      username,
      credential: { type: "password" as const, value },
    });

    it.each(["ANSI_QUOTES", "NO_BACKSLASH_ESCAPES", "ANSI_QUOTES,NO_BACKSLASH_ESCAPES"])(
      "are quoted for the sql_mode %s",
      async (mode) => {
        const connectionUrl = `{{username}}:{{password}}@tcp(127.0.0.1:${server.port})/?sql_mode=%27${mode}%27`;
        const database = await open({ connectionUrl });
        const name = mode.startsWith("ANSI") ? '"{{name}}"' : "'{{name}}'";
        const creation = [`CREATE USER ${name}@'%' IDENTIFIED BY '{{password}}'`];
        await database.createUser(user('v-\\"mode'), { creation, rollback: [] }, wait);
        await (await logIn({ username: 'v-\\"mode', password: "s\\'3\"cret" })).close();
        await database.dropUser({ username: 'v-\\"mode' }, [], wait);
        await database.close();
      },
    );

    it("that revoke a missing user are run to the end", async () => {
      const database = await open();
      const root = await logIn();
      await root.ask("CREATE DATABASE leftover");
      const revocation = [
        "REVOKE ALL PRIVILEGES, GRANT OPTION FROM '{{name}}'@'%'; DROP USER '{{name}}'@'%'; DROP DATABASE leftover",
      ];
      await database.dropUser({ username: "v-gone" }, revocation, wait);
      await expect(root.ask("USE leftover")).rejects.toThrow("Unknown database");
      await root.close();
      await database.close();
    });

    it("drop every account of the user by default, whatever its host", async () => {
      const database = await open();
      const creation = ["127.0.%", "localhost", "o''dd"].map((host) => CREATION.replace("'%'", `'${host}'`));
      await database.createUser(user("v-hosts", "s3cret"), { creation, rollback: [] }, wait);
      const session = await logIn({ username: "v-hosts", password: "s3cret" });
      expect(await database.dropUser({ username: "v-hosts" }, [], wait)).toBe(true);
      await expect.poll(() => session.ask().catch(() => "ended")).toBe("ended");
      expect(await database.dropUser({ username: "v-hosts" }, [], wait)).toBe(false);
      await database.close();
    });

    it("that miss an account of the user are an error, and the account is locked", async () => {
      const database = await open();
      const creation = ["CREATE USER '{{name}}'@'127.0.0.1' IDENTIFIED BY '{{password}}'"];
      await database.createUser(user("v-local", "s3cret"), { creation, rollback: [] }, wait);
      const login = { username: "v-local", password: "s3cret" };
      const session = await logIn(login);
      const missing = database.dropUser(login, ["DROP USER '{{name}}'@'%'"], wait);
      await expect(missing).rejects.toThrow("ER_CANNOT_USER (1396)");
      await expect(logIn(login)).rejects.toThrow("locked");
      await expect.poll(() => session.ask().catch(() => "ended")).toBe("ended");
      await database.dropUser(login, ["DROP USER '{{name}}'@'127.0.0.1'"], wait);
      await database.close();
    });

    it("that drop a user wait for those that create it", async () => {
      const database = await open();
      const abort = new AbortController();
      const creation = ["CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; DO SLEEP(0.5)"];
      const created = database.createUser(user("v-late"), { creation, rollback: [] }, { signal: abort.signal });
      const root = await logIn();
      const sleeping = async () => {
        const [rows] = await root.ask("SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP%'");
        return rows as unknown[];
      };
      while ((await sleeping()).length === 0);
      abort.abort();
      await expect(created).rejects.toThrow("did not answer in time");
      expect(await sleeping()).toHaveLength(1);
      await database.dropUser({ username: "v-late" }, [], wait);
      expect(await sleeping()).toHaveLength(0);
      await root.close();
      await database.close();
    });
  });
});
