import type { CoreResult } from "@strongroom/core/request";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { tokenScene } from "../testing/scenes/tokens.ts";

interface Shown {
  readonly group: string;
  readonly identity_id: string;
  readonly state: string;
  readonly turns: readonly Readonly<Record<"consumer" | "state" | "reason", string>>[];
}

const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
let world: MemoryCluster;
let reader: string;

const dataOf = (result: CoreResult) => bodyOf(result) as Record<string, unknown>;
const tokenWith = async (...policies: string[]) =>
  (await world.createToken({ policies, no_default_policy: true, ttl: "768h" })).token;
const send = (verb: string, instance: string, body: object = {}, token = reader) =>
  world.call("update", `sys/rollouts/${verb}`, {
    token,
    body: { group: "web", host: "h", instance, ...(verb !== "join" && { turn: instance }), ...body },
  });
const take = async (instance: string, body: object = {}, token = reader) =>
  dataOf(await send("take", instance, body, token))["state"];
const status = async () => dataOf(await world.call("read", "sys/rollouts"))["groups"] as readonly Shown[];
const resume = async (group = "web") => {
  const body = { group, identity_id: (await status()).find((each) => each.group === group)?.identity_id };
  return dataOf(await world.call("update", "sys/rollouts/resume", { body }))["cleared"];
};
const expiring = async (token?: string) => {
  const { items } = dataOf(await world.call("read", "sys/expiring", token === undefined ? {} : { token }));
  return (items as { kind: string }[]).filter(({ kind }) => kind === "stopped_rollout");
};

beforeEach(async () => {
  world = await tokenScene({ role: "follower" });
  reader = await tokenWith("reader");
});

describe("turns", () => {
  it("never exceed max_unavailable, and none begins after a failure", async () => {
    const step = fc.tuple(
      fc.constantFrom("take", "take", "healthy", "failed", "unused", "resume"),
      fc.constantFrom("a", "b", "c", "d"),
    );
    let run = 0;
    const property = fc.asyncProperty(
      fc.integer({ min: 1, max: 3 }),
      fc.array(step, { minLength: 12, maxLength: 20 }),
      async (limit, steps) => {
        const group = `g${run++}`;
        const held = new Map<string, "running" | "failed">();
        await send("join", "a", { group });
        for (const [action, name] of steps) {
          if (action === "take") {
            const refusal = [...held.values()].includes("failed")
              ? "stopped"
              : held.size >= limit
                ? "waiting"
                : undefined;
            const expected = held.has(name) ? "granted" : (refusal ?? "granted");
            expect(await take(name, { group, max_unavailable: limit })).toBe(expected);
            if (expected === "granted") held.set(name, held.get(name) ?? "running");
          } else if (action === "resume") {
            await resume(group);
            for (const [each, state] of held) if (state === "failed") held.delete(each);
          } else {
            await send("finish", name, { group, result: action });
            if (action === "failed") held.set(name, "failed");
            else if (action === "healthy" || held.get(name) === "running") held.delete(name);
          }
        }
        const { turns = [] } = (await status()).find((each) => each.group === group) ?? {};
        expect(new Map(turns.map(({ consumer, state }) => [consumer.slice(2), state]))).toEqual(held);
      },
    );
    await fc.assert(property, { numRuns: 20, seed: 1 });
  });

  it("go to one of several instances that ask at once", async () => {
    const answers = await Promise.all(["a", "b", "c", "d", "e", "f"].map((name) => take(name)));
    expect(answers.filter((answer) => answer === "granted")).toHaveLength(1);
  });

  it("cost no write while an instance waits or starts", async () => {
    await take("a");
    const before = await world.store.rows();
    expect(await take("b")).toBe("waiting");
    await send("join", "b");
    expect(await world.store.rows()).toEqual(before);
  });

  it("are granted at once if urgent, and then count", async () => {
    await take("a");
    expect(await take("b", { urgent: true })).toBe("granted");
    await send("finish", "a", { result: "healthy" });
    expect(await take("c")).toBe("waiting");
  });

  it("keep their place when overdue, and fail once the instance is back or lost", async () => {
    for (const group of ["back", "late", "lost"]) await take("a", { group, timeout: 60 });
    world.time.jumpWall(2 * MINUTE_MS);
    expect(await take("b", { group: "lost" })).toBe("waiting");
    expect((await status()).map(({ turns }) => turns[0]?.state)).toEqual(["overdue", "overdue", "overdue"]);
    await send("join", "a", { group: "back" });
    await send("finish", "a", { group: "late", result: "healthy" });
    expect((await status()).map(({ state }) => state)).toEqual(["stopped", "idle", "running"]);
    world.time.jumpWall(30 * MINUTE_MS);
    expect(await take("b", { group: "lost" })).toBe("stopped");
    expect(await resume("lost")).toEqual(["h/a"]);
    expect(await take("b", { group: "lost" })).toBe("granted");
  });

  it("of one identity neither hold up nor free those of another", async () => {
    const other = await tokenWith("app");
    await send("finish", "a", { result: "failed" }, other);
    expect(await take("a")).toBe("granted");
    await send("finish", "a", { result: "healthy" }, other);
    await send("join", "a", {}, other);
    expect(dataOf(await send("take", "b", {}, await tokenWith("reader")))).toEqual({ state: "waiting" });
    expect(await world.call("read", "sys/rollouts")).toMatchObject({
      warnings: ["2 identities have a group web. They do not wait for each other."],
    });
  });

  it("are shown and resumed only by a token with a rule for that", async () => {
    await send("finish", "a", { result: "failed", reason: "the health URL answered 500" });
    const body = { group: "web", identity_id: (await status())[0]?.identity_id };
    expect(await world.code("read", "sys/rollouts", { token: reader })).toContain("permission_denied");
    expect(await world.code("update", "sys/rollouts/resume", { token: reader, body })).toContain("permission_denied");
    expect(await expiring(reader)).toEqual([]);
    expect(await expiring()).toMatchObject([{ name: "web", detail: "h/a: the health URL answered 500" }]);
    await resume();
    expect(await expiring()).toEqual([]);
  });

  it("are limited for each identity", async () => {
    await send("join", "a", { group: "idle" });
    for (let index = 0; index < 64; index++) await take("a", { group: `g${index}` });
    expect((await status()).map(({ group }) => group)).not.toContain("idle");
    await expect(take("a")).rejects.toThrow("this identity has 64 groups with turns");
    for (let index = 0; index < 200; index++) await take(`u${index}`, { group: "g0", urgent: true });
    expect((await status()).flatMap(({ turns }) => turns)).toHaveLength(256);
  });

  it("are deleted 30 days after the last instance has asked", async () => {
    const pass = async (days: number): Promise<void> => {
      world.time.jumpWall(days * DAY_MS);
      for (let round = 0; round < 3; round++) await world.leader.core.background.run("scheduler");
    };
    await send("finish", "a", { result: "failed" });
    await pass(20);
    expect(await take("b")).toBe("stopped");
    await pass(20);
    expect(await status()).toHaveLength(1);
    await pass(11);
    expect(await status()).toEqual([]);
  });

  it.each([
    ["take", { group: "a/b" }, "group must have"],
    ["take", { turn: "" }, "turn must have"],
    ["take", { max_unavailable: 0 }, "max_unavailable must be"],
    ["take", { timeout: "49h" }, "timeout must be"],
    ["join", { host: "a\nb" }, "host must have"],
    ["finish", { result: "done" }, "result must be"],
  ])("refuse %s with %j", async (verb, body, message) => {
    await expect(send(verb, "a", body)).rejects.toThrow(message);
  });
});
