/** Text that a command reads from files and from standard input. */

import { readFileSync } from "node:fs";
import { END_OF_INPUT_KEYS, mayHaveLostCharacters } from "@strongroom/os";
import { decodeText } from "@strongroom/runtime";
import { attempt, LocalError } from "../errors.ts";
import type { Context } from "./context.ts";
import { LOST_CHARACTERS } from "./terminal.ts";

/** Reads a file. `what` names its role in messages, such as "the policy". Throws `LocalError`. */
export function readText(path: string, what: string, advice?: string): string {
  return textOf(readBytes(path, what), `${what} from ${path}`, advice);
}

/** Reads a certificate or key file. PEM is ASCII, but the comments around it may be in any encoding. Throws `LocalError`. */
export function readPem(path: string, what: string): string {
  const bytes = readBytes(path, what);
  const start = bytes.indexOf("-----BEGIN ");
  return start < 0 ? textOf(bytes, `${what} from ${path}`) : bytes.toString("latin1", start);
}

/** Reads a document from standard input, up to its end. Throws `LocalError`. */
export async function readInputText(
  { terminal, environment }: Context,
  what: string,
  advice?: string,
): Promise<string> {
  if (terminal.inputIsTerminal === true) {
    terminal.error(`Enter ${what}, and end with ${END_OF_INPUT_KEYS}. The text is shown.\n`);
  }
  const text = textOf(await terminal.readInput(), `${what} from standard input`, advice);
  if (terminal.inputIsTerminal !== true && mayHaveLostCharacters(environment, text)) terminal.error(LOST_CHARACTERS);
  return text;
}

/** Reads a secret: all bytes of a pipe, or at a terminal one hidden line without its Enter. Throws `LocalError`. */
export async function readInputSecret(context: Context, what: string, advice?: string): Promise<string> {
  if (context.terminal.inputIsTerminal !== true) return readInputText(context, what, advice);
  const typed = await context.terminal.promptHidden(`Enter ${what} (will be hidden): `);
  if (typed === "") throw new LocalError(`Nothing was entered for ${what}.`);
  return typed;
}

/** Reads a token or a key share like `readInputSecret`, without white space around it. */
export async function readInputWord(context: Context, what: string): Promise<string> {
  return (await readInputSecret(context, what)).trim();
}

/** Decodes text. `source` completes "Cannot read …" in the message. Throws `LocalError`. */
export function textOf(bytes: Uint8Array, source: string, advice = "Save it as UTF-8."): string {
  return attempt(`Cannot read ${source}`, () => decodeText(bytes), `. ${advice}`);
}

export function readBytes(path: string, what: string): Buffer {
  return attempt(`Cannot read ${what} from ${path}`, () => readFileSync(path));
}
