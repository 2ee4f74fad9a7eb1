/** The tests that every driver passes against its real server. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { SERVICE_PASSWORD, temporaryDirectory } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DatabaseError } from "../database-error.ts";
import type { ConnectionSettings, Database } from "../driver.ts";
import { databaseFaults, type FaultSuite } from "./database-faults.ts";
import { TestProxy } from "./proxy.ts";

export interface DriverSuite extends FaultSuite {
  /** For TLS with a server whose certificate names only 127.0.0.1. */
  readonly tls?: {
    readonly ca: string;
    readonly certificate: string;
    readonly settings: () => Partial<ConnectionSettings>;
  };
  /** The sockets of one session, if the library needs more than one. */
  readonly socketsPerSession?: number;
  /** Fails after the user was made, with `{{password}}` in the statement that fails. */
  readonly brokenCreation: readonly string[];
  /** A name that needs all the quoting which the database allows in names. */
  readonly oddName: string;
}

const ODD_PASSWORD = "p'w\"d`%41%s\\'\\n;--$$ #{{name}}/@:?é";
const COMMON = {
  name: "orders",
  connectionUrl: "",
  password: SERVICE_PASSWORD,
  disableEscaping: false,
  maxOpenConnections: 4,
  maxIdleConnections: 4,
  maxConnectionLifetimeSeconds: 0,
  tls: undefined,
  extra: new Map<string, string>(),
};
const NONE = { creation: [], rollback: [] };
const LONG = { signal: new AbortController().signal };

