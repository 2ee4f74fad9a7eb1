import { describe, expect, it } from "vitest";
import { parseEventFilter } from "./event-filter.ts";

const EVENT = {
  event_type: "kv-v1/write",
  operation: "write",
  source_plugin_mount: "kv/",
  data_path: "kv/a b",
  namespace: "",
};

describe("parseEventFilter", () => {
  it.each([
    ['data_path=="kv/a b"', true],
    ["event_type contains `v2`", false],
    ['namespace == "" and not operation != write', true],
    ["operation == write or operation == x and operation == y", true],
    ["(operation == write or operation == x) and operation == y", false],
  ])("evaluates %s", (text, selected) => {
    expect(parseEventFilter(text)(EVENT)).toBe(selected);
  });

  it("refuses malformed and overlong filters", () => {
    const malformed = [
      "path == a",
      "operation ==",
      'operation == "a',
      "operation matches a",
      "(operation == a",
      "operation == a b",
    ];
    for (const text of [...malformed, "(".repeat(2048), " ".repeat(2049)])
      expect(() => parseEventFilter(text)).toThrow("invalid filter");
  });
});
