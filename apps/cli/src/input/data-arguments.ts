/**
 * Parses `key=value` arguments as Vault's tool does. `key=@file` reads the value from a file, `key=-` from standard
 * input. `@file` and `-` alone are JSON, YAML or `.env` files, whose members are merged in. A key that is given more
 * than once becomes a list. `\@` and `\-` escape a value that begins with `@`, and a dash.
 */

import { readFileSync } from "node:fs";
import { parseExactly } from "@strongroom/json/exact";
import { asError, utf8 } from "@strongroom/runtime";
import { looksLikeEnvFile, parseEnvFile, preambleOf } from "@strongroom/variables";
import { LocalError } from "../errors.ts";
import { requireUnchanged } from "./changed-arguments.ts";
import type { Context } from "./context.ts";
import { readInputSecret, readInputText, readText, textOf } from "./text-input.ts";

export type Members = ReadonlyMap<string, unknown>;

const FROM_INPUT = /^(?:[^=]+=)?-$/;
const BINARY_ADVICE = "Encode binary values first, for instance with base64.";

/**
 * Returns the JSON text of the request. A single JSON object is passed on as text, so its numbers stay exact. Throws
 * `LocalError`.
 */
export async function dataArguments(context: Context, args: readonly string[]): Promise<string> {
  const [first = ""] = args;
  if (args.length === 1 && isWhole(first)) return readObject(context, first);
  const members = await dataMembers(context, args);
  warnOfHistory(context, args);
  return jsonOf(members);
}

/** Returns the same data as members; those of a JSON object are parsed by `parseExactly`. Throws `LocalError`. */
export async function dataMembers(context: Context, args: readonly string[]): Promise<Members> {
  if (args.filter((argument) => FROM_INPUT.test(argument)).length > 1) {
    throw new LocalError("Standard input can be read only once: give - in one place.");
  }
  const members = new Map<string, unknown>();
  for (const [i, argument] of args.entries()) {
    if (isWhole(argument)) {
      const object = parseExactly(await readObject(context, argument)) as object;
      for (const [key, value] of Object.entries(object)) members.set(key, value);
      continue;
    }
    const at = argument.indexOf("=");
    if (at <= 0) {
      // The message does not repeat the argument: it may be a secret whose key was forgotten.
      throw new LocalError(
        `Invalid data (item ${i + 1}): give key=value, key=@file or key=-, or @file or - for a JSON object or a .env file.`,
      );
    }
    const key = argument.slice(0, at);
    const value = await readValue(context, key, argument.slice(at + 1));
    members.set(key, members.has(key) ? [members.get(key), value].flat() : value);
  }
  return members;
}

export function jsonOf(members: Members): string {
  return `{${[...members].map(([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`).join(",")}}`;
}

/** Warns on a terminal about values that the shell's history and the process list show, unless one is prompted for. */
export function warnOfHistory({ terminal }: Context, args: readonly string[]): void {
  if (args.some((argument) => /^[^=]+=-$/.test(argument))) return;
  if (!terminal.interactive || !args.some((argument) => /^[^=]+=(?!@|-$)/.test(argument))) return;
  terminal.error(
    "WARNING! A value given as key=value stays in the shell's history. For a secret, give key=- to be prompted, key=@file or @file.json.\n",
  );
}

function isWhole(argument: string): boolean {
  return argument === "-" || (argument.startsWith("@") && !argument.includes("="));
}

async function readValue(context: Context, key: string, given: string): Promise<string> {
  if (given === "-") return readInputSecret(context, `the value of ${key}`, BINARY_ADVICE);
  if (!given.startsWith("@")) {
    requireUnchanged(context, { name: key, value: given });
    return given === "\\-" || given.startsWith("\\@") ? given.slice(1) : given;
  }
  const file = given.slice(1);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    // The message does not repeat the name: it may be a password that begins with @.
    const reason = asError(cause).message.replace(/, .*/s, "");
    throw new LocalError(
      `Cannot read the value of ${key} from the file named after the @: ${reason}. For a value that begins with @, write \\@ in its place.`,
      { cause },
    );
  }
  return textOf(bytes, `the value of ${key} from ${file}`, BINARY_ADVICE);
}

async function readObject(context: Context, argument: string): Promise<string> {
  const fromInput = argument === "-";
  const text = fromInput ? await readInputText(context, "the data") : readText(argument.slice(1), "the data");
  const source = fromInput ? "standard input" : argument.slice(1);
  const first =
    text
      .split(/[\r\n]/)
      .map((line) => line.trim())
      .find((line) => /^[^#]/.test(line)) ?? "";
  // A line such as "Error: not found" in a pipe is YAML too, and must not replace a secret.
  if (first === "---" || (/\.ya?ml$/i.test(source) && !/^(?:$|\{|[^:=]*=)/.test(first)))
    return (await import("./yaml-data.ts")).jsonOfYaml(text, source);
  if (looksLikeEnvFile(text)) {
    if (/^[\w.-]+:(?: |$)/.test(first))
      throw new LocalError(
        `${source}: expected NAME=value. If this is YAML, begin it with the line ---, or end the file's name in .yaml.`,
      );
    const { members, warnings } = parseEnvFile(text, source);
    if (members.size === 0) throw new LocalError(`There is no data in ${source}.`);
    for (const warning of warnings) context.terminal.error(`WARNING! ${warning}\n`);
    return jsonOf(members);
  }
  if (text.trim() === "") throw new LocalError(`There is no data in ${source}.`);
  const preamble = preambleOf(text);
  if (preamble !== undefined) throw new LocalError(`The data in ${source} is not valid JSON. ${preamble}`);
  const bytes = utf8(text);
  const { DEFAULT_JSON_LIMITS, JsonError, scanJson } = await import("@strongroom/json");
  try {
    scanJson(bytes, DEFAULT_JSON_LIMITS);
  } catch (cause) {
    if (!(cause instanceof JsonError)) throw cause;
    const before = new TextDecoder().decode(bytes.subarray(0, cause.offset)).split("\n");
    const place = `line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1}`;
    throw new LocalError(`The data in ${source} is not valid JSON at ${place}: ${cause.message}`, { cause });
  }
  if (!/^\s*\{/.test(text)) throw new LocalError(`The data in ${source} is not a JSON object.`);
  return text;
}
