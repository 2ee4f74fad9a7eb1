/** Database plugins below whole cores in memory: the plugin for Redis against Redis, and the test plugin for the faults. */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { writeRehearsal } from "@strongroom/core/common";
import { boundedWait, type DatabasePlugins, type PluginUser, type RegisteredPlugin } from "@strongroom/logical";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";
import { PluginDatabases, PluginRuntime } from "@strongroom/plugins";
import { lineLogger, MetricsRegistry, present } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom } from "@strongroom/runtime/node";
import { until, VirtualTime } from "@strongroom/runtime/testing";
import { databaseFactoryWith } from "@strongroom/secrets";
import { EffectMount, EngineTrials, FaultProxy, faultContract } from "@strongroom/secrets/testing";
import { encodeHold, HOLD_KEY, runTransaction, type Transaction } from "@strongroom/storage";
import { bodyOf, type MemoryCluster, openCluster } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { installPlugins, readJournal } from "./programs.ts";

const directory = mkdtempSync(join(tmpdir(), "plugins-"));
afterAll(() => rmSync(directory, { recursive: true }));
const hashes = await installPlugins(directory, "test-plugin", "vault-plugin-database-redis");
const ROOT_PASSWORD = "root-sesame-1";
const FILES: RegisteredPlugin = {
  type: "database",
  name: "files",
  version: "",
  command: "test-plugin",
  sha256: hashes["test-plugin"],
  args: [],
  env: [],
  isPinned: false,
  revision: "1",
};

type Login = Record<"username" | "password", string>;

/** The timers of the plugins run only by `pluginTime`. */
function newRuntime() {
  const log: string[] = [];
  const pluginTime = new VirtualTime();
  const runtime = new PluginRuntime({
    clock: nodeClock,
    timers: pluginTime,
    random: nodeRandom,
    entropy: nodeEntropy,
    metrics: new MetricsRegistry(),
    logger: lineLogger({ level: "debug", format: "json", write: (line) => void log.push(line) }),
    directory,
  });
  return { runtime, log, pluginTime };
}

/** Returns a cluster with the mount `db`. */
async function newCluster() {
  const { runtime, log, pluginTime } = newRuntime();
  const plugins = new PluginDatabases(runtime);
  const cluster = await openCluster({
    backends: [databaseFactoryWith(async () => plugins)],
    pluginDirectory: directory,
  });
  onTestFinished(() => runtime.close());
  await cluster.write("sys/mounts/db", { type: "database" });
  return { cluster, log, pluginTime };
}

async function lease(cluster: MemoryCluster, role: string): Promise<Login & { readonly id: string }> {
  const result = await cluster.call("read", `db/creds/${role}`);
  const { leaseId } = present(result.kind === "data" ? result.lease : undefined, "the user has a lease");
  return { ...(bodyOf(result) as Login), id: leaseId };
}

/** Does the leader's work until a request that waits for it is answered. */
async function withLeader(cluster: MemoryCluster, request: Promise<string>): Promise<string> {
  await until(async () => {
    await cluster.runTasks("lease-tasks", "lease-expiry", "mount-sweep");
    cluster.time.advance(50);
    return (await Promise.race([request, nextTurn(undefined)])) !== undefined;
  });
  return request;
}

