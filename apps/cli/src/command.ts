/** The contract of a command: its definition and its input. */
import type { Context } from "./input/context.ts";
import type { FlagDeclarations, FlagValues } from "./input/flags.ts";
import { argumentsOf, type PathUse } from "./input/path-arguments.ts";
import type { Format } from "./output/format.ts";

export interface Invocation<Flags extends FlagDeclarations> {
  readonly flags: FlagValues<Flags>;
  /** The choice of `FORMAT_FLAG`, or `table` for a command without it. */
  readonly format: Format;
  readonly positional: readonly string[];
  /** The positional arguments after `--`; undefined without one. */
  readonly afterDashes: readonly string[] | undefined;
}

export interface Command<Flags extends FlagDeclarations = FlagDeclarations> {
  /** Arguments after the command's name: `[options] PATH [K=V…]`. */
  readonly usage: string;
  /** A paragraph on what the command does, then examples. */
  readonly description: string;
  readonly flags: Flags;
  /** Number of positional arguments. Default: one for each name in `usage`, so `PATH…` needs its own. */
  readonly positional: { readonly min: number; readonly max: number };
  /**
   * What a path takes, by its word in `usage` or by its flag with a dash, if that is not the default of `withPaths`. By
   * default a pattern is refused.
   */
  readonly paths?: Readonly<Record<string, PathUse>>;
  /** All that follows the first positional argument is for another program. */
  readonly firstEndsOptions?: true;
  /** The command starts a program that uses the terminal, so no waiting line may appear there. */
  readonly startsProgram?: true;
  /** The exit code for every error, including one in the flags, if the usual ones mean something else. */
  readonly errorExit?: number;
  /** The output may have a secret that the server sends only once, so it is saved if it cannot be delivered. */
  readonly printsOnce?: true;
  /** Returns the exit code. */
  run(context: Context, invocation: Invocation<Flags>): Promise<number>;
}

/** All commands by name. */
export type Commands = Readonly<Record<string, { readonly summary: string; load(): Promise<Command> }>>;

type Arguments = "usage" | "positional";
export type Definition<Flags extends FlagDeclarations> = Omit<Command<Flags>, Arguments> &
  Partial<Pick<Command, Arguments>>;

/** Keeps the types of the flags between a command's definition and its `run`. By default a command takes only options. */
export function defineCommand<const Flags extends FlagDeclarations>(command: Definition<Flags>): Command {
  const { usage = "[options]", positional = argumentsIn(usage) } = command;
  return { ...command, usage, positional } as unknown as Command;
}

/** Counts the positional arguments of a usage: `-version=N [options] PATH [KEY | -]` has one or two. */
function argumentsIn(usage: string): Command["positional"] {
  const names = argumentsOf(usage);
  return { min: names.filter((name) => !name.startsWith("[")).length, max: names.length };
}
