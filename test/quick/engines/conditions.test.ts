/** `sys/conditions` and its metric, on a node with all engines. */
import type { ClusterSummary } from "@strongroom/core";
import { type ConditionReport, defineCondition } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { Receiver } from "@strongroom/secrets/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { encodeHold, HOLD_KEY, runTransaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import {
  authOf,
  bodyOf,
  type CallOptions,
  leaseEngine,
  OutsideWorld,
  TestNode,
  wireCode,
} from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

type Body = Record<string, unknown>;

const ANYONE = { token: null };
const PROMETHEUS = new Map([["format", ["prometheus"]]]);
let time: VirtualTime;
let node: TestNode;
let outside: OutsideWorld;

const write = async (path: string, body: Body = {}) => bodyOf(await node.call("update", path, { body })) as Body;
const report = async (options: CallOptions = {}) =>
  bodyOf(await node.call("read", "sys/conditions", options)) as ConditionReport;
const commit = (body: Parameters<typeof runTransaction>[1]) =>
  runTransaction(node.store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });

/** Returns the kind, the count and the names of each condition. */
async function list(options: CallOptions = {}): Promise<string[]> {
  const { conditions } = await report(options);
  return conditions.map(({ kind, count, subjects }) =>
    [kind, String(count), ...subjects.map(({ name }) => name)].join(" ").trim(),
  );
}

async function pass(hours: number): Promise<void> {
  time.skip(hours * 3_600_000);
  await node.core.background.run("scheduler");
}

async function scrape(options: CallOptions = {}): Promise<string> {
  const result = await node.call("read", "sys/metrics", { query: PROMETHEUS, ...options });
  return result.kind === "raw" ? Buffer.from(result.body).toString() : "";
}

const counted = async (kind: string) =>
  (await scrape())
    .split("\n")
    .find((line) => line.startsWith(`strongroom_condition{kind="${kind}"`))
    ?.split(" ")[1];

async function readerOf(paths: readonly string[], prefix = ""): Promise<CallOptions> {
  const policy = paths.map((path) => `path "${path}" { capabilities = ["read", "sudo"] }`).join("\n");
  await write(`${prefix}sys/policies/acl/reader`, { policy });
  const created = await node.call("update", `${prefix}auth/token/create`, { body: { policies: ["reader"] } });
  return { token: authOf(created).token, namespace: prefix.slice(0, -1) };
}

/** Makes the node the first of several voters. Each other one has the given state. */
function setMembers(others: readonly Body[], view: Partial<ClusterSummary> = {}): void {
  const [self] = node.cluster.summary.members;
  const members = [{}, ...others].map((each, i) => ({ ...self, nodeId: i + 1, name: `node-${i + 1}`, ...each }));
  node.cluster.summary = { ...node.cluster.summary, members, ...view } as ClusterSummary;
}

beforeEach(async () => {
  time = new VirtualTime();
  outside = new OutsideWorld();
  node = new TestNode([...BACKENDS, leaseEngine(outside)], { store: new MemoryStore({ clock: time, timers: time }) });
  expect(await list(ANYONE)).toEqual(["not_initialized 1"]);
  await node.initialize();
});

