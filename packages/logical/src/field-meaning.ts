/**
 * What a field's input means to its handler, in a form that can be compared. Policies restrict parameters with it, so that
 * `"1"` is `true`, `"60m"` is `"1h"`, and `"a, Admin"` contains `admin`.
 */
import { isIP, SocketAddress } from "node:net";
import { DEFAULT_JSON_LIMITS, JsonNode, parseJson } from "@strongroom/json";
import { canonicalJson } from "@strongroom/json/exact";
import { fromUtf8, LogicalError, ownMember, parseDuration, trimAround, utf8 } from "@strongroom/runtime";
import { coerceField, type FieldInput, valueOfNull } from "./coerce.ts";
import type { FieldElement, FieldSchema, FieldSchemas, FieldType, FieldTypes, Meaning } from "./field.ts";
import { checkTexts, checkTotal } from "./field-size.ts";
import { withoutIgnored } from "./names.ts";
import { canonicalPolicyName } from "./policy-name.ts";

/** A text that does not have the meaning's form stays as it is. */
const MEANINGS: Readonly<Record<Extract<Meaning, string>, Exclude<Meaning, string>>> = {
  trimmed: (text) => text.trim(),
  "lower-case": (text) => text.toLowerCase(),
  "upper-case": (text) => text.toUpperCase(),
  "trimmed-lower-case": (text) => text.trim().toLowerCase(),
  "loose-name": (text) => withoutIgnored(text).toLowerCase(),
  "comma-separated": commaSeparated,
  folder: (text) => trimAround(text, "/") + (text.endsWith("*") ? "" : "/"),
  seconds: (text) => parseDuration(text || "0") ?? text,
  time: (text) => (/^\d{4}-\d\d-\d\dT[^*]+$/i.test(text) && Math.floor(Date.parse(text) / 1000)) || text,
  address: (text) => (isIP(text) === 6 ? new SocketAddress({ address: text, family: "ipv6" }).address : text),
  document: (text) => {
    try {
      return textOf(parseJson(utf8(text), DEFAULT_JSON_LIMITS).root);
    } catch {
      return text.trim();
    }
  },
};

/** The items of a text with commas, trimmed and without empty ones. */
export function commaSeparated(text: string): readonly string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

/** True for a type whose value has any number of elements. */
export function isCollection(type: FieldType): boolean {
  return type.endsWith("-slice") || type === "kv-pairs" || type === "object";
}

/** All names of the setting that the field `name` sets, in alphabetical order. */
export function namesOfSetting(schemas: FieldSchemas, name: string): readonly string[] {
  const groups = Object.entries(schemas).flatMap(([own, { aliases }]) => (aliases ? [[own, ...aliases]] : []));
  return [...new Set([name, ...groups.filter((names) => names.includes(name)).flat()])].sort();
}

/**
 * The elements of the value that a handler gets for `input`: one for a scalar, the items of a list, and `key=value` for
 * each entry of a map. Undefined if the field refuses the input, or passes it on as it is.
 */
export function elementsOf(schema: FieldSchema, input: FieldInput): readonly FieldElement[] | undefined {
  const value = converted(schema, input);
  if (value === undefined) return undefined;
  if (value instanceof JsonNode) return entriesOf(schema.members ?? {}, value);
  if (value instanceof Map) return [...value].map(([key, text]) => `${key.replaceAll("=", "\\=")}=${text}`);
  const items = (Array.isArray(value) ? value : [value]) as readonly FieldElement[];
  const declared = schema.namesPolicies ? (name: string) => canonicalPolicyName(name) || [] : schema.meaning;
  const meaning = typeof declared === "string" ? MEANINGS[declared] : declared;
  return meaning === undefined ? items : items.flatMap((item) => (typeof item === "string" ? meaning(item) : item));
}

function converted(schema: FieldSchema, input: FieldInput): FieldTypes[FieldType] | undefined {
  if (schema.type === "json" && schema.meaning === undefined) return undefined;
  if (input instanceof JsonNode && input.isNull()) return valueOfNull(schema.type);
  try {
    if (input instanceof JsonNode && input.kind !== "string") checkTotal(schema, "", input);
    if (input instanceof JsonNode && schema.meaning === "document") return input.asString() ?? fromUtf8(input.bytes());
    const value = coerceField(schema.type === "json" ? "string" : schema.type, "", input);
    checkTexts(schema, "", value);
    return value;
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}

/** A declared member gives an entry for each of its elements, under one of its names. */
function entriesOf(members: FieldSchemas, object: JsonNode): readonly string[] {
  return object.members().flatMap(({ key, value }) => {
    const schema = ownMember(members, key);
    const name = JSON.stringify(schema === undefined ? key : namesOfSetting(members, key)[0]);
    const elements = schema && elementsOf(schema, value);
    if (elements === undefined) return `${name}:${textOf(value)}`;
    return elements.length === 0 ? name : elements.map((element) => `${name}=${element}`);
  });
}

/** The same text for all notations of a value. */
function textOf(node: JsonNode): string {
  return canonicalJson(JSON.parse(fromUtf8(node.bytes())));
}
