/**
 * Serializes messages, and copies their large byte strings only once. `toBinary` copies them whenever its buffer grows,
 * for each message around them, and at its end: a tenth of a second for 8 MB, in which the worker serves no other request.
 */
import { create, type DescField, type DescMessage, type Message, ScalarType, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

const LARGE_BYTES = 64 * 1024;

type Value = Uint8Array | Message;

/** The fields of each type that can hold byte strings. */
const bulkFields = new WeakMap<DescMessage, readonly DescField[]>();

/** Works like `toBinary`, but the fields of a large message may be in another order. */
export function serialize(schema: DescMessage, message: Message): Buffer {
  if (bulkOf(schema, message) >= LARGE_BYTES) return Buffer.concat(chunksOf(schema, message));
  const { buffer, byteOffset, length } = toBinary(schema, message);
  return Buffer.from(buffer, byteOffset, length);
}

/** Counts the bytes of the byte strings in a value. */
function bulkOf(schema: DescMessage | undefined, value: Value | readonly Value[] | undefined): number {
  if (value === undefined) return 0;
  if (value instanceof Uint8Array) return value.length;
  let bytes = 0;
  if (isList(value)) for (const item of value) bytes += bulkOf(schema, item);
  else if (schema) for (const field of fieldsOf(schema)) bytes += bulkOf(field.message, memberOf(value, field));
  return bytes;
}

function chunksOf(schema: DescMessage | undefined, value: Value): readonly Uint8Array[] {
  if (value instanceof Uint8Array || schema === undefined) return [value as Uint8Array];
  const large = fieldsOf(schema).filter((field) => bulkOf(field.message, memberOf(value, field)) >= LARGE_BYTES);
  const rest = { ...value };
  const chunks: Uint8Array[] = [];
  for (const field of large) {
    const given = memberOf(value, field) ?? [];
    const { [field.localName]: absent } = create(schema) as Record<string, unknown>;
    Object.assign(rest, { [field.localName]: absent });
    for (const item of isList(given) ? given : [given]) {
      const inner = chunksOf(field.message, item);
      const length = inner.reduce((sum, chunk) => sum + chunk.length, 0);
      chunks.push(new BinaryWriter().tag(field.number, WireType.LengthDelimited).uint32(length).finish(), ...inner);
    }
  }
  return [toBinary(schema, rest), ...chunks];
}

function fieldsOf(schema: DescMessage): readonly DescField[] {
  const known = bulkFields.get(schema);
  if (known !== undefined) return known;
  const fields = schema.fields.filter(
    ({ oneof, fieldKind, scalar, message }) =>
      oneof === undefined &&
      fieldKind !== "map" &&
      // Some well-known types are not held as messages.
      (scalar === ScalarType.BYTES || message?.typeName.startsWith("google.") === false),
  );
  bulkFields.set(schema, fields);
  return fields;
}

function memberOf(message: Message, { localName }: DescField): Value | readonly Value[] | undefined {
  return (message as Record<string, unknown>)[localName] as Value | readonly Value[] | undefined;
}

function isList(value: Value | readonly Value[]): value is readonly Value[] {
  return Array.isArray(value);
}
