/** JSON that keeps each number as it was written, also one that JavaScript would round. */

/** A number in its source form. `JSON.stringify` writes it back unchanged. */
interface RawNumber {
  readonly rawJSON: string;
}

export type Json = null | boolean | number | string | RawNumber | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [key: string]: Json;
}

const raw = JSON as { rawJSON?: (text: string) => RawNumber; isRawJSON?: (value: unknown) => boolean };

/** Parses text that a user has entered. Throws like `parseResponse`, and an `Error` for the user if a key is repeated. */
export function parseJson(text: string): Json {
  const value = parseResponse(text);
  const repeated = repeatedKey(text);
  if (repeated === undefined) return value;
  throw new Error(`The JSON has the key ${JSON.stringify(repeated)} twice, so one value would be lost. Remove one.`);
}

/** Throws `SyntaxError` for malformed text, and `RangeError` if this browser would have to round a number. */
export function parseResponse(text: string): Json {
  return JSON.parse(text, (_key, value: unknown, context?: { source?: string }) => {
    if (typeof value !== "number" || context?.source === String(value)) return value;
    if (raw.rawJSON !== undefined && context?.source !== undefined) return raw.rawJSON(context.source);
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    throw new RangeError("This browser would round a large number. Use a newer one.");
  }) as Json;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value) && raw.isRawJSON?.(value) !== true;
}

/** Returns a string as it is, and any other value as JSON. */
export function textOf(value: Json): string {
  return typeof value === "string" ? value : JSON.stringify(value, null, 2);
}

/** Finds a key that occurs twice in one object of well-formed JSON. */
function repeatedKey(text: string): string | undefined {
  const open: Set<string>[] = [];
  let start = 0;
  let end = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === "{") open.push(new Set());
    else if (text[at] === "}") open.pop();
    else if (text[at] === '"') {
      start = at++;
      while (text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
      end = at + 1;
    } else if (text[at] === ":") {
      const key = JSON.parse(text.slice(start, end)) as string;
      if (open.at(-1)?.has(key)) return key;
      open.at(-1)?.add(key);
    }
  }
  return undefined;
}
