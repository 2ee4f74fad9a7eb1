import { sleep } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { SealedError, UnavailableError } from "../errors.ts";
import { DEFAULT_RETRY } from "../settings.ts";
import { virtualContext } from "../testing/virtual-context.ts";
import type { JsonObject } from "../types.ts";
import { discover } from "./discovery.ts";
import { type CallKind, Failover } from "./failover.ts";
import { type Endpoint, Members, PROBE_MS } from "./members.ts";

interface Node {
  state?: "down" | "hangs" | "sealed" | "untrusted";
  cluster?: string;
  distanceMs?: number;
  /** Its responses take this long, and it answers knocks meanwhile. */
  busyMs?: number;
  /** Vault has no `sys/members`. */
  isVault?: boolean;
}

/** A client that was given the address `a`, and nodes on virtual time. */
async function start(nodes: Record<string, Node>, { listed = Object.keys(nodes), seed = 1, given = ["a"] } = {}) {
  const { context, pass, reported } = virtualContext(seed);
  const world = { listed, tokens: [] as string[], lists: 0, reached: [] as string[] };
  const reach = async (address: string, limitMs: number): Promise<Node> => {
    const node = nodes[address] ?? { state: "down" };
    world.reached.push(address);
    if (node.busyMs) await sleep(context.timers, Math.min(node.busyMs, limitMs));
    if (node.busyMs && node.busyMs > limitMs) throw new Error("unreachable");
    if (node.state === "hangs" || node.distanceMs) await sleep(context.timers, node.distanceMs ?? limitMs);
    if (node.state === "down" || node.state === "hangs") throw new Error("unreachable");
    if (node.state === "untrusted") throw new Error("untrusted");
    return node;
  };
  const open = (address: string): Endpoint => ({
    address,
    close: () => {},
    knock: async () => !!nodes[address]?.busyMs,
  });
  const read = async ({ address }: Endpoint, _path: string, token?: string): Promise<JsonObject> => {
    const { state, cluster: cluster_id = "ours", isVault } = await reach(address, PROBE_MS);
    if (state === "sealed") return { sealed: true };
    if (token === undefined)
      return { sealed: false, cluster_id, ...(!isVault && { members_digest: world.listed.join() }) };
    world.tokens.push(address);
    world.lists++;
    return { data: { cluster_id, members: world.listed.map((name) => ({ name })) } };
  };
  const awaitHealth = async ({ address }: Endpoint, signal: AbortSignal): Promise<JsonObject | undefined> => {
    await sleep(context.timers, nodes[address]?.state === "hangs" ? 60_000 : (nodes[address]?.busyMs ?? 0), signal);
    return signal.aborted ? undefined : { sealed: false, cluster_id: "ours" };
  };
  const readFailure = ({ message }: Error, address: string) => {
    const failure = { code: message, subcode: message, address, grpcStatus: 14 };
    return message === "sealed"
      ? { kind: "sealed" as const, error: new SealedError(message, failure) }
      : { kind: "clean" as const, error: new UnavailableError(message, failure) };
  };
  const access = { open, read, readFailure, awaitHealth, addressOf: ({ name }: JsonObject) => String(name) };
  const members = new Members(given.map(open), { access }, context);
  const failover = new Failover({ members, deadlineMs: 10_000, retry: DEFAULT_RETRY, readFailure }, context);
  /** Returns the address that has answered, or the error's code. */
  const call = async ({ takesMs = 0, ...kind }: Partial<CallKind> & { takesMs?: number } = {}): Promise<string> => {
    const attempt = async ({ address }: Endpoint, tryMs: number): Promise<string> => {
      const { state } = await reach(address, tryMs);
      world.tokens.push(address);
      if (state === "sealed") throw new Error("sealed");
      if (takesMs > 0) await sleep(context.timers, Math.min(takesMs, tryMs));
      if (takesMs > tryMs) throw new Error("unreachable");
      return address;
    };
    let result: string | undefined;
    void failover
      .call(attempt, { write: false, ...kind }, {})
      .catch((error: { code: string }) => error.code)
      .then((value) => (result = value));
    for (await pass(0); result === undefined; ) await pass(250);
    return result;
  };
  /** Yields the address of its node, and breaks when the next message is asked for. */
  const watch = () =>
    failover.stream(
      async function* ({ address }) {
        yield address;
        throw new Error("unavailable");
      },
      { signal: context.closed, firstMs: 10_000, longestMs: 60_000, silenceMs: 20_000 },
    );
  void discover(members, { ...context, token: () => "token" });
  await pass(0);
  return Object.assign(world, {
    call,
    watch,
    pass,
    reported,
    order: () => members.usable.map(({ channel }) => channel.address),
  });
}

