/** Decides which fields a generated form shows first, folds away or leaves out. */
import { type JsonObject, textOf } from "../api/json.ts";
import { type Edits, type Fields, storedValue } from "./values.ts";

/** The server's hints for the form of an endpoint. */
export interface FormHints {
  readonly required: readonly string[];
  readonly common: readonly string[];
  /** `fields` apply only while the field `when` has one of the values `is`. */
  readonly conditions: readonly {
    readonly when: string;
    readonly is: readonly (string | boolean)[];
    readonly fields: readonly string[];
  }[];
}

export interface FormState {
  readonly fields: Fields;
  readonly form?: FormHints | undefined;
  /** The object as it was read; undefined for a new one. */
  readonly stored?: JsonObject | undefined;
  readonly edits: Edits;
  /** The values of the path's parameters, on which a field may depend. */
  readonly parameters?: Readonly<Record<string, string>>;
}

const EMPTY = ["", "0", "0s", "false", "null", "[]", "{}", "default"];

/** A field with a stored setting is never folded away, and one that the form will send is never left out. */
export function layoutOf(state: FormState): { readonly first: string[]; readonly folded: string[] } {
  const { fields, form, stored = {}, edits, parameters } = state;
  const names = Object.keys(fields);
  if (form === undefined) return { first: names, folded: [] };
  const isSet = (name: string): boolean => {
    const value = storedValue(stored, name);
    const usual = fields[name]?.default;
    if (value === undefined || value === usual) return false;
    return !EMPTY.includes(textOf(value)) || (usual === true && value === false);
  };
  const current = (name: string): unknown => {
    const { default: usual, type } = fields[name] ?? {};
    const value = edits[name] ?? storedValue(stored, name) ?? parameters?.[name] ?? "";
    return value === "" ? (usual ?? (type === "boolean" ? false : "")) : value;
  };
  const applies = (name: string): boolean =>
    form.conditions.every(
      ({ when, is, fields: those }) => !those.includes(name) || is.some((value) => value === current(when)),
    );
  const shown = names.filter((name) => applies(name) || name in edits || isSet(name));
  const preferred = new Set([...form.required, ...form.common, ...shown.filter(isSet)]);
  return {
    first: [...preferred].filter((name) => shown.includes(name)),
    folded: shown.filter((name) => !preferred.has(name)),
  };
}
