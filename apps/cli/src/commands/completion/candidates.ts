/** Completes the last word of a command line: commands, options, and names from the server. */
import { trimEnd } from "@strongroom/runtime";
import type { Commands } from "../../command.ts";
import { type CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { type FlagDeclarations, type FlagValues, isOffered, parseFlags } from "../../input/flags.ts";
import { NAMES, type Name } from "./names.ts";

/** `files`: the shell completes a file's name. */
export type Candidates = readonly Name[] | "files";

/** A shell that waits for longer seems to hang. */
const TIMEOUT_MS = 2000;

const EVERY = Number.POSITIVE_INFINITY;
/** What the first arguments of a command name. The first pattern that matches applies. */
const SUBJECTS: readonly (readonly [pattern: RegExp, subject: keyof typeof NAMES, count: number])[] = [
  [/^(?:kv enable-versioning|secrets (?:disable|move|tune))$/, "engines", 1],
  [/^auth (?:disable|help|move|tune)$/, "methods", 1],
  [/^policy (?:delete|diff|history|read|rollback|write)$/, "policies", 1],
  [/^audit disable$/, "devices", 1],
  [/^(?:run|kv (?:copy|diff|move))$/, "secrets", EVERY],
  [/^kv /, "secrets", 1],
  [/^(?:delete|list|patch|path-help|policy explain|read|scan|write)$/, "paths", 1],
];

/** `words` are those after the program's name; the last one is incomplete and may be empty. */
export async function completions(context: Context, commands: Commands, words: readonly string[]): Promise<Candidates> {
  const typed = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const name = commandOf(commands, before);
  const entry = commands[name];
  if (entry === undefined) return fitting(commandWords(commands, before), typed);
  const args = before.slice(name.split(" ").length);
  if (args.includes("--")) return "files";
  const { flags } = await entry.load();
  if (/^-[^=]*$/.test(typed)) return fitting(flagWords(flags), typed.replace(/^--/, "-"));

  // A flag's value, after "=" or as a word of its own.
  const [, inline = "", value = typed] = /^(--?[^=]+=)(.*)$/s.exec(typed) ?? [];
  const flag = /^--?([^=]+)=?$/.exec(inline || (args.at(-1) ?? ""))?.[1] ?? "";
  const isValue = inline !== "" || (flags[flag] !== undefined && flags[flag].kind !== "switch");
  const { values } = flags[flag] ?? {};
  if (isValue && values !== undefined)
    return fitting(
      values.map((word) => ({ word })),
      value,
      inline,
    );
  if (isValue && flag !== "mount") return "files";

  const position = args.filter((word) => !word.startsWith("-")).length;
  const [, subject, count = 0] = SUBJECTS.find(([pattern]) => pattern.test(name)) ?? [];
  if (!isValue && (subject === undefined || position >= count)) return "files";
  const given = parseFlags(
    args.filter((word) => /^-.+=/.test(word)),
    flags,
  ).flags as FlagValues<typeof CONNECTION_FLAGS> & { readonly mount?: string };
  const api = new ServerApi({
    ...connectionFrom(context, given),
    wrapTtl: undefined,
    retries: 0,
    timeoutMs: TIMEOUT_MS,
  });
  if (isValue || subject === undefined) return fitting(await NAMES.engines(api, value), value, inline);
  const mount = given.mount === undefined ? "" : `${trimEnd(given.mount, "/")}/`;
  // `run` also takes NAME=PATH.
  const [, named = "", path = value] = (name === "run" && /^([^/=]+=)(.*)$/s.exec(value)) || [];
  const names = await NAMES[subject](api, mount + path);
  return fitting(
    names.map((found) => ({ ...found, word: found.word.slice(mount.length) })),
    path,
    named,
  );
}

function fitting(names: readonly Name[], typed: string, before = ""): readonly Name[] {
  return names.filter(({ word }) => word.startsWith(typed)).map((name) => ({ ...name, word: before + name.word }));
}

/** The longest command at the start of the words, or an empty text. */
function commandOf(commands: Commands, words: readonly string[]): string {
  for (let length = words.length; length > 0; length--) {
    const name = words.slice(0, length).join(" ");
    if (Object.hasOwn(commands, name)) return name;
  }
  return "";
}

/** The next word of the commands that begin with `before`. */
function commandWords(commands: Commands, before: readonly string[]): readonly Name[] {
  const next = new Map<string, Name>();
  for (const [name, { summary }] of Object.entries(commands)) {
    const words = name.split(" ");
    const word = words[before.length];
    if (word === undefined || before.some((given, i) => given !== words[i])) continue;
    next.set(word, words.length === before.length + 1 ? { word, about: summary } : { word });
  }
  return [...next.values()];
}

function flagWords(flags: FlagDeclarations): readonly Name[] {
  return Object.entries(flags)
    .filter(([, flag]) => isOffered(flag))
    .map(([name, { kind, help }]) => ({
      word: `-${name}${kind === "switch" ? "" : "="}`,
      about: help.replace(/[.:;] .*/s, "").replace(/\.$/, ""),
    }));
}
