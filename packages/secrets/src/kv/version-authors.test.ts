import { describe, expect, it } from "vitest";
import { KvMount } from "./testing/kv-mount.ts";

const DATA = { data: { a: 1 } };

async function authorsOf(mount: KvMount): Promise<Record<string, unknown>> {
  const { versions } = (await mount.data("GET metadata/foo")) as { versions: Record<string, { created_by?: object }> };
  return Object.fromEntries(Object.entries(versions).map(([number, { created_by }]) => [number, created_by]));
}

const rowOf = (mount: KvMount): Uint8Array => mount.storage.rows.get("metadata/foo") as Uint8Array;

describe("the author of a version", () => {
  it("is the one that a restored version names, none for null, and otherwise the client", async () => {
    const mount = new KvMount();
    mount.client = { displayName: "operator", entityId: "" };
    const ada = { actor: "ldap-ada", entity_id: "e1", operation: "create" };
    const deleted = {
      deletion_time: "2026-01-02T03:04:05Z",
      deleted_by: { actor: "é".repeat(500), operation: "update" },
    };
    await mount.ask("POST restore/foo", {
      versions: { 1: { ...DATA, created_by: ada }, 2: { ...DATA, created_by: null }, 3: DATA },
    });
    await mount.ask("POST restore/foo", { continues: true, versions: { 4: { ...DATA, created_by: ada, ...deleted } } });
    expect(await authorsOf(mount)).toMatchObject({ 1: ada, 2: null, 3: { actor: "operator" }, 4: ada });
    expect(await mount.data("GET metadata/foo")).toMatchObject({
      versions: { 1: { deleted_by: null }, 4: { deleted_by: { actor: "é".repeat(64), operation: "update" } } },
    });
    expect(await mount.ask("POST restore/bar", { versions: { 1: { ...DATA, created_by: "ada" } } })).toMatchObject({
      status: 400,
    });
  });

  it("is stored with each write of a client, and stays unknown for a version without one", async () => {
    const mount = new KvMount();
    await mount.ask("POST data/foo", DATA);
    mount.client = { displayName: "ldap-ann", entityId: "e1" };
    await mount.ask("POST data/foo", DATA);
    await mount.ask("POST data/foo", DATA);
    mount.client = { displayName: "é".repeat(500), entityId: "" };
    await mount.ask("PATCH data/foo", DATA);
    await mount.ask("POST destroy/foo", { versions: [2] });
    await mount.ask("POST metadata/foo", { max_versions: 5 });
    const ann = { actor: "ldap-ann", client_id: "e1", entity_id: "e1", operation: "update" };
    expect(await authorsOf(mount)).toEqual({
      1: null,
      2: ann,
      3: ann,
      4: { actor: "é".repeat(64), client_id: "", operation: "patch" },
    });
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

describe("the client that has deleted a version", () => {
  it("is stored until the version is undeleted", async () => {
    const mount = new KvMount();
    const as = (displayName: string, request: string, body?: object) => {
      mount.client = { displayName, entityId: "" };
      return mount.ask(request, body);
    };
    const by = (actor: string, operation: string) => ({ actor, operation });
    for (let i = 0; i < 3; i++) await as("ann", "POST data/foo", DATA);
    mount.client = undefined;
    await mount.ask("POST delete/foo", { versions: [1] });
    await as("bob", "POST delete/foo", { versions: [1, 2] });
    await as("cem", "DELETE data/foo");
    expect(await mount.data("GET metadata/foo")).toMatchObject({
      last_updated_by: by("cem", "delete"),
      versions: {
        1: { deleted_by: null },
        2: { deleted_by: by("bob", "delete") },
        3: { deleted_by: by("cem", "delete") },
      },
    });
    await as("dan", "POST undelete/foo", { versions: [3] });
    expect(await mount.data("GET metadata/foo")).toMatchObject({
      last_updated_by: by("dan", "undelete"),
      versions: { 2: { deleted_by: by("bob", "delete") }, 3: { deleted_by: null } },
    });
    await as("eve", "POST data/foo", DATA);
    expect(await mount.data("GET metadata/foo")).toMatchObject({ last_updated_by: by("eve", "update") });
  });
});

describe("a list with mark_deleted", () => {
  it("names the secrets of its page whose current version is deleted", async () => {
    const mount = new KvMount();
    for (const key of ["a", "b", "c"]) await mount.ask(`POST data/${key}`, DATA);
    for (const key of ["b", "c"]) await mount.ask(`DELETE data/${key}`);
    const list = (limit: string) => mount.data("LIST metadata/", undefined, { mark_deleted: "true", limit });
    expect(await list("1")).toEqual({ keys: ["a"] });
    expect(await list("2")).toEqual({ keys: ["a", "b"], key_info: { b: { deleted: true } } });
  });
});

describe("a list with exclude_deleted", () => {
  it("leaves out the secrets whose current version is deleted, before it applies the limit", async () => {
    const mount = new KvMount();
    await mount.ask("POST metadata/later", { delete_version_after: "1h" });
    for (const key of ["a", "b", "c/d", "later"]) await mount.ask(`POST data/${key}`, DATA);
    for (const key of ["a", "c/d"]) await mount.ask(`DELETE data/${key}`);
    const list = (query = {}) => mount.data("LIST metadata/", undefined, { exclude_deleted: "true", ...query });
    expect(await list()).toEqual({ keys: ["b", "c/", "later"] });
    expect(await list({ limit: "1" })).toEqual({ keys: ["b"] });
    mount.nowMs += 3_600_000;
    expect(await list({ after: "b" })).toEqual({ keys: ["c/"] });
  });
});