describe("the conditions of a node", () => {
  const DOWN = { online: false, lastContactMs: 5000 };

  it("are none on a healthy node, and the verdict is yes only for a client that sees everything", async () => {
    expect(await report()).toEqual({ conditions: [], unseen: [], verdict: { answer: "yes" } });
    for (const client of [ANYONE, await readerOf(["sys/health"])])
      expect(await report(client)).toMatchObject({ conditions: [], verdict: { answer: "unknown" } });
    expect([await counted("sealed"), await counted("backup_old")]).toEqual(["0", "0"]);
    expect(await wireCode(report({ token: "wrong" }))).toMatch(/^permission_denied/);
  });

  it("name the members that are offline or sealed, and the loss of failure tolerance", async () => {
    setMembers([{ sealed: true }, { ...DOWN, lastContactMs: 4999 }]);
    expect(await list()).toEqual([
      "member_sealed 1 node-2",
      "member_offline 0",
      "member_too_distant 0",
      "no_failure_tolerance 0",
    ]);
    setMembers([{}, DOWN]);
    expect(await list()).toEqual(["no_failure_tolerance 1 node-3", "member_offline 1 node-3"]);
    expect((await report()).conditions[1]).toMatchObject({
      since: new Date(time.wallMs() - 5000).toISOString(),
      remedy: expect.stringContaining("remove-peer 'node-3'"),
    });
    for (const client of [ANYONE, await readerOf(["sys/health"])])
      expect(JSON.stringify(await report(client))).toMatch(/^(?!.*node-3).*member_offline/);
    for (const others of [[{}, {}, {}, DOWN], [{}, {}, { ...DOWN, voter: false }], [DOWN]]) {
      setMembers(others);
      expect(await list()).toEqual([`member_offline 1 node-${others.length + 1}`]);
    }
  });

  it("tell any client which members a node without a leader cannot reach", async () => {
    setMembers([DOWN, DOWN], { contact: "lost" });
    expect(await list(ANYONE)).toEqual([
      "no_leader 2 node-2 node-3",
      "no_failure_tolerance null",
      "member_offline null",
    ]);
    // Its rows may be old.
    expect([await counted("no_leader"), await counted("backup_old")]).toEqual(["2", undefined]);
    setMembers([{}, {}]);
    expect(await list(ANYONE)).toEqual(["no_leader 1"]);
  });

  it("name the timing profile that a distant member needs, also without a leader", async () => {
    const tooDistant = [200, 200.1, 1_000, 1_001].map((roundTripMs) => ({ roundTripMs, tooDistantSinceMs: 0 }));
    setMembers([{ roundTripMs: 60 }, ...tooDistant], { contact: "lost" });
    const { conditions } = await report(ANYONE);
    expect(conditions.find(({ kind }) => kind === "member_too_distant")?.subjects).toMatchObject([
      { name: "node-3", detail: '200 ms, which the profile "default" allows' },
      { name: "node-4", detail: '201 ms, which the profile "far" allows' },
      { name: "node-5", detail: '1000 ms, which the profile "far" allows' },
      { name: "node-6", detail: "1001 ms, which no profile allows" },
    ]);
  });

  it.each([
    [{ contact: "removed" }, "removed 1"],
    [{ dataDamaged: true }, "data_damaged 1"],
    [{ wrongClock: { offsetMs: 9000, sinceMs: 0 } }, "clock_wrong 1"],
    [{ logAhead: { aheadMs: 9000, untilMs: 90_000, sinceMs: 0 } }, "log_time_ahead 1"],
  ] as const)("follow from the replica's status %j", async (view, expected) => {
    setMembers([], view);
    expect(await list()).toEqual([expected]);
  });

  it("are unknown while the replica does not answer", async () => {
    node.cluster.status = () => Promise.reject(new Error("timed out"));
    expect((await report()).conditions).toContainEqual(
      expect.objectContaining({ kind: "no_leader", state: "unknown" }),
    );
    expect(await counted("no_leader")).toBeUndefined();
  });

  it("show on a sealed node, whose scrape gives a token the public metrics only", async () => {
    const kind = defineCondition({ name: "leak", severity: "warning", scope: "node", summary: "", remedy: "" });
    node.dependencies.metrics.condition(kind, time).raise({ name: "/private" });
    expect(await list()).toEqual(["leak 1 /private"]);
    await commit((tx) => tx.put(HOLD_KEY, 0, Uint8Array.of(1)));
    await write("sys/seal");
    for (const client of [{}, ANYONE]) expect(await list(client)).toEqual(["sealed 1", "leak null", "restore_hold 1"]);
    expect(await counted("sealed")).toBe("1");
    expect(await scrape()).not.toMatch(/handle_request|backup/);
    for (const refused of [() => scrape(ANYONE), () => node.call("read", "sys/metrics")])
      expect(await wireCode(refused())).toMatch(/^sealed/);
  });
});

