import { expect, it } from "vitest";
import { KINDS } from "./database-kinds.ts";

it("a MySQL user gets one database, also if its name has a wildcard", () => {
  expect(KINDS.mysql.statements("shop_eu_1", false)).toContain("GRANT SELECT ON `shop\\_eu\\_1`.* TO");
});

it("a Redis user may keep a connection and use transactions, and loses the dangerous commands last", () => {
  const rules = ["~*", "+@connection", "+@transaction", "+@read", "-@dangerous"];
  expect(JSON.parse(KINDS.redis.statements("", false))).toEqual(rules);
  expect(JSON.parse(KINDS.redis.statements("", true))).toEqual(rules.toSpliced(-1, 0, "+@write"));
});
