/**
 * Reads the members of a response. Both sides are parts of this server, so a missing member or a wrong type is a bug.
 */

import type { CoreResult } from "@strongroom/core";
import { isMembers, type JsonValue, RawJson } from "@strongroom/logical";
import { timestampFromMs } from "@strongroom/proto";
import { assert, fromUtf8 } from "@strongroom/runtime";

export type Members = { readonly [name: string]: JsonValue };

export function envelopeOf(result: CoreResult): Extract<CoreResult, { kind: "data" }> {
  assert(result.kind === "data", "the response has an envelope");
  return result;
}

export function dataOf(result: CoreResult): Members {
  const { data } = envelopeOf(result);
  assert(isMembers(data), "the response has members");
  return data;
}

export function warningsOf(result: CoreResult): string[] {
  return [...(envelopeOf(result).warnings ?? [])];
}

export function textMember(members: Members, name: string): string {
  const value = members[name];
  assert(typeof value === "string", `${name} is a text`);
  return value;
}

/** Empty if the member is missing. */
export function optionalText(members: Members, name: string): string {
  return members[name] === undefined ? "" : textMember(members, name);
}

/** Empty if the member is missing. */
export function textList(members: Members, name: string): string[] {
  const value = members[name] ?? [];
  assert(Array.isArray(value), `${name} is a list`);
  return value.map(String);
}

export function timeMember(members: Members, name: string): ReturnType<typeof timestampFromMs> {
  return timestampFromMs(Date.parse(textMember(members, name)));
}

export function numberMember(members: Members, name: string): number {
  const value = members[name];
  assert(typeof value === "number", `${name} is a number`);
  return value;
}

export function flagMember(members: Members, name: string): boolean {
  const value = members[name];
  assert(typeof value === "boolean", `${name} is a boolean`);
  return value;
}

/** A JSON object that the server created. */
export function objectMember(members: Members, name: string): Members {
  const value = members[name];
  assert(isMembers(value), `${name} is an object`);
  return value;
}

/** A list of JSON objects that the server created. */
export function listMember(members: Members, name: string): readonly Members[] {
  const value = members[name];
  assert(Array.isArray(value) && value.every(isMembers), `${name} is a list of objects`);
  return value;
}

/** Texts by name, whether created here or kept as received bytes. Empty for null. */
export function textMap(members: Members, name: string): Record<string, string> {
  const value = members[name];
  if (value === null || value === undefined) return {};
  const entries =
    value instanceof RawJson ? Object.entries(JSON.parse(fromUtf8(value.bytes)) as object) : entriesOf(members, name);
  // An assignment would fail for the name "__proto__".
  return Object.fromEntries(
    entries.map(([key, text]: readonly [string, unknown]) => {
      assert(typeof text === "string", `${name} has texts`);
      return [key, text];
    }),
  );
}

/** The entries of an object or map, in order. */
export function entriesOf(members: Members, name: string): readonly (readonly [string, JsonValue])[] {
  const value = members[name];
  if (value instanceof Map) return [...(value as ReadonlyMap<string, JsonValue>)];
  assert(isMembers(value), `${name} is an object`);
  return Object.entries(value);
}
