import { randomBytes } from "node:crypto";
import {
  issue,
  type RunningService,
  SERVICE_PASSWORD,
  SERVICE_START_MS,
  Service,
  startService,
} from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import { type Document, MongoClient } from "mongodb";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { CONNECTIONS, settingsOf } from "../../connection-row.ts";
import { STATIC_ROLES } from "../../static-role-row.ts";
import { databaseFaults } from "../../testing/database-faults.ts";
import { driverContract } from "../../testing/driver-contract.ts";
import { engineContract } from "../../testing/engine-contract.ts";
import { mongodbDriver } from "./driver.ts";

interface Login {
  readonly username: string;
  readonly password: string;
}

const ADMIN: Login = { username: "admin", password: SERVICE_PASSWORD };
const READ = { role: "read", db: "shop" };
const creation = [JSON.stringify({ roles: [READ] })];
const plugin_name = "mongodb-database-plugin";
const urlOf = (hosts: string, rest = "/admin") => `mongodb://{{username}}:{{password}}@${hosts}${rest}`;

/** Sends one command on a connection of its own. One host is asked directly, and several as a replica set. */
async function ask(hosts: string, body: Document, auth?: Login, db = "admin"): Promise<Document> {
  const direct = !hosts.includes(",") && { directConnection: true, serverSelectionTimeoutMS: 5000 };
  const options = { ...direct, ...(auth && { auth, authSource: db }) };
  const client = new MongoClient(`mongodb://${hosts}`, options);
  try {
    return await client.db("find" in body ? "shop" : db).command(body);
  } finally {
    await client.close();
  }
}

const isUp = (port: number) => ask(`127.0.0.1:${port}`, { ping: 1 });
const addAdmin = (host: string) => ask(host, { createUser: ADMIN.username, pwd: ADMIN.password, roles: ["root"] });

function engineOn(hosts: () => string) {
  const roles = { administrator: ["userAdminAnyDatabase"], reader: [READ], idle: [] };
  const use = (login: Login, db?: string) => ask(hosts(), { find: "fruit" }, login, db);
  const mount = engineContract({
    connection: () => ({ plugin_name, connection_url: urlOf(hosts()) }),
    creation,
    use,
    addUser: ({ username, password }, kind) =>
      ask(hosts(), { createUser: username, pwd: password, roles: roles[kind] }, ADMIN),
  });
  return { mount, use, read: async (role: string) => (await mount.data(`GET creds/${role}`)) as Login };
}

describe("a single server", () => {
  const ca = issue("authority");
  const own = issue("server", { issuer: ca });
  const server = new Service("mongodb", isUp, { "tls.pem": own.key + own.cert, "ca.crt": ca.cert });
  const host = () => `127.0.0.1:${server.port}`;
  beforeAll(() => addAdmin(host()));

  describe("the contract", () => {
    driverContract({
      covers: "database/drivers/mongodb",
      driver: mongodbDriver,
      server,
      administrator: ADMIN.username,
      address: (port) => ({ connectionUrl: urlOf(`127.0.0.1:${port}`) }),
      tls: { ca: ca.cert, certificate: own.cert, settings: () => ({}) },
      socketsPerSession: 2,
      creation,
      adminCreation: ['{"db": "admin", "roles": [{"role": "root"}]}'],
      brokenCreation: [JSON.stringify({ roles: [READ, "s3cret-nonsense"] })],
      oddName: "v-o'b\"r`%41\\'n;--$$/@:{$ne}.é",
      logIn: async (auth) => {
        const client = await new MongoClient(`mongodb://${host()}`, { auth }).connect();
        return { ask: () => client.db("shop").command({ find: "fruit" }), close: () => client.close() };
      },
    });
  });

  describe("the engine", () => {
    const { mount, use, read } = engineOn(host);

    it("drops a user in the database that it was created in, whatever the role says by then", async () => {
      await mount.ask("POST roles/local", {
        db_name: "main",
        creation_statements: '{"db": "shop", "roles": ["read"]}',
      });
      const user = await read("local");
      await mount.ask("POST roles/local", { creation_statements: creation, revocation_statements: '{"db": "admin"}' });
      await mount.renew(mount.lease);
      await use(user, "shop");
      await mount.revoke(mount.lease);
      await expect(use(user, "shop")).rejects.toThrow("Authentication failed");
    });

    it("makes no lease for a statement that it cannot read", async () => {
      await mount.ask("POST roles/broken", { db_name: "main", creation_statements: '{"db": "shop"}' });
      expect((await mount.ask("GET creds/broken")).error).toContain("must be one JSON object");
      expect(mount.leases.size).toBe(0);
    });

    it("logs in with a client certificate", async () => {
      const { key, cert } = issue("engine", { issuer: ca });
      const client = new MongoClient(`mongodb://${host()}`, { auth: ADMIN });
      await client.db("$external").command({ createUser: "CN=engine", roles: [{ role: "root", db: "admin" }] });
      await client.close();
      const connection_url = `mongodb://${host()}/admin?tls=true`;
      const config = {
        plugin_name,
        connection_url,
        tls_ca: ca.cert,
        tls_certificate_key: key + cert,
        allowed_roles: "*",
      };
      expect((await mount.ask("POST config/certified", config)).error).toBeUndefined();
      await mount.ask("POST roles/certified", { db_name: "certified", creation_statements: creation });
      await use(await read("certified"));
    });
  });
});

