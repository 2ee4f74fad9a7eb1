/** Converts the declared fields of an object inside a body, such as the `config` of a mount. */

import type { JsonNode } from "@strongroom/json";
import { ownMember } from "@strongroom/runtime";
import { valueOfNull } from "./coerce.ts";
import { type FieldSchemas, Fields, type FieldType, type FieldTypes } from "./field.ts";
import { decidedValue } from "./lacking-field.ts";

/** `unknown` lists undeclared members, about which dispatch warns if the field declares its `members`. Throws `LogicalError` invalid_field. */
export function objectFields<const S extends FieldSchemas>(
  schemas: S,
  object: JsonNode | undefined,
): { readonly fields: Fields<S>; readonly unknown: readonly string[] } {
  const values = new Map<string, FieldTypes[FieldType]>();
  const nulls = new Set<string>();
  const unknown: string[] = [];
  for (const { key, value } of object?.members() ?? []) {
    const schema = ownMember(schemas, key);
    if (schema === undefined) unknown.push(key);
    else if (value.isNull()) {
      nulls.add(key);
      const empty = valueOfNull(schema.type);
      if (empty !== undefined) values.set(key, empty);
    } else {
      const converted = decidedValue(schema, key, value);
      if (converted !== undefined) values.set(key, converted);
    }
  }
  return { fields: new Fields(schemas, values, nulls), unknown };
}
