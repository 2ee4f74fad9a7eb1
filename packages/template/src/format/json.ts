/** Reads and writes JSON as Go's `encoding/json` does. */
import { type Budget, orUndefined } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { deeper, isList, JsonNumber, NIL_LIST, Struct, sortedEntries, type Value } from "../values/value.ts";

/** Parses JSON. Numbers keep their digits, or become `float64` as in Go's `json.Unmarshal`. Throws `FunctionError`. */
export function parseJson(text: string, numbers: "exact" | "float" = "exact"): Value {
  const revive = (_key: string, value: unknown, parsed?: { readonly source?: string }): unknown =>
    typeof value === "number" && numbers === "exact" ? new JsonNumber(parsed?.source ?? String(value)) : value;
  const data: unknown = orUndefined(() => JSON.parse(text, revive));
  // The parser's own message quotes the text.
  if (data === undefined) throw new FunctionError("the text is not valid JSON");
  return adopt(data, 0);
}

function adopt(data: unknown, depth: number): Value {
  if (typeof data === "string") return data.toWellFormed();
  if (typeof data !== "object" || data === null || data instanceof JsonNumber) return data as Value;
  const inner = deeper(depth);
  if (Array.isArray(data)) return data.map((item) => adopt(item, inner));
  return new Map(Object.entries(data).map(([key, item]) => [key.toWellFormed(), adopt(item, inner)]));
}

export interface JsonStyle {
  /** Indents by two spaces. */
  readonly pretty?: boolean;
  /** Leaves `<`, `>` and `&` as they are. */
  readonly unescaped?: boolean;
}

/** Writes JSON with sorted keys. */
export function toJson(value: Value, budget: Budget, { pretty = false, unescaped = false }: JsonStyle = {}): string {
  const escapes = unescaped ? /[\u2028\u2029\p{Cs}]/gu : /[<>&\u2028\u2029\p{Cs}]/gu;
  const string = (text: string): string => {
    budget.spend(0, text.length);
    let quoted = "";
    let start = 0;
    for (const { 0: character, index } of text.matchAll(escapes)) {
      budget.spend(0, 6);
      const code = character.toWellFormed().charCodeAt(0).toString(16).padStart(4, "0");
      quoted += `${JSON.stringify(text.slice(start, index)).slice(1, -1)}\\u${code}`;
      start = index + 1;
    }
    return `"${quoted}${JSON.stringify(text.slice(start)).slice(1)}`;
  };
  const write = (item: Value, depth: number): string => {
    budget.spend(1, pretty ? 2 * depth : 0);
    if (typeof item === "string") return string(item);
    if (typeof item === "number") return formatNumber(item);
    if (typeof item !== "object" || item === null) return String(item);
    if (item instanceof JsonNumber) {
      budget.spend(0, item.text.length);
      return item.text;
    }
    if (item instanceof Uint8Array) return string(Buffer.from(item).toString("base64"));
    if (item === NIL_LIST) return "null";
    const text = item instanceof Struct ? item.marshalText() : undefined;
    if (text !== undefined) return string(text);
    const inner = deeper(depth);
    const members = isList(item)
      ? item.map((member) => write(member, inner))
      : (item instanceof Struct ? [...item.fields] : sortedEntries(item)).map(
          ([key, member]) => `${string(key)}:${pretty ? " " : ""}${write(member, inner)}`,
        );
    const line = (level: number): string => (pretty && members.length > 0 ? `\n${"  ".repeat(level)}` : "");
    const body = line(inner) + members.join(`,${line(inner)}`) + line(depth);
    return isList(item) ? `[${body}]` : `{${body}}`;
  };
  return write(value, 0);
}

function formatNumber(value: number): string {
  if (!Number.isFinite(value)) throw new FunctionError("JSON has no infinite numbers and no NaN");
  return Object.is(value, -0) ? "-0" : String(value);
}
