/** The fields of a route that take text, for the walks that vary them. */
import type { FieldSchema, Operation } from "@strongroom/logical";
import { capturesOf, isWrite, type Route } from "./route-table.ts";

/** `text` as a value of the field; undefined for numbers, booleans and durations. */
export function valueWith({ type }: FieldSchema, text: string): unknown {
  if (type === "string" || type === "json") return text;
  if (type === "comma-string-slice" || type === "string-slice") return [text];
  return type === "kv-pairs" || type === "object" ? { key: text } : undefined;
}

/** Each field that takes text, with each operation of the route that can be given it. */
export function* textFields(route: Route): Generator<{ operation: Operation; name: string; schema: FieldSchema }> {
  const captures = capturesOf(route);
  const operations = Object.keys(route.definition.operations) as Operation[];
  // Reads take their fields from the query, and deletes would remove what later routes need.
  const writes = operations.filter((operation) => isWrite(operation) && operation !== "create");
  for (const operation of writes.length > 0 ? writes : operations.filter((each) => each !== "delete")) {
    for (const [name, schema] of Object.entries(route.definition.fields)) {
      if (!captures.includes(name) && valueWith(schema, "") !== undefined) yield { operation, name, schema };
    }
  }
}
