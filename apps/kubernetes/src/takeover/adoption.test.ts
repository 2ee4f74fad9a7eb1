import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { bytesOf, parseJson, type Value } from "@strongroom/template";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { TextMap } from "../cluster/objects.ts";
import { collect } from "../external-secrets/collect.ts";
import { planOf } from "../external-secrets/plan.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { objectOf } from "../testing/memory-api.ts";
import { adoptionOf } from "./adoption.ts";

const STORE = { kind: "SecretStore", name: "main" };
const PLACEMENT = {
  apiVersion: "external-secrets.io/v1",
  store: STORE,
  key: "shop/a",
  policy: "CreateOrMerge",
} as const;

/** Returns the data that the controller makes of an adoption, after its way through JSON. */
function delivered(data: TextMap): TextMap {
  const adoption = adoptionOf(objectOf("Secret", { name: "a", namespace: "shop" }, { data }), PLACEMENT);
  const plan = planOf(adoption.externalSecret as Custom);
  const members = parseJson(JSON.stringify(adoption.data)) as Map<string, Value>;
  const fetched = new Map(plan.entries.map(({ field }) => [field, { members }]));
  const values = collect(plan, fetched, { clock: nodeClock, entropy: nodeEntropy });
  return Object.fromEntries([...values].map(([key, value]) => [key, bytesOf(value).toString("base64")]));
}

describe("adoptionOf", () => {
  it("gives the same bytes under the same keys", () => {
    const name = fc.string({ unit: fc.constantFrom(...Array.from("aZ0._-")), minLength: 1, maxLength: 6 });
    const key = fc.oneof(name, fc.constantFrom("__proto__", "constructor", "data"));
    const text = fc.string({ unit: fc.constantFrom(...Array.from('a="\\{}1 \0\r\né\ufeff\ufffd😀')) });
    const value = fc.oneof(fc.uint8Array(), text).map((bytes) => Buffer.from(bytes).toString("base64"));
    const entries = fc.uniqueArray(fc.tuple(key, value), { minLength: 1, selector: ([first]) => first });
    fc.assert(
      fc.property(entries, (pairs) => {
        expect(new Map(Object.entries(delivered(Object.fromEntries(pairs))))).toEqual(new Map(pairs));
      }),
      { seed: 38, numRuns: 100 },
    );
  });

  it.each([999, 1000])("keeps %i binary values beside a text", (count) => {
    const data = { ...Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, "/w=="])), text: btoa("a") };
    expect(delivered(data)).toEqual(data);
  });

  it("copies no annotation, since it may hold the values", () => {
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": "hidden" };
    const secret = objectOf(
      "Secret",
      { name: "a", annotations, labels: { team: "a" } },
      { data: { a: btoa("hidden") } },
    );
    const printed = JSON.stringify(adoptionOf(secret, PLACEMENT).externalSecret);
    expect(printed).toContain('"labels":{"team":"a"}');
    expect(printed).not.toContain("hidden");
  });
});
