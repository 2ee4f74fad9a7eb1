import type { PluginRows } from "@strongroom/logical";
import { create } from "@strongroom/proto";
import { Storage } from "@strongroom/proto/plugins";
import { silentLogger } from "@strongroom/runtime";
import { describe, expect, it, vi } from "vitest";
import { MountStorage } from "./mount-storage.ts";

function open() {
  const rows = {
    get: vi.fn<PluginRows["get"]>(),
    put: vi.fn<PluginRows["put"]>(),
    delete: vi.fn<PluginRows["delete"]>(),
    list: vi.fn<PluginRows["list"]>().mockResolvedValue(["ada", "adam", "admins/", "bob"]),
  };
  const onUnknownOutcome = vi.fn();
  return { rows, onUnknownOutcome, storage: new MountStorage(rows, silentLogger, onUnknownOutcome) };
}

const key = create(Storage.method.get.input, { key: "a" });

describe("the storage of a plugin's mount", () => {
  it("lists a page of a folder, and of a prefix that ends inside a name", async () => {
    const { rows, storage } = open();
    const page = (fields: object) => storage.handlers.listPage(create(Storage.method.listPage.input, fields));
    await page({ prefix: "role/", after: "a", limit: -1 });
    expect(rows.list).toHaveBeenLastCalledWith("role/", { after: "a" });
    expect(await page({ prefix: "role/ad" })).toEqual({ keys: ["a", "am", "mins/"] });
    expect(await page({ prefix: "role/ad", after: "a", limit: 1 })).toEqual({ keys: ["am"] });
  });

  it("reaches no row after a write with an unknown outcome", async () => {
    const { rows, storage, onUnknownOutcome } = open();
    rows.delete.mockRejectedValueOnce(new Error("no leader"));
    await expect(storage.handlers.delete(key)).rejects.toThrow("no leader");
    expect(onUnknownOutcome).toHaveBeenCalledOnce();
    expect(await storage.handlers.delete(key)).toEqual({ err: "the mount no longer runs here" });
    expect(await storage.handlers.get(key)).toEqual({ err: "the mount no longer runs here" });
    expect([rows.delete.mock.calls.length, rows.get.mock.calls.length]).toEqual([1, 0]);
  });
});
