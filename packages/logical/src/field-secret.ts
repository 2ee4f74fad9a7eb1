/**
 * What may be shown of a request's fields, as their declarations say. A name that no field declares counts as secret.
 * Of a secret that is a map, the names of the members are public.
 */

import { JsonNode, type JsonValue } from "@strongroom/json";
import { LogicalError } from "@strongroom/runtime";
import { plainPem, usablePem } from "@strongroom/x509/pem";
import { coerceField, type FieldInput } from "./coerce.ts";
import type { FieldSchema, FieldSchemas, PublicPart, TextPlace } from "./field.ts";

/** Stands in place of a secret. */
export const HIDDEN_VALUE = "(hidden)";

const MAX_DEPTH = 8;
const ADDRESS = /^(\s*[a-z][a-z0-9+.-]*:\/\/)([^/?#\\]*)([/\\][^?#]*)?(?:([?#])(.*))?$/is;
const NO_FIELDS: TextPlace["field"] = () => undefined;

/** Returns a parameter of a request without its secrets. `field` looks up the fields that a `PublicPart` asks for. */
export function publicValue(
  fields: FieldSchemas,
  { name, input }: { readonly name: string; readonly input: FieldInput },
  field: TextPlace["field"] = NO_FIELDS,
): JsonValue {
  return parameter(name, input, { fields, field, depth: 0 });
}

/** Returns the public part of a field's text, or undefined if it has none. */
export function publicText(
  schema: FieldSchema | undefined,
  text: string,
  { keys = [], field = NO_FIELDS }: Partial<TextPlace> = {},
): string | undefined {
  if (schema === undefined || schema.secret === true) return undefined;
  const shown = schema.secret ? schema.secret(text, { keys, field }) : text;
  // A key in PEM says itself that it is private, also in a field that it was not meant for.
  return shown?.replaceAll(/(PRIVATE KEY-----)[A-Za-z0-9+/=\s\\]{16,}/g, `$1${HIDDEN_VALUE}`);
}

/** The public part of URLs that are separated by commas: all but their passwords and the values in their queries. */
export function publicAddress(text: string): string | undefined {
  if (!/[@?#]/.test(text)) return text;
  const shown = text.split(/,(?= ?[a-z]{1,8}:\/\/)/i).map(addressWithoutSecrets);
  return shown.includes(undefined) ? undefined : shown.join(",");
}

/** The public part of a text in PEM: all of it, or its certificates if it also has a private key. */
export function publicPem(text: string): string | undefined {
  if (!text.includes("PRIVATE")) return text;
  const certificates = plainPem(usablePem(text, ["certificate"]));
  return certificates === "" ? undefined : certificates + HIDDEN_VALUE;
}

/** The public part of a flat map: the members with these names. */
export function publicMembers(names: readonly string[]): PublicPart {
  return (text, { keys }) => (keys.length === 1 && names.includes(keys[0] ?? "") ? text : undefined);
}

/** Says in one sentence of help what is secret of a field. */
export function secrecyOf({ secret }: FieldSchema): string | undefined {
  return secret ? (secret === true ? "Secret." : "May contain a secret.") : undefined;
}

interface Scope {
  readonly fields: FieldSchemas;
  readonly field: TextPlace["field"];
  readonly depth: number;
}

function parameter(name: string, input: FieldInput, scope: Scope): JsonValue {
  const { fields, field } = scope;
  const schema = Object.hasOwn(fields, name) ? fields[name] : undefined;
  if (schema === undefined || schema.secret === true || scope.depth >= MAX_DEPTH) return namesOf(input);
  const text = (given: string, keys: readonly string[]): string =>
    publicText(schema, given, { keys, field }) ?? HIDDEN_VALUE;
  const pairs = schema.type === "kv-pairs" && schema.secret ? pairsOf(input) : undefined;
  if (pairs !== undefined) return Object.fromEntries([...pairs].map(([key, value]) => [key, text(value, [key])]));
  const members = schema.isBatch ? fields : schema.members;
  if (members !== undefined) return objects(input, { fields: members, field, depth: scope.depth + 1 });
  if (input instanceof JsonNode) return texts(input, text, { keys: [], depth: scope.depth });
  return text([input].flat().join(","), []);
}

/** An object or a list of objects whose members are fields. Any other value could be anything. */
function objects(input: FieldInput, scope: Scope): JsonValue {
  const object = (node: FieldInput): JsonValue =>
    node instanceof JsonNode && node.isObject()
      ? Object.fromEntries(node.members().map(({ key, value }) => [key, parameter(key, value, scope)]))
      : namesOf(node);
  return input instanceof JsonNode && input.kind === "array" ? input.elements().map(object) : object(input);
}

function texts(
  node: JsonNode,
  text: (given: string, keys: readonly string[]) => string,
  { keys, depth }: { readonly keys: readonly string[]; readonly depth: number },
): JsonValue {
  if (node.isNull()) return null;
  if (depth >= MAX_DEPTH) return HIDDEN_VALUE;
  if (node.kind === "array") return node.elements().map((item) => texts(item, text, { keys, depth: depth + 1 }));
  if (node.kind === "object") {
    return Object.fromEntries(
      node.members().map(({ key, value }) => [key, texts(value, text, { keys: [...keys, key], depth: depth + 1 })]),
    );
  }
  const scalar = node.asString() ?? node.asBoolean() ?? node.asInteger() ?? node.asNumberText() ?? "";
  const shown = text(String(scalar), keys);
  return shown === String(scalar) ? scalar : shown;
}

/** A `null` is no secret: it removes a member. */
function namesOf(input: FieldInput): JsonValue {
  if (!(input instanceof JsonNode)) return HIDDEN_VALUE;
  const hidden = (node: JsonNode): JsonValue => (node.isNull() ? null : HIDDEN_VALUE);
  return input.kind === "object"
    ? Object.fromEntries(input.members().map(({ key, value }) => [key, hidden(value)]))
    : hidden(input);
}

function pairsOf(input: FieldInput): ReadonlyMap<string, string> | undefined {
  try {
    return coerceField("kv-pairs", "", input) as ReadonlyMap<string, string>;
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}

function addressWithoutSecrets(address: string): string | undefined {
  const [, scheme, authority = "", path = "", mark = "", query] = ADDRESS.exec(address) ?? [];
  const url = URL.parse(address);
  if (scheme === undefined || url === null) return url?.host ? `${HIDDEN_VALUE}@${url.host}` : undefined;
  const hidden = (text: string, separator: string): string => text.slice(0, text.indexOf(separator) + 1) + HIDDEN_VALUE;
  const at = authority.lastIndexOf("@");
  const server = at < 0 ? authority : hidden(authority.slice(0, at), ":") + authority.slice(at);
  const parameters = (query?.split("&") ?? []).map((pair) => hidden(pair.replace(/==?$/, ""), "="));
  return `${scheme}${server}${path}${mark}${parameters.join("&")}`;
}
