import { folderVariables } from "@strongroom/variables";
import { describe, expect, it } from "vitest";
import { type SourceOptions, sourceOf, valuesIn, variablesFrom } from "./sources.ts";

type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

async function variables(secrets: Secrets, paths: string, options: SourceOptions = {}): Promise<object> {
  const all = Object.entries(secrets).map(([path, data]) => ({ path, data }));
  const found = await variablesFrom(
    async ({ path }) => all.filter((each) => (path.endsWith("/") ? each.path.startsWith(path) : each.path === path)),
    paths.split(" ").map(sourceOf),
    options,
  );
  return Object.fromEntries(valuesIn(found));
}

describe("a secret for each variable", () => {
  it("keeps its variable when it gets a second key", async () => {
    const secrets = {
      "s/KEY": { value: "k", owner: "ann" },
      "s/PORT": { value: "1", note: "n" },
      "s/A": { value: "a" },
    };
    const expected = { KEY: "k", PORT: "1", A: "a", owner: "ann", note: "n", value: "1" };
    expect(await variables(secrets, "s/")).toEqual(expected);
    const named = Object.entries(secrets).map(([path, data]) => ({ path, data }));
    expect(Object.fromEntries(folderVariables(named))).toEqual(expected);
  });

  it("sets its variable when it is named, too", async () => {
    const secrets = { "s/key": { value: "k" }, "s/port": { value: "1" } };
    expect(await variables(secrets, "s/key s/port", { upper: true })).toEqual({ KEY: "k", PORT: "1", VALUE: "1" });
    expect(await variables(secrets, "K=s/key#value")).toEqual({ K: "k" });
  });

  it("replaces no key of that name, and loads no code", async () => {
    const secrets = { "s/db": { pw: "key" }, "s/pw": { value: "v", n: "1" }, "t/LD_PRELOAD": { value: "x.so" } };
    const expected = { pw: "key", value: "v", n: "1" };
    expect(await variables(secrets, "s/")).toEqual(expected);
    expect(await variables(secrets, "s/db s/pw")).toEqual(expected);
    expect(await variables(secrets, "t/LD_PRELOAD", { override: true })).toEqual({ value: "x.so" });
  });
});

describe("-override", () => {
  const secrets = { "common/env": { LOG: "info", KEY: "c", REGION: "eu" }, "prod/env": { LOG: "warn" } };

  it("is named by the error about two folders", async () => {
    await expect(variables(secrets, "common/ prod/")).rejects.toThrow(
      /common\/env and prod\/env both set LOG.*-override/,
    );
  });

  it("lets the later source apply, in either layout", async () => {
    const mixed = { ...secrets, "prod/KEY": { value: "p", owner: "ann" } };
    expect(await variables(mixed, "common/ prod/", { override: true })).toMatchObject({
      LOG: "warn",
      KEY: "p",
      REGION: "eu",
    });
    expect(await variables(mixed, "prod/ common/", { override: true })).toMatchObject({ LOG: "info", KEY: "c" });
  });

  it("still refuses a clash inside a folder, and a variable that loads code", async () => {
    const run = (more: Secrets) => variables({ ...secrets, ...more }, "common/ prod/", { override: true });
    await expect(run({ "prod/db": { LOG: "x" } })).rejects.toThrow("prod/env and prod/db both set LOG");
    await expect(run({ "prod/db": { LD_PRELOAD: "x.so" } })).rejects.toThrow("has a key for LD_PRELOAD");
  });
});
