/** Prints results as Vault's two-column tables, as JSON, as YAML, or as a single raw field. */

import { exactSource } from "@strongroom/json/exact";
import { formatDuration } from "@strongroom/runtime";
import { EXIT, UndeliveredError } from "../errors.ts";
import type { ApiBody } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";
import type { Format } from "./format.ts";
import { escapedFor, jsonText } from "./json-text.ts";
import { withoutControls } from "./stream-output.ts";

export type Row = readonly string[];

/** Formats a table: columns are as wide as their widest cell, three spaces apart, under an underlined header. */
export function table(header: Row, rows: readonly Row[]): string {
  const all = [header, header.map((title) => "-".repeat(title.length)), ...rows];
  const widths = header.map((_, column) => all.reduce((width, row) => Math.max(width, lengthOf(row[column] ?? "")), 0));
  return `${all
    .map((row) =>
      row
        .map((cell, column) => pad(cell, widths[column] ?? 0))
        .join("   ")
        .trimEnd(),
    )
    .join("\n")}\n`;
}

/** Formats a table whose cells other clients have chosen, so that they cannot control the terminal. */
export function escapedTable(header: Row, rows: readonly Row[]): string {
  const escaped = rows.map((row) => row.map(withoutControls));
  return table(header, escaped);
}

/** Formats an object as a table with the columns `Key` and `Value`, sorted by key. */
export function keyValueTable(
  data: Readonly<Record<string, unknown>>,
  show: (name: string, value: unknown) => string = displayMember,
): string {
  const rows = Object.keys(data)
    .sort()
    .map((key) => [key, show(key, data[key])]);
  return table(["Key", "Value"], rows);
}

const DURATION_NAME = /(?:^|_)(?:period|ttl|duration)$|^refresh_interval$/;

/** Formats a member of a response as in Vault's tables: durations as `1h30m`. */
export function displayMember(name: string, value: unknown): string {
  return typeof value === "number" && DURATION_NAME.test(name) ? displayDuration(value) : display(value);
}

/** As Vault's CLI: without zeros at the end, such as `1h30m`, `5m`, `0s`. */
function displayDuration(seconds: number): string {
  if (!Number.isInteger(seconds)) return `${seconds}s`;
  return formatDuration(seconds).replace(/m0s$/, "m").replace(/h0m$/, "h");
}

/** Formats a value as in Vault's tables, which print it in Go's format. */
export function display(value: unknown): string {
  if (value === null || value === undefined) return "<nil>";
  if (typeof value === "string") return value;
  const source = exactSource(value);
  if (source !== undefined) return source;
  if (Array.isArray(value)) return `[${value.map(display).join(" ")}]`;
  if (typeof value === "object") {
    const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
    return `map[${members.map(([key, member]) => `${key}:${display(member)}`).join(" ")}]`;
  }
  return JSON.stringify(value);
}

export interface Printable {
  /** The server's whole response, which all formats but `table` print. */
  readonly body: ApiBody;
  /** Fields for `-field` and `table`. Default: the `data` of the body. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Replaces the two-column table. */
  readonly table?: () => string;
}

/** Prints a result in the given format, after its warnings. Returns the exit code. */
export async function print(context: Context, format: Format, printable: Printable, field?: string): Promise<number> {
  const { body, fields = body.data ?? {}, table: text } = wrappingOf(printable.body) ?? printable;
  if (field !== undefined) return printField(context, format, { body, fields }, field);
  if (format === "table") {
    printWarnings(context, body);
    context.terminal.out(text?.() ?? keyValueTable(fields));
  } else context.terminal.out(await serialized(context, format === "raw" ? "json" : format, body));
  return EXIT.ok;
}