describe("the plugin for Redis", () => {
  const ask = async ({ username, password }: Login, command: string, port = redis.port): Promise<string> => {
    const args = ["-p", String(port), "--user", username, ...command.split(" ")];
    const { stdout } = await promisify(execFile)("redis-cli", args, {
      env: { ...process.env, REDISCLI_AUTH: password },
    });
    return stdout.trim();
  };
  const ADMIN = { username: "default", password: SERVICE_PASSWORD };
  const works = async (login: Login): Promise<boolean> => (await ask(login, "PING")) === "PONG";
  const redis: Service = new Service("redis", (port) => ask(ADMIN, "PING", port));

  it("makes, renews and drops users, and rotates a static role and its own password", async () => {
    const { cluster, log } = await newCluster();
    await ask(ADMIN, `ACL SETUSER vault ON >${ROOT_PASSWORD} +@all`);
    await ask(ADMIN, "ACL SETUSER shop ON >first +ping");
    const command = "vault-plugin-database-redis";
    await cluster.write("sys/plugins/catalog/database/cache", { command, sha256: hashes[command], version: "0.7.0" });
    const details = { host: "127.0.0.1", port: String(redis.port), username: "vault" };
    const settings = { plugin_name: "cache", ...details, allowed_roles: "*" };
    const refusal = await cluster.code("update", "db/config/cache", {
      body: { ...settings, password: "wrong-sesame" },
    });
    expect(refusal).toMatch(/^invalid_request: error verifying connection: .*WRONGPASS/);
    await cluster.write("db/config/cache", { ...settings, password: ROOT_PASSWORD });
    const shown = await cluster.read("db/config/cache");
    expect([shown["plugin_version"], shown["connection_details"]]).toEqual(["v0.7.0", details]);

    await cluster.write("db/roles/app", { db_name: "cache", creation_statements: '["+ping"]' });
    const user = await lease(cluster, "app");
    await cluster.write("sys/leases/renew", { lease_id: user.id, increment: "1h" });
    expect(await works(user)).toBe(true);

    await cluster.write("db/rotate-root/cache");
    expect(await works({ username: "vault", password: ROOT_PASSWORD })).toBe(false);
    // This plugin chooses its own names, so the lease must have learnt this one.
    expect(await withLeader(cluster, cluster.code("update", `sys/leases/revoke/${user.id}`))).toBe("ok");
    expect(await works(user)).toBe(false);

    await cluster.write("db/static-roles/shop", { db_name: "cache", username: "shop", rotation_period: "1h" });
    const first = await cluster.read<Login>("db/static-creds/shop");
    expect(await works(first)).toBe(true);
    await cluster.pass(3601);
    await until(async () => (await cluster.read<Login>("db/static-creds/shop")).password !== first.password);
    expect([await works(first), await works(await cluster.read<Login>("db/static-creds/shop"))]).toEqual([false, true]);

    const body = { db_name: "cache", username: "nobody", rotation_period: "1h" };
    expect(await cluster.code("update", "db/static-roles/typo", { body })).toContain("unable to update user");
    expect(await cluster.data("list", "db/static-roles/")).toEqual({ keys: ["shop"] });
    expect(log.join()).not.toContain("sesame");
  });
});

/** Adds the test plugin as `files`, the connection `main` and the role `app`. */
async function newFiles(args: readonly string[] = [], settings: object = {}) {
  const scene = await newCluster();
  const { cluster } = scene;
  const users = mkdtempSync(join(directory, "users-"));
  const journal = `${users}.journal`;
  writeFileSync(join(users, "root"), ROOT_PASSWORD);
  const register = (version: string, name = "files") =>
    cluster.write(`sys/plugins/catalog/database/${name}`, {
      command: "test-plugin",
      sha256: hashes["test-plugin"],
      args: [`-journal=${journal}`, ...args],
      version,
    });
  await register("v1.0.0");
  const connection = { plugin_name: "files", directory: users, username: "root", password: ROOT_PASSWORD };
  await cluster.write("db/config/main", { ...connection, allowed_roles: "*", ...settings });
  await cluster.write("db/roles/app", { db_name: "main" });
  const starts = () => readJournal(journal).flatMap(({ pid, event }) => (event === "start" ? pid : []));
  return {
    ...scene,
    register,
    connection,
    starts,
    running: () => starts().filter((pid) => existsSync(`/proc/${pid}`)),
    names: () => readdirSync(users).filter((name) => name !== "root"),
    passwordOf: (name: string) => readFileSync(join(users, name), "utf8"),
    leases: async () => (await cluster.data("list", "sys/leases/lookup/db/creds/app/"))?.["keys"] ?? [],
    failWith: async (statement: string): Promise<string> => {
      await cluster.write("db/roles/app", { creation_statements: statement });
      return cluster.code("read", "db/creds/app");
    },
  };
}

