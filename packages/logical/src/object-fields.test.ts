import { parseJson } from "@strongroom/json";
import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { objectFields } from "./object-fields.ts";

const SCHEMAS = {
  ttl: { type: "duration", description: "d" },
  old_names: { type: "comma-string-slice", description: "o" },
  names: { type: "comma-string-slice", description: "n" },
} as const;
const read = (text: string) => objectFields(SCHEMAS, parseJson(utf8(text)).object());

describe("objectFields", () => {
  it("converts declared fields and reports unknown ones", () => {
    const { fields, unknown } = read('{"ttl":"1h","names":"a, b","constructor":1}');
    expect([fields.get("ttl"), fields.get("names"), unknown]).toEqual([3600, ["a", "b"], ["constructor"]]);
  });

  it.each([
    ['{"names":null}', []],
    ['{"old_names":null}', []],
    ['{"names":["a"],"old_names":null}', ["a"]],
    ['{"names":null,"old_names":["b"]}', ["b"]],
    ['{"names":[],"old_names":["b"]}', []],
    ["{}", undefined],
  ])("reads a list with two names from %s", (body, expected) => {
    const { fields } = read(body);
    expect(fields.get(fields.nameUsed("names", "old_names"))).toEqual(expected);
  });

  it("accepts null as an omitted field, and names the field of a wrong value", () => {
    const { fields } = read('{"ttl":null}');
    expect([fields.has("ttl"), fields.isNull("ttl")]).toEqual([false, true]);
    expect(() => read('{"ttl":"soon"}')).toThrow('error converting input for field "ttl"');
    expect(objectFields(SCHEMAS, undefined).unknown).toEqual([]);
  });
});
