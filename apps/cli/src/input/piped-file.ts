/** Lets a command read a pipe more than once. */

import { closeSync, createReadStream, statSync, writeFileSync } from "node:fs";
import { STANDARD_INPUT_PATH } from "@strongroom/os";
import { asError, orUndefined } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Terminal } from "./terminal.ts";

/** True for `-`, and for a path whose content is gone once it is read. */
export function isPiped(place: string): boolean {
  if (place === "-") return true;
  const stats = orUndefined(() => statSync(place));
  return stats !== undefined && (stats.isFIFO() || stats.isSocket() || stats.isCharacterDevice());
}

/** Returns the bytes of standard input for `-`, and otherwise those of the path. Throws `LocalError` for a terminal. */
export function bytesAt(terminal: Terminal, place: string): AsyncIterable<Uint8Array> {
  // Standard input may be a socket, which cannot be opened by its path.
  if (place !== "-" && place !== STANDARD_INPUT_PATH) return createReadStream(place);
  if (terminal.inputIsTerminal === true)
    throw new LocalError("Standard input is a terminal. Redirect it, or give a file.");
  return terminal.inputBytes();
}

/**
 * Returns `place`, or for a pipe the path of a copy that ends with the process. `folders` are the preferred places for it.
 * Throws `LocalError`.
 */
export async function rereadable(terminal: Terminal, place: string, folders: readonly string[] = []): Promise<string> {
  if (!isPiped(place)) return place;
  const bytes = bytesAt(terminal, place);
  const { scratchFile } = await import("@strongroom/os/programs");
  let copy: number | undefined;
  try {
    const { descriptor, path } = scratchFile(folders);
    copy = descriptor;
    for await (const piece of bytes) writeFileSync(copy, piece);
    return path;
  } catch (cause) {
    if (copy !== undefined) closeSync(copy);
    const advice = "TMPDIR names the folder for it.";
    throw new LocalError(`Cannot keep a copy of the pipe ${place}: ${asError(cause).message}. ${advice}`, { cause });
  }
}