describe("a database plugin", () => {
  it("gets its own settings as they were sent, and a read shows only those that are known to be public", async () => {
    const { cluster, connection, log } = await newFiles();
    const own = { ca_cert: "/etc/ca.pem", private_key: "key-sesame", auth_type: "iam", api: { token: "api-sesame" } };
    const written = await cluster.call("update", "db/config/main", { body: own });
    expect(JSON.stringify(written)).not.toContain("ignored");
    await cluster.write("db/config/main", { auth_type: null });
    const shown = await cluster.read("db/config/main");
    expect(shown["connection_details"]).toEqual({ username: "root", ca_cert: "/etc/ca.pem" });
    expect(shown["hidden_details"]).toEqual(["directory", "private_key", "api"]);

    const refusal = await cluster.code("update", "db/config/other", { body: { ...connection, fault: "leak" } });
    expect(refusal).toContain('syntax error near "[redacted]"');
    await until(() => log.filter((line) => line.includes("the statement failed")).length === 2);
    expect(log.join() + JSON.stringify(cluster.node.auditRecords())).not.toContain("sesame");
  });

  it("has a lease before the user exists, which drops the user after a crash", async () => {
    const { cluster, failWith, names, leases, pluginTime } = await newFiles();
    expect(await failWith("late crash")).toContain("the plugin files v1.0.0 has ended with exit code 3");
    expect(names()).toEqual([expect.stringMatching(/^v_app_[a-z0-9]{19}$/)]);
    expect(await failWith("")).toContain("is not running, and can start again");
    expect(await leases()).toHaveLength(1);
    pluginTime.advance(250);
    await cluster.pass(1);
    await until(() => names().length === 0);
  });

  it("hides the new password in an error, and gives up on a user that was never created", async () => {
    const { cluster, failWith, leases } = await newFiles();
    expect(await failWith("fault leak")).toContain('syntax error near "[redacted]"');
    await cluster.pass(1);
    expect(await leases()).toHaveLength(1);
    await until(async () => {
      await cluster.pass(60);
      return ((await leases()) as string[]).length === 0;
    });
  });

  it("keeps the lease of a user that it has created and cannot drop", async () => {
    const { cluster, leases } = await newFiles();
    await cluster.write("db/roles/app", { revocation_statements: "fault refuse" });
    const { id } = await lease(cluster, "app");
    await cluster.pass(600);
    expect(await withLeader(cluster, cluster.code("update", `sys/leases/revoke/${id}`))).toContain("fails on request");
    expect(await leases()).toHaveLength(1);
  });

  it("keeps a root password whose rotation has failed after the change", async () => {
    const { cluster, passwordOf } = await newFiles([], { root_rotation_statements: "late refuse" });
    expect(await cluster.code("update", "db/rotate-root/main")).toContain("fails on request");
    const pending = passwordOf("root");
    expect(pending).not.toBe(ROOT_PASSWORD);
    await lease(cluster, "app");
    await cluster.write("db/config/main", { root_rotation_statements: [] });
    await cluster.pass(60);
    await cluster.write("db/rotate-root/main");
    await lease(cluster, "app");
  });

  it("refuses what it could turn into another statement, or into a user without a password", async () => {
    const { cluster, names } = await newFiles();
    const policy = 'length = 8\nrule "charset" { charset = "\'" }';
    await cluster.write("sys/policies/password/quotes", { policy });
    await cluster.write("db/roles/quoted", { db_name: "main", credential_config: { password_policy: "quotes" } });
    expect(await cluster.code("read", "db/creds/quoted")).toContain("must not have quotes");
    await cluster.write("db/roles/keys", { db_name: "main", credential_type: "rsa_private_key" });
    expect(await cluster.code("read", "db/creds/keys")).toContain('unsupported credential_type: "rsa_private_key"');
    await cluster.write("db/config/main", { username_template: "a b" });
    expect(await cluster.code("read", "db/creds/app")).toContain("only letters, digits");
    const body = { db_name: "main", username: "a", alternate_username: "b", rotation_period: "1h" };
    expect(await cluster.code("update", "db/static-roles/two", { body })).toContain("no alternate_username");
    expect(names()).toEqual([]);
  });

  it("keeps its version until it is told another, and starts anew at a reload", async () => {
    const { cluster, register, starts, running } = await newFiles();
    await register("v2.0.0");
    await cluster.write("db/config/main", { plugin_name: "files" });
    expect(await cluster.read("db/config/main")).toMatchObject({ plugin_version: "v1.0.0" });
    const deregister = () =>
      cluster.code("delete", "sys/plugins/catalog/database/files", { query: new Map([["version", ["v1.0.0"]]]) });
    expect(await deregister()).toContain("config/main");
    const missing = await cluster.code("update", "db/config/main", { body: { plugin_version: "v3.0.0" } });
    expect(missing).toContain("plugin not found in the catalog: files v3.0.0");

    await lease(cluster, "app");
    const before = starts();
    await cluster.write("sys/plugins/reload/database/files");
    await lease(cluster, "app");
    await until(() => running().length === 1);
    expect(before).not.toContain(running()[0]);

    await cluster.write("db/config/main", { plugin_version: "2.0.0" });
    expect(await deregister()).toBe("ok");
    await lease(cluster, "app");
  });

  it("replaces a driver of its name only where a version selects it", async () => {
    const { cluster, register, connection } = await newFiles();
    const plugin_name = "redis-database-plugin";
    const old = { plugin_name, host: "localhost", port: 1, username: "a", password: "b", verify_connection: false };
    await cluster.write("db/config/old", old);
    await register("v1.0.0", plugin_name);
    await cluster.write("db/config/old", old);
    await cluster.write("db/config/plain", old);
    await cluster.write("db/config/new", { ...connection, plugin_name, plugin_version: "v1.0.0" });
    expect(await cluster.read("db/config/plain")).toMatchObject({ plugin_version: "" });
    expect(await cluster.read("db/config/old")).toMatchObject({ plugin_version: "" });
    expect(await cluster.read("db/config/new")).toMatchObject({ plugin_version: "v1.0.0" });
  });

  it.each([
    ["one process", [], 1],
    ["a process each, if it serves only one", ["-single"], 2],
  ])("gives two connections %s, which ends when it is idle", async (_, args, processes) => {
    const { cluster, connection, running, names, pluginTime } = await newFiles(args);
    const others = mkdtempSync(join(directory, "users-"));
    writeFileSync(join(others, "root"), ROOT_PASSWORD);
    await cluster.write("db/config/other", { ...connection, directory: others, allowed_roles: "*" });
    await cluster.write("db/roles/other", { db_name: "other" });
    await Promise.all(["app", "other", "app", "other"].map((role) => lease(cluster, role)));
    expect([names().length, readdirSync(others).length]).toEqual([2, 3]);
    await until(() => running().length === processes);
    pluginTime.advance(60_000);
    await until(() => running().length === 0);
    await lease(cluster, "app");
  });

  it("drops its users when the mount is disabled, and then ends", async () => {
    const { cluster, names, running } = await newFiles();
    await lease(cluster, "app");
    expect(await withLeader(cluster, cluster.code("delete", "sys/mounts/db"))).toBe("ok");
    await cluster.read("sys/mounts");
    expect(names()).toEqual([]);
    await until(() => running().length === 0);
  });

  it("has advice on hold that works after the release", async () => {
    const { cluster, connection, passwordOf } = await newFiles();
    writeFileSync(join(connection.directory, "shop"), "first");
    await cluster.write("db/static-roles/shop", { db_name: "main", username: "shop", rotation_period: "1h" });
    cluster.time.advance(3_601_000);
    writeFileSync(join(connection.directory, "shop"), "from the old cluster");
    await runTransaction(cluster.store, (tx) => hold(tx, cluster), { mode: "write", deadlineMs: Infinity });
    expect((await cluster.read("sys/storage/raft/hold"))["tasks"]).toMatchObject([
      { kind: "not reconciled" },
      { remedy: expect.stringContaining("after the release: strongroom write -f 'db/rotate-role/shop'") },
    ]);
    await cluster.call("delete", "sys/storage/raft/hold");
    await cluster.write("db/rotate-role/shop");
    expect(await cluster.read("db/static-creds/shop")).toMatchObject({ password: passwordOf("shop") });
  });

  it.each([
    ["on hold", hold, "runs no plugin until"],
    ["in a rehearsal", rehearse, "cut-over"],
  ])("does not start %s", async (_, enter, reason) => {
    const { cluster, starts } = await newFiles([], { verify_connection: false });
    await runTransaction(cluster.store, (tx) => enter(tx, cluster), { mode: "write", deadlineMs: Infinity });
    expect(await cluster.code("read", "db/creds/app")).toContain(reason);
    expect(await cluster.code("update", "db/config/main", { body: {} })).toContain(reason);
    expect(starts()).toEqual([]);
  });
});

