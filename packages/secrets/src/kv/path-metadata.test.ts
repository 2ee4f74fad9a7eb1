import { describe, expect, it } from "vitest";
import { KvMount, mountWith, NOON, PUT_ONE, PUT_TWO, versionReply } from "./testing/kv-mount.ts";

describe("metadata", () => {
  it("is returned like Vault's", async () => {
    const mount = await mountWith(
      ["POST metadata/foo", { custom_metadata: { foo: "abc" }, delete_version_after: "3h25m19s" }],
      [...PUT_ONE],
    );
    mount.nowMs += 1500;
    await mount.ask(...PUT_TWO);
    expect((await mount.ask("GET metadata/foo")).text).toBe(
      `{"cas_required":false,"created_time":"${NOON}","current_version":2,"custom_metadata":{"foo":"abc"},` +
        '"delete_version_after":"3h25m19s","last_updated_by":null,"max_versions":0,"oldest_version":0,"updated_time":"2030-01-01T12:00:01.5Z",' +
        `"versions":{"1":{"created_by":null,"created_time":"${NOON}","deleted_by":null,"deletion_time":"2030-01-01T15:25:19Z","destroyed":false},` +
        '"2":{"created_by":null,"created_time":"2030-01-01T12:00:01.5Z","deleted_by":null,"deletion_time":"2030-01-01T15:25:20.5Z","destroyed":false}}}',
    );
  });

  it("can be created without a version", async () => {
    const mount = await mountWith(["POST metadata/foo", { custom_metadata: null }]);
    expect(await mount.data("GET metadata/foo")).toMatchObject({
      current_version: 0,
      custom_metadata: null,
      versions: {},
    });
    expect(await new KvMount().ask("GET metadata/foo")).toMatchObject({ status: 404, text: "" });
  });

  it("is neither created nor changed by a write without settings", async () => {
    const mount = new KvMount();
    for (const body of [{}, undefined, { unknown: 1 }]) {
      expect((await mount.ask("POST metadata/foo", body)).error).toBeUndefined();
    }
    expect(mount.storage.rows.size).toBe(0);
    await mount.ask(...PUT_ONE);
    mount.nowMs += 1000;
    await mount.ask("POST metadata/foo", {});
    expect(await mount.data("GET metadata/foo")).toMatchObject({ updated_time: NOON });
  });

  it("has the time of its last change as updated_time", async () => {
    const mount = await mountWith([...PUT_ONE]);
    const changes = [
      ["POST metadata/foo", { cas_required: false }, "2030-01-01T12:00:01Z"],
      ["PATCH metadata/foo", { max_versions: 3 }, "2030-01-01T12:00:02Z"],
      ["DELETE data/foo", undefined, "2030-01-01T12:00:02Z"],
    ] as const;
    for (const [request, body, updated] of changes) {
      mount.nowMs += 1000;
      await mount.ask(request, body);
      expect(await mount.data("GET metadata/foo")).toMatchObject({ created_time: NOON, updated_time: updated });
    }
  });

  it("keeps omitted fields in a write, and replaces custom_metadata completely", async () => {
    const mount = await mountWith(
      ["POST metadata/foo", { max_versions: 3, custom_metadata: { a: "1", b: "2" } }],
      ["PUT metadata/foo", { custom_metadata: { c: "3" } }],
    );
    expect(await mount.data("GET metadata/foo")).toMatchObject({ max_versions: 3, custom_metadata: { c: "3" } });
  });

  it("shows custom metadata with every version", async () => {
    const mount = await mountWith(["POST metadata/foo", { custom_metadata: { a: "1" } }]);
    expect(await mount.data(...PUT_ONE)).toEqual(versionReply(1, { custom_metadata: { a: "1" } }));
  });

  it("is patched: null removes a field, and omitted ones are kept", async () => {
    const mount = await mountWith(
      ["POST metadata/foo", { max_versions: 3, cas_required: true, custom_metadata: { a: "1", b: "2" } }],
      ["PATCH metadata/foo", { max_versions: null, custom_metadata: { a: null, c: "3" } }],
    );
    expect(await mount.data("GET metadata/foo")).toMatchObject({
      max_versions: 0,
      cas_required: true,
      custom_metadata: { b: "2", c: "3" },
    });
    await mount.ask("PATCH metadata/foo", { cas_required: null, custom_metadata: null });
    expect(await mount.data("GET metadata/foo")).toMatchObject({ cas_required: false, custom_metadata: null });
  });

  it("cannot be patched if there is none", async () => {
    expect(await new KvMount().ask("PATCH metadata/foo", {})).toMatchObject({ status: 404, text: "" });
  });

  it("is deleted with every version by DELETE, and the version numbers begin again", async () => {
    const mount = await mountWith([...PUT_ONE], [...PUT_TWO]);
    expect(await mount.ask("DELETE metadata/foo")).toMatchObject({ status: 204 });
    expect(mount.storage.rows.size).toBe(0);
    expect(await mount.ask("DELETE metadata/foo")).toMatchObject({ status: 204 });
    expect(await mount.data(...PUT_ONE)).toEqual(versionReply(1));
  });

  it("returns a warning if a key disables a cas that the mount requires", async () => {
    const mount = await mountWith(["POST config", { cas_required: true }]);
    const warned = {
      status: 200,
      warnings: ["Writes still need the cas option, because the mount has cas_required."],
    };
    expect(await mount.ask("POST metadata/foo", { cas_required: false })).toMatchObject(warned);
    expect(await mount.ask("PATCH metadata/foo", { cas_required: false })).toMatchObject(warned);
    expect(await mount.ask("POST metadata/foo", { cas_required: true })).toMatchObject({ status: 204 });
  });

  const many = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, "v"]));
  it.each<[string, unknown, string | undefined]>([
    ["64 keys", many(64), undefined],
    ["65 keys", many(65), "payload must contain at most 64 keys, provided 65"],
    ["a key of 128 bytes", { ["é".repeat(64)]: "v" }, undefined],
    ["a key of 129 bytes", { ["k".repeat(129)]: "v" }, "but must be 0 < len(key) <= 128"],
    ["an empty key", { "": "v" }, 'length of key "" is 0 but must be 0 < len(key) <= 128'],
    ["a value of 512 bytes", { k: "v".repeat(512) }, undefined],
    [
      "a value of 513 bytes",
      { k: "v".repeat(513) },
      'length of value for key "k" is 513 but must be 0 < len(value) <= 512',
    ],
    ["an empty value", { k: "" }, 'length of value for key "k" is 0'],
    ["an unprintable key", { "a\tb": "v" }, "contains unprintable characters"],
    ["an unprintable value", { k: "a\u200b" }, 'value for key "k" contains unprintable characters'],
    ["a number", { k: 1 }, 'value for key "k" must be a string'],
    ["strange names", JSON.parse('{"__proto__":"x","constructor":"y"}'), undefined],
  ])("accepts custom metadata with %s like Vault", async (_name, custom, error) => {
    const mount = new KvMount();
    const answer = await mount.ask("POST metadata/foo", { custom_metadata: custom });
    expect(answer.status).toBe(error === undefined ? 204 : 400);
    if (error === undefined) expect(await mount.data("GET metadata/foo")).toHaveProperty("custom_metadata", custom);
    else expect(answer.error).toMatch(/^custom_metadata validation failed: /);
    expect(answer.error ?? "").toContain(error ?? "");
  });

  it("removes custom metadata for null, and refuses a list of strings", async () => {
    const mount = await mountWith(["POST metadata/foo", { custom_metadata: [{ a: "1" }] }]);
    expect(await mount.ask("POST metadata/foo", { custom_metadata: ["k"] })).toMatchObject({ status: 400 });
    expect(await mount.data("GET metadata/foo")).toHaveProperty("custom_metadata", { a: "1" });
    await mount.ask("POST metadata/foo", { custom_metadata: null });
    expect(await mount.data("GET metadata/foo")).toHaveProperty("custom_metadata", null);
  });

  it("limits the result of patches", async () => {
    const mount = await mountWith(["POST metadata/foo", { custom_metadata: many(64) }]);
    expect(await mount.ask("PATCH metadata/foo", { custom_metadata: { more: "v" } })).toMatchObject({ status: 400 });
    expect(await mount.ask("PATCH metadata/foo", { custom_metadata: { more: "v", k0: null } })).toMatchObject({
      status: 204,
    });
  });
});

