/** Bounds the input of a field, so that no handler meets more text than the field's purpose needs. */

import { JsonNode } from "@strongroom/json";
import { LogicalError } from "@strongroom/runtime";
import type { FieldSchema, FieldSize } from "./field.ts";

const KIB = 1024;
const MAX_TEXT_LENGTH: Readonly<Record<FieldSize, number>> = {
  small: 4 * KIB,
  medium: 64 * KIB,
  large: KIB * KIB,
  body: Number.POSITIVE_INFINITY,
};

/** The most characters of a string field, or of each text in a list, a map or a JSON value. */
export function maxTextLength({ size = "small" }: Pick<FieldSchema, "size">): number {
  return MAX_TEXT_LENGTH[size];
}

/** Throws `LogicalError` invalid_field if a text in `value`, the converted field, is longer than `maxTextLength`. */
export function checkTexts(schema: Pick<FieldSchema, "size">, name: string, value: unknown): void {
  const max = maxTextLength(schema);
  if (!hasLongerText(value, max)) return;
  const subject = typeof value === "string" ? "is" : "contains a text that is";
  throw new LogicalError("invalid_field", `field "${name}" ${subject} longer than ${max} characters`);
}

/** Throws `LogicalError` invalid_field for a list, a map or a JSON value that no row could hold. */
export function checkTotal(schema: Pick<FieldSchema, "size">, name: string, input: JsonNode): void {
  const max = Math.max(maxTextLength(schema), MAX_TEXT_LENGTH.large);
  if (input.end - input.start <= max) return;
  throw new LogicalError("invalid_field", `field "${name}" is longer than ${max} bytes`);
}

/** Recurses as deep as the JSON of a body may nest. */
function hasLongerText(value: unknown, max: number): boolean {
  if (typeof value === "string") return value.length > max;
  if (Array.isArray(value)) return value.some((item) => hasLongerText(item, max));
  if (value instanceof Map) return hasLongerText([...value], max);
  if (!(value instanceof JsonNode) || value.end - value.start <= max) return false;
  if (value.kind === "array") return hasLongerText(value.elements(), max);
  if (value.kind !== "object") return hasLongerText(value.asString() ?? value.asNumberText(), max);
  return value.members().some((member) => member.key.length > max || hasLongerText(member.value, max));
}
