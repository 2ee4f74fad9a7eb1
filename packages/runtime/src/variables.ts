/** Environment variables for the keys of a secret. */

import { StrongroomError } from "./errors.ts";

/** A key cannot become a variable. The message never quotes a value. */
export class VariableError extends StrongroomError {
  readonly code = "env_file";
}

export interface NamedValues {
  /** The name of the secret, such as `secret/shop/db`. */
  readonly path: string;
  readonly data: Readonly<Record<string, unknown>>;
}

export interface VariableNames {
  /** Text before each name. */
  readonly prefix?: string | undefined;
  readonly upper?: boolean | undefined;
}

/** A name that a shell accepts. */
const NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;

/**
 * Returns a variable for each key. Characters that a name cannot contain become `_`. Throws `VariableError` if two keys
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
      throw new VariableError(`The keys ${JSON.stringify(other)} and ${JSON.stringify(key)} both become ${name}.`);
    }
    keys.set(name, key);
    variables.set(name, variableText(name, value));
  }
  return variables;
}

/**
 * Returns the variables of a folder's secrets. A secret whose only key is `value` gives the variable its own name. Throws
 * `VariableError` if two secrets set one variable.
 */
export function folderVariables(secrets: readonly NamedValues[], names?: VariableNames): Map<string, string> {
  const origins = new Map<string, string>();
  const variables = new Map<string, string>();
  for (const { path, data } of secrets) {
    const keys =
      Object.keys(data).join() === "value" ? { [path.slice(path.lastIndexOf("/") + 1)]: data["value"] } : data;
    for (const [name, value] of variablesOf(keys, names)) {
      const other = origins.get(name) ?? path;
      if (other !== path) {
        throw new VariableError(
          `${other} and ${path} both set ${name}. Rename one key, or name the secrets instead of their folder.`,
        );
      }
      origins.set(name, path);
      variables.set(name, value);
    }
  }
  return variables;
}

/** Returns a valid variable name unchanged. Throws `VariableError` for a name that shells do not accept. */
export function checkVariableName(name: string): string {
  if (NAME.test(name)) return name;
  throw new VariableError(`Invalid variable name "${name}": use letters, digits and _.`);
}

/** Text of a value: strings and numbers unchanged, objects and lists as JSON, null as an empty text. */
export function variableText(name: string, value: unknown): string {
  const text = value === null ? "" : typeof value === "string" ? value : JSON.stringify(value);
  if (!text.includes("\0")) return text;
  throw new VariableError(`The value for ${name} contains a NUL character, which a variable cannot contain.`);
}