describe("listing", () => {
  it("returns names and folders in order", async () => {
    const mount = await mountWith(
      ["POST data/b", { data: {} }],
      ["POST data/a/x", { data: {} }],
      ["POST data/a", { data: {} }],
      ["POST metadata/c/y/z", { max_versions: 1 }],
    );
    expect(await mount.ask("LIST metadata/")).toEqual({
      status: 200,
      text: '{"keys":["a","a/","b","c/"]}',
      warnings: [],
    });
    expect(await mount.data("LIST metadata/c/")).toEqual({ keys: ["y/"] });
    expect(await mount.data("LIST metadata/", undefined, { after: "a", limit: "2" })).toEqual({ keys: ["a/", "b"] });
    for (const limit of ["-1", "0"]) {
      expect(await mount.data("LIST metadata/", undefined, { after: "a", limit })).toEqual({ keys: ["a/", "b", "c/"] });
    }
  });

  it("of nothing is an empty 404", async () => {
    expect(await new KvMount().ask("LIST metadata/")).toEqual({ status: 404, text: "", warnings: [] });
    const mount = await mountWith(["POST data/a", { data: {} }]);
    expect(await mount.ask("LIST metadata/a/")).toEqual({ status: 404, text: "", warnings: [] });
  });

  it("still includes a secret without versions", async () => {
    const mount = await mountWith([...PUT_ONE], ["POST destroy/foo", { versions: [1] }]);
    expect(await mount.data("LIST metadata/")).toEqual({ keys: ["foo"] });
  });
});
