/** The flags of the commands that write data: values typed at a prompt, and values that are not text. */

import { parseExactly } from "@strongroom/json/exact";
import { utf8 } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Context } from "./context.ts";
import { dataArguments, dataMembers, jsonOf, type Members, warnOfHistory } from "./data-arguments.ts";
import type { FlagValues } from "./flags.ts";

export const DATA_FLAGS = {
  ask: {
    kind: "list",
    value: "KEY",
    help: "Ask for the value of KEY on the terminal, without showing it. May be given more than once.",
  },
  json: {
    kind: "list",
    value: "KEY",
    help: "The value of KEY is JSON, such as a number, a list or an object. May be given more than once.",
  },
} as const;

/** An argument whose value comes from a file or from standard input. */
const READ_VALUE = /^([^=]+)=(?:@|-$)/;

/** Returns the JSON text of the data, or undefined if the command line gives none. Throws `LocalError`. */
export async function givenData(
  context: Context,
  args: readonly string[],
  { ask, json }: FlagValues<typeof DATA_FLAGS>,
): Promise<string | undefined> {
  const hasFlags = ask.length > 0 || json.length > 0;
  if (!hasFlags && !args.some((argument) => READ_VALUE.test(argument)))
    return args.length === 0 ? undefined : dataArguments(context, args);
  const members = new Map(await dataMembers(context, args));
  warnOfHistory(context, args);
  for (const key of new Set(ask)) {
    if (members.has(key)) throw new LocalError(`-ask=${key} names a key that already has a value. Give only one.`);
    members.set(key, await askedValue(context, key, json.includes(key)));
  }
  for (const key of new Set(json)) members.set(key, await parsedValue(key, members.get(key)));
  warnOfReadValues(context, args, members);
  return jsonOf(members);
}

/** Editors, `echo` and PowerShell end a line, which makes a password another one. A longer text, such as a public key, keeps its meaning. */
function warnOfReadValues({ terminal }: Context, args: readonly string[], members: Members): void {
  for (const key of new Set(args.flatMap((argument) => READ_VALUE.exec(argument)?.[1] ?? []))) {
    const value = members.get(key);
    if (typeof value !== "string") continue;
    const word = value.trimEnd();
    // A failed export leaves an empty file.
    if (value === "") terminal.error(`WARNING! The value of ${key} is empty.\n`);
    else if (word !== value && !/\s/.test(word)) {
      terminal.error(
        `WARNING! The value of ${key} ends with a line break or a space, which is sent too. To leave it out, use -ask=${key}, printf %s, or PowerShell's Set-Content -NoNewline.\n`,
      );
    }
  }
}

async function askedValue({ terminal }: Context, key: string, isJson: boolean): Promise<string> {
  // In a pasted script, the next command would become the value.
  if (terminal.ask === undefined) {
    throw new LocalError(`-ask=${key} needs a terminal. In a script, give ${key}=@FILE or ${key}=-.`);
  }
  const value = await terminal.promptHidden(`Value of ${key}${isJson ? " as JSON" : ""} (will be hidden): `);
  if (value === "")
    throw new LocalError(`Nothing was entered, so nothing was written. For an empty value, give ${key}=.`);
  return value;
}

async function parsedValue(key: string, text: unknown): Promise<unknown> {
  if (typeof text !== "string") throw new LocalError(`-json=${key} needs exactly one value for this key, as text.`);
  const { DEFAULT_JSON_LIMITS, scanJson } = await import("@strongroom/json");
  try {
    scanJson(utf8(text), DEFAULT_JSON_LIMITS);
    return parseExactly(text);
  } catch {
    // The parser's message may quote the value.
    throw new LocalError(`The value of ${key} is not valid JSON, or repeats a key.`);
  }
}
