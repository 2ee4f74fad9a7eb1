import { auth } from "@strongroom/client/http";
import { describe, expect, it } from "vitest";
import type { Consumer } from "./consumer.ts";
import { Delivery } from "./delivery.ts";
import { ModelCluster } from "./testing/model-cluster.ts";
import type { DeliveryOptions } from "./types.ts";

const REPORTS = "sys/consumer-reports";

function start(options: Partial<DeliveryOptions> = {}) {
  const cluster = new ModelCluster();
  const errors: Error[] = [];
  const delivery = new Delivery(
    {
      connection: { addresses: ["http://n1"] },
      login: auth.approle({ roleId: "app" }),
      consumer: { host: "web", instance: "1" },
      onError: (error) => errors.push(error),
      ...options,
    },
    cluster.parts,
  );
  const follow = (more: Partial<Consumer<unknown>> = {}) =>
    delivery.subscribe({ render: (reader) => reader.secret("kv/a"), deliver: () => {}, ...more });
  /** The version of each report, or "released". */
  const said = () => cluster.reports.map(({ secrets }) => secrets[0]?.version ?? "released");
  cluster.put("a", "one");
  return { cluster, delivery, follow, said, errors };
}

describe("the reports of a delivery", () => {
  it("name the oldest version that any of its targets has", async () => {
    const { cluster, follow, said } = start();
    let isBroken = false;
    follow();
    follow({ deliver: () => (isBroken ? Promise.reject(new Error("the reload failed")) : undefined) });
    await cluster.pass(2);
    isBroken = true;
    cluster.put("a", "two");
    await cluster.pass(5);
    expect(new Set(said())).toEqual(new Set([1]));
    isBroken = false;
    await cluster.pass(40);
    expect(said().at(-1)).toBe(2);
  });

  it("begin at once, since the consumer may lose its access", async () => {
    const { cluster, follow, said } = start();
    await cluster.time.advanceUntil(new Promise<void>((delivered) => follow({ deliver: () => delivered() })));
    await cluster.pass(0);
    cluster.time.advance(0);
    await cluster.pass(0);
    expect(said()).toEqual([1]);
  });

  it("arrive after an outage", async () => {
    const { cluster, follow, said } = start();
    follow({ deliver: () => cluster.setDown(true) });
    await cluster.pass(30);
    cluster.setDown(false);
    await cluster.pass(30);
    expect(said()).toEqual([1]);
  });

  it("are withdrawn only if the values are no longer in use", async () => {
    const ends = {
      subscription: ({ follow }) => follow.close(),
      kept: ({ follow }) => follow.close({ staysInUse: true }),
      delivery: ({ delivery }) => delivery.close({ withdraw: true }),
      files: ({ delivery }) => delivery.close(),
    } satisfies Record<string, (open: { follow: ReturnType<Delivery["subscribe"]>; delivery: Delivery }) => unknown>;
    const withdrawn = [];
    for (const [name, end] of Object.entries(ends)) {
      const { cluster, delivery, follow, said } = start();
      const open = { follow: follow(), delivery };
      await cluster.pass(1);
      await Promise.all([end(open), cluster.pass(3)]);
      if (said().includes("released")) withdrawn.push(name);
    }
    expect(withdrawn).toEqual(["subscription", "delivery"]);
  });

  it("of consumers that start together are refreshed evenly, once in ten minutes", async () => {
    const { cluster, follow } = start();
    for (let host = 0; host < 200; host++) follow({ reportAs: { host: `pod-${host}`, instance: "1" } });
    await cluster.pass(1);
    expect(cluster.reports.splice(0)).toHaveLength(200);
    await cluster.pass(1259);
    expect(cluster.reports.length).toBeCloseTo(400, -1);
    const minutes = Map.groupBy(cluster.reports, ({ atMs }) => Math.floor(atMs / 120_000));
    expect(Math.max(...[...minutes.values()].map(({ length }) => length))).toBeLessThan(60);
  });

  it("cause no error, and one request in ten minutes, where the cluster refuses them", async () => {
    const { cluster, follow, errors } = start();
    cluster.denied = [REPORTS];
    const subscription = follow();
    for (const value of ["two", "three", "four"]) {
      await cluster.pass(10);
      cluster.put("a", value);
    }
    await cluster.pass(10);
    expect([errors, subscription.status.state, cluster.count(REPORTS)]).toEqual([[], "current", 1]);
    cluster.denied = [];
    await cluster.pass(660);
    expect(cluster.reports[0]?.secrets).toMatchObject([{ version: 4 }]);
  });

  it("are not made without a name", async () => {
    const { cluster, follow } = start({ consumer: undefined });
    follow();
    await cluster.pass(2);
    expect(cluster.count(REPORTS)).toBe(0);
  });

  it("cover a single read, also if its use ends before the first report is due", async () => {
    const { cluster, delivery, follow, said } = start({ follows: false });
    await follow().settled();
    await Promise.all([delivery.close({ withdraw: true }), cluster.pass(1)]);
    expect(said()).toEqual([1, "released"]);
  });
});
