/** The request that a generated form sends, and the command that does the same. Both come from one body. */
import { orUndefined } from "@strongroom/runtime/errors";
import { askedWords, fieldWords } from "../api/command-line.ts";
import type { Json, JsonObject } from "../api/json.ts";
import { bodyOf, type Edits, type Fields, type Schema } from "./values.ts";

/** A name, a path, or an address without a query and with at most placeholders for the user and the password. */
const PLAIN_TEXT = /^(?:[a-z]+:\/\/\{\{username\}\}:\{\{password\}\}@)?[\w.:,/-]*(?:\?sslmode=[a-z-]+)?$/;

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
  const body = orUndefined(() => writeBody(write));
  if (body === undefined) return [];
  // A list that does not split at commas takes its only item as plain text, which is easier to read than JSON.
  const plain = (name: string, value: Json): Json => {
    const isUnsplit = fields[name]?.type === "array" && !fields[name]["x-strongroom-commas"];
    return isUnsplit && Array.isArray(value) && value.length === 1 ? (value[0] as Json) || value : value;
  };
  const members = Object.entries(body).map(([name, value]) => [name, plain(name, value)] as const);
  const words = formWords(Object.fromEntries(members), fields);
  return [operation === "patch" ? "patch" : "write", ...(words.length === 0 ? ["-force"] : []), path, ...words];
}

/** Returns the words that give these fields to a command, which asks for the secret ones. */
export function formWords(body: JsonObject, fields: Fields): string[] {
  return Object.entries(body).flatMap(([name, value]) =>
    isPublic(fields[name], value)
      ? fieldWords({ [name]: value }, () => fields[name]?.type === undefined)
      : askedWords(name, value),
  );
}

/** Only the server knows which part of a value is secret, so the value is public only if it is plain. */
function isPublic(schema: Schema | undefined, value: Json): boolean {
  if (schema === undefined) return false;
  const secret = schema["x-strongroom-secret"];
  if (secret !== "part") return secret === undefined;
  return [value].flat().every((text) => typeof text === "string" && PLAIN_TEXT.test(text));
}
