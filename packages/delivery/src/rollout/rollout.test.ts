import { setImmediate as turn } from "node:timers/promises";
import { CallError, type JsonObject } from "@strongroom/client/http";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { Delivery } from "../delivery.ts";
import { auth } from "../index.ts";
import { ModelCluster } from "../testing/model-cluster.ts";
import { Rollout } from "./rollout.ts";
import type { RolloutSettings } from "./settings.ts";

const GROUP = { name: "web", maxUnavailable: 1, check: undefined, minHealthyMs: 5000, healthTimeoutMs: 60_000 };
const AWAY = new CallError("no node answered", { code: "unavailable", address: "", grpcStatus: 14 });

/** One instance, before a cluster whose answers the test sets. */
class Instance {
  readonly time: VirtualTime;
  readonly rollout: Rollout;
  /** The requests that arrived, as `verb` or `verb detail`. */
  readonly requests: string[] = [];
  readonly log: string[] = [];
  readonly applied: string[] = [];
  answer: string | Error = "granted";
  problem: string | undefined;
  validUntilMs = Number.POSITIVE_INFINITY;

  constructor(settings: Partial<RolloutSettings> = {}, seed = 1, real?: { delivery: Delivery; time: VirtualTime }) {
    const random = new SeededRandom(seed);
    this.time = real?.time ?? new VirtualTime();
    const call: Delivery["call"] = async ({ path, data = {} }): Promise<JsonObject> => {
      if (this.answer instanceof Error) throw this.answer;
      const words = [path.split("/").at(-1), data["result"], data["reason"], data["urgent"] && "urgent"];
      this.requests.push(words.filter(Boolean).join(" "));
      return { data: { state: data["urgent"] === true ? "granted" : this.answer } };
    };
    this.rollout = new Rollout(
      { group: GROUP, splayMs: 0, ...settings },
      {
        clock: this.time,
        timers: this.time,
        random,
        entropy: random,
        delivery: real?.delivery ?? { call, consumerName: { host: "h", instance: "a" } },
        probe: async () => this.problem,
        hasStarted: () => true,
        onEvent: ({ message }) => this.log.push(message),
      },
    );
  }

  /** Returns the controller that withdraws the change. */
  change(value: string, failure?: Error): AbortController {
    const controller = new AbortController();
    const validForMs = (): number => this.validUntilMs - this.time.monotonicMs();
    const change = { name: "app", signal: controller.signal, durationMs: 10_000, validForMs };
    const apply = async (): Promise<void> => {
      if (failure !== undefined) throw failure;
      this.applied.push(value);
    };
    this.rollout.inTurn(change, apply).catch((error: Error) => this.log.push(`threw ${error.name}`));
    return controller;
  }

  async pass(seconds: number): Promise<void> {
    await turn();
    for (let step = 0; step < seconds * 4; step++) {
      this.time.advance(250);
      await turn();
    }
  }
}

describe("Rollout", () => {
  it("waits for its turn, also through an outage, and applies only the newest value", async () => {
    const instance = new Instance();
    instance.answer = "stopped";
    const first = instance.change("bad");
    await instance.pass(20);
    instance.answer = AWAY;
    await instance.pass(20);
    first.abort();
    instance.change("good");
    await instance.pass(5);
    expect(instance.applied).toEqual([]);
    instance.answer = "granted";
    await instance.pass(30);
    expect(instance.applied).toEqual(["good"]);
    expect(instance.requests.slice(-3)).toEqual(["finish unused", "take", "finish healthy"]);
    expect(instance.log).toContain("the rollout of web has stopped: keeping the old secrets");
  });

  it("keeps its turn until it has been healthy without a break", async () => {
    const instance = new Instance();
    instance.change("v");
    await instance.pass(4);
    instance.problem = "503";
    await instance.pass(1);
    instance.problem = undefined;
    await instance.pass(4);
    expect(instance.requests).toEqual(["join", "take"]);
    await instance.pass(2);
    expect(instance.requests).toEqual(["join", "take", "finish healthy"]);
  });

  it("reports a failure once the cluster is back", async () => {
    const instance = new Instance();
    instance.problem = "the health URL answered 500";
    instance.change("v");
    await instance.pass(1);
    instance.answer = AWAY;
    await instance.pass(70);
    instance.answer = "granted";
    await instance.pass(6);
    expect(instance.requests.at(-1)).toBe("finish failed not healthy after 1m0s: the health URL answered 500");
  });

  it("does not send the message of a failed change", async () => {
    const instance = new Instance();
    instance.change("v", new RangeError("hunter2"));
    await instance.pass(1);
    expect(instance.requests.at(-1)).toBe("finish failed the restart or reload failed");
    expect(instance.log.at(-1)).toBe("threw RangeError");
  });

  it("fails a turn in which it is closed, and begins nothing afterwards", async () => {
    const instance = new Instance();
    instance.change("first");
    await instance.pass(1);
    await instance.rollout.close();
    instance.change("second");
    await instance.pass(10);
    expect(instance.requests).toEqual(["join", "take", "finish failed the instance was stopped in its turn"]);
    expect(instance.applied).toEqual(["first"]);
  });

  it.each(["stopped", "waiting", AWAY])("stops waiting before its credential ends: %s", async (answer) => {
    const instance = new Instance();
    instance.answer = answer;
    instance.validUntilMs = instance.time.monotonicMs() + 60_000;
    instance.change("v");
    await instance.pass(39);
    expect(instance.applied).toEqual([]);
    await instance.pass(12);
    expect(instance.applied).toEqual(["v"]);
  });

  it("skips even the splay if its credential has ended", async () => {
    const instance = new Instance({ splayMs: 3_600_000 });
    instance.validUntilMs = 0;
    instance.change("v");
    await instance.pass(0);
    expect([instance.applied, instance.requests]).toEqual([["v"], ["join", "take urgent"]]);
  });

  it("spreads changes over the splay without a request, however often the value changes", async () => {
    const moments = new Set<number>();
    for (let seed = 1; seed <= 8; seed++) {
      const instance = new Instance({ group: undefined, splayMs: 20_000 }, seed);
      let seconds = 0;
      for (; instance.applied.length === 0; seconds++) {
        const controller = instance.change("v");
        await instance.pass(1);
        controller.abort();
      }
      moments.add(seconds);
      expect(instance.requests).toEqual([]);
    }
    expect(Math.max(...moments)).toBeLessThanOrEqual(21);
    expect(moments.size).toBeGreaterThan(4);
  });

  it("keeps the old secrets while the cluster refuses to give turns, and says so", async () => {
    const cluster = new ModelCluster();
    cluster.denied = ["sys/rollouts"];
    const options = { connection: { addresses: ["http://node"] }, login: auth.approle({ roleId: "r" }) };
    const delivery = new Delivery(options, cluster.parts);
    const instance = new Instance({}, 1, { delivery, time: cluster.time });
    instance.change("v");
    await instance.pass(1);
    expect(instance.applied).toEqual([]);
    expect(instance.log).toContainEqual(expect.stringContaining("a request about the rollout failed"));
    await delivery.close();
  });
});
