/** Environment variables for the keys of a secret. */

import { StrongroomError } from "@strongroom/runtime/errors";
import { loadsCode } from "./code-variables.ts";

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
  /** Returns the same text for all names of one variable. Default: the name itself. */
  readonly keyOf?: ((name: string) => string) | undefined;
}

/** A name that a shell accepts. */
const NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;

/**
 * Returns a variable for each key. Characters that a name cannot contain become `_`. Throws `VariableError` if two keys
 * have the same name.
 */
export function variablesOf(
  data: Readonly<Record<string, unknown>>,
  { prefix = "", upper = false, keyOf = String }: VariableNames = {},
): Map<string, string> {
  const keys = new Map<string, string>();
  const variables = new Map<string, string>();
  for (const [key, value] of Object.entries(data)) {
    const safe = safeName(prefix + key);
    const name = upper ? safe.toUpperCase() : safe;
    const other = keys.get(keyOf(name));
    if (other !== undefined) {
      throw new VariableError(`The keys ${JSON.stringify(other)} and ${JSON.stringify(key)} both become ${name}.`);
    }
    keys.set(keyOf(name), key);
    variables.set(name, variableText(name, value));
  }
  return variables;
}

/** Returns the variables of a folder's secrets. Throws `VariableError` if two secrets set one variable. */
export function folderVariables(secrets: readonly NamedValues[], names?: VariableNames): Map<string, string> {
  return new Map([...valueVariables(secrets, names), ...keyVariables(secrets, names)]);
}

/**
 * Returns a variable for each secret with the key `value`, named after the secret, whatever other keys it has. These are
 * defaults: a key with the same name takes precedence, and a variable that loads code is left out.
 */
export function valueVariables(secrets: readonly NamedValues[], names?: VariableNames): Map<string, string> {
  const variables = secrets
    .filter(({ data }) => Object.hasOwn(data, "value"))
    .flatMap((secret) => [...variablesOf(namedValue(secret), names)]);
  return new Map(variables.filter(([name, value]) => !loadsCode(name, value)));
}

/**
 * Returns a variable for each key of a folder's secrets. A lone key `value` stands for the name of its secret. Throws
 * `VariableError`, which ends with `remedy`, if two secrets set one variable.
 */
export function keyVariables(
  secrets: readonly NamedValues[],
  names?: VariableNames,
  remedy = "Rename one key, or name the secrets instead of their folder.",
): Map<string, string> {
  // Any number of secrets may have the key `value`, because each of them also has a variable of its own.
  const [shared] = variablesOf({ value: "" }, names).keys();
  const keyOf = names?.keyOf ?? String;
  const origins = new Map<string, string>();
  const variables = new Map<string, string>();
  for (const secret of secrets) {
    const { path, data } = secret;
    for (const [name, value] of variablesOf(Object.keys(data).join() === "value" ? namedValue(secret) : data, names)) {
      const other = origins.get(keyOf(name)) ?? path;
      if (other !== path && name !== shared)
        throw new VariableError(`${other} and ${path} both set ${name}. ${remedy}`);
      origins.set(keyOf(name), path);
      variables.set(name, value);
    }
  }
  return variables;
}

/**
 * Returns the variable that `keyVariables` makes of each key of the secret at `path`, without a prefix. It leaves out the key
 * `value` beside others, which any number of secrets may have.
 */
export function variableNamesIn(path: string, keys: readonly string[]): Map<string, string> {
  if (keys.join() === "value") return new Map([["value", safeName(path.slice(path.lastIndexOf("/") + 1))]]);
  return new Map(keys.filter((key) => key !== "value").map((key) => [key, safeName(key)]));
}

/** Says which of these keys `strongroom run` refuses, or passes under another name. No sentence has a value. */
export function variableWarnings(data: NamedValues["data"]): string[] {
  const keys = Map.groupBy(Object.keys(data), safeName);
  return [...keys].flatMap(([name, [key = "", ...others]]) => {
    if (others.length > 0)
      return `strongroom run refuses ${[key, ...others].join(" and ")} together, because each becomes ${name}.`;
    const value = data[key];
    if (loadsCode(name, typeof value === "string" ? value : JSON.stringify(value)))
      return `strongroom run refuses ${key} unless its command line names that key, because it can change the program that runs.`;
    return name === key ? [] : `strongroom run passes ${key} as ${name}.`;
  });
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

function safeName(text: string): string {
  return text.replace(/[^A-Za-z0-9_]/g, "_").replace(/^(?=\d|$)/, "_");
}

function namedValue({ path, data }: NamedValues): NamedValues["data"] {
  return { [path.slice(path.lastIndexOf("/") + 1)]: data["value"] };
}