/** A wrapped response has no data, so its token takes the place of any command's table. */
function wrappingOf(body: ApiBody): Printable | undefined {
  const { wrap_info: wrap } = body;
  if (wrap?.["token"] === undefined) return undefined;
  const fields = {
    wrapping_token: wrap["token"],
    wrapping_accessor: wrap["accessor"],
    wrapping_token_ttl: wrap["ttl"],
    wrapping_token_creation_time: wrap["creation_time"],
    wrapping_token_creation_path: wrap["creation_path"],
    ...(wrap["wrapped_accessor"] !== undefined && { wrapped_accessor: wrap["wrapped_accessor"] }),
  };
  const rows = Object.entries(fields).map(([key, value]) => [key, displayMember(key, value)]);
  return { body, fields, table: () => table(["Key", "Value"], rows) };
}

export function printWarnings(context: Context, body: ApiBody | undefined): void {
  for (const warning of body?.warnings ?? []) context.terminal.error(`WARNING! ${warning}\n`);
}

/**
 * Reports the success of a request without a result: prints `sentence` in the table format and nothing in the formats
 * for programs, as in Vault's tool.
 */
export function printDone(context: Context, format: Format, sentence: string): number {
  if (format === "table") context.terminal.out(`${sentence}\n`);
  return EXIT.ok;
}

async function printField(
  context: Context,
  format: Format,
  { body, fields = {} }: Printable,
  field: string,
): Promise<number> {
  // As in Vault's tool, the field `data` means the whole data if no field has that name.
  const whole = field === "data" && !Object.hasOwn(fields, field) && Object.keys(fields).length > 0;
  const value = whole ? fields : Object.hasOwn(fields, field) ? fields[field] : undefined;
  // A null field counts as missing; otherwise a script would continue with the text "<nil>".
  if (value === undefined || value === null) {
    const present = Object.keys(fields)
      .filter((name) => fields[name] != null)
      .sort();
    throw new UndeliveredError(
      `Field "${field}" not present in the response. It has: ${present.join(", ") || "no fields"}.`,
      body,
    );
  }
  if (format === "json" || format === "yaml") context.terminal.out(await serialized(context, format, value));
  else {
    // Lists are printed as in Vault's tool, objects as JSON, so that other programs can parse them.
    const isObject = typeof value === "object" && !Array.isArray(value) && exactSource(value) === undefined;
    const text = isObject ? escapedFor(context.terminal, JSON.stringify(value)) : display(value);
    // A line end follows only on a terminal; a pipe receives the exact value.
    context.terminal.out(context.terminal.interactive ? `${text}\n` : text);
  }
  return EXIT.ok;
}

export async function printKeys(context: Context, format: Format, body: ApiBody): Promise<number> {
  if (body.wrap_info != null) return print(context, format, { body });
  const keys = Array.isArray(body.data?.["keys"]) ? body.data["keys"].map(String) : [];
  const rows = keys.map((key) => [key]);
  if (format === "json" || format === "yaml") context.terminal.out(await serialized(context, format, keys));
  else context.terminal.out(format === "raw" ? keys.map((key) => `${key}\n`).join("") : table(["Keys"], rows));
  return EXIT.ok;
}

/** Prints a list of keys with a column for each member of `key_info`. */
export async function printDetailedKeys(context: Context, format: Format, body: ApiBody): Promise<number> {
  const { keys = [], key_info: info = {} } = (body.data ?? {}) as {
    readonly keys?: readonly string[];
    readonly key_info?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  };
  const columns = [...new Set(Object.values(info).flatMap(Object.keys))].sort();
  const rows = keys.map((key) => [key, ...columns.map((column) => display(info[key]?.[column]))]);
  return print(context, format, { body, table: () => table(["Keys", ...columns], rows) });
}

/** Loads the package for YAML, a twentieth of the time that a command takes, only for those that print it. */
async function serialized({ terminal }: Context, format: "json" | "yaml", value: unknown): Promise<string> {
  return format === "json" ? jsonText(terminal, value) : (await import("./yaml.ts")).yaml(value);
}

function pad(cell: string, width: number): string {
  return cell + " ".repeat(Math.max(0, width - lengthOf(cell)));
}

/** Counts characters instead of UTF-16 units, as a terminal does. */
function lengthOf(cell: string): number {
  return Array.from(cell).length;
}
