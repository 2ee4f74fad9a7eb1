/** The plan, the reports of other members and accepted conditions, on two members in memory. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type ConditionReport, defineCondition, present } from "@strongroom/runtime";
import { runTransaction, SEAL_RECORD_KEY, type Transaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { NO_BACKUP_HOST } from "../testing/test-backup-host.ts";
import type { CallOptions } from "../testing/test-node.ts";

const LEAK = defineCondition({ name: "leak", severity: "warning", scope: "node", summary: "It leaks.", remedy: "" });
const SOON = { interval: 5, timeout: 20_000 };
let world: MemoryCluster;
/** The handlers of the members' questions, by the member's id and the question. */
let answers: Map<string, () => Promise<unknown>>;
let asked: CallOptions;

const report = (options?: CallOptions) => world.read<ConditionReport>("sys/conditions", { ...asked, ...options });
const leakAt = (i: number) => world.nodeAt(i).dependencies.metrics.condition(LEAK, world.time);
const accept = (kind: string, body = {}) =>
  world.write(`sys/conditions/accept/${kind}`, { reason: "known", ttl: "1h", ...body }, asked);

async function list(options?: CallOptions): Promise<string[]> {
  const { conditions, accepted = [] } = await report(options);
  return [...conditions, ...accepted].map(({ state, kind, member, subjects }) =>
    [state, kind, member && `@${member}`, ...subjects.map(({ name }) => name)].filter(Boolean).join(" "),
  );
}

function setMembers(...changes: readonly object[]): void {
  for (const [i, { cluster }] of world.nodes.entries()) {
    const first = present(cluster.summary.members[0], "a cluster has a member");
    const members = changes.map((each, at) => ({
      ...first,
      nodeId: at + 1,
      name: `node-${at + 1}`,
      online: true,
      ...each,
    }));
    cluster.summary = { ...cluster.summary, nodeId: i + 1, members };
  }
}

async function open(clusterVersion = 11): Promise<void> {
  const verify = async (file: AsyncIterable<Uint8Array>) => ({
    clusterId: "",
    index: (await buffer(file)).length,
    logTimeMs: 0,
  });
  const host = { ...NO_BACKUP_HOST, checkPath() {}, roomIn: async () => Number.POSITIVE_INFINITY, verify };
  world = await openCluster({ role: "leader", clusterVersion, backups: () => host });
  answers = new Map();
  const [core] = world.nodes.map((node, i) => {
    const survey = <T>(name: string, own: () => Promise<T>) => {
      answers.set(`${i + 1} ${name}`, own);
      return async (id: number) =>
        JSON.parse(JSON.stringify({ reply: await answers.get(`${id} ${name}`)?.() })).reply as T;
    };
    return node.openCore({ process: { ...node.dependencies.process, survey } });
  });
  asked = { core: present(core, "there are nodes") };
  setMembers({}, {});
}

beforeEach(() => open());

describe("the plan", () => {
  it("changes by field, refuses bad values, and waits for the last member", async () => {
    await world.write("sys/plan", { voters: 3, tls_names: "lb.example.com,::1" });
    await world.write("sys/plan", { shared_backups: true });
    for (const bad of [
      { voters: -1 },
      { voters: 100 },
      { tls_names: "lb:8200" },
      { tls_names: "fe80::1%lo" },
      { tls_names: Array(51).fill("a") },
    ])
      await expect(world.write("sys/plan", bad)).rejects.toThrow(/^(?:voters|tls_names) /);
    expect(await world.read("sys/plan")).toEqual({
      voters: 3,
      tls_names: ["lb.example.com", "::1"],
      shared_backups: true,
    });
    await open(10);
    await expect(world.write("sys/plan", { voters: 3 })).rejects.toThrow("cluster version 11");
    await expect(accept("leak")).rejects.toThrow("cluster version 11");
  });

  it("makes each difference a condition, and a cluster without one has none", async () => {
    answers.set("2 release", async () => "0.2.0");
    await world.write("sys/plan", { voters: 3, tls_names: "lb", shared_backups: true });
    expect(await list()).toEqual([
      "open backup_unscheduled",
      "open certificate_name_missing lb",
      "open certificate_name_missing @node-2 lb",
      "open releases_differ node-1 runs 0.1.0 node-2 runs 0.2.0",
      "open voters_differ 2 of 3",
    ]);
    await world.call("delete", "sys/plan");
    expect((await report()).verdict).toEqual({ answer: "yes" });
    await world.write("sys/plan", { voters: 1 });
    answers.delete("2 release");
    expect(await list()).toEqual(["open voters_differ 2 of 1", "unknown releases_differ"]);
    setMembers({}, { voter: false });
    expect(await list()).toEqual(["unknown releases_differ"]);
  });
});

