import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Barrier, SharedKeys } from "@strongroom/barrier";
import { createClusterCa } from "@strongroom/cluster";
import { freePort, serve, temporaryDirectory } from "@strongroom/network/testing";
import { conditionReport, MetricsRegistry, silentLogger, statesIn, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { until } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseServerConfig } from "../config/server-config.ts";
import { WorkerTurnover } from "../seal/worker-turnover.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { configText, loggingTo, NODE_WORLD, settingsOf } from "../testing/node-config.ts";
import { ScriptedThreads } from "../testing/scripted-threads.ts";
import { Admission } from "./admission.ts";
import { NotAdmittedError, Supervisor } from "./supervisor.ts";
import type { Wait } from "./waiting-core.ts";
import type { WaitingListener } from "./waiting-listener.ts";

const FULL = { type: "fatal", message: "ENOSPC: no space left on device" } as const;

/** Pauses of a few seconds pass at once. The timeouts of ten seconds and more stay as they are. */
const timers: Timers = {
  after: (ms, callback) => nodeTimers.after(ms < 10_000 ? 2 : ms, callback),
  every: (ms, callback) => nodeTimers.every(ms, callback),
  immediate: (callback) => nodeTimers.immediate(callback),
};

function surroundings() {
  const [threads, metrics] = [new ScriptedThreads(), new MetricsRegistry()];
  const [fatal, logged, waits]: [string[], string[], Wait[]] = [[], [], []];
  const state = { isWaiting: false, certificates: 0 };
  const waiting = {
    async open(wait: Wait) {
      waits.push(wait);
      state.isWaiting = true;
    },
    async close() {
      state.isWaiting = false;
    },
  };
  const parts = {
    ...NODE_WORLD,
    timers,
    metrics,
    logger: loggingTo(logged),
    logBuffer: new SharedArrayBuffer(8),
    startThread: threads.start,
    waiting: waiting as WaitingListener,
    certificates: () => ({ listeners: [undefined], grpcListeners: [undefined] }),
    onFatal: ({ message }: Error) => void fatal.push(message),
    onHttpsCertificate: () => void state.certificates++,
    reload: async (subsystem: string) => subsystem === "audit",
  };
  const conditions = () => statesIn([metrics.snapshot()]).filter(({ subjects }) => subjects.length > 0);
  const runs = (...labels: string[]) => until(() => threads.running.join() === labels.join());
  return {
    threads,
    fatal,
    logged,
    waits,
    state,
    parts,
    runs,
    conditions,
    raised: () => conditions().map(({ kind }) => kind.name),
  };
}

async function node(changes: Partial<NodeSettings> = {}) {
  const world = surroundings();
  const settings = { ...settingsOf(await configText(temporaryDirectory())), ...changes };
  const start = async () => {
    const supervisor = await Supervisor.start(settings, world.parts);
    onTestFinished(() => supervisor.close());
    return supervisor;
  };
  return { ...world, start };
}

/** Returns the root key. */
function unseal(buffer: SharedArrayBuffer): Uint8Array {
  const { entropy, clock } = NODE_WORLD;
  const clusterCa = createClusterCa({ clusterId: "00000000-0000-0000-0000-000000000000", entropy });
  const made = Barrier.initialize({ entropy, clock, clusterCa, clusterName: "c", clusterId: new Uint8Array(16) });
  const rootKey = Uint8Array.from(made.rootKey.expose());
  new Barrier({}, { keys: SharedKeys.attach(buffer), entropy, logger: silentLogger }).open({ ...made, rootKey });
  return rootKey;
}

