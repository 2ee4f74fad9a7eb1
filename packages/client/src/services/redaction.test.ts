import { deepStrictEqual } from "node:assert";
import { format, inspect } from "node:util";
import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { redacted, withRedacted } from "./redaction.ts";

describe("a redacted value", () => {
  const plain = () => ({ user: "shop", password: "hunter2", toString: "a key like any other" });

  it("shows no secret, however deep it lies and whatever the format", () => {
    const nested = { list: [new Map([[1, redacted(plain())]])], bytes: redacted(utf8("hunter2")) };
    expect(inspect(nested, { depth: null })).toBe("{ list: [ Map(1) { 1 => [redacted] } ], bytes: [redacted] }");
    const login = withRedacted({ user: "shop", password: "hunter2" }, ["password"]);
    expect(inspect(login)).toBe("{ user: 'shop', password: [redacted] }");
    expect(format("%o %O %s", login, login, login, redacted({ password: "hunter2" }))).not.toContain("hunter2");
  });

  it("is still plain data", () => {
    for (const value of [redacted(plain()), withRedacted(plain(), ["password"])]) {
      for (const same of [value, { ...value }, structuredClone(value)]) deepStrictEqual(same, plain());
      expect(JSON.stringify(value)).toBe(JSON.stringify(plain()));
      expect(inspect({ ...value })).toContain("hunter2");
    }
  });
});
