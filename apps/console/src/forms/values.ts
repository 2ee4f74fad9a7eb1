/** Converts between the values of the API and the inputs of a generated form. */
import { isObject, type Json, type JsonObject, parseJson, textOf } from "../api/json.ts";

export interface Schema {
  readonly type?: "string" | "integer" | "boolean" | "array" | "object";
  readonly format?: string;
  readonly description?: string;
  readonly default?: Json;
  /** The value is a secret, or may contain one. */
  readonly "x-strongroom-secret"?: "whole" | "part";
  readonly "x-strongroom-choices"?: readonly (string | number)[];
  readonly "x-strongroom-refers-to"?: "policy" | "entity" | "group" | "login-mount";
  /** The server splits a single text of this list at its commas. */
  readonly "x-strongroom-commas"?: true;
  readonly "x-strongroom-multiline"?: true;
  /** Only Vault makes use of the field, so no form offers it. */
  readonly "x-strongroom-lacking"?: "no-effect" | "refused";
}

export type Fields = Readonly<Record<string, Schema>>;
export type Input = string | boolean | readonly string[];
/** The inputs that the user has changed. No other field is sent. */
export type Edits = Readonly<Record<string, Input>>;

const QUOTED = /^".*"$/s;

export function isSecret(schema: Schema | undefined): boolean {
  return schema?.["x-strongroom-secret"] === "whole";
}

/** Returns a field's stored value. A read may group some fields, as a database's `connection_details`. */
export function storedValue(stored: JsonObject, name: string): Json | undefined {
  const { [name]: value, connection_details: details } = stored;
  // The azure auth method shows its delays in nanoseconds, and takes them in seconds.
  if (/^(?:max_)?retry_delay$/.test(name) && typeof value === "number") return value / 1e9;
  return value ?? (isObject(details) ? details[name] : undefined);
}

export function inputOf(schema: Schema, value: Json | undefined): Input {
  const { type, format } = schema;
  if (type === "boolean") return value === true;
  if (type === "array") {
    // The labels of a gcp role are shown as a map, and written as a list.
    const items = isObject(value)
      ? Object.entries(value).map(([key, item]) => `${key}:${textOf(item)}`)
      : [value || []].flat().map((item) => textOf(item));
    const needsQuotes = (item: string): boolean => item.includes(",") || QUOTED.test(item);
    return items.map((item) => (schema["x-strongroom-commas"] && needsQuotes(item) ? `"${item}"` : item));
  }
  if (value === undefined || value === null) return "";
  if (format === "duration" && typeof value === "number") return durationText(value);
  if (type === "string" && Array.isArray(value)) return value.join(",");
  return textOf(value);
}

/** Returns the items that the inputs of a list stand for. Where the server splits at commas, so does the form, except in quotes. */
export function itemsOf(schema: Schema, inputs: readonly string[]): string[] {
  const split = (input: string): string[] => {
    if (QUOTED.test(input)) return [input.slice(1, -1)];
    return input.includes(",") ? input.split(",").map((item) => item.trim()) : [input];
  };
  return (schema["x-strongroom-commas"] ? inputs.flatMap(split) : inputs).filter((item) => item !== "");
}

/** Returns the body of the edits. Throws an `Error` for the user. */
export function bodyOf(fields: Fields, edits: Edits): JsonObject {
  return Object.fromEntries(
    Object.entries(edits).map(([name, input]) => [name, parsed(name, fields[name] ?? {}, input)]),
  );
}

/**
 * Tells why edits of the object as it was `shown` must not be saved to it as it is `now`, given who has changed it. A missing object is
 * undefined.
 */
export function conflictOf(
  shown: JsonObject | undefined,
  now: JsonObject | undefined,
  edits: Edits,
): ((who: string) => string) | undefined {
  if (shown === undefined) return now && (() => "this name was taken meanwhile. Saving again changes that object");
  if (now === undefined) return (who) => `${who} deleted this, or your token can no longer read it`;
  const text = (object: JsonObject, name: string): string => JSON.stringify(storedValue(object, name) ?? null);
  const changed = Object.keys(edits).filter((name) => text(shown, name) !== text(now, name));
  if (changed.length === 0) return undefined;
  return (who) =>
    `${who} changed ${changed.join(" and ")} during your edit. Save again to replace that, or discard your edit to see it`;
}

export function durationText(seconds: number): string {
  const parts = [
    [Math.trunc(seconds / 3600), "h"],
    [Math.trunc(seconds / 60) % 60, "m"],
    [seconds % 60, "s"],
  ] as const;
  if (seconds <= 0) return String(seconds);
  return parts.map(([count, unit]) => (count === 0 ? "" : `${count}${unit}`)).join("");
}

function parsed(name: string, schema: Schema, input: Input): Json {
  const { type, format } = schema;
  if (typeof input === "boolean") return input;
  if (typeof input !== "string") return itemsOf(schema, input);
  if (type === "integer" || format === "duration") return input.trim() || 0;
  // A field without a type takes several forms, such as a password, a duration or a list of objects.
  const isText = type === undefined && (isSecret(schema) || !/^\s*[[{]/.test(input));
  if (type === "string" || isText) return input;
  try {
    return input.trim() === "" ? {} : parseJson(input);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Error(`The value of ${name} is not valid JSON.`);
  }
}