describe("the conditions of another member", () => {
  it("are shown to an operator, with its name", async () => {
    leakAt(1).raise({ name: "pipe" });
    expect(await report()).toMatchObject({
      conditions: [{ member: "node-2", summary: "On node-2: It leaks." }],
      verdict: { answer: "no" },
    });
    for (const token of [null, await world.token("app", { "sys/health": "read" })])
      expect(await report({ token })).toMatchObject({ conditions: [], verdict: { answer: "unknown" } });
  });

  it("are unknown while it is silent, and until it has tried its audit devices", async () => {
    await world.write("sys/audit/file", { type: "file", options: { file_path: "/logs/audit.log" } });
    expect(await list()).toContain("unknown audit_device_failing @node-2");
    await world.call("delete", "sys/audit/file");
    answers.delete("2 conditions");
    expect(await list()).toEqual(["unknown member_offline"]);
    expect((await report()).unseen).toEqual(["The member node-2 has not reported all its conditions."]);
  });

  it("name a third member only once", async () => {
    setMembers({}, {}, { online: false, lastContactMs: 5000 });
    expect(await list()).toEqual(["open no_failure_tolerance node-3", "open member_offline node-3"]);
  });
});

describe("an accepted condition", () => {
  it("stays visible, counts for nothing, and is open again at its end", async () => {
    leakAt(0).raise({ name: "pipe" });
    await accept("leak");
    expect(await report()).toMatchObject({
      accepted: [{ acceptance: { reason: "known" } }],
      verdict: { answer: "yes" },
    });
    for (const token of [null, await world.token("app", { "sys/health": "read" })])
      expect((await report({ token })).accepted).toMatchObject([{ subjects: [], acceptance: { reason: "" } }]);
    const scrape = await world.call("read", "sys/metrics", { query: new Map([["format", ["prometheus"]]]) });
    const text = scrape.kind === "raw" ? Buffer.from(scrape.body).toString() : "";
    expect(text).toContain('strongroom_condition{kind="leak",severity="warning",scope="node"} 0');
    expect(text).toContain('strongroom_condition_accepted{kind="leak"} 1');
    world.time.skip(3_600_000);
    expect(await list()).toEqual(["open leak pipe"]);
  });

  it("hides no other subject, member, count or severity", async () => {
    for (const i of [0, 1]) leakAt(i).set([{ name: "pipe" }, { name: "tap" }]);
    await accept("leak", { member: "node-2", subject: "pipe" });
    expect(await list()).toEqual(["open leak pipe tap", "open leak @node-2 tap", "accepted leak @node-2 pipe"]);
    leakAt(0).set([]);
    leakAt(1).set([{ name: "pipe", count: 2 }]);
    expect(await list()).toEqual(["open leak @node-2 pipe"]);
    const states = [{ kind: { ...LEAK, severity: "critical" }, subjects: [{ name: "pipe" }] }];
    answers.set("2 conditions", async () => ({ states, isComplete: true }));
    expect(await list()).toEqual(["open leak @node-2 pipe"]);
  });

  it("needs sudo, a reason, an end and an open condition", async () => {
    await expect(accept("leak")).rejects.toThrow("no such condition");
    leakAt(0).set(Array.from({ length: 201 }, (_, i) => ({ name: String(i) })));
    await expect(accept("leak")).rejects.toThrow("at most 200");
    for (const bad of [{ reason: " " }, { ttl: 0 }, { ttl: "367d" }])
      await expect(accept("leak", bad)).rejects.toThrow("is required");
    const token = await world.token("writer", { "sys/*": "update" });
    expect(await world.code("update", "sys/conditions/accept/leak", { token })).toMatch(/^permission_denied/);
  });
});

