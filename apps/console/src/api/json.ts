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

/** Throws `SyntaxError` for malformed text, and `RangeError` if this browser would have to round a number. */
export function parseJson(text: string): Json {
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
