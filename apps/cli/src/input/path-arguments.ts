/** Reads the paths among a command's arguments and flags before it runs, so that no command reads one in its own way. */
import { readPath } from "@strongroom/runtime/typed-path";
import { LocalError } from "../errors.ts";
import type { FlagDeclarations, ParsedArguments } from "./flags.ts";

/**
 * What an argument takes. A `name` takes no wildcard, a `folder` takes only a last `/*`, and a `pattern` takes all. `other` is
 * left as it is: a file, or a text whose path the command finds and passes to `pathArgument` itself.
 */
export type PathUse = "name" | "folder" | "pattern" | "other";

interface Declaration {
  readonly usage: string;
  readonly flags: FlagDeclarations;
  readonly paths?: Readonly<Record<string, PathUse>>;
}

/** The words of a usage, and the placeholders of flags, that stand for a path. */
const USES: Readonly<Record<string, PathUse>> = {
  PATH: "name",
  OTHER_PATH: "folder",
  FOLDER: "folder",
  MOUNT: "name",
  "MOUNT/NAME": "name",
  PREFIX: "name",
  SOURCE: "name",
  DESTINATION: "name",
  FROM: "folder",
  TO: "folder",
};
const ESCAPED = /\\(?=\*$)|(?<=^|\/)\\(?=\+(?:\/|$))/g;

/** Throws `LocalError` for a pattern where the command takes none. */
export function withPaths<Parsed extends Pick<ParsedArguments, "flags" | "positional">>(
  command: Declaration,
  parsed: Parsed,
): Parsed {
  const uses = positionalUses(command, parsed.positional.length);
  const positional = parsed.positional.map((text, index) => pathArgument(text, uses[index] ?? "other"));
  const flags = Object.entries(parsed.flags).map(([name, value]) => {
    const use = flagUse(command, name);
    if (typeof value === "string") return [name, pathArgument(value, use)];
    return [name, Array.isArray(value) ? value.map((each: string) => pathArgument(each, use)) : value];
  });
  return { ...parsed, positional, flags: Object.fromEntries(flags) };
}

/** Returns the path as a command uses it. Throws like `withPaths`. */
export function pathArgument(typed: string, use: PathUse): string {
  if (use === "other") return typed;
  const { text } = readPath(typed);
  const unescaped = text.replaceAll(ESCAPED, "");
  const { kind, path } = readPath(text.replace(/\\\*$/, "_"));
  if (use === "pattern" || (kind !== "pattern" && !path.endsWith("*"))) return unescaped;
  if (use === "folder" && kind === "folder") return unescaped.slice(0, -1);
  const wanted = use === "folder" ? "one secret or folder" : "one path";
  throw new LocalError(
    `This command takes ${wanted}, and ${JSON.stringify(text)} is a pattern. For a name with * or +, write \\* or \\+.`,
  );
}

export function flagUse({ flags, paths = {} }: Declaration, name: string): PathUse {
  return paths[`-${name}`] ?? (flags[name]?.value === "PATH" ? "name" : "other");
}

/** Returns the use of each of `count` arguments. The last optional ones are left out first. */
export function positionalUses({ usage, paths = {} }: Declaration, count: number): readonly PathUse[] {
  const words = argumentsOf(usage);
  for (let at = words.length - 1; at >= 0 && words.length > count; at--)
    if (words[at]?.startsWith("[")) words.splice(at, 1);
  const repeated = words.findIndex((word) => /…|\.\.\./.test(word));
  return words.flatMap((word, index) => {
    const names = word.match(/[A-Z_/=]+/g) ?? [];
    const [use = "other"] = names.flatMap((name) => paths[name] ?? USES[name] ?? []);
    return Array.from({ length: index === repeated ? 1 + count - words.length : 1 }, () => use);
  });
}

/** Returns the words of a usage that stand for arguments: `PATH` and `[KEY|-]` of `-version=N [options] PATH [KEY | -]`. */
export function argumentsOf(usage: string): string[] {
  const words = usage.replaceAll(" | ", "|").split(" ");
  return words.filter((word) => /^[[(]?\w/.test(word) && word !== "[options]");
}
