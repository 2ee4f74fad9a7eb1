import { describe, expect, it } from "vitest";
import { KvMount } from "./testing/kv-mount.ts";

const DATA = { data: { a: 1 } };

async function authorsOf(mount: KvMount): Promise<Record<string, unknown>> {
  const { versions } = (await mount.data("GET metadata/foo")) as { versions: Record<string, { created_by?: object }> };
  return Object.fromEntries(Object.entries(versions).map(([number, { created_by }]) => [number, created_by]));
}

const rowOf = (mount: KvMount): Uint8Array => mount.storage.rows.get("metadata/foo") as Uint8Array;

describe("the author of a version", () => {
  it("is stored from cluster version 8 on, and earlier versions have none", async () => {
    const mount = new KvMount();
    mount.client = { displayName: "ldap-ann", entityId: "e1" };
    mount.clusterVersion = 7;
    await mount.ask("POST data/foo", DATA);
    expect(rowOf(mount)[0]).toBe(1);
    mount.clusterVersion = 8;
    await mount.ask("POST data/foo", DATA);
    await mount.ask("POST data/foo", DATA);
    mount.client = { displayName: "é".repeat(500), entityId: "" };
    await mount.ask("PATCH data/foo", DATA);
    await mount.ask("POST destroy/foo", { versions: [2] });
    await mount.ask("POST metadata/foo", { max_versions: 5 });
    const ann = { actor: "ldap-ann", entity_id: "e1", operation: "update" };
    expect(await authorsOf(mount)).toEqual({ 2: ann, 3: ann, 4: { actor: "é".repeat(64), operation: "patch" } });
  });

  it("is forgotten with its versions", async () => {
    const mount = new KvMount();
    await mount.ask("POST metadata/foo", { max_versions: 2 });
    const sizes = [];
    for (let i = 1; i <= 9; i++) {
      mount.client = { displayName: `c${i}`, entityId: "" };
      await mount.ask("POST data/foo", DATA);
      sizes.push(rowOf(mount).length);
    }
    expect(await authorsOf(mount)).toMatchObject({ 8: { actor: "c8" }, 9: { actor: "c9" } });
    expect(sizes.at(-1)).toBe(sizes[3]);
  });
});
