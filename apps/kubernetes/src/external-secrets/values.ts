/** Properties, decoding and the names of keys. A value is a string in which `textOf` keeps bytes that are not UTF-8. */
import type { Budget } from "@strongroom/runtime";
import { isList, parseJson, textOf, toJson, type Value } from "@strongroom/template";
import { SetupError } from "../cluster/errors.ts";
import type { Decoding, Strategies } from "./specs.ts";

/** The keys and values of a Secret. */
export type Values = ReadonlyMap<string, string>;

/** A string stays as it is, null becomes empty, and anything else becomes JSON. */
export function valueText(value: Value, budget: Budget): string {
  return typeof value === "string" ? value : value === null ? "" : toJson(value, budget);
}

/**
 * Selects a member by its name, or else by a path such as `db.hosts.0`, in which `\.` is a dot and a final `#` counts a
 * list. Without a property it selects the whole secret.
 */
export function propertyOf(secret: ReadonlyMap<string, Value>, property: string | undefined): Value {
  if (!property) return new Map(secret);
  const direct = secret.get(property);
  if (direct !== undefined) return direct;
  let value: Value | undefined = new Map(secret);
  for (const step of property.match(/(?:\\.|[^.\\])+/gs) ?? []) {
    const name = step.replaceAll(/\\(.)/gs, "$1");
    if (value instanceof Map) value = value.get(name);
    else if (!isList(value)) value = undefined;
    else value = step === "#" ? BigInt(value.length) : /^\d+$/.test(step) ? value[Number(step)] : undefined;
  }
  if (value !== undefined) return value;
  const hint = /[*?|@#]/.test(property) ? ": wildcards, queries and modifiers are not supported" : "";
  throw new SetupError(`the secret has no property "${property}"${hint}`);
}

/** Returns the members of an object, or of a string with one in JSON. */
export function membersOf(value: Value): ReadonlyMap<string, Value> {
  const parsed = typeof value === "string" ? parseJson(value) : value;
  if (!(parsed instanceof Map)) throw new SetupError("the value is not a JSON object");
  return parsed;
}

/** Throws `SetupError`, except with `Auto`, which leaves a value that is not base64 as it is. */
export function decode(value: string, strategy: Decoding): string {
  if (strategy === "None") return value;
  const compact = value.replaceAll(/[\r\n]/g, "");
  const isStandard = strategy !== "Base64URL" && /^[A-Za-z0-9+/]*={0,2}$/.test(compact);
  const isUrl = strategy !== "Base64" && /^[\w-]*={0,2}$/.test(compact);
  if (compact.length % 4 === 0 && (isStandard || isUrl)) return textOf(Buffer.from(compact, "base64"));
  if (strategy === "Auto") return value;
  throw new SetupError(`a value is not in the encoding ${strategy}`);
}

/** Replaces the characters that the key of a Secret cannot have. Throws `SetupError` if two keys become equal. */
export function convertKeys(values: Values, strategy: Strategies["conversionStrategy"]): Values {
  const replace = (character: string): string =>
    strategy === "Default" ? "_" : `_U${character.codePointAt(0)?.toString(16).padStart(4, "0")}_`;
  return renameKeys(values, (key) => key.replaceAll(/[^\w.-]/gu, replace));
}

/** Drops a key whose new name is empty. Throws `SetupError` if two keys become equal. */
export function renameKeys(values: Values, rename: (key: string) => string): Values {
  const renamed = new Map<string, string>();
  for (const [key, value] of values) {
    const name = rename(key);
    if (renamed.has(name)) throw new SetupError(`two keys become "${name}"`);
    if (name !== "") renamed.set(name, value);
  }
  return renamed;
}