describe("the supervisor", () => {
  it("starts the replica before the workers, closes them before it, and wipes the keys", async () => {
    const { threads, start, fatal } = await node({ workers: 2 });
    const supervisor = await start();
    expect(threads.events.splice(0)).toEqual(["start wal 1", "start replica 1", "start worker 1", "start worker 2"]);
    expect(threads.get("replica 1").heard).toMatchObject([{ type: "attach" }, { type: "attach" }]);
    const { keysBuffer } = threads.get("worker 1").data;
    unseal(keysBuffer);
    await Promise.all([supervisor.close(), supervisor.close()]);
    expect(threads.events.join(", ")).toBe(
      "close worker 1, close worker 2, end worker 1, end worker 2, close replica 1, end replica 1, end wal 1",
    );
    expect([SharedKeys.attach(keysBuffer).isOpen(), fatal]).toEqual([false, []]);
  });

  it("passes messages between the threads, and collects metrics without a thread that is silent", async () => {
    const { threads, start, state } = await node();
    const supervisor = await start();
    const [worker, replica] = [threads.get("worker 1"), threads.get("replica 1")];
    replica.answers["metrics"] = null;
    supervisor.reopenAuditDevices();
    supervisor.reloadCertificates();
    worker.say({ type: "certified" });
    worker.say({ type: "https-certificate" });
    worker.say({ type: "reload", id: 1, subsystem: "audit" });
    worker.say({ type: "reload", id: 2, subsystem: "tls" });
    worker.say({ type: "all-metrics", id: 3 });
    await until(() => worker.heard.at(-1)?.type === "all-metrics");
    expect(worker.heard).toMatchObject([
      { type: "reopen" },
      { type: "certificates" },
      { type: "reloaded", id: 1, succeeded: true },
      { type: "reloaded", id: 2, succeeded: false },
      { type: "metrics" },
      { id: 3, snapshots: [{}, { isMissing: true }, {}, {}, {}, { conditions: [expect.anything()] }] },
    ]);
    expect(JSON.stringify(worker.heard.at(-1))).toContain("process_cpu_seconds_total");
    expect([replica.heard.map(({ type }) => type), state.certificates]).toEqual([
      ["attach", "certified", "metrics"],
      1,
    ]);
  });

  it.each([
    [true, "start worker 3, start worker 4, close worker 2, end worker 2, close worker 1, end worker 1"],
    [false, "close worker 1, close worker 2, end worker 1, end worker 2, start worker 3, start worker 4"],
  ])("replaces all workers after a sealing, with shared ports %s", async (sharesPorts, order) => {
    const { threads, start, fatal } = await node({ workers: 2, sharesPorts });
    await start();
    threads.events.length = 0;
    const turnover = WorkerTurnover.attach(threads.get("worker 1").data.turnoverBuffer);
    turnover.begin({ byOperator: true });
    threads.get("worker 1").say({ type: "restart-workers" });
    await until(() => !turnover.underWay);
    expect([threads.events.join(", "), fatal]).toEqual([order, []]);
    expect([1, 2, 3, 4].map((number) => threads.get(`worker ${number}`).data.bodySlot)).toEqual([2, 3, 0, 1]);
  });

  it.each([
    ["worker 1", "exit", undefined, "worker 0 has stopped"],
    ["worker 1", "message", { type: "fatal", message: "broken" }, "broken"],
    ["worker 1", "error", new Error("thrown"), "thrown"],
    ["replica 1", "message", { type: "fatal", message: "inconsistent" }, "inconsistent"],
    ["wal 1", "error", Object.assign(new Error("unreadable"), { code: "table_read_failed" }), "unreadable"],
  ])("ends the node once after a failure of %s: %s", async (label, event, value, message) => {
    const { threads, start, fatal } = await node();
    const supervisor = await start();
    threads.get(label).emit(event, value);
    threads.get("wal 1").emit("error", new Error("a consequence"));
    await supervisor.close();
    expect(fatal).toEqual([message]);
    expect(threads.events).not.toContain("close replica 1");
  });

  it.each([
    ["worker 1", { type: "fatal", message: "the port is taken" }, Error],
    ["replica 1", { type: "fatal", message: "the log is damaged" }, Error],
    [
      "replica 1",
      { type: "not-admitted", code: "unknown_join_token", message: "the token has expired" },
      NotAdmittedError,
    ],
  ] as const)("fails its start, and leaves no thread, if %s says %j", async (label, said, kind) => {
    const { threads, start } = await node();
    threads.scripts[label] = (thread) => thread.say(said);
    const error = await start().catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(kind);
    expect([(error as Error).message, threads.running]).toEqual([said.message, []]);
  });

  it("answers probes while the replica fetches the state, and starts one again that asks for it", async () => {
    const { threads, start, waits, state, raised, runs } = await node();
    threads.scripts["replica 1"] = (thread) => thread.say({ type: "fetching-state" });
    const started = start();
    await until(() => state.isWaiting);
    expect([waits[0]?.health, raised()]).toEqual([
      { initialized: true, sealed: true, data_damaged: true },
      ["data_damaged"],
    ]);
    threads.get("replica 1").say({ type: "start-again" });
    await started;
    await runs("wal 2", "replica 2", "worker 1");
    expect([state.isWaiting, raised()]).toEqual([false, []]);
  });

  it.each([
    ["replica 1", "message", { type: "damaged" }],
    ["worker 1", "error", Object.assign(new Error("unreadable"), { code: "table_read_failed" })],
  ])(
    "restarts all threads if %s meets damage, and lends the root key to the first worker",
    async (label, event, value) => {
      const { threads, start, fatal, runs } = await node({ workers: 2 });
      await start();
      const rootKey = unseal(threads.get("worker 1").data.keysBuffer);
      threads.scripts["worker 3"] = threads.scripts["worker 4"] = () => {};
      threads.get(label).emit(event, value);
      await runs("wal 2", "replica 2", "worker 3", "worker 4");
      const [first, second] = [threads.get("worker 3"), threads.get("worker 4")];
      expect([Uint8Array.from(first.data.keptRootKey ?? []), second.data.keptRootKey]).toEqual([rootKey, undefined]);
      for (const worker of [first, second]) worker.emit("message", { type: "ready" });
      expect([first.data.keptRootKey?.some((byte) => byte !== 0), fatal]).toEqual([false, []]);
    },
  );

  it.each([
    ["damage", "replica 1", { type: "damaged" }, ["wal 2", "replica 2", "worker 2"]],
    ["a sealing", "worker 1", { type: "restart-workers" }, ["wal 1", "replica 1", "worker 2"]],
  ] as const)("goes on if a worker throws while it is replaced after %s", async (_cause, label, said, running) => {
    const { threads, start, fatal, logged, runs } = await node({ sharesPorts: false });
    await start();
    const worker = threads.get("worker 1");
    worker.answers["close"] = null;
    if (said.type === "restart-workers") WorkerTurnover.attach(worker.data.turnoverBuffer).begin({ byOperator: true });
    threads.get(label).say(said);
    await until(() => threads.events.includes("close worker 1"));
    worker.emit("error", new Error("the server is stopping"));
    await worker.terminate();
    await runs(...running);
    expect(fatal).toEqual([]);
    expect(logged).toContain("a worker has failed while it was ending");
  });

  it("starts again if a worker has failed to start because of damage", async () => {
    const { threads, start, fatal } = await node();
    threads.scripts["worker 1"] = (thread) => {
      threads.get("replica 1").answers["report-damage"] = { type: "damaged" };
      thread.say({ type: "fatal", message: "unreadable" });
    };
    await start();
    expect([threads.running, fatal]).toEqual([["wal 2", "replica 2", "worker 2"], []]);
  });

  it.each(["replica 1", "worker 1"])("waits for room if the disk is full when %s starts", async (label) => {
    const { threads, start, fatal, waits, logged, raised } = await node();
    threads.scripts[label] = (thread) => thread.say(FULL);
    await start();
    expect(threads.running.slice(0, 2)).toEqual(["wal 2", "replica 2"]);
    expect(waits[0]).toEqual({
      reason: expect.stringContaining("check its quota and its inodes"),
      health: { initialized: false, sealed: true, disk_low: true },
    });
    expect(logged).toEqual([
      "the disk is full; this node continues by itself when there is room",
      "the disk has room, and this node runs again",
    ]);
    expect([fatal, raised(), threads.events.includes("close replica 1")]).toEqual([[], [], false]);
  });

  it("waits for room if a full disk ends a running worker", async () => {
    const { threads, start, fatal, runs } = await node();
    await start();
    const worker = threads.get("worker 1");
    // Node can report the error of a thread and its end in one turn.
    worker.hasEnded = true;
    worker.emit("error", new Error(FULL.message));
    worker.emit("exit");
    expect(fatal).toEqual([]);
    await runs("wal 2", "replica 2", "worker 2");
  });

  it("starts no thread again once it is closed while it waits for room", async () => {
    const { threads, start, parts, raised } = await node();
    const supervisor = await start();
    const closed = Promise.withResolvers<string[]>();
    parts.waiting.open = async () => closed.resolve(supervisor.close().then(raised));
    threads.get("replica 1").say(FULL);
    expect([await closed.promise, threads.running]).toEqual([["disk_full"], []]);
  });
});

