/** The members of another system's response, which may have any type. */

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
