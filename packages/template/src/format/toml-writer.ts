/** Writes TOML as Go's `BurntSushi/toml` does. */
import type { Budget } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { deeper, isList, JsonNumber, Struct, sortedEntries, type Value } from "../values/value.ts";
import { formatFloat, numberOfJson } from "./numbers.ts";

/** Writes a map as a document, and any other value as it would stand after `=`. Null members are left out. */
export function toToml(value: Value, budget: Budget): string {
  const lines: string[] = [];
  const table = (members: Value, path: readonly string[]): void => {
    const indent = "  ".repeat(path.length);
    deeper(path.length);
    for (const [key, item] of entriesOf(members)) {
      const inner = [...path, keyOf(key)];
      const name = inner.join(".");
      budget.spend(1, indent.length + name.length);
      if (isTable(item)) {
        lines.push(...(path.length === 0 ? [""] : []), `${indent}[${name}]`);
        table(item, inner);
      } else if (isTables(item)) {
        for (const member of item) {
          budget.spend(1, indent.length + name.length);
          lines.push("", `${indent}[[${name}]]`);
          table(member, inner);
        }
      } else lines.push(`${indent}${keyOf(key)} = ${inline(item, budget, 0)}`);
    }
  };
  if (!isTable(value)) return inline(value, budget, 0);
  table(value, []);
  return lines.join("\n");
}

function isTable(value: Value): boolean {
  return value instanceof Map || (value instanceof Struct && value.marshalText() === undefined);
}

function isTables(value: Value): value is readonly Value[] {
  return isList(value) && value.length > 0 && value.every(isTable);
}

/** Plain values come first, because a header would take the later ones into its table. */
function entriesOf(table: Value): [string, Value][] {
  const all = table instanceof Struct ? [...table.fields] : table instanceof Map ? sortedEntries(table) : [];
  const rank = ([, item]: [string, Value]): number => Number(isTable(item) || isTables(item));
  return all.filter(([, item]) => item !== null).sort((a, b) => rank(a) - rank(b));
}

function inline(given: Value, budget: Budget, depth: number): string {
  const value = given instanceof JsonNumber ? numberOfJson(given.text) : given;
  budget.spend(1, typeof value === "string" ? value.length : 0);
  if (value === null) throw new FunctionError("TOML has no null");
  if (typeof value === "string") return stringOf(value);
  if (typeof value === "number") {
    const text = formatFloat(value, "f").toLowerCase().replace("+inf", "inf");
    return /[.n]/.test(text) ? text : `${text}.0`;
  }
  if (typeof value !== "object") return String(value);
  const member = (item: Value): string => inline(item, budget, deeper(depth));
  if (value instanceof Uint8Array) return `[${value.join(", ")}]`;
  if (isList(value)) return `[${value.map(member).join(", ")}]`;
  const text = value instanceof Struct ? value.marshalText() : undefined;
  const pairs = (): string[] =>
    entriesOf(value).map(([key, item]) => {
      budget.spend(0, key.length);
      return `${keyOf(key)} = ${member(item)}`;
    });
  return text ?? `{${pairs().join(", ")}}`;
}

function keyOf(key: string): string {
  return /^[\w-]+$/.test(key) ? key : stringOf(key);
}

function stringOf(text: string): string {
  return JSON.stringify(text.toWellFormed()).replaceAll("\x7f", "\\u007f");
}
