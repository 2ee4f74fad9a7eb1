/**
 * Parses flags like Vault's tool: `-name=value`, `-name value`, `--name=value`, and a bare `-name` for a switch. For an
 * unknown flag the error suggests the nearest known one.
 */

import { nearest } from "@strongroom/runtime";
import parse from "yargs-parser";
import { LocalError } from "../errors.ts";

export interface FlagDeclaration {
  readonly kind: "string" | "switch" | "integer" | "list";
  readonly help: string;
  /** Placeholder for the value in the help text. */
  readonly value?: string;
  /** Possible values, for completion in a shell. */
  readonly values?: readonly string[];
  /** Value that applies without the flag. Help prints it. The command or the server applies it, except `true` for a switch. */
  readonly default?: string | number;
  /** Environment variable that sets the same value. */
  readonly variable?: string;
  /** Vault's short name of the flag. */
  readonly alias?: string;
  /** Reason why a flag of Vault's tool is refused. Help omits such flags. */
  readonly unsupported?: string;
  /** Set for a flag that only keeps scripts working. The reference lists it, and help does not. */
  readonly hasNoEffect?: true;
}

/** True for a flag that help and completion show. */
export function isOffered({ unsupported, hasNoEffect }: FlagDeclaration): boolean {
  return unsupported === undefined && hasNoEffect === undefined;
}

export type FlagDeclarations = Readonly<Record<string, FlagDeclaration>>;

/** Declares flags of one kind, where the compiler cannot infer an exported type. */
export type FlagsOf<Name extends string, Kind> = Readonly<Record<Name, FlagDeclaration & { readonly kind: Kind }>>;

type FlagValue<Kind> = Kind extends "switch"
  ? boolean
  : Kind extends "integer"
    ? number | undefined
    : Kind extends "list"
      ? readonly string[]
      : string | undefined;

export type FlagValues<Flags extends FlagDeclarations> = {
  readonly [Name in keyof Flags]: FlagValue<Flags[Name]["kind"]>;
};

export interface ParsedArguments {
  readonly flags: FlagValues<FlagDeclarations>;
  readonly positional: readonly string[];
  /** The positional arguments after `--`; undefined without one. */
  readonly afterDashes: readonly string[] | undefined;
  readonly help: boolean;
}

const CONFIGURATION = {
  "short-option-groups": false,
  "camel-case-expansion": false,
  "dot-notation": false,
  "parse-numbers": false,
  "parse-positional-numbers": false,
  "boolean-negation": false,
  // A list flag takes one value at a time; the next argument is positional.
  "greedy-arrays": false,
  "unknown-options-as-args": true,
};

/**
 * `firstEnds`: all that follows the first positional argument is for another program. Throws `LocalError` for flags that
 * are not declared.
 */
export function parseFlags(
  args: readonly string[],
  declarations: FlagDeclarations,
  { firstEnds = false }: { readonly firstEnds?: boolean | undefined } = {},
): ParsedArguments {
  if (firstEnds) {
    const first = firstPositional(args, declarations);
    const { positional, ...parsed } = parseFlags(args.slice(0, first + 1), declarations);
    return { ...parsed, positional: [...positional, ...args.slice(first + 1)] };
  }
  const names = Object.keys(declarations);
  const aliases = Object.entries(declarations).flatMap(([name, { alias }]) =>
    alias === undefined ? [] : [[name, alias]],
  );
  const ofKind = (...kinds: string[]) => names.filter((name) => kinds.includes(declarations[name]?.kind ?? ""));
  const end = args.indexOf("--");
  const parsed = parse(checked(end < 0 ? args : args.slice(0, end), declarations), {
    configuration: CONFIGURATION,
    string: ofKind("string", "integer"),
    boolean: [...ofKind("switch"), "help", "h"],
    array: ofKind("list"),
    alias: Object.fromEntries(aliases) as Record<string, string>,
  });
  const before = parsed._.map(String);
  for (const argument of before) {
    if (argument.startsWith("-") && argument !== "-") throw unknownFlag(argument, names);
  }
  const afterDashes = end < 0 ? undefined : args.slice(end + 1);
  const flags: Record<string, unknown> = {};
  for (const [name, declaration] of Object.entries(declarations))
    flags[name] = valueOfFlag(name, declaration, parsed[name]);
  return {
    flags: flags as FlagValues<FlagDeclarations>,
    positional: [...before, ...(afterDashes ?? [])],
    afterDashes,
    help: parsed["help"] === true || parsed["h"] === true,
  };
}