describe("a database plugin whose changes hang", () => {
  it("is replaced after three timeouts in a row", async () => {
    const { runtime } = newRuntime();
    onTestFinished(() => runtime.close());
    const users = mkdtempSync(join(directory, "users-"));
    const journal = `${users}.journal`;
    writeFileSync(join(users, "root"), ROOT_PASSWORD);
    const connection = new PluginDatabases(runtime).connect({
      mountUuid: "m",
      plugin: { ...FILES, args: [`-journal=${journal}`] },
      settings: { directory: users, username: "root", password: ROOT_PASSWORD },
      secrets: [],
      logsIn: true,
    });
    const count = (wanted: string) => readJournal(journal).filter(({ event }) => event === wanted).length;
    for (const nth of [1, 2, 3]) {
      const wait = new AbortController();
      const dropped = connection.dropUser({ username: "a", statements: ["fault hang"] }, boundedWait(wait.signal));
      await until(() => count("fault hang") === nth);
      wait.abort();
      await expect(dropped).rejects.toThrow("did not answer in time");
    }
    expect(count("start")).toBe(1);
    await connection.open(boundedWait(new AbortController().signal));
    expect(count("start")).toBe(2);
  });
});

/** Stands between the engine and the host, and has the test plugin play a fault before or after a change. */
class PluginFaults extends FaultProxy {
  around(plugins: DatabasePlugins): DatabasePlugins {
    const both = ["server error", "late server error"] as const;
    return {
      release: (mountUuid) => plugins.release(mountUuid),
      connect: (target) => {
        const real = plugins.connect(target);
        return {
          open: (wait) => real.open(wait),
          createUser: (user, wait) => real.createUser(this.#spoilt("NewUser", user, both), wait),
          changeCredential: (user, wait) => real.changeCredential(this.#spoilt("UpdateUser", user, both), wait),
          changeExpiry: (user, wait) => real.changeExpiry(user, wait),
          // This plugin refuses to drop an absent user, so a revocation that has failed late must be forced.
          dropUser: (user, wait) => real.dropUser(this.#spoilt("DeleteUser", user, ["server error"]), wait),
          close: () => real.close(),
        };
      },
    };
  }

  protected createServer(): Server {
    return createServer();
  }

  #spoilt<T extends PluginUser>(name: string, user: T, kinds: readonly ("server error" | "late server error")[]): T {
    const fault = this.meet({ name, faults: kinds.map((kind) => ({ kind })) });
    return fault === undefined ? user : { ...user, statements: [fault === "server error" ? "fault 503" : "late 503"] };
  }
}

describe("the engine with a plugin", () => {
  const { runtime } = newRuntime();
  const proxy = new PluginFaults();
  const plugins = proxy.around(new PluginDatabases(runtime));
  const mount = new EffectMount(databaseFactoryWith(async () => plugins));
  const users = mkdtempSync(join(directory, "users-"));
  const trials = new EngineTrials({ mount, objects: () => readdirSync(users) });
  const works = ({ username = "", password = "" }): boolean =>
    existsSync(join(users, username)) && readFileSync(join(users, username), "utf8") === password;

  beforeAll(async () => {
    Object.assign(mount.storage, { findPlugin: () => FILES });
    for (const name of ["root", "batch"]) writeFileSync(join(users, name), ROOT_PASSWORD);
    const login = { username: "root", password: ROOT_PASSWORD };
    await trials.must("POST config/main", { plugin_name: "files", directory: users, ...login, allowed_roles: "*" });
    await trials.must("POST roles/app", { db_name: "main" });
    await trials.must("POST static-roles/batch", { db_name: "main", username: "batch", rotation_period: "10000h" });
  });
  afterAll(() => runtime.close());

  const operations = {
    ...trials.leased("a user", "GET creds/app", works),
    ...trials.rotated("a password", { rotate: "POST rotate-role/batch", read: "GET static-creds/batch", works }),
    ...trials.root("POST rotate-root/main", () => trials.cycle("GET creds/app")),
  };
  faultContract({ covers: "database/drivers/plugin", proxy, operations });
});

function hold(tx: Transaction, { store }: MemoryCluster): void {
  tx.put(HOLD_KEY, 0, encodeHold({ snapshotMs: 1000, restoredMs: Math.floor(store.logTimeMs()) }));
}

function rehearse(tx: Transaction, { node }: MemoryCluster): void {
  const nobody = { administrators: [], importer: "", offboarded: [] };
  writeRehearsal(node.services.identities.rows, tx, {
    move: "m",
    namespace: "",
    sinceMs: 0,
    closingUntilMs: 0,
    ...nobody,
  });
}
