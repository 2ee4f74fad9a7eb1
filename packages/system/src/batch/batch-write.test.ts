import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";
import { authOf, bodyOf, type CallOptions } from "../testing/test-node.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await streamScene();
});
afterEach(() => world.node.core.close());

type Writes = Readonly<Record<string, unknown>>;

async function batch(writes: Writes, options: CallOptions = {}): Promise<unknown> {
  const result = await world.node.call("update", "sys/batch-write", { body: { writes }, ...options });
  return (bodyOf(result) as { results: unknown }).results;
}

/** Returns writes of the value 2 to the secrets, each with its check-and-set if that is a number. */
function writesOf(secrets: Readonly<Record<string, number | undefined>>): Writes {
  const writes = Object.entries(secrets).map(([name, cas]) => [
    `secret/data/${name}`,
    { data: { value: 2 }, ...(cas !== undefined && { options: { cas } }) },
  ]);
  return Object.fromEntries(writes);
}

const many = (count: number): Writes => writesOf(Object.fromEntries(Array.from({ length: count }, (_, i) => [i, 0])));

/** Returns the current version of each secret, or 0. */
function versions(...names: string[]): Promise<unknown[]> {
  return Promise.all(
    names.map(async (name) => {
      const result = await world.node.call("read", `secret/metadata/${name}`);
      return result.kind === "data" ? (bodyOf(result) as { current_version: number }).current_version : 0;
    }),
  );
}

function partRecords(): { type: string; status?: string; request: { id: string; path: string; operation: string } }[] {
  const records = world.node.auditRecords() as { request?: { via?: string } }[];
  return records.filter(({ request }) => request?.via === "sys/batch-write") as ReturnType<typeof partRecords>;
}

