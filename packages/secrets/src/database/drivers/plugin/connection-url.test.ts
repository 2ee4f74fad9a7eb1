import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { HIDDEN } from "../connection-string.ts";
import { passwordsInUrl, redactConnectionUrl } from "./connection-url.ts";

describe("the connection_url of a plugin", () => {
  it.each([
    "{{username}}/{{password}}@oracle.internal:1521/orders",
    "{{username}}:{{password}}@account.snowflakecomputing.com/orders",
    "https://search.internal:9200",
  ])("shows %s", (url) => {
    expect(redactConnectionUrl(url)).toBe(url);
    expect(passwordsInUrl(url)).toEqual([]);
  });

  it("hides parameters, but counts only some as passwords", () => {
    const url = "sqlserver://{{username}}:{{password}}@db:1433?encrypt=true&token=abc";
    expect(redactConnectionUrl(url)).toBe(`sqlserver://{{username}}:{{password}}@db:1433?${HIDDEN}`);
    expect(passwordsInUrl(url)).toEqual(["abc"]);
  });

  it("shows no part of a password that is written out", () => {
    const forms = ["scott/%@db/x", "hdb://scott:%@db", "scott/%", "db://host?pwd=%", "server=db;password=%;"];
    fc.assert(
      fc.property(fc.constantFrom(...forms), fc.stringMatching(/^[Z@:/?;=]{0,6}$/), (form, middle) => {
        fc.pre(form !== "scott/%" || !middle.includes("@"));
        expect(redactConnectionUrl(form.replace("%", `Z${middle}Z`))).not.toContain("Z");
      }),
      { seed: 1, numRuns: 500 },
    );
  });
});