describe("a client that watches", () => {
  it("rarely asks its own node, and no other given one until it makes a call, even if its own is slow", async () => {
    const nodes: Record<string, Node> = { a: {}, b: {}, c: {} };
    const { watch, call, pass, order, reached } = await start(nodes, { given: ["a", "b", "c"] });
    const { value: own } = await watch().next();
    await pass(5000);
    reached.length = 0;
    Object.assign(nodes[String(own)] ?? {}, { busyMs: 3000 });
    await pass(540_000);
    expect(reached).toEqual([]);
    await pass(160_000);
    expect([[...new Set(reached)], order()[0]]).toEqual([[own], own]);
    Object.assign(nodes[String(own)] ?? {}, { busyMs: 0 });
    await call();
    await pass(140_000);
    expect(new Set(reached).size).toBe(3);
    // Without a further call it rests again.
    reached.length = 0;
    await pass(300_000);
    expect(reached).toEqual([]);
  });

  it.each([
    ["continues at once", true],
    ["is still between two nodes", false],
  ])("asks no node for a minute and then only one, if its stream breaks and %s", async (_, continues) => {
    const { watch, pass, reached } = await start({ a: {}, b: {}, c: {} }, { given: ["a", "b", "c"] });
    const stream = watch();
    await stream.next();
    await pass(15_000);
    reached.length = 0;
    await expect(stream.next()).rejects.toThrow("unavailable");
    if (continues) await watch().next();
    await pass(60_000);
    expect(reached).toEqual([]);
    await pass(70_000);
    expect(reached).toHaveLength(1);
  });

  it("tries a member again that it has set aside, if its own node keeps the stream but no longer serves", async () => {
    const nodes: Record<string, Node> = { a: {}, b: { state: "down" } };
    const { watch, call, pass } = await start(nodes);
    await watch().next();
    await pass(15_000);
    Object.assign(nodes, { a: { state: "sealed" }, b: {} });
    await pass(130_000);
    expect(await call()).toBe("b");
  });

  it.each<[string, Node, number, string]>([
    ["waits for the proof of a learned member that is busy", { busyMs: 20_000 }, 20_000, "b"],
    ["leaves a learned member that hangs after the time of a probe", { state: "hangs" }, PROBE_MS + 250, "c"],
  ])("%s", async (_, b, afterMs, next) => {
    const { watch, pass } = await start({ a: {}, b, c: {} });
    const first = watch();
    await first.next();
    await expect(first.next()).rejects.toThrow("unavailable");
    let reached: unknown;
    void watch()
      .next()
      .then(({ value }) => (reached = value));
    await pass(afterMs);
    expect(reached).toBe(next);
  });
});

