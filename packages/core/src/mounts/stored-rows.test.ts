import type { MemoryCluster } from "@strongroom/system/testing";
import { bodyOf, SealedNamespace } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

let seals: SealedNamespace;
let world: MemoryCluster;

beforeEach(async () => {
  seals = await SealedNamespace.open();
  world = seals.world;
  await world.write("a/sys/mounts/kv", { type: "kv-v2" });
  await world.write("a/kv/data/x", { data: { value: "first" } });
});

/** The values that two reads at each worker return. */
async function seen(path: string): Promise<unknown[]> {
  const values = new Set<unknown>();
  for (const node of [world.node, world.other, world.node, world.other]) {
    const result = await node.call("read", path);
    const body = result.kind === "data" ? JSON.stringify(bodyOf(result)) : "";
    values.add(/"value":"([^"]*)"/.exec(body)?.[1]);
  }
  return [...values];
}

describe("the cached row of a secret", () => {
  it("ends with each change, on every worker", async () => {
    expect(await seen("a/secret/x")).toEqual(["tenant's secret"]);
    await world.write("a/secret/x", { value: "replaced" });
    expect(await seen("a/secret/x")).toEqual(["replaced"]);
    await world.node.call("delete", "a/secret/x");
    expect(await seen("a/secret/x")).toEqual([undefined]);

    expect(await seen("a/kv/data/x")).toEqual(["first"]);
    await world.node.call("delete", "a/kv/metadata/x");
    await world.write("a/kv/data/x", { data: { value: "another version 1" } });
    expect(await seen("a/kv/data/x")).toEqual(["another version 1"]);
    await world.write("a/kv/destroy/x", { versions: [1] });
    expect(await seen("a/kv/data/x")).toEqual([undefined]);
  });

  it("is not served after the version's deletion time", async () => {
    await world.write("a/kv/config", { delete_version_after: "10s" });
    await world.write("a/kv/data/x", { data: { value: "brief" } });
    expect(await seen("a/kv/data/x")).toEqual(["brief"]);
    await seals.pass(11_000);
    expect(await seen("a/kv/data/x")).toEqual([undefined]);
  });

  it("is answered in the form of a tuned mount", async () => {
    expect(await seen("a/secret/x")).toEqual(["tenant's secret"]);
    await world.write("a/sys/mounts/secret/tune", { options: { version: "2" } });
    expect(await world.read("a/secret/data/x")).toMatchObject({ data: { value: "tenant's secret" } });
    expect(await seen("a/secret/x")).toEqual([undefined]);
  });

  it("is not served while its namespace is sealed", async () => {
    expect(await seen("a/kv/data/x")).toEqual(["first"]);
    await seals.seal();
    expect(await world.other.code("read", "a/kv/data/x")).toBe("namespace_sealed: namespace is sealed");
  });
});
