/** Environment variables for the keys of a secret. */

import { exactSource } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";

export interface VariableNames {
  /** Text before each name. */
  readonly prefix?: string | undefined;
  readonly upper?: boolean | undefined;
}

/** A name that a shell accepts. */
const NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;

/**
 * Returns a variable for each key. Characters that a name cannot contain become `_`. Throws `LocalError` if two keys
 * have the same name.
 */
export function variablesOf(
  data: Readonly<Record<string, unknown>>,
  { prefix = "", upper = false }: VariableNames = {},
): Map<string, string> {
  const keys = new Map<string, string>();
  const variables = new Map<string, string>();
  for (const [key, value] of Object.entries(data)) {
    const safe = `${prefix}${key}`.replace(/[^A-Za-z0-9_]/g, "_").replace(/^(?=\d|$)/, "_");
    const name = upper ? safe.toUpperCase() : safe;
    const other = keys.get(name);
    if (other !== undefined) {
      throw new LocalError(`The keys ${JSON.stringify(other)} and ${JSON.stringify(key)} both become ${name}.`);
    }
    keys.set(name, key);
    variables.set(name, variableText(name, value));
  }
  return variables;
}

/** Returns a valid variable name unchanged. Throws `LocalError` for a name that shells do not accept. */
export function checkVariableName(name: string): string {
  if (NAME.test(name)) return name;
  throw new LocalError(`Invalid variable name "${name}": use letters, digits and _.`);
}

/** Text of a value: strings and numbers unchanged, objects and lists as JSON, null as an empty text. */
export function variableText(name: string, value: unknown): string {
  const text = value === null ? "" : typeof value === "string" ? value : (exactSource(value) ?? JSON.stringify(value));
  if (!text.includes("\0")) return text;
  throw new LocalError(`The value for ${name} contains a NUL character, which a variable cannot contain.`);
}
