import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { closeLine, lineHash, NO_RECORD } from "../stream/chain.ts";
import { testSalt } from "../testing/salt.ts";
import { Rewriter } from "./rewrite.ts";

const { salt } = testSalt();
const PLAIN = { elideListResponses: false, hmacAccessor: true, maxLineBytes: Number.POSITIVE_INFINITY };

function line(record: object): Buffer {
  const open = JSON.stringify({ time: "2030-01-01T00:00:00.000Z", ...record }).slice(0, -1);
  return Buffer.from(`${closeLine(open, { seq: 7, stream: "000001-00000000", prev: NO_RECORD })}\n`);
}
const record = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>;

describe("the output of a device", () => {
  const list = line({
    type: "response",
    auth: { accessor: "hmac-sha256:x" },
    request: { operation: "list" },
    response: { data: { keys: ["hmac-sha256:a", "hmac-sha256:b"], key_info: { a: {}, b: {}, c: {} } } },
  });

  it("is the original line without options", () => {
    expect(new Rewriter(PLAIN, salt).rewrite(list)).toBe(list);
  });

  it("has counts in place of lists with elide_list_responses, and the hash of the original line", () => {
    const rewriter = new Rewriter({ ...PLAIN, elideListResponses: true }, salt);
    expect(record(rewriter.rewrite(list))).toMatchObject({
      response: { data: { keys: 2, key_info: 3 } },
      seq: 7,
      original: lineHash(list.subarray(0, -1)),
    });
    const other = line({ type: "response", request: { operation: "read" }, response: { data: { keys: ["x"] } } });
    expect(rewriter.rewrite(other)).toBe(other);
  });

  it("has HMACs of accessors even if another device shows them", () => {
    const shown = line({
      type: "response",
      auth: { accessor: "A1" },
      request: { client_token_accessor: "A1" },
      response: { auth: { accessor: "A2" }, wrap_info: { accessor: "A3", wrapped_accessor: "A4" } },
    });
    const hidden = record(new Rewriter(PLAIN, salt).rewrite(shown));
    expect(JSON.stringify(hidden)).not.toMatch(/"A\d"/);
    expect(hidden).toMatchObject({
      auth: { accessor: salt.hash("A1") },
      response: { auth: { accessor: salt.hash("A2") } },
    });
    expect(new Rewriter({ ...PLAIN, hmacAccessor: false }, salt).rewrite(shown)).toBe(shown);
  });

  it("fits into a datagram and still identifies the request", () => {
    const long = line({
      type: "request",
      request: { id: "r1", operation: "update", path: "p", data: { a: "x".repeat(9000) } },
    });
    const short = new Rewriter({ ...PLAIN, maxLineBytes: 2000 }, salt).rewrite(long);
    expect(short.length).toBeLessThan(2000);
    expect(record(short)).toMatchObject({
      type: "request",
      shortened: true,
      request: { id: "r1", operation: "update", path: "p" },
      seq: 7,
      original: lineHash(long.subarray(0, -1)),
    });
  });
});

describe("a batch", () => {
  const kept = [
    line({ type: "request", auth: { accessor: "hmac-sha256:00" }, request: { mount_accessor: "kv_1" } }),
    line({ type: "request", request: { path: "p".repeat(40_000) } }),
  ];
  const changed = [
    line({ type: "request", auth: { accessor: "in clear" } }),
    line({ type: "response", request: { operation: "list" }, response: { data: { keys: ["a"] } } }),
  ];

  it("is kept exactly if each of its lines is", () => {
    const options = fc.record({ elideListResponses: fc.boolean(), hmacAccessor: fc.boolean() });
    const anyLine = fc.oneof({ arbitrary: fc.constantFrom(...kept), weight: 6 }, fc.constantFrom(...changed));
    fc.assert(
      fc.property(options, fc.array(anyLine), (chosen, lines) => {
        const rewriter = new Rewriter({ ...PLAIN, ...chosen }, salt);
        expect(rewriter.keepsAll(Buffer.concat(lines))).toBe(lines.every((one) => rewriter.rewrite(one) === one));
      }),
      { seed: 1 },
    );
  });
});
