import { describe, expect, it } from "vitest";
import { objectOf } from "../testing/memory-api.ts";
import { planOf, referencesOf } from "./plan.ts";

function planWith(type: string) {
  const spec = {
    secretStoreRef: { name: "own" },
    dataFrom: [{ extract: { key: "app" } }],
    target: { template: { type } },
  };
  return planOf(objectOf("ExternalSecret", { name: "app", namespace: "shop" }, { spec }));
}

describe("planOf", () => {
  const objectWith = (more: object) => {
    const spec = { secretStoreRef: { name: "own" }, dataFrom: [{ extract: { key: "app" } }], ...more };
    return objectOf("ExternalSecret", { name: "app", namespace: "shop" }, { spec });
  };

  it("takes the target of a template in any case, and names one that a Secret does not have", () => {
    const plan = (target: string) => () => planOf(objectWith({ target: { template: { templateFrom: [{ target }] } } }));
    for (const target of ["data", "LABELS", "Annotations"]) expect(plan(target)).not.toThrow();
    expect(plan("spec")).toThrow("templateFrom[0].target must be one of");
  });

  it("allows the deletionPolicy Delete only for a Secret that it creates", () => {
    const plan = (creationPolicy: string) => () =>
      planOf(objectWith({ target: { creationPolicy, deletionPolicy: "Delete" } }));
    expect(plan("Orphan")).not.toThrow();
    for (const policy of ["Merge", "CreateOrMerge", "None"]) expect(plan(policy)).toThrow("needs the creationPolicy");
  });

  it("ignores a generator that a single key names", () => {
    const sourceRef = { generatorRef: { kind: "Password", name: "p" } };
    const object = objectWith({ dataFrom: [], data: [{ secretKey: "a", remoteRef: { key: "app" }, sourceRef }] });
    expect([referencesOf(object), planOf(object).entries[0]?.source]).toEqual([[{ name: "own" }], { name: "own" }]);
  });

  it("refuses the types of Secrets that would give their author a credential of the cluster", () => {
    expect(planWith("kubernetes.io/tls").target.template?.type).toBe("kubernetes.io/tls");
    expect(() => planWith("kubernetes.io/service-account-token")).toThrow("is not allowed");
    expect(() => planWith("bootstrap.kubernetes.io/token")).toThrow("is not allowed");
  });
});
