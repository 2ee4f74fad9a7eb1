/** Settings that are stored and shown under the names of their fields. Each field declares its default. */
import { LogicalError } from "./errors.ts";
import type { FieldSchema, FieldTypes } from "./field.ts";

type SettingSchemas = Readonly<Record<string, Required<FieldSchema>>>;

export type SettingsOf<S extends SettingSchemas> = { readonly [K in keyof S]: FieldTypes[S[K]["type"]] };

export function defaultSettings<S extends SettingSchemas>(schemas: S): SettingsOf<S> {
  return Object.fromEntries(Object.entries(schemas).map(([name, field]) => [name, field.default])) as SettingsOf<S>;
}

/** The values of the request; for omitted fields those of `before`, else the defaults. */
export function updatedSettings<S extends SettingSchemas>(
  schemas: S,
  before: NoInfer<SettingsOf<S>> | undefined,
  fields: NoInfer<{ has(name: keyof S & string): boolean; get(name: keyof S & string): unknown }>,
): SettingsOf<S> {
  const entries = Object.entries(schemas).map(([name, field]) => [
    name,
    fields.has(name) ? fields.get(name) : (before?.[name] ?? field.default),
  ]);
  return Object.fromEntries(entries) as SettingsOf<S>;
}

/** Throws `LogicalError` unless the setting `name` is one of `choices`. */
export function checkChoice<K extends string>(
  settings: Readonly<Record<NoInfer<K>, string>>,
  name: K,
  choices: readonly string[],
): void {
  if (choices.includes(settings[name])) return;
  throw new LogicalError("invalid_field", `invalid '${name}': use one of ${choices.join(", ")}`);
}
