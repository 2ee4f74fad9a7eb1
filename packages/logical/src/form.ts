/**
 * How a path's fields are presented in help and in generated forms. These are hints: the handler alone decides what a
 * request may contain.
 */
import type { FieldSchema } from "./field.ts";

export interface FormHints {
  /** The fields that a new object needs, unless a condition excludes them. They come first, in this order. */
  readonly required?: readonly string[];
  /** The other fields that most requests use, in this order. The rest are advanced. */
  readonly common?: readonly string[];
  readonly conditions?: readonly FormCondition[];
}

/** `fields` apply only while the field `when` has one of the values `is`. A field may have several conditions, which must all hold. */
export interface FormCondition {
  readonly when: string;
  readonly is: readonly (string | boolean)[];
  readonly fields: readonly string[];
}

/** True if a value is one of a field's declared choices. */
export function isChoice<const T extends string | number>(
  { choices }: { readonly choices: readonly T[] },
  value: unknown,
): value is T {
  return choices.includes(value as T);
}

/** True for a list that splits a single text at its commas. The items of a JSON list are never split. */
export function splitsAtCommas({ type }: FieldSchema): boolean {
  return type === "comma-string-slice" || type === "comma-int-slice";
}

/** True if a field's text usually has several lines, as PEM and SQL do. */
export function isMultiline({ size, pem, meaning }: FieldSchema): boolean {
  return pem !== undefined || ((size === "large" || size === "body") && meaning !== "comma-separated");
}
