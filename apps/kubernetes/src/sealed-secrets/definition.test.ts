import { describe, expect, it } from "vitest";
import { scopeOf, specOf } from "./definition.ts";

describe("specOf", () => {
  it("ignores the metadata that kubeseal has copied and that has no effect", () => {
    const metadata = { labels: { a: "b" }, creationTimestamp: null, name: "db", ownerReferences: [], clusterName: "x" };
    expect(specOf({ spec: { template: { metadata, data: null } } })).toEqual({
      template: { metadata: { labels: { a: "b" } } },
    });
  });
});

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
