/** Work on large rows pauses, and stays right meanwhile. `test/quick/routes/pauses.test.ts` walks all routes with many small rows. */

import { JsonNode } from "@strongroom/json";
import { metricsText } from "@strongroom/runtime";
import { BYTES_A_STEP } from "@strongroom/storage";
import { describe, expect, it, vi } from "vitest";
import { addTenant, tenantScene } from "./testing/scenes/tenants.ts";
import type { TestNodeOptions } from "./testing/test-node.ts";

const KIB = 1024;
const LARGE = 100 * KIB;
const COUNT = 8;

/** Work may read four large rows at once. */
async function tenant(limits: TestNodeOptions["limits"] = {}) {
  const onOverrun = vi.fn();
  const world = await tenantScene({ limits, pauses: { stepsMax: (4.5 * LARGE) / BYTES_A_STEP, onOverrun } });
  const token = await addTenant(world, "a/");
  await world.write("a/sys/mounts/kv", { type: "kv-v2" });
  const put = (name: string, data: object) => world.write(`a/kv/data/${name}`, { data });
  const get = async (name: string) => (await world.read(`a/kv/data/${name}`))["data"];
  const runJobs = async (): Promise<void> => {
    for (const task of ["job-keeper", "scheduler"]) await world.node.core.background.run(task);
  };
  return { world, token, put, get, runJobs, onOverrun, budgets: world.node.dependencies.budgets };
}

const large = (text: string, bytes = LARGE): string => text.padEnd(bytes, ".");
const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `n${index}`);

describe("the job of a large source", () => {
  async function followed(count: number, limits?: TestNodeOptions["limits"]) {
    const a = await tenant(limits);
    await a.put("source", { v: "small" });
    for (const name of names(count)) await a.world.write(`a/kv/references/${name}`, { keys: { v: "kv/source#v" } });
    return a;
  }

  it("keeps only a few followers in memory at a time, and returns that memory", async () => {
    const { put, get, runJobs, budgets } = await followed(20, { jobs: 64 * KIB * KIB });
    const draw = vi.spyOn(budgets.jobs, "draw");
    await put("source", { v: large("new", 900 * KIB) });
    await runJobs();
    for (const name of names(20)) expect(await get(name)).toEqual({ v: large("new", 900 * KIB) });
    expect(draw.mock.calls.reduce((sum, [, bytes]) => sum + bytes, 0)).toBeGreaterThan(20 * 900 * KIB);
    expect(draw.mock.results.filter(({ type }) => type === "throw")).toEqual([]);
    expect(budgets.jobs.used).toBe(0);
  });

  it("gives its followers the value that was written while it paused", async () => {
    const { put, get, runJobs, budgets, onOverrun } = await followed(COUNT);
    await put("source", { v: large("older") });
    const wait = budgets.turns.wait.bind(budgets.turns);
    const waits = vi.spyOn(budgets.turns, "wait").mockImplementation(async (...given) => {
      // The job has memory only inside the transaction of a follower.
      if (budgets.jobs.used > 0) {
        waits.mockRestore();
        await put("source", { v: large("newer") });
      }
      return wait(...given);
    });
    await runJobs();
    for (const name of names(COUNT)) expect(await get(name)).toEqual({ v: large("newer") });
    expect(onOverrun).not.toHaveBeenCalled();
  });

  it("catches up once its tenant has memory again", async () => {
    const { world, put, get, runJobs, budgets } = await followed(1);
    const others = { tenant: "others", client: "" };
    budgets.jobs.add(others, 256 * KIB * KIB);
    await put("source", { v: "new" });
    await runJobs();
    expect(await get("n0")).toEqual({ v: "small" });
    budgets.jobs.add(others, -256 * KIB * KIB);
    world.time.advance(5000);
    await runJobs();
    expect(await get("n0")).toEqual({ v: "new" });
  });
});