describe("a replica set", () => {
  const members = new Map<string, RunningService>();
  const hosts = () => [...members.keys()].join(",");
  const primary = async () => String((await ask(hosts(), { hello: 1 }))["me"]);

  beforeAll(async () => {
    const files = { "set.key": randomBytes(24).toString("base64") };
    const start = async () => {
      const member = await startService("mongodb", isUp, files);
      members.set(`127.0.0.1:${member.port}`, member);
    };
    await Promise.all([start(), start(), start()]);
    const [first = ""] = members.keys();
    const list = [...members.keys()].map((host, _id) => ({ _id, host }));
    await ask(first, { replSetInitiate: { _id: "tests", members: list, settings: { heartbeatIntervalMillis: 500 } } });
    // An election by timeout would take ten seconds.
    const elect = async () => {
      await ask(first, { replSetStepUp: 1 }).catch(() => undefined);
      await addAdmin(await primary());
    };
    await vi.waitFor(elect, { timeout: 60_000, interval: 500 });
  }, SERVICE_START_MS);
  afterAll(() => Promise.all([...members.values()].map((member) => member.stop())), 120_000);

  const { mount, use, read } = engineOn(hosts);

  describe("whose primary is behind a proxy", () => {
    const server = { port: 0 };
    const host = () => `127.0.0.1:${server.port}`;
    beforeAll(async () => {
      server.port = Number((await primary()).split(":")[1]);
    });
    const behind = databaseFaults({
      covers: "database/drivers/mongodb",
      driver: mongodbDriver,
      server,
      administrator: ADMIN.username,
      address: (port) => ({ connectionUrl: urlOf(`127.0.0.1:${port}`, "/admin?directConnection=true") }),
      creation,
      adminCreation: ['{"db": "admin", "roles": ["userAdminAnyDatabase"]}'],
      logIn: async (auth) => {
        await ask(host(), { connectionStatus: 1 }, auth);
        return { ask: async () => undefined, close: async () => undefined };
      },
    });

    const served = async () => (await behind.mount.data("GET static-creds/batch")) as Login;
    const logIn = ({ username, password }: Login) => ask(host(), { find: "fruit" }, { username, password });

    it("serves the password that works while a majority is missing, and begins no rotation then", async () => {
      const { mount: own, proxy } = behind;
      const first = await served();
      const lockers = await Promise.all(
        [...members.keys()]
          .filter((member) => member !== host())
          .map((member) => new MongoClient(`mongodb://${member}`, { auth: ADMIN, directConnection: true }).connect()),
      );
      const tell = (body: Document) => Promise.all(lockers.map((locker) => locker.db("admin").command(body)));
      // The secondaries stop writing after the check for a majority, just before the change.
      proxy.beforeCall = (data) => (data.includes("updateUser") ? tell({ fsync: 1, lock: true }) : undefined);
      const rotation = own.ask("POST rotate-role/batch");
      try {
        await vi.waitFor(() => expect(logIn(first)).rejects.toThrow("Authentication failed"), 60_000);
        proxy.beforeCall = () => undefined;
        proxy.cut();
        expect(await rotation).toMatchObject({ status: 500 });
        await logIn(await served());
        expect(STATIC_ROLES.require(own.storage, "batch").password).toBe(first.password);

        own.nowMs += 60_000;
        const [root] = await Promise.all([
          own.ask("POST rotate-root/main"),
          expect(own.tick()).rejects.toThrow("so none was made"),
        ]);
        expect(root.error).toContain("so none was made");
        expect(CONNECTIONS.require(own.storage, "main").rotation).toBeUndefined();
        await logIn(await served());
      } finally {
        await tell({ fsyncUnlock: 1 });
        for (const locker of lockers) await locker.close();
      }
      const pending = await served();
      await vi.waitFor(() => own.tick(), 60_000);
      expect(STATIC_ROLES.require(own.storage, "batch")).toMatchObject({ password: pending.password, busyUntilMs: 0 });
      await logIn(pending);
    });
  });

  it("follows a change of primary", async () => {
    const [before, user] = [await primary(), await read("app")];
    await ask(before, { replSetStepDown: 30 }, ADMIN);
    await mount.revoke(mount.lease);
    expect(await primary()).not.toBe(before);
    await expect(use(user)).rejects.toThrow("Authentication failed");
    await use(await read("app"));
  }, 90_000);

  it("goes on when the primary is gone", async () => {
    const before = await primary();
    await members.get(before)?.stop();
    expect((await mount.ask("POST rotate-root/main")).error).toBeUndefined();
    await use(await read("app"));
    members.delete(before);
  }, 90_000);

  it("does not call a user removed until a majority has the change", async () => {
    const [{ username }, leader] = [await read("app"), await primary()];
    const secondary = present(
      [...members.keys()].find((host) => host !== leader),
      "two members are left",
    );
    const row = present(CONNECTIONS.read(mount.storage, "main"), "the connection exists");
    const database = await mongodbDriver.open(settingsOf({ name: "main", row, mount: {} }), nodeEntropy);
    const drop = (ms: number) => database.dropUser({ username }, [], { signal: AbortSignal.timeout(ms) });
    const locker = await new MongoClient(`mongodb://${secondary}`, { auth: ADMIN, directConnection: true }).connect();
    await locker.db("admin").command({ fsync: 1, lock: true });
    try {
      await vi.waitFor(async () => {
        await expect(drop(1000)).rejects.toThrow("did not answer in time");
        expect((await ask(leader, { usersInfo: username }, ADMIN))["users"]).toEqual([]);
      }, 30_000);
      await expect(drop(1500)).rejects.toThrow("did not answer in time");
    } finally {
      await locker.db("admin").command({ fsyncUnlock: 1 });
      await locker.close();
    }
    expect(await drop(60_000)).toBe(false);
    await database.close();
  }, 120_000);
});
