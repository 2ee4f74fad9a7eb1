import { describe, expect, it } from "vitest";
import { objectOf } from "../testing/memory-api.ts";
import { planOf } from "./plan.ts";

function planWith(type: string) {
  const spec = {
    secretStoreRef: { name: "own" },
    dataFrom: [{ extract: { key: "app" } }],
    target: { template: { type } },
  };
  return planOf(objectOf("ExternalSecret", { name: "app", namespace: "shop" }, { spec }));
}

describe("planOf", () => {
  it("refuses the types of Secrets that would give their author a credential of the cluster", () => {
    expect(planWith("kubernetes.io/tls").target.template?.type).toBe("kubernetes.io/tls");
    expect(() => planWith("kubernetes.io/service-account-token")).toThrow("is not allowed");
    expect(() => planWith("bootstrap.kubernetes.io/token")).toThrow("is not allowed");
  });
});
