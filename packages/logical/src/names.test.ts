import { describe, expect, it } from "vitest";
import { lowerCase, NamedRouter } from "./names.ts";
import { respelled } from "./spelling.ts";

const router = new NamedRouter([
  { pattern: "users/:name/keys/:key", names: { name: lowerCase } },
  { pattern: "groups/*name", caseless: true, keepsSpelling: true },
  { pattern: "sets/*name", caseless: true },
  { pattern: "sets/*name/check-out", caseless: true },
  { pattern: "data/*path" },
] as const);

describe("NamedRouter", () => {
  it("normalizes the declared captures and no others", () => {
    const match = router.route("users/Ada/keys/Main");
    expect(match?.canonical?.path).toBe("users/ada/keys/Main");
    expect(Object.fromEntries(match?.captures ?? [])).toEqual({ name: "ada", key: "Main" });
    expect(router.route("data/Ada")?.canonical).toBeUndefined();
  });

  it("leaves the captures as they were written for a path that keeps their spelling", () => {
    const match = router.route("groups/Team/Ops");
    expect([match?.canonical?.path, match?.captures.get("name")]).toEqual(["groups/team/ops", "Team/Ops"]);
  });

  it("refuses a name whose canonical spelling leads to another endpoint", () => {
    expect(() => router.route("sets/a/CHECK-OUT")).toThrow("another spelling of a reserved word");
  });
});

describe("respelled", () => {
  const spelling = { prefix: "auth/Main/", respell: router.route("users/a/keys/b")?.canonical?.respell ?? String };

  it.each([
    ["auth/Main/users/Ada/keys/Main", "auth/Main/users/ada/keys/Main"],
    ["auth/+/+/Ad*", "auth/+/+/ad*"],
    ["auth/Main/users/Ada/*", "auth/Main/users/ada/*"],
    ["auth/main/users/Ada", "auth/main/users/Ada"],
    ["auth/Main/roles/Ada", "auth/Main/roles/Ada"],
    ["auth/M*", "auth/M*"],
  ])("reads the rule %s as %s", (pattern, expected) => {
    expect(respelled(spelling, pattern)).toBe(expected);
  });
});
