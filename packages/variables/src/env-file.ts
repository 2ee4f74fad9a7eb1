/**
 * Parses the lines `NAME=value` of a `.env` file. Shells and the programs that read such files differ in details. This
 * parser accepts what they agree on, and warns of the rest or refuses it by line: a secret that is stored wrongly is noticed
 * too late. The console uses it too, so it needs no module of Node.
 */
import { StrongroomError } from "@strongroom/runtime/errors";

/** A line cannot be read. The message names the line and never quotes a value. */
export class EnvFileError extends StrongroomError {
  readonly code = "env_file";
}

export interface EnvFile {
  readonly members: ReadonlyMap<string, string>;
  /** The line at which each member begins. */
  readonly lines: ReadonlyMap<string, number>;
  /** What other readers of the file may see differently. */
  readonly warnings: readonly string[];
}

/** `export NAME =`; names may have dots and dashes, as in most readers. */
const ASSIGNMENT = /[^\S\n]*(?:export[^\S\n]+)?([A-Za-z_][\w.-]*)[^\S\n]*=/y;
const SPACE = /[^\S\n]*/y;
const IGNORED = /[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y;
/** A quoted value; a shell writes a quote within single quotes as `'\''`. */
const QUOTED = { "'": /'([^']*(?:'\\''[^']*)*)'/y, '"': /"((?:[^"\\]|\\[\s\S])*)"/y, "`": /`([^`]*)`/y } as const;
type Quote = keyof typeof QUOTED;
const QUOTES: ReadonlySet<string> = new Set(Object.keys(QUOTED));
const PLAIN = /[^\n]*/y;
/** The escapes of a shell, and line breaks. */
const ESCAPE = /\\(?:r\\n|[n"\\$`])/g;
const LINE_BREAKS: Readonly<Record<string, string>> = { "\\n": "\n", "\\r\\n": "\r\n" };

