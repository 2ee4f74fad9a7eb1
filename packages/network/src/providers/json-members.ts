/** The members of another system's response, which may have any type. */
import { orUndefined } from "@strongroom/runtime";

export type Json = Readonly<Record<string, unknown>>;

/** The object in a member of a response; an empty one for anything else. */
export function objectOf(value: unknown): Json {
  return typeof value === "object" && value !== null ? (value as Json) : {};
}

export function objectsOf(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.map(objectOf) : [];
}

export function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}

/** Returns the JSON object or array in `bytes`, and an empty object for anything else. */
export function parseObject(bytes: Uint8Array): Json {
  return objectOf(orUndefined(() => JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString())));
}
