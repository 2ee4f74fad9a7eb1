/** The budgets of a worker, as tenants meet them in the core. `test/quick/clients/unread-responses.test.ts` has the listeners. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { LiveStream } from "@strongroom/core";
import { present } from "@strongroom/runtime";
import { describe, expect, it, vi } from "vitest";
import type { ClusterOptions, MemoryCluster } from "./testing/memory-cluster.ts";
import { PLAIN_KDF } from "./testing/memory-cluster.ts";
import { addTenant, tenantLease, tenantScene } from "./testing/scenes/tenants.ts";
import { wrapOf } from "./testing/test-node.ts";

const MIB = 1024 * 1024;

async function tenants(options: ClusterOptions = {}) {
  const world = await tenantScene(options);
  const [a, b] = [{ token: await addTenant(world, "a/") }, { token: await addTenant(world, "b/") }];
  await world.write("b/secret/x", { value: "small" });
  return { world, a, b, budgets: world.node.dependencies.budgets };
}

/** Opens a stream and begins to read it, as a listener does. */
async function open(world: MemoryCluster, path: string, token: string, query = new Map<string, string[]>()) {
  const stream = present(LiveStream.of(await world.node.call("read", path, { token, query })), "a stream");
  const messages = stream.messages()[Symbol.asyncIterator]();
  await messages.next();
  const close = async (): Promise<void> => {
    stream.end();
    await messages.return?.();
  };
  return { messages, close };
}

/** Repeats `step` until it is refused. Returns its results and the error. */
async function exhaust<T>(step: () => Promise<T>): Promise<{ readonly results: T[]; readonly error: unknown }> {
  const results: T[] = [];
  try {
    while (results.length < 1000) results.push(await step());
    return { results, error: undefined };
  } catch (error) {
    return { results, error };
  }
}

const overloaded = (text: string) => ({ code: "overloaded", message: expect.stringContaining(text) });

describe("streams", () => {
  it("leave room for other tenants and the operator, whatever tokens and namespaces a tenant makes", async () => {
    const { world, a, b, budgets } = await tenants({ limits: { streams: 64 } });
    const inner = await addTenant(world, "a/inner/");
    const first = await exhaust(() => open(world, "a/sys/leases/watch", a.token));
    expect(first).toMatchObject({ results: { length: 36 }, error: overloaded("this client") });
    const others = await exhaust(async () => {
      const token = (await world.logIn("a/inner/auth/token/create", { policies: ["default"] })).token;
      return open(world, "a/inner/sys/leases/watch", token);
    });
    expect(others.error).toMatchObject(overloaded("limits.streams"));
    await expect(open(world, "a/inner/sys/leases/watch", inner)).rejects.toMatchObject(overloaded("this namespace"));
    const rest = [
      await open(world, "b/sys/leases/watch", b.token),
      await open(world, "sys/leases/watch", world.node.rootToken),
    ];
    for (const { close } of [...first.results, ...others.results, ...rest]) await close();
    expect(budgets.streams.used).toBe(0);
  });

  it("count the leases that they watch", async () => {
    const { world, a, budgets } = await tenants();
    for (let index = 0; index < 20; index++) await tenantLease(world, "a/", a);
    const watches = [
      await open(world, "a/sys/leases/watch", a.token),
      await open(world, "a/sys/leases/watch", a.token),
    ];
    expect(budgets.responses.used).toBe(2 * 20 * 512);
    for (const { close } of watches) await close();
    expect(budgets.responses.used).toBe(0);
  });

  it("all end with their token, although their checks take several turns", async () => {
    const { world, a } = await tenants();
    const watches = await Promise.all(Array.from({ length: 600 }, () => open(world, "a/sys/leases/watch", a.token)));
    const ends = watches.map(({ messages }) => messages.next().catch(({ code }) => code));
    await world.write("a/auth/token/revoke-self", {}, a);
    world.time.advance(1000);
    expect(new Set(await Promise.all(ends))).toEqual(new Set(["permission_denied"]));
  });

  it("send their messages over several turns, and let another tenant's go first", async () => {
    const { world, a, b } = await tenants();
    const order: string[] = [];
    const begin = async (tenant: string, token: string) =>
      present(LiveStream.of(await world.node.call("read", `${tenant}/sys/leases/watch`, { token })), "a stream");
    const many = await Promise.all(Array.from({ length: 600 }, () => begin("a", a.token)));
    const streams = [...many, await begin("b", b.token)];
    await Promise.all(
      streams.map(async (stream) => {
        await stream.messages()[Symbol.asyncIterator]().next();
        order.push(many.includes(stream) ? "a" : "b");
      }),
    );
    expect(order.indexOf("b")).toBeLessThan(200);
    for (const stream of streams) stream.end();
  });

  it("count a large message until the listener asks for the next", async () => {
    const { world, a, budgets } = await tenants();
    const { messages, close } = await open(world, "a/sys/watch/secret", a.token, new Map([["values", ["true"]]]));
    await world.write("a/secret/large", { value: "x".repeat(500_000) });
    await world.time.advanceUntil(messages.next());
    expect(budgets.responses.used).toBeGreaterThan(500_000);
    await close();
    expect(budgets.responses.used).toBe(0);
  });
});

