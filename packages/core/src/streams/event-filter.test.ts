import { KEY_KIND, makeKey, mapKey } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { AccessBasis, RecentWrites } from "./access-basis.ts";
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

describe("the recent writes", () => {
  it("have room for new rows once all streams have seen the old ones, so that other streams need no check", () => {
    const [writes, basis] = [new RecentWrites(), Object.assign(new AccessBasis(), { index: 0 })];
    const keys = Array.from({ length: 16_384 }, (_, i) => makeKey(KEY_KIND.token, Uint8Array.of(i >> 8, i)));
    const last = makeKey(KEY_KIND.token, Uint8Array.of(1));
    writes.add({ type: "keys", keys, index: 1 });
    writes.forget(1);
    writes.add({ type: "keys", keys: [last], index: 2 });
    expect(writes.outdate(basis)).toBe(false);
    basis.row(mapKey(last));
    expect(writes.outdate(basis)).toBe(true);
  });
});
