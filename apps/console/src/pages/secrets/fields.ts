/** A secret as a list of editable fields, and the changes between two of its states. */
import { patchBetween } from "@strongroom/json/patch";
import type { KeyChange } from "@strongroom/workflows/promote";
import { isObject, type Json, type JsonObject, parseJson, textOf } from "../../api/json.ts";

export interface SecretField {
  readonly id: number;
  readonly key: string;
  readonly text: string;
  /** False if the text is the value itself, whatever it looks like. */
  readonly isJson: boolean;
}

export type Change = KeyChange<Json>;

export function fieldsOf(data: JsonObject): SecretField[] {
  return Object.entries(data).map(([key, value], id) => ({
    id,
    key,
    text: textOf(value),
    isJson: typeof value !== "string",
  }));
}

/** Reverses `fieldsOf`. New fields have negative ids, and blank ones are left out. Throws an `Error` for the user. */
export function dataOf(fields: readonly SecretField[]): JsonObject {
  const data = new Map<string, Json>();
  for (const { id, key, text, isJson } of fields) {
    if (id < 0 && key === "" && text === "") continue;
    if (id < 0 && key === "") throw new Error("A new value has no key.");
    if (data.has(key)) throw new Error(`The key "${key}" appears twice.`);
    data.set(key, isJson ? parsed(text, `The value of "${key}"`) : text);
  }
  return Object.fromEntries(data);
}

/** Parses a whole secret. Throws an `Error` for the user. */
export function dataOfJson(text: string): JsonObject {
  const data = parsed(text, "The text");
  if (!isObject(data)) throw new Error('A secret is a JSON object, such as {"password": "…"}.');
  return data;
}

/** Applies changes to another state of the secret, and keeps all its other keys. */
export function withChanges(data: JsonObject, changes: readonly Change[]): JsonObject {
  const merged = new Map(Object.entries(data));
  for (const { key, after } of changes) {
    if (after === undefined) merged.delete(key);
    else merged.set(key, after);
  }
  return Object.fromEntries(merged);
}

/** Returns the merge patch that leads from one state to another (RFC 7396). Throws an `Error` for the user. */
export function patchOf(before: JsonObject, after: JsonObject): JsonObject {
  const found = patchBetween(before, after);
  if (found.kind === "needs_null") throw new Error(`A patch cannot store null in "${found.key}". That needs update.`);
  return found.patch as JsonObject;
}

/** Returns the changes that a patch makes to a secret whose values are unknown. */
export function changesOfPatch(patch: JsonObject): Change[] {
  return Object.entries(patch).map(([key, value]) => ({ key, before: undefined, after: value ?? undefined }));
}

/** The browser's own message quotes the text, which may be masked, so only its position is passed on. */
function parsed(text: string, subject: string): Json {
  try {
    return parseJson(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const place = /line \d+ column \d+/.exec(error.message);
    throw new Error(`${subject} is not valid JSON${place ? ` at ${place[0]}` : ""}.`);
  }
}
