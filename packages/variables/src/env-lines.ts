/**
 * Variables as lines. Shells and the many readers of `.env` files agree on the meaning of most quoted values, but not of
 * all: no reader understands a shell's way to write a quote inside of quotes, and shells replace a `$` that readers keep.
 */

import { shellQuoted } from "@strongroom/runtime/shell-quote";
import { VariableError } from "./variables.ts";

type Variables = ReadonlyMap<string, string>;

/** Characters that need no quotes anywhere. */
const PLAIN = /^[A-Za-z0-9_./:@%+,=-]*$/;

/** `export NAME='value'` for `eval` and `source` in a POSIX shell. Exact for every value. */
export function shellLines(variables: Variables): string {
  return linesOf(variables, (name, value) => `export ${name}=${shellQuoted(value)}`);
}

/** `$env:NAME = 'value'` for `Invoke-Expression`. Each variable is one line of ASCII, which every code page reads alike. */
export function powerShellLines(variables: Variables): string {
  return linesOf(variables, (name, value) => `$env:${name} = ${powerShellQuoted(value)}`);
}

/** Quotes a text for PowerShell 5 and 7, in printable ASCII. */
export function powerShellQuoted(text: string): string {
  if (/^[ -~]*$/.test(text)) return `'${text.replaceAll("'", "''")}'`;
  const escaped = text.replaceAll(/["$`]/g, "`$&");
  return `"${escaped.replaceAll(/[^ -~]/g, (unit) => `$([char]${unit.charCodeAt(0)})`)}"`;
}

/**
 * `NAME='value'` for readers of `.env` files and for shells. Throws `VariableError` for a value that they would not agree on.
 */
export function envLines(variables: Variables): string {
  return linesOf(variables, (name, value) => {
    if (PLAIN.test(value)) return `${name}=${value}`;
    if (/\r/.test(value)) throw unclear(name, "a carriage return");
    // In single quotes, some readers take a backslash for an escape if another one or the closing quote follows.
    if (!/'|\\(?:\\|$)/.test(value)) return `${name}='${value}'`;
    if (/["\\]/.test(value)) throw unclear(name, value.includes("\\") ? "a backslash" : "both kinds of quotes");
    // A shell that sources the file would expand these in double quotes, and run commands.
    if (/[$`]/.test(value)) throw unclear(name, "a single quote together with $ or `");
    return `${name}="${value}"`;
  });
}

function linesOf(variables: Variables, line: (name: string, value: string) => string): string {
  return [...variables].map(([name, value]) => `${line(name, value)}\n`).join("");
}

function unclear(name: string, what: string): VariableError {
  return new VariableError(
    `The value of ${name} contains ${what}, which shells and readers of .env files interpret in different ways. Use -format=shell, or pass the secret with: strongroom run`,
  );
}
