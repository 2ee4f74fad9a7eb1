/** The commands that do in a terminal what the console does. A command does the same or fails, and holds no secret. */
import { isInvisible } from "./invisible.ts";
import type { Json, JsonObject } from "./json.ts";

/** The commands whose path is a name, and no pattern. */
const TAKES_NAME = ["read", "write", "patch", "delete", "kv"];
/** A key that the command would take for a flag, or would split or unquote. */
const AWKWARD_KEY = /^$|^[-"']|=|[\0\p{Cs}]/u;
/** No argument can hold these. */
const UNPASSABLE = /[\0\p{Cs}]/u;

/** Joins the words after `strongroom`, quoted for a POSIX shell. */
export function commandLine(words: readonly string[], namespace: string): string {
  const variable = namespace === "" ? [] : [`VAULT_NAMESPACE=${quoted(namespace)}`];
  const isPath = (word: string): boolean => TAKES_NAME.includes(words[0] ?? "") && /^[^-=/][^=/]*\//.test(word);
  return [...variable, "strongroom", ...words.map((word) => quoted(isPath(word) ? literalPath(word) : word))].join(" ");
}

/** A command takes a last `*` and a segment `+` for wildcards, and drops white space at the end unless a slash follows. */
function literalPath(path: string): string {
  const escaped = path.replaceAll(/\*$|(?<=\/)\+(?=\/|$)/g, "\\$&");
  return path === path.trimEnd() ? escaped : `${escaped}/`;
}

/** Returns the words that give a secret's data to `kv put`, `kv patch` or `write`. The command asks for each value. */
export function secretWords(data: JsonObject): string[] {
  const entries = Object.entries(data);
  if (entries.length === 0 || entries.some(([key]) => AWKWARD_KEY.test(key))) return ["@data.json"];
  return entries.flatMap(([key, value]) => askedWords(key, value));
}

/**
 * Returns the words that give public fields to `write` or `patch`.
 * `isUntyped` names the fields that the server does not convert, where `1` and `"1"` differ.
 */
export function fieldWords(body: JsonObject, isUntyped: (name: string) => boolean = () => false): string[] {
  return Object.entries(body).flatMap(([name, value]) => {
    const texts = typeof value === "string" || !isUntyped(name) ? textsOf(value) : undefined;
    if (
      texts === undefined ||
      texts.some((text) => UNPASSABLE.test(text) || text === "\\-" || text.startsWith("\\@"))
    ) {
      return [`${name}=${JSON.stringify(value)}`, `-json=${name}`];
    }
    return texts.map((text) => `${name}=${text === "-" || text.startsWith("@") ? "\\" : ""}${text}`);
  });
}

/** Returns the words with which the command asks for a value, or reads it from a file. */
export function askedWords(key: string, value: Json): string[] {
  if (typeof value !== "string") return [`-ask=${key}`, `-json=${key}`];
  if (value === "") return [`${key}=`];
  // A prompt reads one line.
  return /\p{Cc}/u.test(value) ? [`${key}=@${key.replaceAll(/[^\w.-]/g, "_")}.txt`] : [`-ask=${key}`];
}

/** Returns the texts that the server converts to this value, one for each argument. Undefined if there are none. */
function textsOf(value: Json): readonly string[] | undefined {
  if (value === null) return undefined;
  if (typeof value !== "object") return [String(value)];
  if (!Array.isArray(value) || !value.every((item) => typeof item === "string")) return undefined;
  const [first = ""] = value;
  // Some endpoints take an empty text for an absent field, and not for an empty list.
  if (value.length !== 1) return value.length === 0 ? undefined : value;
  // Most lists split a single text at its commas, and trim the parts.
  return first === "" || first.includes(",") || first !== first.trim() ? undefined : value;
}

function quoted(word: string): string {
  if (/^[\w%+,./:@-][\w%+,./:=@-]*$/.test(word)) return word;
  // A terminal may drop or act on an invisible character that is pasted.
  const parts = Array.from(word, (character) => {
    if (character === "'") return `'\\''`;
    if (!isInvisible(character)) return character;
    const bytes = Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`);
    return `'"$(printf '${bytes.join("")}')"'`;
  });
  return `'${parts.join("")}'`;
}
