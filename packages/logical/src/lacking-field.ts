/**
 * Fields that Vault has for a feature that Strongroom lacks. A route declares them among its own. Such a field is refused
 * only if ignoring it would give a wrong or unprotected result, and even then its default passes, because tools send defaults.
 */

import { JsonNode } from "@strongroom/json";
import { LogicalError } from "@strongroom/runtime";
import { type FieldInput, fieldValue, fieldValueIfValid } from "./coerce.ts";
import type { FieldSchema, FieldSchemas, FieldType, FieldTypes } from "./field.ts";

type Default = NonNullable<FieldSchema["default"]>;

/** Declares a field that is accepted and changes nothing. `why` is a sentence, and `byDefault` is Vault's unless that is empty. */
export function noEffect(type: FieldType, why: string, byDefault?: Default): FieldSchema {
  return { ...described(type, why, byDefault), lacking: "no-effect", lenient: true };
}

/** Declares a field that is refused unless it is empty or has Vault's default. `instead` says what to use here. */
export function unsupported(type: FieldType, instead: string, byDefault?: Default): FieldSchema {
  return { ...described(type, instead, byDefault), lacking: "refused" };
}

/** Marks fields of `noEffect` and `unsupported` that Vault's read of the object returns. See `read-back.ts`. */
export function readBack<S extends FieldSchemas>(schemas: S): S {
  return Object.fromEntries(Object.entries(schemas).map(([name, field]) => [name, { ...field, readBack: true }])) as S;
}

/** Returns a field's description for help, which begins with the decision about a lacking one. */
export function descriptionOf({ lacking, description }: FieldSchema): string {
  if (lacking === undefined) return description;
  return `${lacking === "refused" ? "Refused unless it has its default." : "Has no effect."} ${description}`;
}

/**
 * Converts the input of a declared field. Returns undefined for a lacking field whose input is ignored. Throws as
 * `fieldValue`, and `LogicalError` invalid_field for a refused value.
 */
export function decidedValue(schema: FieldSchema, name: string, input: FieldInput): FieldTypes[FieldType] | undefined {
  if (schema.lacking !== "refused" && schema.lenient !== true) return fieldValue(schema, name, input);
  const value = fieldValueIfValid(schema, name, input);
  if (schema.lacking !== "refused") return value;
  if (isVaultDefault(schema, input, value)) return value === schema.default ? value : undefined;
  throw new LogicalError("invalid_field", `${name} is not supported. ${schema.description}`);
}

/** True if a field's input is empty or has its default. `value` is the converted input. */
export function isVaultDefault(schema: FieldSchema, input: FieldInput, value: unknown): boolean {
  if (isEmptyInput(input) || value === 0 || value === false) return true;
  return Array.isArray(value) ? value.every((item) => item === "") : value !== undefined && value === schema.default;
}

/** True for `null`, and for the values that Go sends for a member that the client has not set. */
export function isEmptyInput(input: FieldInput): boolean {
  if (!(input instanceof JsonNode)) return [input].flat().every((text) => text === "");
  if (input.kind === "array") return input.elements().length === 0;
  if (input.kind === "object") return input.members().length === 0;
  return input.isNull() || input.asString() === "" || input.asBoolean() === false || Number(input.asNumberText()) === 0;
}

function described(type: FieldType, description: string, byDefault: Default | undefined): FieldSchema {
  return { type, description, ...(byDefault !== undefined && { default: byDefault }) };
}
