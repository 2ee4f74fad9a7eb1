import { parseExactly } from "@strongroom/json/exact";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { yaml } from "./yaml.ts";

/** Readers of YAML 1.1 or 1.2 parse this text as a boolean, number, date, null or merge key if it is not quoted. */
const NOT_STRINGS_WHEN_PLAIN =
  "y n yes No ON off true FALSE null Null ~ 0 -1 +1 017 0o17 0x1F 0b11 1_000 190:20:30 12:30:45 1.5 .5 5. 1e3 1.5e+3 .inf -.INF .nan 2026-12-17 2001-12-14t21:59:43.10-05:00 = <<".split(
    " ",
  );

describe("yaml", () => {
  it("quotes each string that a reader of version 1.1 or 1.2 would take for something else", () => {
    const lines = yaml(NOT_STRINGS_WHEN_PLAIN).trimEnd().split("\n");
    expect(lines).toEqual(NOT_STRINGS_WHEN_PLAIN.map((text) => `- "${text}"`));
  });

  it("gives all strings back, as values and as names", () => {
    const strings = [
      ...NOT_STRINGS_WHEN_PLAIN,
      "",
      " a",
      "a: b",
      "a\tb",
      "a\n",
      "\n",
      "a\r\nb",
      "\u0085",
      "\u2028",
      "é",
      "\0",
    ];
    const value = { list: strings, ...Object.fromEntries(strings.map((text) => [text, text])) };
    for (const version of ["1.1", "1.2"] as const) expect(parse(yaml(value), { version })).toEqual(value);
  });

  it("keeps lines of text as a block", () => {
    expect(yaml({ policy: "a\nb\n" })).toBe("policy: |\n  a\n  b\n");
  });

  it("writes numbers as they were stored, in a form that is a number in both versions", () => {
    const numbers = parseExactly("[12345678901234567890, 1.10, 1e3, 1.5E400, 1e-7, 0.1, -3]");
    expect(yaml(numbers).trimEnd().split("\n")).toEqual([
      "- 12345678901234567890",
      "- 1.10",
      "- 1.0e+3",
      "- 1.5e+400",
      "- 1.0e-7",
      "- 0.1",
      "- -3",
    ]);
  });
});