/** What a shell replaces with a variable or the output of a command. */
const EXPANSION = /\$[\w{([@*#?$!-]|`/;
const NOT_REPLACED = "has a $ or ` that is stored as written, not expanded. Write the full value";

/** Text without quotes that is not read alike everywhere. The first match gives the warning. */
const PLAIN_DOUBTS: readonly (readonly [RegExp, string])[] = [
  [/\\/, "has a backslash that is kept, but that a shell drops"],
  [EXPANSION, NOT_REPLACED],
  [/#/, "has a # that is kept, but at which some readers begin a comment"],
  [/["']/, "has quotes that are kept, but that a shell drops"],
  [/\s[A-Za-z_]\w*=/, "is the whole rest of the line, where a shell sets several variables"],
  [/[\s;&|<>()]/, "is the whole rest of the line, but a shell ends it at a space or at one of ;&|<>()"],
  [/(?:^|:)~/, "has a ~ that is kept, but that a shell replaces with a home directory"],
];

/** True unless the text is empty, begins like JSON, or has a JSON object before any variable. */
export function looksLikeEnvFile(text: string): boolean {
  return !/^(?:$|[{["]|(?:-?\d[\d.eE+-]*|true|false|null)$)/.test(text.trim()) && preambleOf(text) === undefined;
}

/** Returns the advice for a text that has a comment, a code fence or other words before a JSON object. */
export function preambleOf(text: string): string | undefined {
  if (/^[{["]/.test(text.trimStart())) return undefined;
  const lines = text.split("\n").map((line) => line.trim());
  const at = lines.findIndex((line) => !/^(?:#|\/\/)/.test(line) && /[={]/.test(line));
  if (!/^(?:\{|\/\*[^={]*\{)/.test(lines[at] ?? "")) return undefined;
  return `JSON has no comments or code fences: remove all that stands around the object, which begins in line ${at + 1}.`;
}

/**
 * `source` names the file in errors, which never contain values. A value that matches `ours` is meant for no other reader,
 * so its spelling causes no warning. Throws `EnvFileError`.
 */
export function parseEnvFile(given: string, source: string, ours?: RegExp): EnvFile {
  const text = given.replace(/\r\n?/g, "\n");
  const members = new Map<string, string>();
  const lines = new Map<string, number>();
  const warnings: string[] = [];
  let [at, line] = [0, 1];
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null) return null;
    at = pattern.lastIndex;
    line += match[0].split("\n").length - 1;
    return match;
  };
  while (at < text.length) {
    if (take(IGNORED) !== null) continue;
    const place = `${source}, line ${line}`;
    const name = take(ASSIGNMENT)?.[1];
    if (name === undefined) {
      throw new EnvFileError(
        `${place}: expected NAME=value or a comment. A name in a .env file begins with a letter or _, and has letters, digits, _, . and -. For other names, use a JSON object.`,
      );
    }
    lines.set(name, line);
    const space = take(SPACE)?.[0] ?? "";
    const first = text[at] ?? "";
    const found = QUOTES.has(first) ? quotedValue(take, first as Quote) : plainValue(space + (take(PLAIN)?.[0] ?? ""));
    if ("problem" in found) throw new EnvFileError(`${place}: the value of ${name} ${found.problem}.`);
    if (members.has(name)) warnings.push(`${place}: ${name} was given before; this line applies.`);
    if (found.doubt !== undefined && ours?.test(found.value) !== true) {
      warnings.push(
        `${place}: the value of ${name} ${found.doubt}. To keep a value exactly as written, put it in single quotes.`,
      );
    }
    members.set(name, found.value);
  }
  return { members, lines, warnings };
}

/** `doubt` and `problem` complete "the value of NAME". */
type Found = Value | { readonly problem: string };
type Value = { readonly value: string; readonly doubt: string | undefined };

function quotedValue(take: (pattern: RegExp) => RegExpExecArray | null, quote: Quote): Found {
  const quoted = take(QUOTED[quote])?.[1];
  if (quoted === undefined) return { problem: `has no closing ${quote}` };
  const rest = take(IGNORED)?.[0];
  if (rest === undefined) return { problem: `continues after its closing ${quote}` };
  const found = unquoted(quoted, quote);
  return rest.startsWith("#")
    ? { ...found, doubt: "ends at its closing quote, but a shell appends the # after it" }
    : found;
}

function unquoted(quoted: string, quote: Quote): Value {
  if (quote === "`")
    return { value: quoted, doubt: "is the text between the backticks, which a shell runs as a command" };
  if (quote === '"') {
    return { value: quoted.replace(ESCAPE, (both) => LINE_BREAKS[both] ?? both.slice(1)), doubt: doubtOf(quoted) };
  }
  const value = quoted.replaceAll(`'\\''`, "'");
  return {
    value,
    doubt: value === quoted ? undefined : "has '\\'', which is read as one quote, as only shells read it",
  };
}

/** Says how readers differ on text in double quotes. In PEM, `\n` can only mean a line break. */
function doubtOf(quoted: string): string | undefined {
  const escaped = [...quoted.matchAll(/\\([\s\S])/g)].map(([, character = ""]) => character);
  const others = escaped.filter((character) => character !== "n").join("");
  if (/["\\$`]/.test(others)) return 'has a backslash before ", \\, $ or ` that is dropped, but that some readers keep';
  if (escaped.includes("n") && (others !== "" || !quoted.includes("-----BEGIN ")))
    return "has \\n, which is read as a line break, but which a shell keeps";
  if (/[abfrtv'\n]/.test(others)) return "has a backslash that is stored, but that some readers take for an escape";
  return EXPANSION.test(quoted) ? NOT_REPLACED : undefined;
}

function plainValue(rest: string): Found {
  const value = rest.slice(0, commentStart(rest)).trim();
  return { value, doubt: PLAIN_DOUBTS.find(([pattern]) => pattern.test(value))?.[1] };
}

/** A comment needs a space before it and lies outside of quotes: any other "#" is part of the value. */
function commentStart(rest: string): number {
  for (const { 0: found, index } of rest.matchAll(/"(?:[^"\\]|\\.)*"?|'[^']*'|\s#/g)) {
    if (/^\s/.test(found)) return index;
  }
  return rest.length;
}