describe("a request pauses between large rows", () => {
  it("to compare a follower with its sources", async () => {
    const { world, put, get, onOverrun } = await tenant();
    for (const name of names(COUNT)) await put(name, { v: name, rest: large("") });
    const all = names(COUNT).map((name) => `{{kv/${name}#v}}`);
    await world.write("a/kv/references/joined", { keys: { all: all.join("") } });
    expect(await get("joined")).toEqual({ all: names(COUNT).join("") });
    expect(onOverrun).not.toHaveBeenCalled();
  });

  it("to find the values that a client knows, and marks them in its namespace", async () => {
    const { world, token, put, onOverrun } = await tenant();
    for (const name of names(COUNT)) {
      await put("db", { password: "kept", rest: large(name) });
      await world.read("a/kv/data/db", { token });
    }
    await put("db", { password: "kept", rest: "new" });
    const secrets = [{ path: "kv/data/db", keys: ["password"] }];
    expect(await world.read("a/sys/offboard/alice")).toMatchObject({ secrets });
    await world.write("a/sys/offboard/alice");
    const { items } = await world.read("a/sys/expiring");
    expect(items).toContainEqual(expect.objectContaining({ kind: "due_secret", name: "kv/data/db" }));
    expect(onOverrun).not.toHaveBeenCalled();
  });

  it("and within a version of many values that a client has read", async () => {
    const { world, token, put, budgets } = await tenant();
    await put("db", Object.fromEntries(names(5000).map((name) => [name, name])));
    await world.read("a/kv/data/db", { token });
    const chances = vi.spyOn(budgets.turns, "spend");
    const decoded = vi.spyOn(JsonNode.prototype, "asString");
    await world.write("a/sys/offboard/alice");
    const orders = [chances, decoded].flatMap(({ mock }, isValue) =>
      mock.invocationCallOrder.map((at) => ({ at, isValue })),
    );
    decoded.mockRestore();
    const runs = orders
      .sort((a, b) => a.at - b.at)
      .map(({ isValue }) => isValue)
      .join("")
      .split("0");
    expect(runs.join("").length).toBeGreaterThan(5000);
    expect(runs.filter(({ length }) => length > 500)).toEqual([]);
  });

  it("to list policies, which it does not parse or keep beyond the client's share", async () => {
    const { world, onOverrun, budgets } = await tenant({ responses: 2 * KIB * KIB });
    const policy = `path "a" { capabilities = ["read"] } # ${large("")}`;
    for (const name of names(COUNT)) await world.write(`a/sys/policies/acl/${name}`, { policy });
    const parsed = vi.spyOn(world.node.services.policies, "get");
    const listed = await world.data("list", "a/sys/policies/detailed/acl/");
    expect(listed).toMatchObject({ key_info: { n7: { policy } } });
    expect(parsed).not.toHaveBeenCalled();
    for (const name of names(COUNT)) await world.write(`a/sys/policies/acl/more-${name}`, { policy });
    await expect(world.data("list", "a/sys/policies/detailed/acl/")).rejects.toThrow("limits.response_memory");
    expect(budgets.responses.used).toBe(0);
    expect(onOverrun).not.toHaveBeenCalled();
  });
});

describe("a handler", () => {
  it("fails in a test if it reads too much without a pause, and is counted", async () => {
    const world = await tenantScene();
    const { policies, dependencies } = world.node.services;
    vi.spyOn(policies, "textOf").mockImplementation((tx) => {
      for (const name of names(3000)) policies.stored(tx, name);
      return "";
    });
    await expect(world.read("sys/policies/acl/default")).rejects.toThrow("without a pause");
    expect(metricsText(await dependencies.allMetrics())).toContain("strongroom_budget_overruns_total 1\n");
  });

  it("is charged for its work after an await", async () => {
    const { world, token, budgets } = await tenant();
    vi.spyOn(world.node.services.policies, "list").mockImplementation(async () => {
      await Promise.resolve();
      world.time.advance(30);
      return ["default"];
    });
    const spend = vi.spyOn(budgets.turns, "spend");
    await world.data("list", "a/sys/policies/acl/", { token });
    expect(spend).toHaveBeenCalledWith({ tenant: expect.not.stringMatching("root"), client: expect.any(String) }, 30);
  });
});
