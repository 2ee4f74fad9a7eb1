/** The parts of a reply. */

/** JSON text to be inserted into a reply unchanged, such as a stored value. The bytes are not copied. */
export class RawJson {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** Use a `Map` if the keys come from a client: it keeps their order and has no prototype. Numbers are finite. */
export type JsonValue =
  | null
  | boolean
  | number
  | string
  | RawJson
  | readonly JsonValue[]
  | ReadonlyMap<string, JsonValue>
  | { readonly [key: string]: JsonValue };

export function isArray(value: object): value is readonly JsonValue[] {
  return Array.isArray(value);
}

export function isMembers(value: JsonValue | undefined): value is { readonly [key: string]: JsonValue } {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof RawJson) &&
    !(value instanceof Map)
  );
}
