/** Converts client input to the value of a declared field. Strict: input that is not clearly of the type is refused. */

import { DEFAULT_JSON_LIMITS, type JsonMember, JsonNode, parseJson } from "@strongroom/json";
import { concatBytes, LogicalError, parseDuration, parseInteger, utf8 } from "@strongroom/runtime";
import type { FieldSchema, FieldType, FieldTypes } from "./field.ts";
import { checkTexts, checkTotal } from "./field-size.ts";
import { readPemField } from "./pem-field.ts";

/** A path's capture, a query parameter's values or a member of the body. */
export type FieldInput = string | readonly string[] | JsonNode;

/** Converts the input of a declared field and checks its size. Throws as `coerceField`. */
export function fieldValue(schema: FieldSchema, name: string, input: FieldInput): FieldTypes[FieldType] {
  const value = fieldValueIfValid(schema, name, input);
  if (value === undefined) throw wrongType(schema.type, name);
  if (schema.pem !== undefined && typeof value === "string") readPemField(name, value, schema.pem);
  return value;
}

/** Returns undefined for input of another type. Throws `LogicalError` invalid_field if the input is too long. */
export function fieldValueIfValid(
  schema: FieldSchema,
  name: string,
  input: FieldInput,
): FieldTypes[FieldType] | undefined {
  // Escapes may make a string's JSON longer than its text.
  if (input instanceof JsonNode && !(schema.type === "string" && input.kind === "string"))
    checkTotal(schema, name, input);
  const value = convert(schema.type, input);
  checkTexts(schema, name, value);
  return value;
}

/**
 * Converts the input of a field to its type. Throws `LogicalError` invalid_field if it does not fit, with a text that
 * names the field, never the value.
 */
export function coerceField(type: FieldType, name: string, input: FieldInput): FieldTypes[FieldType] {
  const value = convert(type, input);
  if (value === undefined) throw wrongType(type, name);
  return value;
}

/**
 * The value that `null` stands for in a write: the empty list or map, because Go encodes both so. Undefined for other
 * types, whose `null` counts as absent.
 */
export function valueOfNull(type: FieldType): FieldTypes[FieldType] | undefined {
  if (type === "kv-pairs") return new Map();
  if (type === "object") return objectOf([]);
  return type.endsWith("-slice") ? [] : undefined;
}

const EXPECTED: Readonly<Record<FieldType, string>> = {
  string: "a string",
  int: "an integer",
  bool: "true or false",
  duration: 'a duration, such as 90, "90s" or "1h30m"',
  "signed-duration": 'a duration, such as 90, "90s" or "-1h"',
  "comma-string-slice": "a list of strings, or one string with commas",
  "string-slice": "a string, or a list of strings",
  "comma-int-slice": "a list of integers, or one string with commas",
  "kv-pairs": 'an object of strings, or a list of "key=value"',
  object: "a JSON object",
  json: "a JSON value",
};

function wrongType(type: FieldType, name: string): LogicalError {
  return new LogicalError("invalid_field", `error converting input for field "${name}": expected ${EXPECTED[type]}`);
}

function convert(type: FieldType, input: FieldInput): FieldTypes[FieldType] | undefined {
  switch (type) {
    case "string":
      return scalarText(input);
    case "int":
      return parseInteger(scalarText(input));
    case "bool":
      return toBoolean(input);
    case "duration": {
      const seconds = toDuration(input);
      return seconds !== undefined && seconds >= 0 ? seconds : undefined;
    }
    case "signed-duration":
      return toDuration(input);
    case "comma-string-slice":
      return texts(input);
    case "string-slice":
      return strings(input);
    case "comma-int-slice":
      return allDefined(texts(input)?.map(parseInteger));
    case "kv-pairs":
      return toPairs(input);
    case "object":
      return input instanceof JsonNode ? toObject(input) : undefined;
    case "json":
      return input instanceof JsonNode ? input : undefined;
  }
}

