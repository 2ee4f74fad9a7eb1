/** The commands that do in a terminal what the console does. A command does the same or fails, and holds no secret. */
import { isInvisible } from "./invisible.ts";
import type { Json, JsonObject } from "./json.ts";

const SENSITIVE =
  /(?:password|bindpass|secret|secret_id|(?:secret|secret_access|private|tls|certificate|integration|unlock)_key|token|jwt|keytab|plaintext|pem_bundle|pem_json|backup|_hash)$|^(?:key|keys|code|mfa_code|mfa_payload|t?otp|authorization|credentials|settings_file_base64|url|connection_ur[il])$/;
/** An address without a query, and with at most placeholders for the user and the password. */
const PLAIN_URL = /^[a-z]+:\/\/(?:\{\{username\}\}:\{\{password\}\}@)?[\w.:,/-]*(?:\?sslmode=[a-z-]+)?$/;
/** The commands whose path loses white space at its end, unless a slash follows. */
const TRIMS_PATH = ["read", "write", "patch", "delete", "kv"];
/** A key that the command would take for a flag, or would split or unquote. */
const AWKWARD_KEY = /^$|^[-"']|=|[\0\p{Cs}]/u;
/** No argument can hold these. */
const UNPASSABLE = /[\0\p{Cs}]/u;

/** Tells by its name whether a field may hold a secret. */
export function isSensitive(name: string): boolean {
  return SENSITIVE.test(name);
}

/** Joins the words after `strongroom`, quoted for a POSIX shell. */
export function commandLine(words: readonly string[], namespace: string): string {
  const variable = namespace === "" ? [] : [`VAULT_NAMESPACE=${quoted(namespace)}`];
  const isPadded = (word: string): boolean =>
    TRIMS_PATH.includes(words[0] ?? "") && /^[^-=/][^=/]*\//.test(word) && word !== word.trimEnd();
  return [...variable, "strongroom", ...words.map((word) => quoted(isPadded(word) ? `${word}/` : word))].join(" ");
}

/** Returns the words that give a secret's data to `kv put`, `kv patch` or `write`. The command asks for each value. */
export function secretWords(data: JsonObject): string[] {
  const entries = Object.entries(data);
  if (entries.length === 0 || entries.some(([key]) => AWKWARD_KEY.test(key))) return ["@data.json"];
  return entries.flatMap(([key, value]) => askedWords(key, value));
}

/**
 * Returns the words that give a request's fields to `write` or `patch`. The command asks for the sensitive ones.
 * `isUntyped` names the fields that the server does not convert, where `1` and `"1"` differ.
 */
export function fieldWords(body: JsonObject, isUntyped: (name: string) => boolean = () => false): string[] {
  return Object.entries(body).flatMap(([name, value]) => {
    if (holdsSecret(name, value)) return askedWords(name, value);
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

/** True if a value, or a member at any depth, is text under a sensitive name. */
function holdsSecret(name: string, value: Json): boolean {
  if (typeof value === "string")
    return value !== "" && isSensitive(name) && !(/ur[il]$/.test(name) && PLAIN_URL.test(value));
  if (Array.isArray(value)) return value.some((item: Json) => holdsSecret(name, item));
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([key, member]) => holdsSecret(isSensitive(name) ? name : key, member as Json));
}

function askedWords(key: string, value: Json): string[] {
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
