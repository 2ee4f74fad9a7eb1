import { parseExactly } from "@strongroom/json/exact";
import { describe, expect, it } from "vitest";
import { byStage, type Held, rowsOf } from "./comparison.ts";

const present = (json: string): Held => ({ state: "present", data: parseExactly(json) as Record<string, unknown> });
const verdicts = (...held: Held[]) => rowsOf("app", held).map(({ key = "", verdict }) => `${key} ${verdict}`.trim());

describe("a comparison", () => {
  it("tells types, large numbers and invisible characters apart, but not the order of members", () => {
    const first = present('{"a":"1","b":12345678901234567890,"c":"x","d":{"p":1,"q":2},"toString":1}');
    const second = present('{"a":1,"b":12345678901234567891,"c":"x ","d":{"q":2,"p":1}}');
    expect(verdicts(first, second)).toEqual([
      "equal",
      "a differs",
      "b differs",
      "c differs",
      "d equal",
      "toString missing",
    ]);
  });

  it("calls nothing equal that it has not read", () => {
    const known = present('{"a":"1","b":null}');
    expect(verdicts(known, known, { state: "unreadable" })).toEqual(["unknown", "a unknown", "b unknown"]);
    expect(verdicts(known, { state: "outline", data: { b: null } })).toEqual(["equal", "a missing", "b unknown"]);
  });

  it("holds no value", () => {
    expect(JSON.stringify(rowsOf("app", [present('{"a":"hunter2"}'), { state: "deleted" }]))).not.toMatch("hunter2");
  });

  it("puts development first and production last", () => {
    expect(["production/", "staging/", "dev/"].sort(byStage)).toEqual(["dev/", "staging/", "production/"]);
  });
});