describe("a batch of reads", () => {
  const manyKeys = Object.fromEntries(Array.from({ length: 700 }, (_, index) => [`k${index}`, "v"]));

  it("stops at 16 MiB of audit records", async () => {
    const { world, a } = await tenants();
    await world.write("a/secret/keys", manyKeys);
    const { results } = await world.write("a/sys/batch-read", { paths: Array(1000).fill("secret/keys") }, a);
    const bytes = [...world.node.auditDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
    expect(bytes).toBeGreaterThan(16 * MIB);
    expect(bytes).toBeLessThan(17 * MIB);
    expect((results as unknown[]).at(-1)).toMatchObject({
      error: { code: "value_too_large", message: expect.stringContaining("16 MiB of audit records") },
    });
  });

  it("lets another tenant go first, and answers all of a client's batches that fit one after the other", async () => {
    const { world, a, b, budgets } = await tenants({ limits: { responses: 32 * MIB } });
    await world.write("a/secret/large", { value: "x".repeat(900_000) });
    let answered = 0;
    const batches = Array.from({ length: 12 }, async () => {
      const result = await world.node.call("update", "a/sys/batch-read", {
        ...a,
        body: { paths: Array(4).fill("secret/large") },
      });
      answered++;
      return (result as unknown as { data: { results: object[] } }).data.results.filter((one) => "data" in one).length;
    });
    await nextTurn();
    await world.read("b/secret/x", b);
    expect(answered).toBeLessThan(3);
    expect(await Promise.all(batches)).toEqual(Array(12).fill(4));
    expect(budgets.responses.used).toBe(0);
  });

  it("is refused before its first read while its client leaves earlier results unread", async () => {
    const { world, a, b } = await tenants({ limits: { responses: 32 * MIB } });
    await world.write("a/secret/large", { value: "x".repeat(900_000) });
    const body = { paths: ["secret/large"] };
    const { results, error } = await exhaust(() =>
      world.node.call("update", "a/sys/batch-read", { ...a, body, holds: [] }),
    );
    expect(error).toMatchObject(overloaded("limits.response_memory"));
    expect(results.at(-1)).toMatchObject({ data: { results: [{ data: expect.anything() }] } });
    await world.write("b/sys/batch-read", { paths: ["secret/x"] }, b);
  });
});

describe("a batch of writes", () => {
  const writes = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`secret/s${index}`, { value: "v" }]));

  it("counts the audit records of its writes", async () => {
    const { world, a, b } = await tenants({ limits: { audit: 4 * MIB } });
    const { results, error } = await exhaust(() => world.write("a/sys/batch-write", { writes }, a));
    expect(results.length).toBeLessThan(20);
    expect(error).toMatchObject(overloaded("limits.audit_rate"));
    await world.read("b/secret/x", b);
  });

  it("charges the time of each write by itself, so that its turn can end between them", async () => {
    const { world, a, budgets } = await tenants();
    const { id } = await world.read("sys/namespaces/a");
    const spend = vi.spyOn(budgets.turns, "spend");
    await world.write("a/sys/batch-write", { writes }, a);
    expect(spend.mock.calls.filter(([{ tenant }]) => tenant === id).length).toBeGreaterThan(200);
  });
});