export function driverContract(suite: DriverSuite): void {
  const { driver, creation, socketsPerSession = 1 } = suite;
  const databases: Database[] = [];
  const proxies: TestProxy[] = [];

  const open = async (change: Partial<ConnectionSettings> = {}, port = suite.server.port): Promise<Database> => {
    const settings = { ...COMMON, username: suite.administrator, ...suite.address(port), ...change };
    driver.check(settings);
    const database = await driver.open(settings, nodeEntropy);
    databases.push(database);
    return database;
  };
  const proxy = async (target: number | undefined): Promise<{ proxy: TestProxy; port: number }> => {
    const made = new TestProxy(target);
    proxies.push(made);
    return { proxy: made, port: await made.listen() };
  };
  const user = (username: string, password = "s3cret-Passw0rd") => ({
    username,
    credential: { type: "password" as const, value: password },
    expiresAtMs: Date.UTC(2100, 0),
  });
  const works = async (username: string, password = "s3cret-Passw0rd"): Promise<boolean> => {
    try {
      const session = await suite.logIn({ username, password });
      await session.ask();
      await session.close();
      return true;
    } catch {
      return false;
    }
  };
  const failure = async (call: Promise<unknown>): Promise<DatabaseError> => {
    const error = await call.then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    expect(error).toBeInstanceOf(DatabaseError);
    return error as DatabaseError;
  };

  afterEach(async () => {
    await Promise.all(databases.splice(0).map((database) => database.close()));
    await Promise.all(proxies.splice(0).map((made) => made.close()));
  });

  describe("the engine behind a proxy", () => void databaseFaults(suite));

  describe("verify", () => {
    it("accepts settings that work", async () => {
      await (await open()).verify(LONG);
    });

    it("reports a wrong password of the connection, and does not repeat it", async () => {
      const error = await failure((await open({ password: "wr0ng-secret" })).verify(LONG));
      expect(error).toMatchObject({ loginRefused: true, outcome: "not-done" });
      expect(error.message).toContain('"orders"');
      expect(error.message).not.toContain("wr0ng-secret");
    });

    it("reports a server that is down", async () => {
      const { proxy: gone, port } = await proxy(undefined);
      await gone.close();
      proxies.pop();
      expect(await failure((await open({}, port)).verify(LONG))).toMatchObject({
        loginRefused: false,
        outcome: "not-done",
      });
    });

    it("ends with the signal when a server accepts and never answers", async () => {
      const { proxy: silent, port } = await proxy(undefined);
      const database = await open({}, port);
      const abort = new AbortController();
      const error = failure(database.verify({ signal: abort.signal }));
      await vi.waitFor(() => expect(silent.open).toBe(1), 10_000);
      abort.abort();
      expect(await error).toMatchObject({ loginRefused: false, outcome: "not-done" });
      await database.close();
      await vi.waitFor(() => expect(silent.open).toBe(0), 20_000);
    });
  });

  it("logs in as another user, and compares the privileges of users", async () => {
    const database = await open();
    const [blue, green, admin] = [user("login_blue"), user("login_green"), user("login_admin")];
    for (const each of [blue, green]) await database.createUser(each, { ...NONE, creation }, LONG);
    await database.createUser(admin, { ...NONE, creation: suite.adminCreation }, LONG);
    await database.logIn({ username: blue.username, password: blue.credential.value }, LONG);
    const error = await failure(database.logIn({ username: blue.username, password: "wr0ng-secret" }, LONG));
    expect(error).toMatchObject({ loginRefused: true, outcome: "not-done" });
    expect(error.message).not.toContain("wr0ng-secret");
    const privilegesOf = async ({ username }: typeof blue) =>
      (await database.privilegesOf({ username }, LONG)).toSorted();
    expect(await privilegesOf(green)).toEqual(await privilegesOf(blue));
    expect(await privilegesOf(admin)).not.toEqual(await privilegesOf(blue));
    for (const each of [blue, green, admin]) await database.dropUser(each, [], LONG);
  });

  it.runIf(suite.tls !== undefined)("accepts only the certificate that it expects", async () => {
    const { ca = "", settings } = suite.tls ?? {};
    const verify = async (tls: ConnectionSettings["tls"]) => (await open({ ...settings?.(), tls })).verify(LONG);
    await verify({ ca });
    await verify({ skipVerify: true });
    for (const tls of [{ ca, serverName: "db.example" }, { serverName: "127.0.0.1" }]) {
      const error = await failure(verify(tls));
      expect(error.message).toContain("certificate");
      expect(error).toMatchObject({ loginRefused: false, outcome: "not-done" });
    }
  });

  it.runIf(suite.tls !== undefined)("trusts the system's authorities, and a certificate that is no root", async () => {
    const { ca = "", certificate = "", settings } = suite.tls ?? {};
    await (await open({ ...settings?.(), tls: { ca: certificate } })).verify(LONG);
    const directory = temporaryDirectory();
    writeFileSync(join(directory, "company.crt"), ca);
    vi.stubEnv("SSL_CERT_DIR", directory);
    onTestFinished(() => void vi.unstubAllEnvs());
    await (await open({ ...settings?.(), tls: { serverName: "127.0.0.1" } })).verify(LONG);
  });

  describe("the life of a user", () => {
    it("begins with a login and ends with all its sessions", async () => {
      const database = await open();
      await database.createUser(user("v-life"), { ...NONE, creation }, LONG);
      const session = await suite.logIn({ username: "v-life", password: "s3cret-Passw0rd" });
      await session.ask();
      await database.renewUser(user("v-life"), [], LONG);
      await session.ask();
      await database.dropUser({ username: "v-life" }, [], LONG);
      await expect(vi.waitFor(() => expect(session.ask()).rejects.toThrow(), 10_000)).resolves.not.toThrow();
      await session.close().catch(() => undefined);
      expect(await works("v-life")).toBe(false);
    });

    it("changes the credential", async () => {
      const database = await open();
      await database.createUser(user("v-change"), { ...NONE, creation }, LONG);
      await database.changeCredential(user("v-change", "n3xt-Passw0rd"), [], LONG);
      expect([await works("v-change"), await works("v-change", "n3xt-Passw0rd")]).toEqual([false, true]);
      await database.dropUser({ username: "v-change" }, [], LONG);
    });

    it("ends the sessions of one user on request, if the driver can", async () => {
      const database = await open();
      // The contract of the engine expects a warning then.
      if (database.endSessions === undefined) return;
      const names = [suite.oddName, "v-stays"];
      for (const name of names) await database.createUser(user(name), { ...NONE, creation }, LONG);
      const [ended, kept] = await Promise.all(
        names.map((username) => suite.logIn({ username, password: "s3cret-Passw0rd" })),
      );
      const warn = vi.fn();
      await database.endSessions?.({ username: suite.oddName }, { ...LONG, warn });
      await vi.waitFor(() => expect(ended?.ask()).rejects.toThrow(), 10_000);
      await kept?.ask();
      expect([warn.mock.calls, await works(suite.oddName)]).toEqual([[], true]);
      for (const session of [ended, kept]) await session?.close().catch(() => undefined);
      for (const username of names) await database.dropUser({ username }, [], LONG);
    });

    it("may end twice, or before it began", async () => {
      const database = await open();
      await database.createUser(user("v-twice"), { ...NONE, creation }, LONG);
      await database.dropUser({ username: "v-twice" }, [], LONG);
      await database.dropUser({ username: "v-twice" }, [], LONG);
      await database.dropUser({ username: "v-never" }, [], LONG);
    });

    it("keeps names and passwords with quotes, percent signs and backslashes", async () => {
      const database = await open();
      await database.createUser(user(suite.oddName, "first"), { ...NONE, creation: suite.adminCreation }, LONG);
      await database.changeCredential(user(suite.oddName, ODD_PASSWORD), [], LONG);
      expect(await works(suite.oddName, ODD_PASSWORD)).toBe(true);
      const own = await open({ username: suite.oddName, password: ODD_PASSWORD });
      await own.verify(LONG);
      await own.createUser(user("v-odd", ODD_PASSWORD), { ...NONE, creation }, LONG);
      expect(await works("v-odd", ODD_PASSWORD)).toBe(true);
      await own.changeCredential(user(suite.oddName, "n3xt-Passw0rd"), [], LONG);
      expect(await works(suite.oddName, "n3xt-Passw0rd")).toBe(true);
      await database.dropUser({ username: "v-odd" }, [], LONG);
      await database.dropUser({ username: suite.oddName }, [], LONG);
      expect([await works("v-odd", ODD_PASSWORD), await works(suite.oddName, "n3xt-Passw0rd")]).toEqual([false, false]);
    });
  });

  it("undoes a creation that fails half-way, and does not repeat its statements", async () => {
    const database = await open();
    const error = await failure(
      database.createUser(user("v-broken"), { ...NONE, creation: suite.brokenCreation }, LONG),
    );
    expect(error.message).not.toMatch(/s3cret|v-broken/);
    expect(await works("v-broken")).toBe(false);
    await database.createUser(user("v-broken"), { ...NONE, creation }, LONG);
    expect(await works("v-broken")).toBe(true);
    await database.dropUser({ username: "v-broken" }, [], LONG);
  });

  describe("connections", () => {
    it("stay within their limit, and are closed at the end", async () => {
      const { proxy: counted, port } = await proxy(suite.server.port);
      const database = await open({ maxOpenConnections: 2, maxIdleConnections: 1 }, port);
      const names = Array.from({ length: 6 }, (_, i) => `v-many-${i}`);
      await Promise.all(names.map((name) => database.createUser(user(name), { ...NONE, creation }, LONG)));
      await vi.waitFor(() => expect(counted.open).toBe(socketsPerSession), 10_000);
      await Promise.all(names.map((username) => database.dropUser({ username }, [], LONG)));
      await vi.waitFor(() => expect(counted.open).toBe(socketsPerSession), 10_000);
      expect(counted.most).toBeLessThanOrEqual(2 * socketsPerSession);
      await database.close();
      await vi.waitFor(() => expect(counted.open).toBe(0), 10_000);
    });

    it("are opened again after the server closed them", async () => {
      const { proxy: cut, port } = await proxy(suite.server.port);
      const database = await open({}, port);
      await database.verify(LONG);
      cut.cut();
      await vi.waitFor(() => expect(cut.open).toBe(0), 10_000);
      await database.verify(LONG);
    });
  });
}
