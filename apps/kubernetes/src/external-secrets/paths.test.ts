import { describe, expect, it } from "vitest";
import { kvPath, pathIn } from "./paths.ts";

describe("kvPath", () => {
  it.each([
    ["v2", "team/kv", "app", "team/kv/data/app"],
    ["v2", "team/kv", "team/kv/app", "team/kv/data/app"],
    ["v2", "team/kv", "team/kv/data/app", "team/kv/data/app"],
    ["v2", "kv/", "/kv/a/data/b", "kv/data/a/data/b"],
    ["v2", "kv", "data/app", "kv/data/data/app"],
    ["v2", "", "kv/a/b", "kv/data/a/b"],
    ["v2", "", "team/kv/data/app", "team/kv/data/app"],
    ["v1", "kv", "kv/data/app", "kv/data/app"],
    ["v2", "kv/data", "app", "kv/data/app"],
    ["v2", "kv/data/", "kv/data/app", "kv/data/app"],
    ["v1", "kv/data", "app", "kv/data/app"],
    ["v1", "kv", "app", "kv/app"],
    ["v1", "", "kv/app", "kv/app"],
  ] as const)("in %s at %j reads %s from %s", (version, path, key, expected) => {
    expect(kvPath({ version, path }, key, "data")).toBe(expected);
  });

  it.each(["auth/token/lookup-self", "/team/auth//token/lookup/"])("refuses the store's own token at %s", (key) => {
    expect(() => kvPath({ version: "v1" }, key, "data")).toThrow("must not name the store's token");
  });

  it.each(["../other/app", "a/../../../sys/mounts", "kv/data/../../other/app", "a/./b", ".."])(
    "does not let the key %s leave the store's mount",
    (key) => {
      for (const version of ["v1", "v2"] as const) {
        expect(() => kvPath({ version, path: "kv" }, key, "data")).toThrow('the segment "." or ".."');
        expect(() => pathIn({ version, path: "kv" }, key, "metadata")).toThrow('the segment "." or ".."');
      }
    },
  );

  it("reads a key that names another mount below the store's own", () => {
    expect(kvPath({ version: "v2", path: "kv" }, "other/data/app", "data")).toBe("kv/data/other/data/app");
  });

  it("finds the metadata beside the data", () => {
    expect(kvPath({ version: "v2" }, "team/kv/data/app", "metadata")).toBe("team/kv/metadata/app");
  });
});
