import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { CacheFile } from "./cache-file.ts";

const VARIABLES = new Map([["PASSWORD", "hunter2 ä\n"]]);
const VALUES = { variables: VARIABLES, bySource: new Map() };

function saved() {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-cache-test-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "cache");
  const parts = { clock: new VirtualTime(), entropy: new SeededRandom(1) };
  const open = (options = {}) =>
    new CacheFile({ path, key: "key", scopes: ["scope"], maxAgeMs: 1000, ...options }, parts);
  open().save(VALUES);
  const sealed = Buffer.from(readFileSync(path, "latin1").split(" ")[2] ?? "", "base64");
  return { path, open, sealed, clock: parts.clock };
}

describe("CacheFile", () => {
  it("hides names and values, and returns them until its maximum age", () => {
    const { path, open, sealed, clock } = saved();
    expect(sealed.toString("latin1")).not.toMatch(/PASSWORD|hunter2/);
    expect([statSync(path).mode & 0o777, open().load().variables]).toEqual([0o600, VARIABLES]);
    clock.advance(1001);
    expect(() => open().load()).toThrow("older than");
  });

  it.each([{ key: "other" }, { scopes: ["other"] }])("is neither opened nor removed with %j", (options) => {
    const { open } = saved();
    expect(() => open(options).load()).toThrow("another key");
    open(options).remove();
    expect(open().load().variables).toEqual(VARIABLES);
  });

  it("is opened and removed after the addresses have changed their order", () => {
    const { path, open } = saved();
    const reordered = open({ scopes: ["other", "scope"] });
    expect(reordered.load().variables).toEqual(VARIABLES);
    reordered.remove();
    expect(existsSync(path)).toBe(false);
  });

  it("detects a changed byte and a missing end", () => {
    const { path, open, sealed } = saved();
    const property = fc.property(fc.nat(sealed.length - 1), fc.boolean(), (at, truncate) => {
      const damaged = truncate ? sealed.subarray(0, at) : sealed.map((byte, i) => (i === at ? byte ^ 1 : byte));
      writeFileSync(path, `strongroom-run-cache 1 ${Buffer.from(damaged).toString("base64")}\n`);
      expect(() => open().load()).toThrow("damaged");
    });
    fc.assert(property, { seed: 1, numRuns: 12 });
  });

  it("does not overwrite another kind of file", () => {
    const { path, open } = saved();
    writeFileSync(path, "notes");
    expect(() => open().save(VALUES)).toThrow("another kind of file");
    expect(readFileSync(path, "utf8")).toBe("notes");
  });
});
