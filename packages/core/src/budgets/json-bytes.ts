/** Estimates the memory of a response without encoding it. */
import { type JsonValue, RawJson } from "@strongroom/logical";

/** The punctuation and the pointers of a value. */
const VALUE_BYTES = 16;

/** Returns about the length of `value` as JSON. Its time grows with the number of values, not with their size. */
export function jsonBytes(value: JsonValue): number {
  let bytes = 0;
  const rest: (JsonValue | undefined)[] = [value];
  while (rest.length > 0) {
    const next = rest.pop();
    bytes += VALUE_BYTES;
    if (typeof next === "string") bytes += next.length;
    else if (typeof next !== "object" || next === null) continue;
    else if (next instanceof RawJson) bytes += next.bytes.length;
    // The entries of a map are arrays.
    else if (Symbol.iterator in next) for (const item of next as Iterable<JsonValue>) rest.push(item);
    else {
      for (const key in next) {
        bytes += key.length;
        rest.push(next[key]);
      }
    }
  }
  return bytes;
}