describe("the admission of a node without a cluster", () => {
  async function admitting({ isFirst = false, storage = "", more = "", isMarked = false } = {}) {
    const world = surroundings();
    const peer = { initialized: true, status: 200 };
    const { url } = await serve((_request, response) => response.writeHead(peer.status).end(JSON.stringify(peer)));
    const [directory, port] = [temporaryDirectory(), await freePort()];
    const file = join(directory, "token");
    if (isMarked) writeFileSync(`${file}.required`, "");
    const addresses = [...(isFirst ? [`http://127.0.0.1:${port}`] : []), url];
    const text = await configText(join(directory, "data"), {
      port,
      storage: addresses.map((address) => `retry_join { leader_api_addr = "${address}" }\n`).join("") + storage,
      more: `join_file = "${file}"\n${more}`,
    });
    const admission = new Admission(parseServerConfig(text), settingsOf(text), world.parts);
    const start = async () => {
      const started = await admission.start(world.parts);
      onTestFinished(() => {
        admission.close();
        return started.supervisor.close();
      });
      return started;
    };
    return { ...world, admission, start, file, peer, url };
  }

  it("waits for a join token in its file, and tries again after a refusal", async () => {
    const { threads, start, file, waits, logged, raised, state, parts, conditions } = await admitting();
    const codes = new Set<string | undefined>();
    const open = parts.waiting.open.bind(parts.waiting);
    parts.waiting.open = (wait) => {
      codes.add(conditionReport({ states: conditions(), showsSubjects: false }).conditions[0]?.subjects[0]?.code);
      return open(wait);
    };
    threads.scripts["replica 1"] = (thread) => {
      writeFileSync(file, "second\n");
      thread.say({ type: "not-admitted", code: "unknown_join_token", message: "expired" });
    };
    const started = start();
    await until(() => waits.length > 1);
    expect([threads.events, raised(), waits[0]?.onForcedInit]).toEqual([[], ["not_admitted"], undefined]);
    writeFileSync(file, "first\n");
    expect((await started).settings.joinToken).toBe("second");
    expect(threads.get("replica 1").data.settings).toMatchObject({ joinToken: "first", joinTimeoutMs: 60_000 });
    expect(logged).toEqual([
      expect.stringMatching(/waits for a join token in .*join-token -name=data"$/),
      "this node was not admitted and tries again: expired",
    ]);
    expect([...codes]).toEqual([undefined, "unknown_join_token"]);
    expect([raised(), state.isWaiting]).toEqual([[], false]);
  });

  it("no longer reports that it is not admitted when its first worker starts", async () => {
    const { threads, start, file, waits, raised } = await admitting();
    let atWorkerStart: readonly string[] | undefined;
    threads.scripts["worker 1"] = (thread) => {
      atWorkerStart = raised();
      thread.say({ type: "ready" });
    };
    const started = start();
    await until(() => waits.length > 0);
    expect(raised()).toEqual(["not_admitted"]);
    writeFileSync(file, "token\n");
    await started;
    expect(atWorkerStart).toEqual([]);
  });

  it("founds no second cluster beside a peer's, unless a client forces it", async () => {
    const { threads, start, waits, raised, url } = await admitting({ isFirst: true });
    const started = start();
    await until(() => waits.length > 0);
    expect([threads.events, waits[0]?.reason]).toEqual([[], expect.stringContaining(`${url} belongs to a cluster`)]);
    waits[0]?.onForcedInit?.("127.0.0.1");
    expect((await started).settings).toMatchObject({ joinToken: undefined, initialRequests: [] });
    expect(raised()).toEqual(["not_admitted"]);
  });

  it("lets the first node start while no peer has a cluster, and stops it when one appears", async () => {
    const { admission, start, waits, peer, raised } = await admitting({ isFirst: true });
    peer.initialized = false;
    const { supervisor } = await start();
    expect([waits, raised()]).toEqual([[], []]);
    const later = admission.joinLater(supervisor);
    peer.initialized = true;
    await expect(later).rejects.toThrow("Start this node again: it then waits for a join token.");
  });

  it("lets the first node wait for a token once its machine has had a cluster", async () => {
    const { start, waits, peer, file } = await admitting({ isFirst: true, isMarked: true });
    peer.status = 502;
    const started = start();
    await until(() => waits.length > 0);
    writeFileSync(file, "token");
    expect((await started).settings.joinToken).toBe("token");
  });

  it("lets no node but the first start a cluster, although no peer has one", async () => {
    const { threads, start, waits, peer, file } = await admitting();
    peer.initialized = false;
    const started = start();
    await until(() => waits.length > 1 || threads.events.length > 0);
    expect([threads.events, waits[0]?.onForcedInit]).toEqual([[], undefined]);
    writeFileSync(file, "token");
    expect((await started).settings.joinToken).toBe("token");
  });

  it.each([
    ["restores", 'restore { file = "/nonexistent" }', "", "Cannot restore"],
    [
      "sets itself up",
      "",
      `seal "static" { current_key = "${"61".repeat(32)}" current_key_id = "one" }
      initialize "a" { request "b" { operation = "read" path = "sys/mounts" } }`,
      "started with 0 conditions",
    ],
  ])("%s only when the silent peers cannot be a quorum", async (_, block, more, outcome) => {
    const storage = `retry_join { leader_api_addr = "http://127.0.0.1:${await freePort()}" }\n${block}`;
    const { threads, start, waits, peer, raised } = await admitting({ isFirst: true, storage, more });
    peer.status = 502;
    const ended = start().then(() => `started with ${raised().length} conditions`, String);
    await until(() => waits.length > 1);
    expect([threads.events, raised()]).toEqual([[], ["not_admitted"]]);
    Object.assign(peer, { status: 200, initialized: false });
    expect(await ended).toContain(outcome);
  });

  it("restores only on the first node, which does not start without its backup", async () => {
    const storage = 'restore { file = "/nonexistent/backup.snap" }';
    const first = await admitting({ isFirst: true, storage });
    first.peer.initialized = false;
    await expect(first.start()).rejects.toThrow("Cannot restore /nonexistent/backup.snap");
    expect([first.threads.events, first.waits[0]?.reason]).toEqual([[], "this node is restoring a backup"]);

    const other = await admitting({ storage });
    writeFileSync(other.file, "token");
    expect((await other.start()).settings.joinToken).toBe("token");
    expect(other.logged).toEqual([expect.stringContaining("not restoring: only the node whose api_addr is the first")]);
  });

  it("restarts the threads of a running node with the token that admits it", async () => {
    const { threads, start } = await node();
    await (await start()).join("token");
    expect(threads.running).toEqual(["wal 2", "replica 2", "worker 2"]);
    expect(threads.get("replica 2").data.settings.joinToken).toBe("token");
  });
});
