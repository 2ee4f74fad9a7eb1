/** JSON for standard output. */
import type { Terminal } from "../input/terminal.ts";

type Reader = Pick<Terminal, "prefersAscii">;

/** Returns indented JSON with a line end. */
export function jsonText(terminal: Reader, value: unknown): string {
  return escapedFor(terminal, `${JSON.stringify(value, undefined, 2)}\n`);
}

/** Escapes all but ASCII in a JSON text, if its reader may decode it wrongly. */
export function escapedFor({ prefersAscii }: Reader, json: string): string {
  return prefersAscii === true ? json.replaceAll(/[\u0080-\uffff]/g, unitEscape) : json;
}

/** Returns JSON's escape of one unit of UTF-16. */
export function unitEscape(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
