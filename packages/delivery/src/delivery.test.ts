import { execFileSync } from "node:child_process";
import { auth, CallError } from "@strongroom/client/http";
import { sleep } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Consumer, Handover } from "./consumer.ts";
import { Delivery } from "./delivery.ts";
import { Outage } from "./outage.ts";
import { ModelCluster } from "./testing/model-cluster.ts";
import type { DeliveryOptions, Reader } from "./types.ts";

const connection = { addresses: ["http://n1", "http://n2"] };
const user = async (reader: Reader) => String((await reader.secret("db/creds/app"))?.data["user"]);
const kv = (name: string) => async (reader: Reader) => (await reader.secret(`kv/${name}`))?.data["data"];

function start(options: Partial<DeliveryOptions> = {}, cluster = new ModelCluster()) {
  const login = auth.approle({ roleId: "app" });
  const delivery = new Delivery({ connection, login, overlapMs: 5000, ...options }, cluster.parts);
  /** `values` has everything that was delivered. */
  const follow = <T>(render: (reader: Reader) => Promise<T>, more: Partial<Consumer<T>> = {}) => {
    const values: T[] = [];
    const deliver = async (value: T, handover: Handover) => {
      await more.deliver?.(value, handover);
      values.push(value);
    };
    return { values, subscription: delivery.subscribe({ ...more, render, deliver }) };
  };
  return { cluster, delivery, follow };
}