describe("a client with one address", () => {
  it("goes on with the other members at once, but keeps a call about a node to the given one", async () => {
    const a: Node = {};
    const { call } = await start({ a, b: {}, c: {} });
    a.state = "down";
    expect(await call()).toBe("b");
    expect(await call({ staysWithGiven: true })).toBe("unreachable");
  });

  it("keeps to an address that is no member's own", async () => {
    const { order, pass } = await start({ a: {}, b: {}, c: {} }, { listed: ["b", "c"] });
    await pass(120_000);
    expect(order()).toEqual(["a"]);
  });

  it("sends no token for the list until the server has one, and then only when it changes", async () => {
    const a: Node = { isVault: true };
    const world = await start({ a, b: {} });
    await world.pass(200_000);
    expect(world.tokens).toEqual([]);
    a.isVault = false;
    await world.pass(300_000);
    expect([world.lists, world.order().sort()]).toEqual([1, ["a", "b"]]);
  });

  it("tries the nearest first", async () => {
    const { order, pass } = await start({ a: { distanceMs: 1000 }, b: { distanceMs: 500 }, c: {} });
    await pass(15_000);
    expect(order()).toEqual(["c", "b", "a"]);
  });

  it("shares equally near members with the other clients", async () => {
    const counts: Record<string, number> = { a: 0, b: 0, c: 0 };
    for (let seed = 1; seed <= 90; seed++) {
      const { call, pass } = await start({ a: {}, b: {}, c: {} }, { seed });
      await pass(2500);
      const address = await call();
      counts[address] = Number(counts[address]) + 1;
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(18);
  });

  it("sends no token to a member that does not serve this cluster, and uses it once it does", async () => {
    const [a, b, c]: [Node, Node, Node] = [{}, { state: "sealed" }, { cluster: "other" }];
    const { call, pass, tokens } = await start({ a, b, c });
    a.state = "down";
    expect(await call()).toBe("unreachable");
    expect(tokens).toEqual(["a"]);
    delete b.state;
    await pass(15_000);
    expect(await call()).toBe("b");
  });

  it("asks a member for its cluster again after a pause", async () => {
    const [a, b]: [Node, Node] = [{}, {}];
    const { call, pass, tokens } = await start({ a, b });
    a.state = "down";
    expect(await call()).toBe("b");
    await pass(200_000);
    b.cluster = "other";
    tokens.length = 0;
    await pass(10_250);
    expect([await call(), tokens]).toEqual(["unreachable", []]);
  });

  it("drops a removed member, and finds the successors of all through the given address", async () => {
    const b: Node = {};
    const world = await start({ a: {}, b, c: {}, d: {} }, { listed: ["a", "b"] });
    await world.pass(5000);
    b.state = "down";
    world.listed = ["c", "d"];
    await world.pass(70_000);
    expect(world.order().sort()).toEqual(["a", "c", "d"]);
  });

  it("gives a slow call all of its time, but leaves a node that hangs", async () => {
    const nodes: Record<string, Node> = { a: {}, b: {} };
    const { call, order, pass } = await start(nodes);
    await pass(5000);
    const [first = "", second] = order();
    expect(await call({ takesMs: 9000 })).toBe(first);
    await call();
    Object.assign(nodes[first] ?? {}, { state: "hangs" });
    expect(await call()).toBe(second);
  });

  it("reports its sealed node, and not the members that it cannot reach", async () => {
    const a: Node = {};
    const { call } = await start({ a, b: { state: "hangs" }, c: { state: "down" } });
    a.state = "sealed";
    expect(await call()).toBe("sealed");
  });
});

describe("a client that cannot use the members", () => {
  it("says once that it has learned none, unless the cluster has only one", async () => {
    const [many, one] = [await start({ a: {} }, { listed: ["b", "c"] }), await start({ a: {} }, { listed: ["b"] })];
    await many.pass(200_000);
    expect(many.reported).toMatchObject([{ code: "discovery", message: expect.stringMatching(/\(a\).*\(b, c\)/) }]);
    expect(one.reported).toEqual([]);
  });

  it("names a member with an untrusted certificate once, and uses it after the repair", async () => {
    const nodes: Record<string, Node> = { a: {}, b: { state: "untrusted" }, c: { state: "down" } };
    const { pass, reported, order } = await start(nodes);
    await pass(200_000);
    expect(reported.map(({ message }) => message)).toEqual(["the member b is not used: untrusted"]);
    nodes["b"] = {};
    await pass(100_000);
    expect(order()).toContain("b");
  });
});
