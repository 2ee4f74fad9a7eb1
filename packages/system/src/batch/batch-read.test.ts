import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";
import { authOf, bodyOf, type CallOptions } from "../testing/test-node.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await streamScene();
});
afterEach(() => world.node.core.close());

interface Result {
  readonly data?: { readonly data?: { readonly value: unknown } | null } | null;
  readonly error?: { readonly code: string };
}

/** Returns for each path its value, its error code, or null. */
async function batch(body: object, options: CallOptions = {}): Promise<unknown[]> {
  const { results } = bodyOf(await world.node.call("update", "sys/batch-read", { body, ...options })) as {
    results: Result[];
  };
  return results.map(({ data, error }) => error?.code ?? data?.data?.value ?? null);
}

const paths = (...names: string[]): string[] => names.map((name) => `secret/data/${name}`);

describe("sys/batch-read", () => {
  it("returns each path's result in order, and a denied or malformed path fails alone", async () => {
    for (const name of ["a", "b ", "hidden", "deleted"]) await world.put(name, { value: name });
    await world.put("a", { value: "newer" });
    await world.node.call("delete", "secret/data/deleted");
    await world.policy("client", { "secret/data/*": ["read"], "secret/data/hidden": ["deny"] });
    const token = await clientToken(world, { no_default_policy: true });
    const asked = [...paths("a", "hidden", "b ", "absent", "deleted", "x/../hidden", "a"), "other/a"];
    expect(await batch({ paths: asked, versions: [0, 0, 0, 0, 0, 0, 1, 0] }, { token })).toEqual([
      "newer",
      "permission_denied",
      "b ",
      null,
      null,
      "invalid_path",
      "a",
      "permission_denied",
    ]);
  });

  it("applies a policy's restriction of parameters to the version", async () => {
    await world.put("a");
    const policy = 'path "secret/data/a" { capabilities = ["read"], denied_parameters = { version = [] } }';
    await world.write("sys/policies/acl/client", { policy });
    const token = await clientToken(world);
    expect(await batch({ paths: paths("a", "a"), versions: [0, 1] }, { token })).toEqual([1, "permission_denied"]);
  });

  it("reads all paths on one state, whatever is written meanwhile", async () => {
    await world.put("a", { value: "before" });
    const { core } = world.node;
    const handle = core.handle.bind(core);
    vi.spyOn(core, "handle").mockImplementation(async (request) => {
      if (request.id.endsWith(".100")) await world.put("a", { value: "after" });
      return handle(request);
    });
    expect(new Set(await batch({ paths: Array(200).fill("secret/data/a") }))).toEqual(new Set(["before"]));
    expect(await batch({ paths: paths("a") })).toEqual(["after"]);
  });

  it("lists folders on the same state, if the token may", async () => {
    await world.put("shop/a");
    await world.policy("client", { "secret/metadata/shop/*": ["list"] });
    const token = await clientToken(world);
    const { core } = world.node;
    const handle = core.handle.bind(core);
    vi.spyOn(core, "handle").mockImplementation(async (request) => {
      if (request.id.endsWith(".1")) await world.put("shop/b");
      return handle(request);
    });
    const lists = ["secret/metadata/shop", "secret/metadata/shop/none/", "secret/metadata/", "sys/policies/acl/"];
    const denied = { error: { code: "permission_denied" } };
    expect(bodyOf(await world.node.call("update", "sys/batch-read", { body: { lists }, token }))).toMatchObject({
      results: [],
      lists: [{ data: { keys: ["a"] } }, { data: null }, denied, denied],
    });
  });

  it("audits each path as a read of its own, and the values only there", async () => {
    await world.put("a");
    await world.policy("client", { "secret/data/a": ["read"] });
    await batch({ paths: paths("a", "b") }, { token: await clientToken(world) });
    const responses = world.node.auditRecords().filter(({ type }) => type === "response");
    const whole = responses.at(-1) as { request: { id: string } };
    const read = { operation: "read", via: "sys/batch-read" };
    expect(whole).not.toHaveProperty("response.data");
    expect(responses.slice(-3, -1)).toEqual(
      expect.arrayContaining([
        expect.objectContaining({
          request: expect.objectContaining({ ...read, id: `${whole.request.id}.1`, path: "secret/data/a" }),
          response: expect.objectContaining({ data: expect.anything() }),
        }),
        expect.objectContaining({
          request: expect.objectContaining({ ...read, path: "secret/data/b" }),
          error: expect.stringContaining("permission denied"),
        }),
      ]),
    );
  });

  it("counts each path against its rate limit", async () => {
    await world.put("a");
    await world.write("sys/quotas/rate-limit/kv", { path: "secret/", rate: 2, interval: "1h" });
    expect(await batch({ paths: paths("a", "a", "a") })).toEqual([1, 1, "overloaded"]);
  });

  it("reads nothing but the secrets of KV mounts", async () => {
    const others = ["sys/health", "sys/mounts", "auth/token/lookup-self", "sys/watch/secret", "secret/config", "", "x"];
    expect(await batch({ paths: others })).toEqual(others.map(() => "unsupported_path"));
  });

  it("finds a tenant's secrets by header or by path, and no others", async () => {
    await world.put("a", { value: "root's" });
    await world.write("sys/namespaces/team", {});
    await world.write("team/sys/mounts/secret", { type: "kv-v2" });
    await world.write("team/secret/data/a", { data: { value: "team's" } });
    await world.write("team/sys/policies/acl/all", { policy: 'path "*" { capabilities = ["read"] }' });
    const created = await world.node.call("update", "team/auth/token/create", { body: { policies: ["all"] } });
    const { token } = authOf(created);
    const both = { paths: ["team/secret/data/a", "secret/data/a"] };
    expect(await batch(both)).toEqual(["team's", "root's"]);
    expect(await batch(both, { token })).toEqual(["team's", "permission_denied"]);
    expect(await batch({ paths: paths("a") }, { token, namespace: "team" })).toEqual(["team's"]);
  });

  it("withholds the values beyond 8 MiB, and audits them as errors", async () => {
    await world.put("a", { value: "x".repeat(1_000_000) });
    const results = await batch({ paths: Array(70).fill("secret/data/a") });
    expect(results.filter((each) => each === "value_too_large")).toHaveLength(62);
    const reads = world.node
      .auditRecords()
      .filter(({ type, request }) => type === "response" && Object.hasOwn(request as object, "via"));
    expect(reads.filter(({ error }) => error === undefined)).toHaveLength(8);
  });

  it("refuses too many paths, wrapping, and tokens that are invalid or have limited uses", async () => {
    const one = { paths: paths("a") };
    await expect(batch({})).rejects.toThrow("1 to 1000");
    await expect(batch({ paths: Array(1001).fill("secret/data/a") })).rejects.toThrow("1 to 1000");
    await expect(batch({ ...one, versions: [1, 2] })).rejects.toThrow("for each path");
    await expect(batch(one, { wrapTtlSeconds: 60 })).rejects.toThrow("cannot be wrapped");
    await expect(batch(one, { token: await clientToken(world, { num_uses: 5 }) })).rejects.toThrow("number of uses");
    await expect(batch(one, { token: "unknown" })).rejects.toThrow("permission denied");
  });
});
