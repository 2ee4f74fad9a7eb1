/** The plan, the reports of other members and accepted conditions, on two members in memory. */
import { defineCondition } from "@strongroom/runtime";
import { beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { TwoMembers } from "../testing/scenes/two-members.ts";
import type { CallOptions } from "../testing/test-node.ts";

const LEAK = defineCondition({ name: "leak", severity: "warning", scope: "node", summary: "It leaks.", remedy: "" });
let members: TwoMembers;
let world: MemoryCluster;

const report = (options?: CallOptions) => members.report(options);
const list = () => members.list();
const accept = (kind: string, body = {}) => members.accept(kind, body);
const leakAt = (i: number) => world.nodeAt(i).dependencies.metrics.condition(LEAK, world.time);

async function open(): Promise<void> {
  members = await TwoMembers.open();
  world = members.world;
}

beforeEach(() => open());

describe("the plan", () => {
  it("changes by field, and refuses bad values", async () => {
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
  });

  it("makes each difference a condition, and a cluster without one has none", async () => {
    members.answers.set("2 release", async () => "1.1.0");
    await world.write("sys/plan", { voters: 3, tls_names: "lb", shared_backups: true });
    expect(await list()).toEqual([
      "open backup_unscheduled",
      "open certificate_name_missing lb",
      "open certificate_name_missing @node-2 lb",
      "open releases_differ node-1 runs 1.0.0 node-2 runs 1.1.0",
      "open voters_differ 2 of 3",
    ]);
    await world.call("delete", "sys/plan");
    expect((await report()).verdict).toEqual({ answer: "yes" });
    await world.write("sys/plan", { voters: 1 });
    members.answers.delete("2 release");
    expect(await list()).toEqual(["open voters_differ 2 of 1", "unknown releases_differ"]);
    members.setMembers({}, { voter: false });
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
    members.answers.delete("2 conditions");
    expect(await list()).toEqual(["unknown member_offline"]);
    expect((await report()).unseen).toEqual(["The member node-2 has not reported all its conditions."]);
  });

  it("name a third member only once", async () => {
    members.setMembers({}, {}, { online: false, lastContactMs: 5000 });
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
    members.answers.set("2 conditions", async () => ({ states, isComplete: true }));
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
