import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";
import { bodyOf, type CallOptions } from "../testing/test-node.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await streamScene();
  for (const name of ["a", "b", "c"]) await world.put(name);
});
afterEach(() => world.node.core.close());

const pathsOf = (...names: string[]) => names.map((name) => `secret/metadata/${name}`);
const batch = async (body: object, options: CallOptions = {}) =>
  bodyOf(await world.node.call("update", "sys/batch-delete", { body, ...options }));
const left = async () => (bodyOf(await world.node.call("list", "secret/metadata/")) as { keys: string[] }).keys;

async function trashed(): Promise<string[]> {
  const { entries } = bodyOf(await world.node.call("read", "sys/trash")) as { entries: { path: string }[] };
  return entries.map(({ path }) => path).sort();
}

function audited(): string[] {
  const records = world.node.auditRecords() as { type: string; request?: Record<string, string> }[];
  return records.flatMap(({ type, request }) =>
    type === "response" && request?.["via"] === "sys/batch-delete" ? `${request["operation"]} ${request["path"]}` : [],
  );
}

describe("sys/batch-delete", () => {
  it("gives each secret its own audit record and entry in the trash, also in a mount without versions", async () => {
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.write("plain/app", { value: 1 });
    const paths = ["plain/app", ...pathsOf("a", "b")];
    await batch({ paths });
    expect([await left(), await trashed()]).toEqual([["c"], paths]);
    expect(audited()).toEqual(paths.map((path) => `delete ${path}`));
    for (const path of paths) await world.write(`sys/trash/restore/${path}`, {});
    expect(await left()).toEqual(["a", "b", "c"]);
    expect((await world.node.call("read", "secret/data/a")).kind).toBe("data");
    expect(bodyOf(await world.node.call("read", "plain/app"))).toEqual({ value: 1 });
  });

  it("keeps the order of its deletions in the pages of the trash", async () => {
    await batch({ paths: pathsOf("b", "c", "a") });
    const listed: string[] = [];
    for (let after = ""; after !== "" || listed.length === 0; ) {
      const query = new Map(Object.entries({ limit: ["1"], after: [after] }));
      const result = await world.node.call("read", "sys/trash", { query });
      const page = bodyOf(result) as { entries: { path: string }[]; next: string };
      listed.push(...page.entries.map(({ path }) => path));
      after = page.next;
    }
    expect(listed).toEqual(pathsOf("a", "c", "b"));
  });

  it("deletes nothing if one deletion is denied, and its plan says so", async () => {
    await world.policy("client", { "secret/metadata/a": ["delete"] });
    const [paths, token] = [pathsOf("a", "b"), await clientToken(world)];
    const refusal = "permission denied (write 2: secret/metadata/b)";
    expect(await batch({ paths, plan: true }, { token })).toEqual({ refusal });
    await expect(batch({ paths }, { token })).rejects.toThrow(refusal);
    expect([await left(), await trashed()]).toEqual([["a", "b", "c"], []]);
  });

  it("leaves no trace of a plan in the secrets, the trash or a watch, and audits it as a plan", async () => {
    const watch = await world.stream("sys/watch/secret");
    await watch.next();
    expect(await batch({ paths: pathsOf("a", "b"), plan: true })).toEqual({ refusal: "" });
    const planned = pathsOf("a", "b").map((path) => `plan ${path}`);
    expect([await left(), await trashed(), audited()]).toEqual([["a", "b", "c"], [], planned]);
    await world.put("c");
    expect(await watch.take(1)).toMatchObject([{ path: "c" }]);
    await watch.close();
  });

  it("audits the path at which a plan is denied", async () => {
    await world.policy("client", { "secret/metadata/a": ["delete"] });
    await batch({ paths: pathsOf("a", "b", "c"), plan: true }, { token: await clientToken(world) });
    const records = world.node.auditRecords().filter(({ type }) => type === "response");
    expect(records.slice(-3)).toMatchObject([
      { request: { operation: "plan", path: "secret/metadata/a" }, status: "ok" },
      { request: { operation: "plan", path: "secret/metadata/b" }, status: "permission_denied" },
      { request: { path: "sys/batch-delete" } },
    ]);
  });

  it("counts each path of a plan against its rate limit", async () => {
    await world.write("sys/quotas/rate-limit/kv", { path: "secret/metadata/*", rate: 3, interval: "1h" });
    await batch({ paths: pathsOf("a", "b"), plan: true });
    await expect(batch({ paths: pathsOf("a", "b"), plan: true })).rejects.toMatchObject({ code: "overloaded" });
  });

  it("audits each allowed path of a refused batch, which is no flood", async () => {
    const allowed = pathsOf(...Array.from({ length: 80 }, (_, i) => `many/${i}`));
    await world.policy("client", { "secret/metadata/many/*": ["delete"] });
    await world.write("sys/quotas/rate-limit/kv", { path: "secret/metadata/*", rate: 80, interval: "1h" });
    const paths = [...allowed, ...pathsOf("many/last")];
    await expect(batch({ paths, plan: true }, { token: await clientToken(world) })).rejects.toThrow("rate limit");
    expect(audited()).toEqual(paths.map((path) => `plan ${path}`));
  });

  it("takes only the secrets of KV mounts, and lets no batch write their metadata", async () => {
    await world.policy("client", { "secret/data/a": ["read"] });
    for (const path of ["sys/policies/acl/client", "secret/config"])
      await expect(batch({ paths: [path] })).rejects.toThrow("only the secrets of KV mounts");
    for (const paths of [[], [1], "secret/metadata/a"]) await expect(batch({ paths })).rejects.toThrow("must be");
    const writes = { "secret/metadata/a": { max_versions: 1 } };
    await expect(world.write("sys/batch-write", { writes })).rejects.toThrow("only the secrets of KV mounts");
  });
});