describe("a leased secret", () => {
  it("is valid in its target at all times, and nothing is left behind, whatever the lifetimes", async () => {
    const limits = fc
      .tuple(fc.integer({ min: 10, max: 60 }), fc.nat(90))
      .map(([ttl, more]) => [ttl, ttl + more] as const);
    const property = fc.asyncProperty(limits, limits, fc.boolean(), fc.nat(), async (token, lease, mayRevoke, seed) => {
      const cluster = new ModelCluster(seed);
      Object.assign(cluster, {
        tokenLimits: token,
        leaseLimits: lease,
        denied: mayRevoke ? [] : ["sys/leases/revoke"],
      });
      const { delivery, follow } = start({ overlapMs: 1000 }, cluster);
      const { values } = follow(user, { deliver: () => sleep(cluster.time, 500) });
      await cluster.pass(1);
      await cluster.pass(240, () => {
        expect(cluster.live("db")).toContain(values.at(-1));
        expect(cluster.live("db").length).toBeLessThanOrEqual(3);
      });
      expect(values.length).toBeLessThanOrEqual(2 + 480 / token[1] + 480 / lease[1]);
      await Promise.all([delivery.close({ revoke: true }), cluster.pass(2)]);
      expect([cluster.live("db"), cluster.streams]).toEqual([[], 0]);
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  }, 60_000);

  it("outlasts a longer outage with a lower renewal share", async () => {
    const { cluster, follow } = start({ renewalShare: 0.25 });
    cluster.leaseLimits = [100, 3600];
    const { values } = follow(user);
    await cluster.pass(55);
    cluster.setDown(true);
    await cluster.pass(60);
    cluster.setDown(false);
    await cluster.pass(100);
    expect(values).toHaveLength(1);
    expect(cluster.live("db")).toEqual(values);
  });

  it("is kept through an outage, with its token, and renewed afterwards", async () => {
    const { cluster, follow } = start();
    const { values, subscription } = follow(user);
    await cluster.pass(2000);
    cluster.setDown(true);
    await cluster.pass(1400);
    cluster.setDown(false);
    await cluster.pass(400);
    expect([values, cluster.count("auth/approle/login"), subscription.status.state]).toEqual([
      cluster.live("db"),
      1,
      "current",
    ]);
  });

  it("is replaced if it was revoked during an outage, or if its token is", async () => {
    const { cluster, delivery, follow } = start();
    const { values } = follow(user);
    await cluster.pass(1);
    cluster.setDown(true);
    cluster.revoke(values[0] ?? "");
    cluster.setDown(false);
    await cluster.pass(3);
    expect(values).toHaveLength(2);
    cluster.revoke(delivery.token ?? "");
    await cluster.pass(3);
    expect(values.slice(2)).toEqual(cluster.live("db"));
  });

  it("is replaced if its revocation is still running after an outage, or if the first lookup fails", async () => {
    const { cluster, follow } = start();
    const { values } = follow(user);
    const revokeUnnoticed = () => {
      cluster.setDown(true);
      cluster.revoke(values.at(-1) ?? "");
      cluster.setDown(false);
    };
    await cluster.pass(1);
    cluster.revoking = [...values];
    revokeUnnoticed();
    await cluster.pass(3);
    expect(values).toHaveLength(2);
    cluster.leaderless = ["sys/leases/lookup"];
    revokeUnnoticed();
    await cluster.pass(60);
    cluster.leaderless = [];
    await cluster.pass(60);
    expect(values).toHaveLength(3);
  });

  it("is shared within a scope, and stays when a KV secret beside it changes", async () => {
    const { cluster, follow } = start();
    const both = follow(async (reader) => [await user(reader), await kv("a")(reader)]);
    const [same, other] = [follow(user), follow(user, { scope: "other" })];
    await cluster.pass(1);
    cluster.put("a", 1);
    await cluster.pass(1);
    expect(both.values).toEqual([
      [same.values[0], undefined],
      [same.values[0], 1],
    ]);
    expect(cluster.live("db").sort()).toEqual([...same.values, ...other.values].sort());
    await other.subscription.close({ overlapMs: 0 });
    await cluster.pass(1);
    expect(cluster.live("db")).toEqual(same.values);
  });

  it("ends one overlap after its last consumer has moved on, and is renewed until then", async () => {
    const cluster = Object.assign(new ModelCluster(), { leaseLimits: [30, 36_000] as const });
    const { follow } = start({}, cluster);
    let [attempts, isBroken] = [0, false];
    const quick = follow(user);
    const slow = follow(user, { deliver: () => (isBroken ? Promise.reject(new Error(`${++attempts}`)) : undefined) });
    await cluster.pass(1);
    isBroken = true;
    quick.subscription.refresh({ reissue: true });
    await cluster.pass(120);
    expect([quick.values, slow.values.length, slow.subscription.status.state]).toEqual([
      cluster.live("db"),
      1,
      "failing",
    ]);
    expect([attempts < 15, cluster.count("db/creds")]).toEqual([true, 2]);
    isBroken = false;
    while (slow.values.length === 1) await cluster.pass(1);
    await cluster.pass(3);
    expect(cluster.live("db")).toHaveLength(2);
    await cluster.pass(3);
    expect(cluster.live("db")).toEqual(slow.values.slice(1));
  });

  it("is issued once for a consumer whose other secret is denied", async () => {
    const { cluster, follow } = start();
    cluster.denied = ["kv/data/a"];
    const pair = () => follow(async (reader) => [await user(reader), await kv("a")(reader)]);
    const [first, second] = [pair(), pair()];
    await cluster.pass(120);
    expect(first.subscription.status).toMatchObject({ state: "failing", error: { code: "permission_denied" } });
    expect(cluster.count("kv/data/a")).toBeLessThan(30);
    cluster.denied = [];
    await cluster.pass(30);
    expect([first.values.length, second.values.length, cluster.count("db/creds")]).toEqual([1, 1, 1]);
  });

  it("is revoked once it is replaced, if no render has got as far as delivering it", async () => {
    const { cluster, follow } = start();
    cluster.denied = ["kv/data/a"];
    const { values, subscription } = follow(async (reader) => [await user(reader), await kv("a")(reader)]);
    await cluster.pass(1);
    const [first] = cluster.live("db");
    subscription.refresh({ reissue: true });
    await cluster.pass(10);
    expect([values, cluster.count("db/creds"), cluster.live("db").length]).toEqual([[], 2, 1]);
    expect(cluster.live("db")).not.toContain(first);
  });

  it("stays valid if its delivery has failed, since the target may have it", async () => {
    const { cluster, follow } = start();
    const { subscription } = follow(user, { deliver: () => Promise.reject(new Error("the reload has failed")) });
    await cluster.pass(1);
    subscription.refresh({ reissue: true });
    await cluster.pass(10);
    expect(cluster.live("db")).toHaveLength(2);
  });

  it("is saved before it is delivered, and restored only for the same server", async () => {
    const states: string[] = [];
    const { cluster, delivery, follow } = start({ save: (state) => void states.push(state) });
    const { values } = follow(user, { deliver: (name) => expect(states.at(-1)).toContain(name) });
    await cluster.pass(100);
    await delivery.close();
    const state = states.at(-1);
    const again = start({ state }, cluster).follow(user);
    const elsewhere = start({ state, connection: { addresses: ["http://other"] } }, cluster);
    const damaged = start({ state: state?.slice(0, -5) }, cluster);
    await cluster.pass(4000);
    expect([again.values, cluster.live("db")]).toEqual([values, values]);
    expect(new Set([delivery, elsewhere.delivery, damaged.delivery].map(({ token }) => token)).size).toBe(3);
  });

  it("is delivered although the state cannot be saved and the token's sink fails", async () => {
    const errors: string[] = [];
    const fail = (text: string) => () => Promise.reject(new Error(text));
    const { cluster, follow } = start({
      save: fail("disk"),
      onToken: fail("sink"),
      onError: ({ message }) => errors.push(message),
    });
    const { values } = follow(user);
    await cluster.pass(10);
    expect([values, new Set(errors)]).toEqual([cluster.live("db"), new Set(["disk", "sink"])]);
  });

  it("is saved as soon as the disk works again", async () => {
    const states: string[] = [];
    let isFull = true;
    const save = async (state: string) => {
      if (isFull) throw new Error("disk");
      states.push(state);
    };
    const { cluster, follow } = start({ save, onError: () => {} });
    const { values } = follow(user);
    await cluster.pass(10);
    isFull = false;
    await cluster.pass(120);
    expect(states).toEqual([expect.stringContaining(String(values[0]))]);
  });

  it("is revoked if the delivery closes while it is being issued", async () => {
    const cluster = new ModelCluster();
    const client = cluster.parts.http();
    const send: typeof client.send = async (request) => {
      const reply = await client.send(request);
      if (String(request.url).includes("/v1/db/creds")) await sleep(cluster.time, 1000);
      return reply;
    };
    Object.assign(cluster.parts, { http: () => ({ ...client, send }) });
    const { delivery, follow } = start({}, cluster);
    const { subscription } = follow((reader) =>
      Promise.all([user(reader), sleep(cluster.time, 250).then(() => Promise.reject(new Error("no")))]),
    );
    await cluster.pass(0.25);
    await subscription.close();
    await Promise.all([delivery.close({ revoke: true }), cluster.pass(2)]);
    expect([cluster.count("db/creds"), cluster.count("sys/leases/revoke")]).toEqual([1, 1]);
  });
});

describe("a KV secret", () => {
  it("has its name resolved to the path of the API", async () => {
    const { cluster, delivery } = start({});
    const [path] = await Promise.all([delivery.resolve("kv/app", { isName: true }), cluster.pass(1)]);
    expect(path).toBe("kv/data/app");
  });

  it("reaches its consumer after any sequence of writes, outages and logins", async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom("a", "b", "down", "up", "revoke"), fc.nat(3)), { maxLength: 20 });
    const property = fc.asyncProperty(steps, fc.nat(), async (all, seed) => {
      const { cluster, delivery, follow } = start({}, new ModelCluster(seed));
      const { values } = follow(async (reader) => ({ a: await kv("a")(reader), b: await kv("b")(reader) }));
      const expected: Record<string, number> = {};
      for (const [i, [step, seconds]] of all.entries()) {
        if (step === "down" || step === "up") cluster.setDown(step === "down");
        else if (step === "revoke") cluster.revoke(delivery.token ?? "");
        else {
          expected[step] = i;
          cluster.put(step, i);
        }
        await cluster.pass(seconds * seconds);
      }
      cluster.setDown(false);
      await cluster.pass(45);
      expect(values.at(-1)).toEqual(expected);
    });
    await fc.assert(property, { seed: 1, numRuns: 60 });
  }, 60_000);

  it("is not read while nothing changes, and a thousand share one watch through logins", async () => {
    const { cluster, delivery, follow } = start(
      {},
      Object.assign(new ModelCluster(), { tokenLimits: [60, 60] as const }),
    );
    const targets = Array.from({ length: 1000 }, (_, i) => follow(kv(`s${i}`)));
    await cluster.pass(700);
    expect([cluster.count("kv/"), cluster.count("sys/internal"), cluster.streams]).toEqual([1000, 1, 2]);
    const previous = delivery.token;
    while (delivery.token === previous) await cluster.pass(1);
    await cluster.pass(11);
    expect(cluster.live("token")).toEqual([delivery.token]);
    cluster.put("s7", 1);
    await cluster.pass(1);
    expect([cluster.count("kv/"), targets.flatMap(({ values }) => values.slice(1))]).toEqual([1001, [1]]);
  });

  it("is polled if the server has no streams, and a revoked token is still noticed", async () => {
    const { cluster, delivery, follow } = start({ pollMs: 600_000 });
    cluster.denied = ["sys/watch", "sys/leases/watch"];
    const { values } = follow(kv("a"), { pollMs: 20_000 });
    await cluster.pass(1);
    cluster.put("a", 1);
    await cluster.pass(60);
    expect([values, cluster.count("kv/")]).toEqual([[undefined, 1], 4]);
    const idle = start({}, cluster).delivery;
    await cluster.pass(1);
    const { token = "" } = idle;
    cluster.revoke(token);
    await cluster.pass(35);
    expect([idle.token === token, delivery.status.watches]).toEqual([false, 0]);
  });

  it("is in doubt while the token has ended and the login is refused", async () => {
    const { cluster, delivery, follow } = start({ pollMs: 600_000 });
    const { subscription } = follow(kv("a"));
    await cluster.pass(1);
    cluster.denied = ["auth/approle/login"];
    cluster.revoke(delivery.token ?? "");
    await cluster.pass(35);
    expect(subscription.status.doubt?.message).toContain("cannot confirm");
    cluster.denied = [];
    await cluster.pass(1200);
    expect(subscription.status.doubt).toBeUndefined();
  });

  it("is no longer followed once no render reads it", async () => {
    const { cluster, follow } = start();
    cluster.put("pointer", "a");
    const { values } = follow(async (reader) => kv(String(await kv("pointer")(reader)))(reader));
    for (const [name, value] of [
      ["b", 1],
      ["pointer", "b"],
      ["a", 2],
    ] as const) {
      await cluster.pass(1);
      cluster.put(name, value);
    }
    await cluster.pass(1);
    expect([values, cluster.count("kv/data/a")]).toEqual([[undefined, 1], 1]);
  });

  it("is not taken for missing if its mount is", async () => {
    const { cluster, follow } = start();
    const { subscription } = follow((reader) => reader.secret("gone/app"));
    await cluster.pass(1);
    expect(subscription.status).toMatchObject({
      state: "failing",
      error: { message: "read gone/app: no handler for route" },
    });
  });
});