function firstPositional(args: readonly string[], declarations: FlagDeclarations): number {
  for (let i = 0; i < args.length; i++) {
    const [, name = "", value] = /^--?([^=]+)(?:=(.*))?$/s.exec(args[i] ?? "") ?? [];
    if (name === "") return i;
    const kind = declarationOf(name, declarations)?.kind ?? "switch";
    if (value === undefined && kind !== "switch") i++;
  }
  return args.length;
}

/**
 * Refuses missing values and invalid values of switches with `LocalError`; the parser would take them for an empty
 * value and for true.
 */
function checked(args: readonly string[], declarations: FlagDeclarations): string[] {
  return args.map((argument, i) => {
    const [, name = "", value] = /^--?([^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    const declaration = declarationOf(name, declarations);
    if (declaration === undefined) return argument;
    const { kind, unsupported: reason } = declaration;
    if (reason !== undefined) throw new LocalError(`-${name} is not supported: ${reason}`);
    if (kind === "switch") return value === undefined ? argument : `--${name}=${switchValue(name, value)}`;
    const next = args[i + 1];
    // A setting that can be on, off or left alone reads like a switch, and must not take the next argument for its value.
    if (value === undefined && declaration.value === "BOOL" && !/^(?:[01tf]|true|false)$/i.test(next ?? ""))
      return `--${name}=true`;
    if (value === undefined && (next === undefined || /^-[^\d]/.test(next)))
      throw new LocalError(`Flag -${name} needs a value.`);
    return argument;
  });
}

/** Finds a flag by its name or its short name. */
function declarationOf(name: string, declarations: FlagDeclarations): FlagDeclaration | undefined {
  if (Object.hasOwn(declarations, name)) return declarations[name];
  return Object.values(declarations).find(({ alias }) => alias === name);
}

/** Parses a boolean like Go, as scripts for Vault expect. */
export function switchValue(name: string, value: string): boolean {
  if (/^(1|t|true)$/i.test(value)) return true;
  if (/^(0|f|false)$/i.test(value)) return false;
  throw new LocalError(`Invalid value "${value}" for flag -${name}: use true or false.`);
}

/** Declares flags of Vault's tool that are refused for the same reason. */
export function unsupported<const Name extends string>(
  names: readonly Name[],
  reason: string,
): Readonly<Record<Name, FlagDeclaration>> {
  const declaration: FlagDeclaration = { kind: "string", help: "", unsupported: reason };
  return Object.fromEntries(names.map((name) => [name, declaration])) as Record<Name, FlagDeclaration>;
}

function valueOfFlag(name: string, declaration: FlagDeclaration, given: unknown): unknown {
  switch (declaration.kind) {
    case "switch":
      return given === undefined ? declaration.default === "true" : given === true;
    case "list":
      return Array.isArray(given) ? given.map(String) : [];
    case "string":
      return last(given);
    case "integer": {
      const text = last(given);
      if (text === undefined) return undefined;
      if (!/^-?\d{1,15}$/.test(text))
        throw new LocalError(`Invalid value "${text}" for flag -${name}: use a whole number.`);
      return Number(text);
    }
  }
}

/** The last value of a flag that was given more than once, as in Go's flag package. */
function last(given: unknown): string | undefined {
  if (given === undefined) return undefined;
  return String(Array.isArray(given) ? given.at(-1) : given);
}

function unknownFlag(argument: string, names: readonly string[]): LocalError {
  const name = argument.replace(/^--?/, "").replace(/=.*/s, "");
  const suggestion = nearest(name, names);
  return new LocalError(
    `Flag provided but not defined: -${name}.${suggestion === undefined ? "" : ` Did you mean -${suggestion}?`}`,
  );
}
