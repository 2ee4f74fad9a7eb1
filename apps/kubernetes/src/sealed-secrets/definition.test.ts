import { describe, expect, it } from "vitest";
import { scopeOf } from "./definition.ts";

describe("scopeOf", () => {
  it.each([
    [{}, "shop/db"],
    [{ "sealedsecrets.bitnami.com/namespace-wide": "true" }, "shop"],
    [{ "sealedsecrets.bitnami.com/cluster-wide": "true" }, ""],
    [{ "sealedsecrets.bitnami.com/cluster-wide": "false" }, "shop/db"],
  ])("with the annotations %j binds a value to %j", (annotations, label) => {
    expect(scopeOf({ name: "db", namespace: "shop", annotations }).label).toBe(label);
  });
});
