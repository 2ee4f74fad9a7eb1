/** One mount of a real plugin process, with its rows in memory and without a server. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  invalid,
  type PluginAnswer,
  type PluginEntry,
  type PluginFailure,
  type PluginInstance,
  type PluginMount,
  type PluginRequest,
  type PluginRows,
} from "@strongroom/logical";
import { PluginRuntime, pluginBackends } from "@strongroom/plugins";
import { type Logger, MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { installPlugins, readJournal } from "./programs.ts";

const LIMIT_MS = 30_000;
const PATIENT = { timeout: LIMIT_MS };
const directory = mkdtempSync(join(tmpdir(), "plugins-"));
const journal = join(directory, "journal");
let sha256: string;
/** The lines that plugins have logged. */
let logged: unknown[];
let runtime: PluginRuntime;
let backends: ReturnType<typeof pluginBackends>;

beforeAll(async () => {
  sha256 = (await installPlugins(directory, "test-plugin"))["test-plugin"];
}, 900_000);
afterAll(() => rmSync(directory, { recursive: true }));

beforeEach(() => {
  const world = { clock: nodeClock, timers: nodeTimers, random: nodeRandom, entropy: nodeEntropy };
  logged = [];
  const keep: Logger["info"] = (_message, fields) => void logged.push(fields?.["output"]);
  const logger: Logger = { ...silentLogger, info: keep, error: keep, child: () => logger };
  runtime = new PluginRuntime({ ...world, logger, metrics: new MetricsRegistry(), directory });
  backends = pluginBackends(runtime);
});
afterEach(async () => {
  await backends.close();
  await runtime.close();
  rmSync(journal, { force: true });
});

function memoryRows(): PluginRows {
  const rows = new Map<string, Uint8Array>();
  return {
    get: async (key) => rows.get(key),
    put: async (key, value) => void rows.set(key, value),
    delete: async (key) => void rows.delete(key),
    async list(prefix) {
      const below = [...rows.keys()].filter((key) => key.startsWith(prefix));
      return [...new Set(below.map((key) => key.slice(prefix.length).replace(/\/.*/, "/")))].sort();
    },
  };
}

function start(args: readonly string[] = [], own: Partial<PluginMount> = {}): Promise<PluginInstance> {
  const kind = own.kind ?? "secret";
  const program: PluginEntry = {
    type: kind,
    name: "test",
    version: "",
    command: "test-plugin",
    args: [`-journal=${journal}`, ...args],
    env: [],
    sha256,
  };
  const ada = { id: "e1", name: "ada", namespaceId: "root", metadata: {} };
  return backends.start(program, {
    kind,
    backendUuid: "uuid",
    type: "test",
    accessor: "test_1",
    options: { colour: "red" },
    rows: memoryRows(),
    system: {
      settings: () => ({ path: "test/", defaultLeaseTtlSeconds: 60, maxLeaseTtlSeconds: 600 }),
      cluster: async () => ({ id: "c1", name: "cluster" }),
      entity: async () => ({ ...ada, disabled: false, aliases: [] }),
      groupsOf: async () => [{ ...ada, id: "g1", name: "admins" }],
      generatePassword: async (policy) => `by-${policy}`,
      wrap: () => Promise.reject(invalid("not in this test")),
    },
    ...own,
  });
}

function requestOf(line: string, data: object = {}, rest: Partial<PluginRequest> = {}): PluginRequest {
  const [operation, path] = line.split(" ") as [PluginRequest["operation"], string];
  return { id: "r1", operation, path, data: JSON.stringify(data), remoteAddress: "192.0.2.1", ...rest };
}

function ask(instance: PluginInstance, ...request: Parameters<typeof requestOf>): Promise<PluginAnswer> {
  return instance.call({ kind: "request", request: requestOf(...request) }, LIMIT_MS);
}

async function dataOf(...args: Parameters<typeof ask>): Promise<Record<string, unknown>> {
  const answer = await ask(...args);
  if (answer.kind !== "data") throw new Error(JSON.stringify(answer));
  return JSON.parse(answer.data);
}