describe("sys/batch-write", () => {
  it("writes all secrets, or none if a check-and-set fails", async () => {
    await world.put("a");
    await expect(batch(writesOf({ b: 0, a: 0, c: 0 }))).rejects.toMatchObject({
      code: "check_and_set_mismatch",
      message: expect.stringMatching(/current version \(write 2: secret\/data\/a\)$/),
    });
    expect(await versions("a", "b", "c")).toEqual([1, 0, 0]);
    expect(await batch(writesOf({ b: 0, a: 1, c: undefined }))).toMatchObject(
      [1, 2, 1].map((version) => ({ data: { version } })),
    );
    expect(await versions("a", "b", "c")).toEqual([2, 1, 1]);
  });

  it("commits only one of two batches that race for a secret, and audits each write once", async () => {
    const outcomes = await Promise.allSettled([batch(writesOf({ a: 0, x: 0 })), batch(writesOf({ b: 0, x: 0 }))]);
    expect(outcomes.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
    expect(await versions("a", "b", "x")).toEqual(outcomes[0].status === "fulfilled" ? [1, 0, 1] : [0, 1, 1]);
    expect(partRecords()).toHaveLength(8);
  });

  it("checks each write against the policies, with its parameters, as a create or an update", async () => {
    await world.put("old");
    const policy = `path "secret/data/*" { capabilities = ["create"] }
      path "secret/data/hidden" { capabilities = ["deny"] }
      path "secret/data/careful" { capabilities = ["create"], required_parameters = ["options"] }`;
    await world.write("sys/policies/acl/client", { policy });
    const token = await clientToken(world, { no_default_policy: true });
    for (const name of ["old", "hidden", "careful"]) {
      await expect(batch(writesOf({ a: 0, [name]: undefined }), { token })).rejects.toMatchObject({
        code: "permission_denied",
        message: `permission denied (write 2: secret/data/${name})`,
      });
    }
    await expect(batch({ "secret/restore/a": { versions: {} } }, { token })).rejects.toThrow("permission denied");
    expect(await versions("a")).toEqual([0]);
    await batch(writesOf({ a: 0, careful: 0 }), { token });
  });

  it("audits each write as a request of its own, and the values only there", async () => {
    await world.put("a");
    await batch(writesOf({ a: 1, b: 0 }));
    const whole = world.node.auditRecords().at(-1) as { request: { id: string } };
    expect(whole).toMatchObject({ status: "ok", request: { path: "sys/batch-write" } });
    expect(whole).not.toHaveProperty("request.data");
    const value = expect.stringMatching(/^hmac-sha256:/);
    const [first, second] = [
      { id: `${whole.request.id}.1`, operation: "update", path: "secret/data/a", data: { data: { value } } },
      { id: `${whole.request.id}.2`, operation: "create", path: "secret/data/b" },
    ];
    expect(partRecords()).toMatchObject([
      { type: "request", request: first },
      { type: "request", request: second },
      { type: "response", request: first, status: "ok", response: { data: { version: 2 } } },
      { type: "response", request: second, status: "ok" },
    ]);
  });

  it("audits the writes of a failed batch as errors, and only the refused one as denied", async () => {
    await world.policy("client", { "secret/data/a": ["create"] });
    await expect(batch(writesOf({ a: 0, b: 0 }), { token: await clientToken(world) })).rejects.toThrow();
    expect(partRecords().filter(({ type }) => type === "response")).toMatchObject([
      { request: { path: "secret/data/a" }, status: "invalid_request" },
      { request: { path: "secret/data/b" }, status: "permission_denied" },
    ]);
  });

  it("raises an event for each of 500 secrets", async () => {
    const watch = await world.stream("sys/watch/secret");
    await watch.next();
    await batch(many(500));
    expect(new Set((await watch.take(500)).map(({ path }) => path)).size).toBe(500);
    await watch.close();
  });

  it("raises a mount's events in the order of the writes, and a watch can continue between them", async () => {
    const watch = await world.stream("sys/watch/secret");
    await watch.next();
    await batch(writesOf({ c: 0, a: 0, b: 0 }));
    const [first, ...rest] = await watch.take(3);
    expect([first, ...rest]).toMatchObject([{ path: "c" }, { path: "a" }, { path: "b" }]);
    const continued = await world.stream(`sys/watch/secret?after=${String(first?.["revision"])}`);
    expect(await continued.take(2)).toEqual(rest);
    await Promise.all([watch.close(), continued.close()]);
  });

  it("takes effect once for an idempotency key", async () => {
    const time = Math.floor(world.time.wallMs()).toString(16).padStart(12, "0");
    const idempotencyKey = `${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000001`;
    const first = await batch(writesOf({ a: undefined, b: 0 }), { idempotencyKey });
    expect(await batch(writesOf({ a: undefined, b: 0 }), { idempotencyKey })).toEqual(first);
    expect(await versions("a", "b")).toEqual([1, 1]);
    await expect(batch(writesOf({ c: 0 }), { idempotencyKey })).rejects.toThrow("another request");
  });

  it("counts each write against its rate limit", async () => {
    await world.write("sys/quotas/rate-limit/kv", { path: "secret/data/*", rate: 3, interval: "1h" });
    await batch(writesOf({ a: 0, b: 0 }));
    // On a node that lags, the transaction runs again after the refusal.
    world.node.store.lagBehind();
    await world.write("sys/policies/acl/other", { policy: "# none" });
    await expect(batch(writesOf({ c: 0, d: 0 }))).rejects.toMatchObject({ code: "overloaded" });
    expect(await versions("c")).toEqual([0]);
  });

  it("writes nothing but the secrets of KV mounts", async () => {
    for (const path of ["sys/mounts/x", "auth/token/create", "sys/batch-write", "secret/config", "cubbyhole/a", "x"]) {
      await expect(batch({ [path]: {} })).rejects.toMatchObject({ code: "unsupported_path" });
    }
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.put("a");
    const results = await batch({ "plain/a": { value: 1 }, "secret/move/a": { destination: "secret/b" } });
    expect(results).toEqual([{ data: null }, { data: { secrets: 1, versions: 1, skipped: 0 } }]);
    await expect(batch({ "secret/copy": { destination: "other", recursive: true } })).rejects.toThrow();
    await expect(batch({ "secret/copy/b": { destination: "secret/c", recursive: true } })).rejects.toThrow("folders");
  });

  it("writes a tenant's secrets by header or by path, and no others", async () => {
    await world.write("sys/namespaces/team", {});
    await world.write("team/sys/mounts/secret", { type: "kv-v2" });
    await world.write("team/sys/policies/acl/all", { policy: 'path "*" { capabilities = ["create", "update"] }' });
    const { token } = authOf(
      await world.node.call("update", "team/auth/token/create", { body: { policies: ["all"] } }),
    );
    const both = { "team/secret/data/a": { data: {} }, "secret/data/a": { data: {} } };
    await expect(batch(both, { token })).rejects.toThrow("permission denied (write 2");
    await batch(both);
    expect(await batch(writesOf({ a: 1 }), { token, namespace: "team" })).toMatchObject([{ data: { version: 2 } }]);
    expect(await versions("a")).toEqual([1]);
    await world.write("sys/namespaces/api-lock/lock/team", {});
    await expect(batch(both)).rejects.toMatchObject({ code: "namespace_locked" });
  });

  it("stops as soon as the writes exceed a command", async () => {
    await world.put("large", { value: "x".repeat(1_000_000) });
    await world.put("a");
    const copies = Array.from({ length: 20 }, (_, i) => [
      `secret/copy/${i === 0 ? "large" : `copy${i - 1}`}`,
      { destination: `secret/copy${i}` },
    ]);
    await expect(batch(Object.fromEntries(copies))).rejects.toMatchObject({ code: "too_large" });
    expect(partRecords()).toHaveLength(18);
  });

  it("makes no secret whose path a request cannot have, also not as a copy", async () => {
    await world.write("sys/mounts/a/b/c", { type: "kv-v2" });
    await world.put("a");
    for (const name of ["a\u200bb", "a\u202eb", "a\u0085b", "a\u2028b"]) {
      await expect(batch(writesOf({ [name]: 0 }))).rejects.toThrow("invisible character (write 1)");
      await expect(world.write("secret/copy/a", { destination: `secret/${name}` })).rejects.toThrow("invisible");
    }
    await expect(batch({ [`a/b/c/data/${"x/".repeat(61)}x`]: { data: {} } })).rejects.toThrow("64 segments");
    await batch(writesOf({ "ü b": 0, [`${"x/".repeat(61)}x`]: 0 }));
  });

  it("refuses a list of writes, in which one could hide another", async () => {
    const writes = [writesOf({ a: 7 }), writesOf({ a: 0 })];
    await expect(world.write("sys/batch-write", { writes })).rejects.toThrow("must be an object");
  });

  it("refuses malformed writes, too many, wrapping, and tokens that are invalid or have limited uses", async () => {
    for (const writes of [{}, many(501)]) await expect(batch(writes)).rejects.toThrow("1 to 500");
    await expect(batch({ "secret/data/x/../a": { data: {} } })).rejects.toMatchObject({ code: "invalid_path" });
    await expect(batch({ "secret/data/a": [] })).rejects.toThrow("JSON object");
    await expect(batch({ "secret/data/a": {} })).rejects.toThrow("no data provided (write 1");
    await expect(batch(many(1), { wrapTtlSeconds: 60 })).rejects.toThrow("wrapped");
    await expect(batch(many(1), { token: "s.unknown" })).rejects.toThrow("permission denied");
    await world.policy("client", { "secret/data/*": ["create"] });
    await expect(batch(many(2), { token: await clientToken(world, { num_uses: 3 }) })).rejects.toThrow(
      "limited number",
    );
  });
});
