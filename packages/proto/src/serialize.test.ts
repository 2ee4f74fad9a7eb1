import fc from "fast-check";
import { expect, it } from "vitest";
import { create, fromBinary, GetManyResponseSchema, RunResponseSchema, toBinary } from "./index.ts";
import { serialize } from "./serialize.ts";

const bytes = fc
  .tuple(fc.constantFrom(0, 1, 200, 40_000, 65_536, 70_000), fc.nat(255))
  .map(([length, byte]) => Buffer.alloc(length, byte));
const optional = <T>(values: fc.Arbitrary<T>) => fc.option(values, { nil: undefined });
const few = { maxLength: 4 };

const secret = fc.record({ data: optional(bytes), version: optional(fc.constant({})) });
const many = fc.record({ results: fc.array(fc.record({ path: fc.string(), secret: optional(secret) }), few) });
const result = fc.record({ id: fc.nat(), response: bytes, requestId: fc.string() });
const batch = fc.record({ results: fc.array(result, few), closing: fc.boolean() });

it.each([
  ["nested messages", GetManyResponseSchema, many],
  ["a batch", RunResponseSchema, batch],
] as const)("serializes %s as the library does, whatever their size", (_, schema, values) => {
  const property = fc.property(values as fc.Arbitrary<object>, (value) => {
    const message = create(schema, value);
    const again = toBinary(schema, fromBinary(schema, serialize(schema, message)));
    expect(Buffer.compare(again, toBinary(schema, message))).toBe(0);
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
});