describe("a generated value", () => {
  it("is requested once, also across a restart, until it is reissued", async () => {
    const states: string[] = [];
    const random = async (reader: Reader) =>
      (await reader.secret("db/random", {}, { method: "POST", once: true }))?.data;
    const { cluster, delivery, follow } = start({ pollMs: 1000, save: (state) => void states.push(state) });
    const first = follow(random);
    await cluster.pass(10);
    await delivery.close();
    const second = start({ state: states.at(-1) }, cluster).follow(random);
    await cluster.pass(10);
    expect([second.values, cluster.count("db/random")]).toEqual([first.values, 1]);
    second.subscription.refresh({ reissue: true });
    await second.subscription.settled();
    expect(second.values.at(-1)).not.toEqual(first.values[0]);
  });
});

describe("the package", () => {
  it("loads neither gRPC, protobuf, an SDK nor code of the server", () => {
    const script = `import { registerHooks } from "node:module";
      registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });
      await import(${JSON.stringify(new URL("index.ts", import.meta.url).href)});`;
    const urls = execFileSync(process.execPath, ["--conditions=source", "--input-type=module", "-e", script], {
      encoding: "utf8",
    });
    // The catalogue takes the rules for open settings from these two files, which import nothing else.
    const others = urls.split("\n").filter((url) => !/\/logical\/src\/(open-setting|public-issuers)\.ts$/.test(url));
    const owners = others.flatMap((url) => /.*\/(?:packages|node_modules)\/([^/]+)/.exec(url)?.[1] ?? []);
    expect([...new Set(owners)].sort()).toEqual([
      "catalogue",
      "client",
      "delivery",
      "json",
      "network",
      "os",
      "runtime",
      "variables",
      "x509",
    ]);
  }, 60_000);
});

