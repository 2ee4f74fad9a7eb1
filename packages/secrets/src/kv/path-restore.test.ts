import { describe, expect, it } from "vitest";
import { KvMount, NOON } from "./testing/kv-mount.ts";

const SECRET = {
  created_time: "2026-01-01T00:00:00Z",
  updated_time: "2026-02-01T00:00:00.123456789Z",
  custom_metadata: { owner: "a" },
  max_versions: 3,
  cas_required: true,
  delete_version_after: "1h0m0s",
  versions: {
    "12": { created_time: "2026-01-12T00:00:00+01:00", deletion_time: "", destroyed: false, data: { n: 1 } },
    "10": { created_time: "2026-01-10T00:00:00Z", deletion_time: "2026-01-11T00:00:00Z", destroyed: false },
    "11": { created_time: "2026-01-11T00:00:00Z", deletion_time: "", destroyed: true, data: { n: 0 } },
  },
};

describe("restore", () => {
  it("keeps numbers, times and settings", async () => {
    const mount = new KvMount();
    expect((await mount.ask("POST restore/a/b", SECRET)).status).toBe(204);
    const unknown = { created_by: null, deleted_by: null };
    expect(await mount.data("GET metadata/a/b")).toEqual({
      ...SECRET,
      last_updated_by: null,
      updated_time: "2026-02-01T00:00:00.123Z",
      current_version: 12,
      oldest_version: 10,
      versions: {
        "10": {
          ...unknown,
          created_time: "2026-01-10T00:00:00Z",
          deletion_time: "2026-01-11T00:00:00Z",
          destroyed: true,
        },
        "11": { ...unknown, created_time: "2026-01-11T00:00:00Z", deletion_time: "", destroyed: true },
        "12": { ...unknown, created_time: "2026-01-11T23:00:00Z", deletion_time: "", destroyed: false },
      },
    });
    expect(await mount.data("GET data/a/b")).toMatchObject({ data: { n: 1 }, metadata: { version: 12 } });
    expect((await mount.ask("GET data/a/b", undefined, { version: "11" })).status).toBe(404);
    await mount.ask("POST data/a/b", { data: { n: 2 }, options: { cas: 12 } });
    expect(await mount.data("GET metadata/a/b")).toMatchObject({ current_version: 13, oldest_version: 11 });
  });

  it("takes a secret without versions", async () => {
    const mount = new KvMount();
    await mount.ask("POST restore/a", {});
    expect(await mount.data("GET metadata/a")).toMatchObject({ current_version: 0, created_time: NOON, versions: {} });
    await mount.ask("POST data/a", { data: { n: 1 } });
    expect(await mount.data("GET data/a")).toMatchObject({ metadata: { version: 1 } });
  });

  it("never replaces a secret", async () => {
    const mount = new KvMount();
    await mount.ask("POST data/a", { data: { n: 1 } });
    expect((await mount.ask("POST restore/a", SECRET)).error).toContain("exists already");
    expect(await mount.data("GET data/a")).toMatchObject({ data: { n: 1 } });
  });

  it("adds later versions with their times, only if they follow the current one", async () => {
    const mount = new KvMount();
    const version = { created_time: "2026-01-13T00:00:00Z", deletion_time: "2099-01-01T00:00:00Z", destroyed: false };
    const later = (number: number) =>
      mount.ask("POST restore/a", { continues: true, versions: { [number]: { ...version, data: { n: number } } } });
    expect((await later(1)).error).toContain("do not continue");
    await mount.ask("POST restore/a", SECRET);
    for (const number of [12, 14]) expect((await later(number)).error).toContain("do not continue");
    expect((await later(13)).status).toBe(204);
    expect(await mount.data("GET data/a")).toMatchObject({ data: { n: 13 }, metadata: { ...version, version: 13 } });
    expect(await mount.data("GET metadata/a")).toMatchObject({ oldest_version: 11, custom_metadata: { owner: "a" } });
  });

  it.each([
    [{ versions: { "1": {}, "3": {} } }, "the version before 3 is missing"],
    [{ versions: { "0": {} } }, "maps numbers to objects"],
    [{ versions: { "1": { data: 5 } } }, "the data of version 1 is not an object"],
    [{ versions: { "1": { created_time: "yesterday" } } }, "created_time of version 1 is not a time"],
    [{ updated_time: "5" }, "updated_time is not a time"],
    [{ max_versions: -1 }, "negative"],
  ])("refuses %j", async (body, message) => {
    const mount = new KvMount();
    expect(await mount.ask("POST restore/a", body)).toMatchObject({
      status: 400,
      error: expect.stringContaining(message),
    });
    expect(mount.storage.rows.size).toBe(0);
  });
});