describe("the newest backup", () => {
  const commit = (body: (tx: Transaction) => void) =>
    runTransaction(world.store, body, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
  const newest = async () => (await world.read("sys/storage/raft/snapshot-auto/status/daily"))["last_snapshot_url"];
  const amend = (change: object) =>
    commit((tx) => {
      const { schedules } = world.node.services;
      const now = present(schedules.get(tx, "daily"), "it exists");
      schedules.put(tx, "daily", { ...now, verified: { ...present(now.verified, "it has run"), ...change } });
    });
  const later = <T>(look: () => Promise<T>) =>
    expect.poll(async () => {
      await world.pass(5);
      for (const node of world.nodes) await node.core.background.run("backup-keeper");
      return look();
    }, SOON);

  /** Returns the file of the first backup. */
  async function schedule(): Promise<string> {
    const folder = mkdtempSync(join(tmpdir(), "strongroom-plan-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    await world.write("sys/storage/raft/snapshot-auto/config/daily", {
      interval: "24h",
      storage_type: "local",
      path_prefix: folder,
    });
    await later(newest).not.toBe("");
    return join(folder, readdirSync(folder)[0] ?? "");
  }

  it.each([
    rmSync,
    truncateSync,
    (file: string) =>
      writeFileSync(
        file,
        readFileSync(file).map((byte) => ~byte),
      ),
  ])("must be readable for its writer, and for all members if the plan says so (%#)", async (damage) => {
    const file = await schedule();
    await world.write("sys/plan");
    expect(await list()).toEqual(["unknown backup_unreadable", "unknown backup_unreadable @node-2"]);
    await later(list).toEqual([]);
    damage(file);
    await later(list).toEqual(["open backup_unreadable daily"]);
    await world.write("sys/plan", { shared_backups: true });
    await later(list).toEqual(["open backup_unreadable daily", "open backup_unreadable @node-2 daily"]);
    const token = await world.token("monitor", { "sys/conditions": "read" });
    const counted = { count: 1, subjects: [{ name: "", detail: "1 that the token may not read" }] };
    expect((await report({ token })).conditions).toMatchObject([counted, counted]);
    await world.call("delete", "sys/plan");
    await later(list).toEqual([]);
  });

  it.each([
    [
      "a new seal",
      () => commit((tx) => tx.put(SEAL_RECORD_KEY, 0, present(tx.get(SEAL_RECORD_KEY), "it exists").value)),
      true,
    ],
    ["the removal of its writer", () => amend({ writerId: 9 }), true],
    ["a restore", () => amend({ file: "b-20300101T000000.000Z-0123456789abcdef.snap" }), true],
    ["an upgrade, without a condition", () => amend({ writerId: undefined, sealIndex: undefined }), false],
  ])("is replaced after %s", async (_, event, isCondition) => {
    await schedule();
    const first = await newest();
    await event();
    expect(await list()).toEqual(isCondition ? ["open backup_outdated daily"] : []);
    await later(newest).not.toBe(first);
    expect(await list()).toEqual([]);
  });

  it("from before an upgrade stays for one more run, although only one is retained", async () => {
    const file = await schedule();
    const files = async () => readdirSync(dirname(file));
    const replace = async (change: object) => {
      const before = await newest();
      await amend(change);
      await later(newest).not.toBe(before);
    };
    await replace({ writerId: undefined, sealIndex: undefined });
    // The members look at the folder after the run has ended.
    await world.write("sys/plan");
    await later(list).toEqual([]);
    expect(await files()).toContain(basename(file));
    await replace({ writerId: 9 });
    await later(files).toEqual([basename(String(await newest()))]);
  });

  it("from before a restore is outdated, and no member looks for its file", async () => {
    await schedule();
    await amend({ file: "b-20300101T000000.000Z-0123456789abcdef.snap" });
    await world.write("sys/plan", { shared_backups: true });
    const watched = async () => {
      for (const node of world.nodes) await node.core.background.run("backup-keeper");
      return list();
    };
    await expect.poll(watched, SOON).toEqual(["open backup_outdated daily"]);
  });

  it("is replaced while its writer is offline, but only if the leader cannot read it", async () => {
    const file = await schedule();
    const first = await newest();
    await amend({ writerId: 2 });
    setMembers({}, { online: false });
    await world.write("sys/plan");
    await later(list).not.toContain("unknown backup_unreadable");
    await world.pass(5);
    expect(await newest()).toBe(first);
    rmSync(file);
    await later(newest).not.toBe(first);
  });
});
