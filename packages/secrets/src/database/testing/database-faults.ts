/** The contract for faults, for the engine with a driver and its real server. */
import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterAll, beforeAll, vi } from "vitest";
import { EffectMount } from "../../testing/effect-mount.ts";
import { EngineTrials } from "../../testing/faults/engine-trials.ts";
import { faultContract, type Operations, RUNS_ALL_FAULTS } from "../../testing/faults/fault-contract.ts";
import { StreamProxy } from "../../testing/faults/fault-proxy.ts";
import { databaseFactory } from "../backend.ts";
import { NEW_CONNECTION, settingsOf } from "../connection-row.ts";
import type { ConnectionSettings, Database, DatabaseDriver } from "../driver.ts";

export interface FaultSuite {
  /** The driver's folder, as `faultContract` takes it. */
  readonly covers: string;
  readonly driver: DatabaseDriver;
  /** The real server. */
  readonly server: { readonly port: number };
  /** Its password is that of the service. */
  readonly administrator: string;
  /** The settings that lead to this port on 127.0.0.1. */
  readonly address: (port: number) => Partial<Pick<ConnectionSettings, "connectionUrl" | "extra">>;
  readonly creation: readonly string[];
  /** Makes a user that may administer others. */
  readonly adminCreation: readonly string[];
  /** Logs in without the driver. Rejects if the server refuses. */
  readonly logIn: (user: { readonly username: string; readonly password: string }) => Promise<Session>;
  /** The server caches a password for two seconds, and takes a new one only every few, so the sample has no rotation. */
  readonly rotatesSlowly?: true;
}

interface Session {
  /** Rejects when the server has ended the session. */
  ask(): Promise<unknown>;
  close(): Promise<void>;
}

const LONG = { signal: new AbortController().signal };
const FIRST = "first-Passw0rd";

/** Returns the mount, which has the connection `main` through the proxy and the static role `batch`. */
export function databaseFaults(suite: FaultSuite): { readonly mount: EffectMount; readonly proxy: StreamProxy } {
  const { covers, driver, server, creation } = suite;
  const [mount, proxy] = [new EffectMount(databaseFactory), new StreamProxy(server)];
  const leased: string[] = [];
  let direct: Database;
  const trials = new EngineTrials({
    mount,
    // No driver lists users. A deletion tells whether one was there.
    async objects() {
      const left: string[] = [];
      for (const username of leased.splice(0)) if (await direct.dropUser({ username }, [], LONG)) left.push(username);
      return left;
    },
  });
  const works = async ({ username = "", password = "" }): Promise<boolean> => {
    const session = await suite.logIn({ username, password }).catch(() => undefined);
    await session?.close();
    return session !== undefined;
  };
  if (suite.rotatesSlowly && RUNS_ALL_FAULTS) proxy.minHangMs = 2500;
  mount.beforeEffect = async () =>
    leased.push(...[...mount.leases.values()].map(({ internal }) => internal["username"] as string));

  beforeAll(async () => {
    const login = { username: suite.administrator, password: SERVICE_PASSWORD };
    const settings = settingsOf({ name: "direct", row: NEW_CONNECTION, mount: {} });
    direct = await driver.open({ ...settings, ...login, ...suite.address(server.port) }, nodeEntropy);
    const credential = { type: "password", value: FIRST } as const;
    for (const [username, statements] of Object.entries({ faults_root: suite.adminCreation, faults_batch: creation })) {
      const user = { username, credential, expiresAtMs: Date.UTC(2100, 0) };
      await direct.createUser(user, { creation: statements, rollback: [] }, LONG);
    }
    const { connectionUrl: connection_url, extra = [] } = suite.address(proxy.port);
    const connection = { plugin_name: driver.plugins[0], connection_url, ...Object.fromEntries(extra) };
    await trials.must("POST config/main", {
      ...connection,
      username: "faults_root",
      password: FIRST,
      allowed_roles: "*",
    });
    await trials.must("POST roles/app", { db_name: "main", creation_statements: creation });
    await trials.must("POST roles/tried", { db_name: "main", creation_statements: creation, verify_login: true });
    const role = { db_name: "main", username: "faults_batch", password: FIRST, skip_import_rotation: true };
    await trials.must("POST static-roles/batch", { ...role, rotation_period: "10000h" });
    return suite.rotatesSlowly && !RUNS_ALL_FAULTS ? undefined : delayPasswords(driver, proxy, direct);
  });
  afterAll(() => {
    mount.close();
    return direct.close();
  });

  const rotations: Operations = {
    ...trials.rotated("a password", { rotate: "POST rotate-role/batch", read: "GET static-creds/batch", works }),
    ...trials.root(
      "POST rotate-root/main",
      () => trials.must("POST config/main", {}),
      () => trials.cycle("GET creds/app"),
    ),
  };
  const operations = {
    ...trials.leased("a user", "GET creds/app", works),
    ...((RUNS_ALL_FAULTS || !suite.rotatesSlowly) && rotations),
  };
  faultContract({ covers, proxy, operations, sample: 2 });
  const { "revokes a tried user": _same, ...tried } = trials.leased("a tried user", "GET creds/tried", works);
  if (RUNS_ALL_FAULTS || covers.endsWith("redis")) faultContract({ covers, proxy, operations: tried, sample: 0 });
  return { mount, proxy };
}

/** A login hides its password from the proxy, so the real server gets the password or the user late. Returns the undoing. */
function delayPasswords(driver: DatabaseDriver, proxy: StreamProxy, direct: Database): () => void {
  const open = driver.open.bind(driver);
  const setRoot = (value: string) =>
    direct.changeCredential({ username: "faults_root", credential: { type: "password", value } }, [], LONG);
  const spy = vi.spyOn(driver, "open").mockImplementation(async (settings, entropy) => {
    const database = await open(settings, entropy);
    if (settings.username !== "faults_root") return database;
    if (proxy.postpones("unknown credential", () => setRoot(settings.password))) await setRoot(`not-${FIRST}`);
    const change = database.changeCredential.bind(database);
    database.changeCredential = async (user, statements, wait) => {
      if (!proxy.postpones("late credential", () => direct.changeCredential(user, statements, LONG)))
        await change(user, statements, wait);
    };
    const create = database.createUser.bind(database);
    database.createUser = async (user, statements, wait) => {
      const later = () => direct.createUser(user, statements, LONG);
      if (!(/[-_]tried?[-_]/i.test(user.username) && proxy.postpones("late credential", later)))
        await create(user, statements, wait);
    };
    return database;
  });
  return () => spy.mockRestore();
}