describe("the conditions of the cluster", () => {
  it("include a failing rotation, which only its own tenant and the operator see", async () => {
    const receiver = new Receiver();
    onTestFinished(() => receiver.close());
    const rotation = { period: "1h", key: "password", webhook_url: await receiver.listen() };
    for (const name of ["a", "b"]) await write(`sys/namespaces/${name}`);
    for (const mount of ["kv", "a/kv"]) {
      await write(mount.replace("kv", "sys/mounts/kv"), { type: "kv-v2" });
      await write(`${mount}/data/app`, { data: { password: "first" } });
      await write(`${mount}/rotation/app`, rotation);
    }
    receiver.respondWith(500);
    await pass(1);
    setMembers([{ sealed: true }]);
    const names = (await report()).conditions[1]?.subjects.map(({ name }) => name);
    expect(names?.sort()).toEqual(["a/kv/data/app", "kv/data/app"]);
    expect(await counted("rotation_failing")).toBe("2");
    expect(await list(await readerOf(["*"], "a/"))).toEqual(["rotation_failing 1 kv/data/app"]);
    expect(await report(await readerOf(["*"], "b/"))).toMatchObject({ conditions: [], verdict: { answer: "yes" } });
    setMembers([]);
    expect(await list(ANYONE)).toEqual([]);
    expect(await list(await readerOf(["kv/*"]))).toEqual(["rotation_failing 1 kv/data/app"]);
    expect(await list(await readerOf(["kv/*", "sys/conditions"]))).toEqual(["rotation_failing 2 kv/data/app"]);
    await write("sys/namespaces/api-lock/lock/a");
    await pass(0.1);
    expect(await scrape()).toContain('strongroom_condition_unknown{kind="rotation_failing"} 1');
    await write("sys/namespaces/api-lock/unlock/a");
    receiver.respondWith(200);
    await pass(0.1);
    await pass(0.1);
    expect([await list(), await counted("rotation_failing")]).toEqual([[], "0"]);
  });

  it("count the leases of each mount that cannot be revoked", async () => {
    for (const name of ["a", "b"]) await write(`sys/namespaces/${name}`);
    await write("a/sys/mounts/db", { type: "lease-test" });
    await write("a/db/roles/app", { ttl: "10s" });
    for (let i = 0; i < 3; i++) await node.call("read", "a/db/creds/app");
    outside.failing = true;
    const later = async () => {
      time.advance(30_000);
      for (const task of ["lease-expiry", "lease-retry"]) await node.core.background.run(task);
      return list();
    };
    await expect.poll(later, { interval: 1, timeout: 20_000 }).toEqual(["revocation_failing 3 a/db/"]);
    expect((await report()).conditions[0]?.subjects[0]?.detail).toContain("does not answer");
    expect(await list(await readerOf(["sys/leases"], "a/"))).toEqual(["revocation_failing 3 db/"]);
    expect(await list(await readerOf(["db/*"], "a/"))).toEqual([]);
    expect(await list(await readerOf(["*"], "b/"))).toEqual([]);
    outside.failing = false;
    await expect.poll(later, { interval: 1, timeout: 20_000 }).toEqual([]);
  });

  it("count and list a lease from its first failure on, and no lease that is only due soon", async () => {
    await write("sys/mounts/db", { type: "lease-test" });
    await write("db/roles/app", { ttl: "10s" });
    await write("db/roles/later", { ttl: "100s" });
    for (const role of ["app", "later"]) await node.call("read", `db/creds/${role}`);
    const listed = async () => bodyOf(await node.call("read", "sys/leases"));
    expect([await list(), await listed()]).toEqual([[], { lease_count: 0, leases: [] }]);
    outside.failing = true;
    time.advance(11_000);
    await node.core.background.run("lease-expiry");
    await expect.poll(() => list()).toEqual(["revocation_failing 1 db/"]);
    const lease = { lease_id: expect.stringContaining("db/creds/app/"), error: expect.stringContaining("not answer") };
    expect(await listed()).toEqual({ lease_count: 0, leases: [], retried_leases: [lease] });
    // The condition has no gap, however long the pause before the next attempt is.
    for (let step = 0; step < 40; step++) {
      time.advance(10_000);
      await node.core.background.run("lease-expiry");
      if (step > 10) await expect.poll(() => list()).toEqual(["revocation_failing 2 db/"]);
    }
  });

  it("include a backup that fails, and one that is old", async () => {
    const destination = { type: "local", pathPrefix: "/backups", maxBytes: 0 } as const;
    const createdMs = Math.floor(node.store.logTimeMs());
    const settings = { intervalSeconds: 3600, retain: 1, filePrefix: "b", destination, createdMs };
    const last = { startMs: createdMs, endMs: createdMs, file: "", url: "", error: "the store is full" };
    const schedule = { ...settings, dueMs: createdMs + 1e9, errors: 1, last };
    await commit((tx) => node.services.schedules.put(tx, "hourly", schedule));
    await write("sys/namespaces/a");
    time.skip(7_800_000);
    expect((await report()).conditions).toMatchObject([
      { kind: "backup_unreadable", subjects: [{ name: "hourly", detail: "it has no backup yet" }] },
      { kind: "backup_failing", subjects: [{ name: "hourly", detail: "the store is full" }] },
    ]);
    await commit((tx) => node.services.schedules.put(tx, "hourly", { ...schedule, errors: 0 }));
    time.skip(1000);
    expect(await list(await readerOf(["sys/storage/raft/snapshot-auto/status/*"]))).toEqual(["backup_old 1 hourly"]);
    for (const client of [await readerOf(["sys/health"]), await readerOf(["*"], "a/")])
      expect(await list(client)).toEqual([]);
  });

  it("include a CA in the last fifth of its lifetime, until nothing uses it", async () => {
    await write("sys/mounts/pki", { type: "pki" });
    const root = { common_name: "Example", key_type: "ec", ttl: "100h" };
    await write("pki/root/generate/internal", { ...root, issuer_name: "old" });
    await write("pki/roles/web", { issuer_ref: "old" });
    await pass(79);
    expect(await list()).toEqual([]);
    await pass(2);
    await write("pki/root/rotate/internal", { ...root, issuer_name: "new" });
    expect(await list()).toEqual(["ca_expiring 1 pki/issuer/old"]);
    await write("pki/config/issuers", { default: "new" });
    expect(await list()).toEqual(["ca_expiring 1 pki/issuer/old"]);
    await write("pki/roles/web", { issuer_ref: "default" });
    expect(await list()).toEqual([]);
  });

  it("include the tasks of a restore, which are named only to a token that may read the hold", async () => {
    await write("sys/namespaces/a");
    await commit((tx) => tx.put(HOLD_KEY, 0, encodeHold({ snapshotMs: 1000, restoredMs: 2000 })));
    const named = ["restore_unreconciled 1 sys/storage/raft/hold", "restore_hold 1"];
    expect(await list()).toEqual(named);
    expect(await list(await readerOf(["sys/storage/raft/hold"]))).toEqual(named);
    expect(await list(await readerOf(["sys/conditions"]))).toEqual(["restore_unreconciled 1", "restore_hold 1"]);
    expect(await list(await readerOf(["*"], "a/"))).toEqual([]);
    expect(await counted("restore_unreconciled")).toBe("1");
  });

  it("leave the verdict unknown while a namespace is locked, except for other tenants", async () => {
    for (const name of ["a", "b"]) await write(`sys/namespaces/${name}`);
    expect(await report()).toMatchObject({ unseen: [], verdict: { answer: "yes" } });
    await write("sys/namespaces/api-lock/lock/a");
    const unseen = [expect.stringContaining("locked")];
    expect(await report()).toMatchObject({ unseen, verdict: { answer: "unknown" } });
    expect(await report(await readerOf(["*"], "b/"))).toMatchObject({ unseen: [], verdict: { answer: "yes" } });
  });

  it("are still counted in a locked namespace, whose healthy jobs raise nothing", async () => {
    await write("sys/namespaces/a");
    await write("a/sys/mounts/pki", { type: "pki" });
    await write("a/pki/root/generate/internal", { common_name: "Example", key_type: "ec", ttl: "100h" });
    await pass(81);
    await write("a/sys/mounts/kv", { type: "kv-v2" });
    await write("a/kv/data/app", { data: { password: "first" } });
    await write("a/kv/rotation/app", { period: "1h", key: "password" });
    await write("sys/namespaces/api-lock/lock/a");
    expect(await counted("ca_expiring")).toBe("1");
    await pass(2);
    expect(await scrape()).not.toContain("strongroom_condition_unknown");
    expect(await list()).toEqual(["ca_expiring 1"]);
  });

  it("are unknown if their search fails", async () => {
    node.services.schedules.names = () => {
      throw new Error("unreadable");
    };
    expect(await report()).toMatchObject({
      conditions: [
        { kind: "archive_behind" },
        { kind: "archive_damaged" },
        { kind: "backup_failing", state: "unknown" },
        { kind: "backup_in_namespace" },
        { kind: "backup_old" },
        { kind: "backup_outdated" },
        { kind: "backup_removal_failing" },
        { kind: "backup_shares_disk" },
        { kind: "backup_undrilled" },
        { kind: "backup_unreadable" },
        { kind: "backup_unscheduled" },
        { kind: "login_open" },
        { kind: "settings_open" },
      ],
      verdict: { answer: "unknown" },
    });
  });
});
