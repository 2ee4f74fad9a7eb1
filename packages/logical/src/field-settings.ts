/** Settings that are stored and shown under the names of their fields, so that the declaration is their only list. */

import { JsonNode } from "@strongroom/json";
import { fromUtf8, LogicalError } from "@strongroom/runtime";
import type { FieldSchema, FieldSchemas, FieldTypes } from "./field.ts";
import type { Internal, InternalValue } from "./grant.ts";

/** The values of fields as plain JSON. */
interface SettingTypes extends Omit<FieldTypes, "kv-pairs" | "object" | "json"> {
  readonly "kv-pairs": Readonly<Record<string, string>>;
  readonly object: Internal;
  readonly json: InternalValue;
}

export type SettingsOf<S extends FieldSchemas> = { readonly [K in keyof S]: SettingTypes[S[K]["type"]] };

const EMPTY: SettingTypes = {
  string: "",
  int: 0,
  bool: false,
  duration: 0,
  "signed-duration": 0,
  "comma-string-slice": [],
  "string-slice": [],
  "comma-int-slice": [],
  "kv-pairs": {},
  object: {},
  json: null,
};

/** Each field's default; without one, the empty value of its type. */
export function defaultSettings<S extends FieldSchemas>(schemas: S): SettingsOf<S> {
  return Object.fromEntries(Object.entries(schemas).map(([name, field]) => [name, defaultOf(field)])) as SettingsOf<S>;
}

/** The values of the request; for omitted fields those of `before`, else the defaults. */
export function updatedSettings<S extends FieldSchemas>(
  schemas: S,
  before: NoInfer<Partial<SettingsOf<S>>> | undefined,
  fields: NoInfer<{ has(name: keyof S & string): boolean; get(name: keyof S & string): unknown }>,
): SettingsOf<S> {
  const entries = Object.entries(schemas).map(([name, field]) => [
    name,
    fields.has(name) ? plain(fields.get(name)) : (before?.[name] ?? defaultOf(field)),
  ]);
  return Object.fromEntries(entries) as SettingsOf<S>;
}

/** Validates a setting. Throws `LogicalError` unless the setting `name` is one of `choices`. */
export function checkChoice<K extends string>(
  settings: Readonly<Record<NoInfer<K>, string>>,
  name: K,
  choices: readonly string[],
): void {
  if (choices.includes(settings[name])) return;
  throw new LogicalError("invalid_field", `invalid '${name}': use one of ${choices.join(", ")}`);
}

function defaultOf(field: FieldSchema): unknown {
  return field.default ?? EMPTY[field.type];
}

function plain(value: unknown): unknown {
  if (value instanceof JsonNode) return JSON.parse(fromUtf8(value.bytes()));
  return value instanceof Map ? Object.fromEntries(value) : value;
}
