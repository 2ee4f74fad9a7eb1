import { describe, expect, it } from "vitest";
import { matchesLabels, NO_SELECTOR, parseSelector } from "./label-selector.ts";

const expression = (operator: string, values?: unknown) => ({ matchExpressions: [{ key: "team", operator, values }] });
const matches = (selector: object) =>
  [{ team: "shop" }, { team: "bank" }, {}].map((labels) => matchesLabels(selector, labels));

describe("a label selector", () => {
  it.each([
    [{ matchLabels: { team: "shop" } }, [true, false, false]],
    [expression("In", ["bank", "post"]), [false, true, false]],
    [expression("NotIn", ["bank"]), [true, false, true]],
    [expression("Exists"), [true, true, false]],
    [expression("DoesNotExist", []), [false, false, true]],
    [{ matchLabels: { zone: "a" }, ...expression("Exists") }, [false, false, false]],
    [{}, [true, true, true]],
  ])("%j selects the teams shop, bank and none: %j", (selector, expected) => {
    expect(matches(selector)).toEqual(expected);
  });

  it.each([
    { matchLabel: { team: "shop" } },
    { matchLabels: ["team"] },
    { matchLabels: { team: 1 } },
    { matchExpressions: {} },
    { matchExpressions: [null] },
    { matchExpressions: [{ operator: "DoesNotExist" }] },
    { matchLabels: { team: "shop" }, ...expression("NotIn", []) },
    expression("Exists", ["shop"]),
    expression("in", ["shop"]),
  ])("%j is invalid, and selects nothing", async (selector) => {
    expect(matches(selector)).toEqual([false, false, false]);
    await expect(parseSelector(JSON.stringify(selector), { field: "selector" })).rejects.toThrow(
      "invalid selector: give",
    );
  });

  it("of a role may be absent, but not empty", async () => {
    expect(await parseSelector("", { field: "selector" })).toBe(NO_SELECTOR);
    await expect(parseSelector("{}", { field: "selector" })).rejects.toThrow("invalid selector");
  });
});
