import { describe, expect, it } from "vitest";
import { MemoryLogicalStorage } from "../testing/memory-logical-storage.ts";
import { NamedRows } from "./named-rows.ts";
import { SingleRow } from "./single-row.ts";

const KIND = { folder: "roles/", noun: "role", format: 1 };

describe("NamedRows", () => {
  it("writes, lists and deletes the rows of its folder", async () => {
    const storage = new MemoryLogicalStorage();
    const roles = new NamedRows<{ readonly ttl: number }>(KIND);
    roles.write(storage, "b", { ttl: 2 });
    roles.write(storage, "a", { ttl: 1 });
    expect(Object.fromEntries(await roles.all(storage))).toEqual({ a: { ttl: 1 }, b: { ttl: 2 } });
    roles.delete(storage, "a");
    expect(await storage.list("roles/")).toEqual(["b"]);
    expect(() => roles.require(storage, "a")).toThrow(
      expect.objectContaining({ code: "invalid_request", message: "unknown role: a", fromState: true }),
    );
  });

  it("uses the cache of decoded rows only for a kind that asks for it", () => {
    const storage = new MemoryLogicalStorage();
    new NamedRows(KIND).read(storage, "secret");
    new NamedRows({ ...KIND, cached: true }).read(storage, "shared");
    expect([...storage.decodedPaths]).toEqual(["roles/shared"]);
  });

  it("finds no row for a text that is not a name", () => {
    const storage = new MemoryLogicalStorage();
    const roles = new NamedRows({ ...KIND, isName: (name) => !name.includes("/") });
    roles.write(storage, "a/b", {});
    expect(roles.read(storage, "a/b")).toBeUndefined();
  });
});

describe("SingleRow", () => {
  it("detects a change since the row was prepared", () => {
    const storage = new MemoryLogicalStorage();
    const config = new SingleRow<{ readonly url: string }>({ path: "config", version: 1, missing: "no server" });
    expect(() => config.require(storage)).toThrow("no server");
    config.write(storage, { url: "a" });
    const prepared = config.require(storage);
    expect(config.differsFrom(storage, prepared)).toBe(false);
    config.write(storage, { url: "b" });
    expect(config.differsFrom(storage, prepared)).toBe(true);
  });
});
