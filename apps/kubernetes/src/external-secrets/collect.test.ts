import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { bytesOf, parseJson, type Value } from "@strongroom/template";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { collect } from "./collect.ts";
import { planOf } from "./plan.ts";

/** Applies a spec whose entries all fetch `json`. */
function collected(spec: object, json: string): Record<string, string> {
  const metadata = { name: "a", uid: "1", resourceVersion: "1" };
  const plan = planOf({ apiVersion: "", kind: "", metadata, spec: { secretStoreRef: { name: "s" }, ...spec } });
  const members = parseJson(json) as Map<string, Value>;
  const fetched = new Map(plan.entries.map(({ field }) => [field, { members }]));
  return Object.fromEntries(collect(plan, fetched, { clock: nodeClock, entropy: nodeEntropy }));
}

const one = (remote: object, json: string) =>
  collected({ data: [{ secretKey: "k", remoteRef: { key: "a", ...remote } }] }, json)["k"] ?? "";
const found = (rewrite: object[], json: string) => collected({ dataFrom: [{ find: {}, rewrite }] }, json);

describe("collect", () => {
  it.each([
    ["a.b", "direct"],
    ["x.y\\.z", "true"],
    ["x.list.#", "2"],
    ["x.list", '[12345678901234567890,"\\u003c"]'],
    ["nothing", ""],
  ])("selects the property %s", (property, expected) => {
    const json = '{"a.b":"direct","a":{"b":1},"x":{"y.z":true,"list":[12345678901234567890,"<"]},"nothing":null}';
    expect(one({ property }, json)).toBe(expected);
  });

  it("decodes any bytes from both kinds of base64, and with Auto leaves other text alone", () => {
    fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        const standard = Buffer.from(bytes).toString("base64");
        const url = standard.replaceAll("+", "-").replaceAll("/", "_");
        for (const [decodingStrategy, v] of [
          ["Base64", standard],
          ["Base64URL", url],
          ["Auto", standard],
          ["Auto", url],
        ]) {
          expect(bytesOf(one({ property: "v", decodingStrategy }, JSON.stringify({ v })))).toEqual(Buffer.from(bytes));
        }
      }),
    );
    expect(one({ property: "v", decodingStrategy: "Auto" }, '{"v":"not base64"}')).toBe("not base64");
  });

  it("merges secrets by their priority, into keys or into JSON", () => {
    const json = '{"a":{"x":"a","y":1},"b":{"x":"b"}}';
    const merge = { conflictPolicy: "Ignore", priority: ["a"] };
    expect(found([{ merge }], json)).toEqual({ x: "a", y: "1" });
    expect(found([{ merge: { ...merge, strategy: "JSON", into: "all" } }], json)["all"]).toBe('{"x":"a","y":1}');
    expect(() => found([{ merge: {} }], json)).toThrow('spec.dataFrom[0]: rewrite[0]: several secrets have "x"');
  });

  it("refuses keys that collide or that a Secret cannot have", () => {
    expect(() => found([], '{"a/b":1,"a b":2}')).toThrow('two keys become "a_b"');
    expect(() => found([{ regexp: { source: "b", target: "/" } }], '{"ab":1}')).toThrow('"a/" is not a valid key');
    expect(() => one({ nullBytePolicy: "Fail", property: "v" }, '{"v":"\\u0000"}')).toThrow("null byte");
  });
});