describe("a delivery that is put off", () => {
  it("keeps the credential of a target that does not take the next, and says when it has ended", async () => {
    const cluster = Object.assign(new ModelCluster(), { leaseLimits: [60, 60] });
    const { follow } = start({ overlapMs: 1000 }, cluster);
    const { values, subscription } = follow(user, { isInEffect: (): boolean => values.length === 1 });
    await cluster.pass(55);
    expect(cluster.live("db")).toContain(values[0]);
    expect(subscription.status).toMatchObject({ isOutdated: true, doubt: undefined });
    await cluster.pass(200);
    expect(subscription.status.doubt?.message).toContain("expired");
    expect(cluster.live("db")).toContain(values.at(-1));
    expect(cluster.live("db").length).toBeLessThanOrEqual(2);
  });

  it("keeps the old credential until its token ends, and is no failure when a newer value arrives", async () => {
    const cluster = Object.assign(new ModelCluster(), { tokenLimits: [60, 60] });
    const { follow } = start({}, cluster);
    const { values, subscription } = follow(user, {
      deliver: async (_value, { superseded }) => {
        if (values.length === 0) return;
        await new Promise((resolve) => superseded.addEventListener("abort", resolve));
        superseded.throwIfAborted();
      },
    });
    await cluster.pass(55);
    expect(cluster.live("db")).toContain(values[0]);
    expect(subscription.status.doubt).toBeUndefined();
    await cluster.pass(60);
    expect([values.length, subscription.validForMs]).toEqual([1, 0]);
    expect(subscription.status).toMatchObject({ failures: 0, doubt: { message: expect.stringContaining("expired") } });
  });
});

describe("an outage", () => {
  it("begins when a stream has found no node for ten seconds", () => {
    const time = new VirtualTime();
    const outage = new Outage(time);
    const error = new CallError("no response", { code: "unavailable", address: "", grpcStatus: 14 });
    outage.note({}, error);
    time.advance(9999);
    expect(outage.error).toBeUndefined();
    time.advance(1);
    expect(outage.error).toBe(error);
  });
});
