import { expect, it } from "vitest";
import { parseJson } from "./json.ts";

it.each(['{"a":1,"a":2}', '{"a" :1,"\\u0061"\n:2}', '[{"x":{"a":{"b":1},"a":2}}]'])("%s repeats a key", (text) => {
  expect(() => parseJson(text)).toThrow('The JSON has the key "a" twice');
});

it("a key may recur in another object, and inside a text", () => {
  const data = { a: { a: "a" }, b: [{ a: 1 }, { a: '"a": {' }], c: "\\", d: "}" };
  expect(parseJson(JSON.stringify(data))).toEqual(data);
});