describe("the audit bytes of a second", () => {
  it("include the records of requests that fail", async () => {
    const { world, a } = await tenants({ limits: { audit: MIB / 8 } });
    const fail = () =>
      world.data("update", "a/sys/policies/acl/x", { ...a, body: { policy: "{" } }).catch((error) => {
        if (error.code !== "invalid_policy") throw error;
      });
    expect((await exhaust(fail)).error).toMatchObject(overloaded("limits.audit_rate"));
  });

  it("refuse only the tenant that has used its share, until the next second", async () => {
    const { world, a, b } = await tenants({ limits: { audit: MIB } });
    await world.write("a/secret/x", { value: "small" });
    const { results, error } = await exhaust(() => world.read("a/secret/x", a));
    expect(results.length).toBeGreaterThan(100);
    expect(error).toMatchObject(overloaded("limits.audit_rate"));
    await world.read("b/secret/x", b);
    world.time.advance(1000);
    await world.read("a/secret/x", a);
  });
});

describe("the owner of audit records", () => {
  it("is the tenant of the token, and another one for logins and for refusals without a token", async () => {
    const { world, a } = await tenants({ auditShareBytes: 0 });
    const inner = await addTenant(world, "a/inner/");
    const { id } = await world.read("sys/namespaces/a");
    const ownerOf = async (call: Promise<unknown>): Promise<string | undefined> => {
      const before = new Map(world.node.auditDisk.files);
      await call.catch(() => undefined);
      const [name = ""] =
        [...world.node.auditDisk.files].find(([file, bytes]) => bytes.length > (before.get(file)?.length ?? 0)) ?? [];
      return world.node.auditDisk
        .list()
        .find((file) => file.startsWith(`${name.split(".")[0]}.owner-`))
        ?.split(".owner-")[1];
    };
    expect(await ownerOf(world.read("a/inner/secret/x", { token: inner }))).toBe(id);
    expect(await ownerOf(world.read("a/secret/x"))).toBe("root");
    expect(await ownerOf(world.read("b/secret/x", a))).toBe("refused");
    expect(await ownerOf(world.write("a/inner/auth/userpass/login/alice", { password: "no" }))).toBe(
      `logins-${String(id)}`,
    );
  });
});

describe("a result that does not fit", () => {
  it("is refused without using up a token or a wrapped response", async () => {
    const { world, a, budgets } = await tenants({ limits: { responses: MIB } });
    await world.write("a/secret/large", { value: "x".repeat(300_000) });
    const wrapping = wrapOf(await world.node.call("read", "a/secret/large", { ...a, wrapTtlSeconds: 60 })).token;
    const once = (await world.logIn("a/auth/token/create", { num_uses: 1 }, a)).token;
    const other = { tenant: "other", client: "" };
    budgets.responses.add(other, 0.6 * MIB);
    await expect(world.read("a/secret/large", a)).rejects.toMatchObject(overloaded("limits.response_memory"));
    await world.read("a/secret/large", { token: once });
    const unwrap = () => world.node.call("update", "a/sys/wrapping/unwrap", { token: wrapping });
    await expect(unwrap()).rejects.toMatchObject(overloaded("limits.response_memory"));
    budgets.responses.add(other, -0.6 * MIB);
    expect((await unwrap()).kind).toBe("raw");
    expect(budgets.responses.used).toBeCloseTo(0);
  });
});

describe("the queue for password hashes", () => {
  it("has two passwords of a tenant at the thread, and refuses a flood without refusing others", async () => {
    const gate = Promise.withResolvers<void>();
    let atThread = 0;
    const verify: typeof PLAIN_KDF.verify = async (password, hash) => {
      if (password.length > 2) {
        atThread++;
        await gate.promise;
      }
      return PLAIN_KDF.verify(password, hash);
    };
    const { world } = await tenants({
      kdf: { hash: (password) => PLAIN_KDF.hash(password), verify },
      limits: { passwords: 16 },
    });
    const flood = Array.from({ length: 30 }, (_, index) =>
      world.write(`a/auth/userpass/login/u${index}`, { password: "wrong" }).catch(({ code }) => code),
    );
    await flood.at(-1);
    await world.logIn("b/auth/userpass/login/alice", { password: "pw" });
    expect(atThread).toBe(2);
    gate.resolve();
    expect((await Promise.all(flood)).filter((code) => code === "overloaded")).toHaveLength(21);
  });
});
