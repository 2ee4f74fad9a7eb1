/** Lets a command read a pipe more than once. */
import { randomUUID } from "node:crypto";
import { closeSync, createReadStream, openSync, statSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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
  if (place !== "-" && place !== "/dev/stdin") return createReadStream(place);
  if (terminal.inputIsTerminal === true)
    throw new LocalError("Standard input is a terminal. Redirect it, or give a file.");
  return terminal.inputBytes();
}

/**
 * Returns `place`, or for a pipe the path of a copy. The copy has no name, so it ends with the process. It lies in the first of
 * `folders` that can be written, or else in the temporary directory. Throws `LocalError`.
 */
export async function rereadable(terminal: Terminal, place: string, folders: readonly string[] = []): Promise<string> {
  if (!isPiped(place)) return place;
  const bytes = bytesAt(terminal, place);
  let copy: number | undefined;
  try {
    copy = namelessFile(folders);
    for await (const piece of bytes) writeFileSync(copy, piece);
    return `/proc/self/fd/${copy}`;
  } catch (cause) {
    if (copy !== undefined) closeSync(copy);
    const advice = "TMPDIR names the folder for it.";
    throw new LocalError(`Cannot keep a copy of the pipe ${place}: ${asError(cause).message}. ${advice}`, { cause });
  }
}

function namelessFile([folder, ...others]: readonly string[]): number {
  const path = join(folder ?? tmpdir(), `.strongroom-${randomUUID()}`);
  try {
    const file = openSync(path, "wx", 0o600);
    unlinkSync(path);
    return file;
  } catch (error) {
    if (folder === undefined) throw error;
    return namelessFile(others);
  }
}
