import { gzipSync } from "node:zlib";
import { parseMutations, parseTextMutations } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { protobuf } from "../testing/snapshot-writer.ts";
import { decompress } from "./compression.ts";
import { RowError } from "./errors.ts";
import { ROW_BYTES_MAX } from "./limits.ts";
import { Message } from "./message.ts";
import { StoredJson } from "./stored-json.ts";

const chunk = (type: number, ...bytes: number[]) => [type, bytes.length + 4, 0, 0, 0, 0, 0, 0, ...bytes];
/** The identifier, a block with a literal and a copy of each width, and a chunk that is not compressed. */
const SNAPPY = Buffer.from([
  ...Buffer.from("S\xff\x06\0\0sNaPpY", "latin1"),
  ...chunk(0, 13, 0x04, 97, 98, 0x09, 2, 0x0a, 3, 0, 0x07, 2, 0, 0, 0),
  ...chunk(1, 33),
]);
const gzipped = (bytes: string | Buffer) => Buffer.concat([Buffer.from("G"), gzipSync(bytes)]);
const MESSAGE = protobuf(
  [1, "name"],
  [2, -5],
  [3, protobuf([1, 1_800_000_000], [2, 120_000_000])],
  [4, protobuf([1, "k"], [2, "v"])],
  [5, protobuf([1, 1_800_000_010])],
);
const JSON_TEXT = '{"ttl":9007199254740993000,"at":"0001-01-01T00:00:00Z","list":["a"],"none":null}';

describe("decompress", () => {
  it("undoes Snappy and gzip, and leaves other bytes", () => {
    expect(decompress(SNAPPY).toString()).toBe("ababababbabab!");
    expect(decompress(gzipped("{}")).toString()).toBe("{}");
    expect(decompress(Buffer.from("{}")).toString()).toBe("{}");
  });

  it("stops at the limit of a row", () => {
    expect(() => decompress(gzipped(Buffer.alloc(ROW_BYTES_MAX + 1)))).toThrow("larger than 32 MiB");
  });
});

describe("Message", () => {
  it("reads fields by number, and an absent one as its zero", () => {
    const message = new Message(MESSAGE);
    expect([message.text(1), message.integer(2), message.textMap(4)]).toEqual(["name", -5, { k: "v" }]);
    expect([message.time(3), message.time(5)]).toEqual(["2027-01-15T08:00:00.12Z", "2027-01-15T08:00:10Z"]);
    expect([message.text(9), message.flag(9), message.time(9)]).toEqual(["", false, ""]);
  });
});

describe("StoredJson", () => {
  it("keeps large numbers, and takes the year 1 for no time", () => {
    const json = StoredJson.parse(JSON_TEXT);
    expect([json.seconds("ttl"), json.timeMs("at"), json.texts("none")]).toEqual([9_007_199_254, undefined, []]);
    expect(JSON.stringify(json.body)).toBe(JSON_TEXT);
  });

  it("quotes no value in its errors", () => {
    expect(() => StoredJson.parse("hunter2")).toThrow(/^it is no JSON$/);
    expect(() => StoredJson.parse('{"ttl":"hunter2"}').seconds("ttl")).toThrow(/^its ttl is no integer$/);
  });
});

describe("a damaged row is read or refused, and causes no other error, in", () => {
  it("compressed data", () => {
    const parse = (bytes: Uint8Array) => decompress(Buffer.from(bytes));
    expect(parseMutations({ samples: [SNAPPY, gzipped(JSON_TEXT)], parse, refusal: RowError }).refused).toBeGreaterThan(
      0,
    );
  });

  it("protobuf", () => {
    const parse = (bytes: Uint8Array) => {
      const message = new Message(Buffer.from(bytes));
      return [message.text(1), message.integer(2), message.time(3), message.textMap(4)];
    };
    expect(parseMutations({ samples: [MESSAGE], parse, refusal: RowError }).refused).toBeGreaterThan(0);
  });

  it("JSON", () => {
    const parse = (text: string) => {
      const json = StoredJson.parse(text);
      return [json.seconds("ttl"), json.timeMs("at"), json.texts("list"), json.object("none")];
    };
    expect(parseTextMutations({ samples: [JSON_TEXT], parse, refusal: RowError }).refused).toBeGreaterThan(0);
  });
});
