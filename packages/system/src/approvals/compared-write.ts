/** Compares a write with the stored object, key by key or field by field, as the route's declaration says. */
import { canonicalText, membersOf } from "@strongroom/json";
import {
  elementsOf,
  type FieldSchema,
  type FieldSchemas,
  type JsonNode,
  mergePatch,
  namesOfSetting,
  type Operation,
  type PathDefinition,
  parseJson,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";

export interface Write {
  readonly route: PathDefinition;
  /** The route's fields without its captures. */
  readonly fields: FieldSchemas;
  readonly operation: Operation;
  readonly body: JsonNode | undefined;
}

/** A key or a field that the write sets or removes. */
export interface Entry {
  readonly name: string;
  /** `written`: it gets a value, which was not compared with the old one. */
  readonly kind: "added" | "changed" | "removed" | "unchanged" | "written";
  readonly before: JsonNode | undefined;
  readonly after: JsonNode | undefined;
}

export interface Comparison {
  readonly entries: readonly Entry[];
  /**
   * The stored values that the write replaces, as text. It does not depend on the values that the write gives, so a change
   * of it confirms no guess.
   */
  readonly basis: string;
}

/** `stored` is the data of the route's read, or undefined if there is no object. */
export function compareWrite(write: Write, stored: JsonNode | undefined): Comparison {
  const { contents, dependsOn } = write.route.comparison ?? {};
  const inside = (node: JsonNode | undefined) => (typeof contents === "string" ? memberOf(node, contents) : node);
  const given = membersOf(write.operation === "delete" ? undefined : inside(write.body));
  const entries = contents ? keyEntries(write, membersOf(inside(stored)), given) : fieldEntries(write, stored, given);
  const isPatch = write.operation === "patch";
  const replaced = entries.map(({ name, before }) =>
    JSON.stringify([name, canonicalText(before, isPatch ? given.get(name) : undefined)]),
  );
  const others = (dependsOn?.[write.operation] ?? []).map((name) => canonicalText(memberOf(stored, name)));
  return { entries, basis: JSON.stringify([stored !== undefined, replaced.sort(), others]) };
}

/** Returns a field's value in a read, which may have it under another of its names, or in a group of fields. */
export function storedField(stored: JsonNode | undefined, fields: FieldSchemas, name: string): JsonNode | undefined {
  const groups = [...membersOf(stored)].filter(([key]) => !Object.hasOwn(fields, key)).map(([, group]) => group);
  const places = [
    ...[name, ...namesOfSetting(fields, name)].map((each) => memberOf(stored, each)),
    ...groups.map((group) => memberOf(group, name)),
  ];
  return places.find((value) => value !== undefined);
}

type Members = ReadonlyMap<string, JsonNode>;

function keyEntries({ operation }: Write, stored: Members, given: Members): Entry[] {
  const names = operation === "patch" ? given.keys() : new Set([...given.keys(), ...stored.keys()]);
  return [...names].map((name) => {
    const before = stored.get(name);
    const after = operation === "patch" ? patched(before, given.get(name)) : given.get(name);
    return keyEntry(name, before, after);
  });
}

export function keyEntry(name: string, before: JsonNode | undefined, after: JsonNode | undefined): Entry {
  const isSame = canonicalText(before) === canonicalText(after);
  return { name, before, after, kind: isSame ? "unchanged" : kindOf(before !== undefined, after !== undefined) };
}

function fieldEntries(write: Write, stored: JsonNode | undefined, given: Members): Entry[] {
  const { route, fields, operation } = write;
  const rewrite = route.rewrite ?? (route.operations.patch ? "whole" : "given");
  const resets = operation === "delete" || (operation !== "patch" && rewrite === "whole");
  // Except in a patch, most fields take null for no value at all.
  const isGiven = (name: string, schema = fields[name]): boolean => {
    const value = given.get(name);
    if (value === undefined) return false;
    return operation === "patch" || !value.isNull() || elementsOf(schema as FieldSchema, value) !== undefined;
  };
  return Object.entries(fields).flatMap(([name, schema]): Entry[] => {
    if (route.comparison?.ignores?.includes(name)) return [];
    const before = schema.secret === true ? undefined : storedField(stored, fields, name);
    const isComparable = route.comparison?.uncompared?.includes(name) !== true;
    if (!isGiven(name)) {
      const names = namesOfSetting(fields, name).filter((each) => Object.hasOwn(fields, each));
      const isReset = resets && names[0] === name && !names.some((each) => isGiven(each));
      const kind = isComparable || operation === "delete" ? "removed" : "written";
      return isReset && !isDefault(schema, before) ? [{ name, kind, before, after: undefined }] : [];
    }
    const after = operation === "patch" ? patched(before, given.get(name)) : given.get(name);
    if (stored === undefined) return [{ name, kind: after === undefined ? "unchanged" : "added", before, after }];
    const isCompared = isComparable && before !== undefined && rewrite !== "never";
    const kind = isCompared ? fieldKind(schema, before, after) : after === undefined ? "removed" : "written";
    return [{ name, kind, before, after }];
  });
}

function fieldKind(schema: FieldSchema, before: JsonNode, after: JsonNode | undefined): Entry["kind"] {
  if (after === undefined) return isDefault(schema, before) ? "unchanged" : "removed";
  // A read may hide a part of the value, and a difference in that part must not show.
  if (schema.secret) return "written";
  if (meaningOf(schema, before) === meaningOf(schema, after)) return "unchanged";
  return isEmpty(before) && isEmpty(after) ? "unchanged" : kindOf(!isEmpty(before), !isEmpty(after));
}

function kindOf(wasSet: boolean, isSet: boolean): Entry["kind"] {
  return wasSet && isSet ? "changed" : isSet ? "added" : "removed";
}

/** The same text for the spellings of a value that the handler treats alike, such as `60` and `"1m"`. */
function meaningOf(schema: FieldSchema, value: JsonNode): string {
  const elements = elementsOf(schema, value)?.map(String);
  if (elements === undefined) return canonicalText(value);
  const isOrdered = schema.type.endsWith("-slice") && schema.namesPolicies === undefined;
  return JSON.stringify(isOrdered ? elements : elements.sort());
}

function isDefault(schema: FieldSchema, value: JsonNode | undefined): boolean {
  if (value === undefined || isEmpty(value)) return true;
  const usual = schema.default ?? (schema.type === "bool" ? false : 0);
  return meaningOf(schema, value) === meaningOf(schema, nodeOf(utf8(JSON.stringify(usual))));
}

function isEmpty(value: JsonNode): boolean {
  return ["null", '""', "[]", "{}"].includes(canonicalText(value));
}

function patched(before: JsonNode | undefined, patch: JsonNode | undefined): JsonNode | undefined {
  return patch === undefined || patch.isNull() ? undefined : nodeOf(mergePatch(before, patch));
}

function memberOf(node: JsonNode | undefined, name: string): JsonNode | undefined {
  return node?.kind === "object" ? node.get(name) : undefined;
}

function nodeOf(json: Uint8Array): JsonNode {
  return parseJson(json, STORED_JSON_LIMITS).root;
}