/** A string's text or a number's digits. */
function scalarText(input: FieldInput): string | undefined {
  if (typeof input === "string") return input;
  if (input instanceof JsonNode) return input.asString() ?? input.asNumberText();
  return input.length === 1 ? input[0] : undefined;
}

function toBoolean(input: FieldInput): boolean | undefined {
  const plain = input instanceof JsonNode ? input.asBoolean() : undefined;
  if (plain !== undefined) return plain;
  const text = scalarText(input);
  if (text === undefined) return undefined;
  return TRUE.has(text) ? true : FALSE.has(text) ? false : undefined;
}

/** Go's strconv.ParseBool. */
const TRUE: ReadonlySet<string> = new Set(["1", "t", "T", "true", "TRUE", "True"]);
const FALSE: ReadonlySet<string> = new Set(["0", "f", "F", "false", "FALSE", "False"]);

function toDuration(input: FieldInput): number | undefined {
  const text = scalarText(input);
  return text === undefined ? undefined : parseDuration(text);
}

/** The limit for JSON arrays applies to lists in text as well. */
const MAX_ITEMS = 10_000;

/** The items of a list, or of one comma-separated text; "" is the empty list. */
function texts(input: FieldInput): readonly string[] | undefined {
  if (input instanceof JsonNode && input.kind === "array") return allDefined(input.elements().map(scalarText));
  if (typeof input !== "string" && !(input instanceof JsonNode) && input.length > 1) return input;
  const text = scalarText(input);
  if (text === undefined) return undefined;
  if (text.trim() === "") return [];
  const items = text.split(",", MAX_ITEMS + 1);
  return items.length > MAX_ITEMS ? undefined : items.map((item) => item.trim());
}

function strings(input: FieldInput): readonly string[] | undefined {
  if (input instanceof JsonNode && input.kind === "array") return allDefined(input.elements().map(scalarText));
  if (typeof input !== "string" && !(input instanceof JsonNode)) return input;
  const text = scalarText(input);
  if (text === undefined) return undefined;
  return text === "" ? [] : [text];
}

/** HCL's blocks become lists of objects in JSON, and PHP encodes an empty map as `[]`. The last of equal keys wins. */
function toObject(input: JsonNode): JsonNode | undefined {
  if (input.kind !== "array") return input.isObject() ? input : undefined;
  const parts = input.elements();
  if (!parts.every((part) => part.isObject())) return undefined;
  const members = new Map(parts.flatMap((part) => part.members()).map((member) => [member.key, member]));
  return members.size > MAX_ITEMS ? undefined : objectOf([...members.values()]);
}

function objectOf(members: readonly JsonMember[]): JsonNode {
  const [comma, colon] = [utf8(","), utf8(":")];
  const parts = members.flatMap(({ keyBytes, value }) => [comma, keyBytes, colon, value.bytes()]).slice(1);
  const bytes = concatBytes([utf8("{"), ...parts, utf8("}")]);
  return parseJson(bytes, { ...DEFAULT_JSON_LIMITS, maxBytes: bytes.length }).root;
}

function toPairs(input: FieldInput): ReadonlyMap<string, string> | undefined {
  const pairs = new Map<string, string>();
  const object = input instanceof JsonNode ? toObject(input) : undefined;
  if (object !== undefined) {
    for (const { key, value } of object.members()) {
      const flag = value.asBoolean();
      // Vault stores a boolean as a digit.
      const text = flag === undefined ? scalarText(value) : String(Number(flag));
      if (text === undefined) return undefined;
      pairs.set(key, text);
    }
    return pairs;
  }
  const items = texts(input);
  if (items === undefined) return undefined;
  for (const item of items) {
    const equals = item.indexOf("=");
    if (equals < 1) return undefined;
    pairs.set(item.slice(0, equals), item.slice(equals + 1));
  }
  return pairs;
}

function allDefined<T>(items: readonly (T | undefined)[] | undefined): readonly T[] | undefined {
  if (items === undefined) return undefined;
  return items.every((item): item is T => item !== undefined) ? items : undefined;
}
