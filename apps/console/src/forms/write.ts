/** The request that a generated form sends, and the command that does the same. Both come from one body. */
import { fieldWords } from "../api/command-line.ts";
import type { Json, JsonObject } from "../api/json.ts";
import { bodyOf, type Edits, type Fields } from "./values.ts";

export interface FormWrite {
  readonly operation: "update" | "patch";
  readonly path: string;
  readonly fields: Fields;
  readonly edits: Edits;
  /** The stored object, for a write that resets the fields that it omits. */
  readonly kept?: JsonObject | undefined;
}

/** Throws an `Error` for the user if a value is malformed. */
export function writeBody({ fields, edits, kept = {} }: FormWrite): JsonObject {
  const resent = Object.entries(kept).filter(([name, value]) => name in fields && value !== null);
  return { ...Object.fromEntries(resent), ...bodyOf(fields, edits) };
}

/** Returns the words of the command; none while a value is malformed. */
export function writeCommand(write: FormWrite): string[] {
  const { operation, path, fields } = write;
  let body: JsonObject;
  try {
    body = writeBody(write);
  } catch {
    return [];
  }
  // A list that does not split at commas takes its only item as plain text, which is easier to read than JSON.
  const plain = (name: string, value: Json): Json => {
    const isUnsplit = fields[name]?.type === "array" && !fields[name]["x-strongroom-commas"];
    return isUnsplit && Array.isArray(value) && value.length === 1 ? (value[0] as Json) || value : value;
  };
  const members = Object.entries(body).map(([name, value]) => [name, plain(name, value)] as const);
  const words = fieldWords(Object.fromEntries(members), (name) => fields[name]?.type === undefined);
  return [operation === "patch" ? "patch" : "write", ...(words.length === 0 ? ["-force"] : []), path, ...words];
}