const pidOf = async (instance: PluginInstance) => (await dataOf(instance, "read status"))["pid"] as number;
const nextPid = (instance: PluginInstance) => vi.waitFor(() => pidOf(instance), PATIENT);
const events = () => readJournal(journal).map(({ event }) => event);

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe("an instance of a plugin", { timeout: 120_000 }, () => {
  it("serves rows, existence checks, help, periodic work and the system view", async () => {
    const engine = await start();
    expect(engine.specialPaths).toEqual({ sudo: ["admin"], unauthenticated: expect.arrayContaining(["public/*"]) });
    const exists = (path: string) => engine.call({ kind: "exists", request: requestOf(`create ${path}`) }, LIMIT_MS);
    expect(await exists("data/a/b")).toEqual({ kind: "existence", exists: false });
    expect(await exists("nowhere")).toEqual({ kind: "existence" });
    expect(await dataOf(engine, "create data/a/b", { value: "é" })).toEqual({ version: 1 });
    expect(await exists("data/a/b")).toEqual({ kind: "existence", exists: true });
    expect(await dataOf(engine, "read data/a/b")).toEqual({ value: "é", version: 1 });
    expect(await dataOf(engine, "list data/")).toEqual({ keys: ["a/"] });
    expect(await ask(engine, "delete data/a/b")).toEqual({ kind: "empty" });
    expect(await ask(engine, "read data/a/b")).toEqual({ kind: "not-found" });
    expect(await ask(engine, "list data/")).toEqual({ kind: "not-found" });
    expect(await ask(engine, "create data/a")).toMatchObject({ status: 400, message: "the value is missing" });
    expect(await ask(engine, "read nowhere")).toMatchObject({ reason: "refused", status: 404 });
    expect(await ask(engine, "delete counter")).toMatchObject({ reason: "refused", status: 405 });

    const caller = { tokenHash: "hash", accessor: "a1", displayName: "ada", entityId: "e1" };
    expect(await dataOf(engine, "read echo", {}, { caller, headers: { "x-trace-id": ["7"] } })).toMatchObject({
      client_token: "hash",
      mount_point: "test/",
      remote_address: "192.0.2.1",
      headers: { "X-Trace-Id": ["7"] },
    });
    const system = await dataOf(engine, "read system", { policy: "long" }, { caller });
    expect(system).toMatchObject({ default_ttl: 60, max_ttl: 600, password: "by-long" });
    expect(JSON.stringify([system["entity"], system["groups"]])).toMatch(/ada.*admins/);
    expect(await dataOf(engine, "read status")).toMatchObject({ backend_uuid: "uuid", options: { colour: "red" } });
    expect(await engine.call({ kind: "help", path: "" }, LIMIT_MS)).toMatchObject({
      data: expect.stringContaining('"/creds/{role}"'),
    });
    expect(await engine.call({ kind: "periodic" }, LIMIT_MS)).toEqual({ kind: "empty" });
    expect(events()).toContain("periodic");
  });

  it("removes the secrets of a request from its error and from the log", async () => {
    const engine = await start();
    const { message } = (await ask(engine, "update fault/leak", { password: 'open "sesame"' })) as PluginFailure;
    expect(message).toBe('syntax error near "[redacted]"');
    await vi.waitFor(() => expect(logged).toContain("the statement failed with [redacted]"), PATIENT);
    expect(logged.join()).not.toContain("sesame");
    await ask(engine, "update fault/leak", { password: "guessed" });
    expect(await ask(engine, "update fault/guessed")).toMatchObject({ message: expect.stringContaining("guessed") });
  });

  it("renews and revokes a lease from what the core has stored", async () => {
    const engine = await start();
    const issued = await ask(engine, "update creds/app", { ttl: 30, max_ttl: 90 });
    const grant = { ttlSeconds: 30, maxTtlSeconds: 90, renewable: true };
    expect(issued).toMatchObject({ lease: grant });
    const { internal } = JSON.parse(JSON.stringify(issued)).lease;
    const lease = { leaseId: "l1", path: "creds/app", issueTimeMs: 1, expireTimeMs: 2, incrementSeconds: 0, internal };
    expect(await engine.call({ kind: "renew", lease }, LIMIT_MS)).toMatchObject({ lease: grant });
    expect(await engine.call({ kind: "revoke", lease }, LIMIT_MS)).toEqual({ kind: "empty" });
    expect(await ask(engine, "list issued/")).toEqual({ kind: "not-found" });
  });

  it("grants and renews a login, and never the policy root", async () => {
    const method = await start(["-login"], { kind: "auth" });
    const ada = { username: "ada", password: "right" };
    await ask(method, "update users/ada", { password: "right", policies: ["app"], groups: ["admins"] });
    const request = requestOf("update login", ada);
    expect(await method.call({ kind: "alias-lookahead", request }, LIMIT_MS)).toEqual({ kind: "name", name: "ada" });
    expect(await ask(method, "update login", { ...ada, password: "wrong" })).toMatchObject({
      reason: "wrong-credentials",
      status: 400,
    });
    const answer = await ask(method, "update login", ada);
    if (answer.kind !== "auth") throw new Error(JSON.stringify(answer));
    const { login } = answer;
    expect(login).toMatchObject({ policies: ["app"], aliasName: "ada", groupAliases: ["admins"] });
    const renewal = { kind: "renew-login", path: "login", login, issueTimeMs: 1, incrementSeconds: 0 } as const;
    expect(await method.call(renewal, LIMIT_MS)).toEqual(answer);

    await ask(method, "update users/ada", { password: "right", policies: ["app", "Root"] });
    const refusal = { reason: "refused", message: "auth methods cannot create root tokens" };
    expect(await ask(method, "update login", ada)).toMatchObject(refusal);
    expect(await method.call(renewal, LIMIT_MS)).toMatchObject(refusal);
  });

  it("shares a process among mounts, keeps their rows apart, and ends it with the last one", async () => {
    const [one, other] = await Promise.all([start(), start()]);
    const pid = await pidOf(one);
    expect(await pidOf(other)).toBe(pid);
    await ask(one, "create data/a", { value: "1" });
    expect(await ask(other, "read data/a")).toEqual({ kind: "not-found" });
    await one.end();
    expect(events()).toContain("cleanup");
    expect(await ask(one, "read data/a")).toMatchObject({ reason: "not-running", status: 503 });
    expect(await pidOf(other)).toBe(pid);
    await other.end();
    expect(isAlive(pid)).toBe(false);
  });

  it("starts a process for each mount of a program that serves only one", async () => {
    const mounts = await Promise.all([start(["-single"]), start(["-single"]), start(["-single"])]);
    expect(new Set(await Promise.all(mounts.map(pidOf))).size).toBe(3);
  });

  it("sets every mount up again after a crash", async () => {
    const [one, other] = await Promise.all([start(), start()]);
    await ask(other, "create data/a", { value: "kept" });
    const pid = await pidOf(one);
    expect(await ask(one, "update fault/crash")).toMatchObject({ reason: "unknown-outcome" });
    expect(await nextPid(one)).not.toBe(pid);
    expect(await nextPid(other)).toBe(await pidOf(one));
    expect(await dataOf(other, "read data/a")).toMatchObject({ value: "kept" });
    expect(events().filter((event) => event === "fault crash")).toHaveLength(1);
  });

  it("gives an error for nonsense, and goes on", async () => {
    const engine = await start();
    const pid = await pidOf(engine);
    for (const [fault, message] of [
      ["nonsense", "its data is not valid JSON"],
      ["garbage", "cannot be read"],
      ["token", "a secrets engine cannot grant a login"],
    ]) {
      const failure = { reason: "unknown-outcome", message: expect.stringContaining(String(message)) };
      expect(await ask(engine, `read fault/${fault}`)).toMatchObject(failure);
    }
    expect(await pidOf(engine)).toBe(pid);
  });

  it("ends a hanging call at its deadline, and restarts a plugin whose calls keep hanging", async () => {
    const engine = await start();
    const pid = await pidOf(engine);
    const hang = () => engine.call({ kind: "request", request: requestOf("read fault/hang") }, 50);
    for (const answer of await Promise.all([hang(), hang(), hang(), hang()])) {
      expect(answer).toMatchObject({ reason: "unknown-outcome", message: expect.stringContaining("in time") });
    }
    expect(await pidOf(engine)).toBe(pid);
    for (let i = 0; i < 3; i++) await hang();
    expect(await nextPid(engine)).not.toBe(pid);
  });

  it("passes on a refused write, and restarts after a write whose outcome is unknown", async () => {
    const rows = memoryRows();
    const put = vi
      .fn<PluginRows["put"]>((...row) => rows.put(...row))
      .mockRejectedValueOnce(invalid("the budget is used up"));
    const engine = await start([], { rows: { ...rows, put } });
    const pid = await pidOf(engine);
    expect(await ask(engine, "update counter")).toMatchObject({ reason: "refused", message: "the budget is used up" });
    expect(await pidOf(engine)).toBe(pid);
    put.mockImplementationOnce((key, value) => rows.put(key, value).then(() => Promise.reject(new Error("no leader"))));
    expect(await ask(engine, "update counter")).toMatchObject({ reason: "unknown-outcome" });
    expect(await nextPid(engine)).not.toBe(pid);
    expect(await dataOf(engine, "update counter")).toEqual({ count: 2 });
  });

  it("ends only after the writes that are under way", async () => {
    const [begun, commit] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const put = () => {
      begun.resolve();
      return commit.promise;
    };
    const engine = await start([], { rows: { ...memoryRows(), put } });
    const writing = ask(engine, "update counter");
    await begun.promise;
    const hasEnded = vi.fn();
    const ending = engine.end().then(hasEnded);
    await vi.waitFor(() => expect(events()).toContain("cleanup"), PATIENT);
    expect(await writing).toMatchObject({ reason: "unknown-outcome" });
    expect(hasEnded).not.toHaveBeenCalled();
    commit.resolve();
    await ending;
  });

  it.each([
    [["-login"], "it is not a secrets engine"],
    [["-setup=refuse"], "the test plugin fails on request"],
    [["-setup=crash"], "has ended"],
    [["-start=exit"], "did not start"],
  ])("does not start with %j, and leaves no process", async (args, reason) => {
    await expect(start(args)).rejects.toThrow(reason);
    expect(readJournal(journal).filter(({ pid }) => isAlive(pid))).toEqual([]);
  });

  it("abandons a setup that hangs when the node closes", async () => {
    const refused = expect(start(["-setup=hang"])).rejects.toThrow();
    await vi.waitFor(() => expect(events()).toContain("fault hang"), PATIENT);
    await backends.close();
    await refused;
    expect(readJournal(journal).filter(({ pid }) => isAlive(pid))).toEqual([]);
  });
});
