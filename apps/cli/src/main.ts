/** Finds the command, parses its flags, runs it, and turns errors into a message and an exit code. */

import { asError, nearest } from "@strongroom/runtime";
import type { Command } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { EXIT, LocalError } from "./errors.ts";
import { commandHelp, connectionHelp, introduction, overview } from "./help.ts";
import { RequestPreview } from "./http/request-preview.ts";
import { requireUnchangedFlags } from "./input/changed-arguments.ts";
import type { Context } from "./input/context.ts";
import { parseFlags } from "./input/flags.ts";
import { withPaths } from "./input/path-arguments.ts";
import { processTerminal, withoutPrompts } from "./input/terminal.ts";
import { FORMAT_FLAG, formatFrom } from "./output/format.ts";
import { RequestWatch } from "./output/request-watch.ts";

/** Number of words in the longest command name. */
const LONGEST_NAME: number = Math.max(...Object.keys(COMMANDS).map((name) => name.split(" ").length));
const HELP_WORDS = new Set(["help", "-h", "-help", "--help"]);
const TOPICS = new Map([
  ["", introduction],
  ["all", () => overview("")],
  ["connection", connectionHelp],
]);
/** Of the groups that have a verb, these are the likely ones. */
const USUAL_GROUPS = ["kv", "operator"];
const VERSION_WORDS = new Set(["-v", "-version", "--version"]);

/** Runs one command line, without the program's name, and returns the exit code. */
export async function main(args: readonly string[], given: Partial<Context> = {}): Promise<number> {
  const context: Context = { terminal: processTerminal(), environment: process.env, ...given };
  try {
    return await dispatch(context, args);
  } catch (thrown) {
    if (thrown instanceof RequestPreview) {
      context.terminal.out(thrown.text);
      return EXIT.ok;
    }
    const error = asError(thrown);
    context.terminal.error(`${error.message}\n`);
    if ("exitCode" in error && error.exitCode === EXIT.held) return EXIT.held;
    return "code" in error && error.code === "remote" ? EXIT.remote : EXIT.local;
  }
}

async function dispatch(context: Context, args: readonly string[]): Promise<number> {
  const first = args[0];
  if (first !== undefined && VERSION_WORDS.has(first)) return dispatch(context, ["version"]);
  if (first === undefined || HELP_WORDS.has(first)) {
    const words = args.slice(1).filter((word) => !word.startsWith("-"));
    const topic = TOPICS.get(words.join(" "));
    if (topic === undefined) return dispatch(context, [...words, "-help"]);
    context.terminal.out(topic());
    return first === undefined ? EXIT.local : EXIT.ok;
  }
  const { name, rest } = resolve(args);
  const command = await COMMANDS[name]?.load();
  if (command === undefined) return unknown(context, args);
  try {
    return await runCommand(context, { name, command }, rest);
  } catch (thrown) {
    if (command.errorExit === undefined || thrown instanceof RequestPreview) throw thrown;
    context.terminal.error(`${asError(thrown).message}\n`);
    return command.errorExit;
  }
}

async function runCommand(
  context: Context,
  { name, command }: { readonly name: string; readonly command: Command },
  rest: readonly string[],
): Promise<number> {
  const { flags, positional, afterDashes, help } = parseFlags(rest, command.flags, {
    firstEnds: command.firstEndsOptions,
  });
  if (help) {
    context.terminal.out(commandHelp(name, command));
    return EXIT.ok;
  }
  if (positional.length < command.positional.min || positional.length > command.positional.max) {
    const few = positional.length < command.positional.min;
    throw new LocalError(
      `${few ? "Not enough" : "Too many"} arguments.\n\nUsage: strongroom ${name} ${command.usage}\n\nFor details: strongroom ${name} -help`,
    );
  }
  requireUnchangedFlags(context, command.flags, flags);
  const asked =
    flags["non-interactive"] === true ? { ...context, terminal: withoutPrompts(context.terminal) } : context;
  const hasFormat = command.flags["format"] === FORMAT_FLAG.format;
  const format = hasFormat ? formatFrom(context, flags["format"]?.toString()) : "table";
  const run = async (given: Context): Promise<number> => {
    const invocation = withPaths(command, { flags, format, positional, afterDashes });
    if (!given.terminal.interactive || command.startsProgram) return await command.run(given, invocation);
    const watch = new RequestWatch(given.terminal);
    try {
      return await command.run({ ...given, terminal: watch.terminal, watch }, invocation);
    } finally {
      watch.stop();
    }
  };
  return command.printsOnce ? (await import("./output/undelivered.ts")).savingUndelivered(asked, run) : run(asked);
}

/** Finds the longest command name at the start of the arguments; it is empty if there is none. */
function resolve(args: readonly string[]): { name: string; rest: readonly string[] } {
  for (let length = Math.min(LONGEST_NAME, args.length); length > 0; length--) {
    const name = args.slice(0, length).join(" ");
    if (Object.hasOwn(COMMANDS, name)) return { name, rest: args.slice(length) };
  }
  return { name: "", rest: args };
}

function unknown(context: Context, args: readonly string[]): number {
  const words = args.filter((word) => !word.startsWith("-"));
  // For a group such as `strongroom kv` or `strongroom operator raft`, list its commands.
  for (let length = Math.min(LONGEST_NAME - 1, words.length); length > 0; length--) {
    const group = words.slice(0, length).join(" ");
    if (!Object.keys(COMMANDS).some((name) => name.startsWith(`${group} `))) continue;
    const asked = words.length === length;
    if (asked) context.terminal.out(overview(group));
    else context.terminal.error(`There is no command "${words.slice(0, length + 1).join(" ")}".\n\n${overview(group)}`);
    return asked && args.some((word) => HELP_WORDS.has(word)) ? EXIT.ok : EXIT.local;
  }
  const typed = words[0] ?? "";
  const names = Object.keys(COMMANDS);
  const suggestion =
    USUAL_GROUPS.map((group) => `${group} ${typed}`).find((name) => names.includes(name)) ??
    (names.filter((name) => name.endsWith(` ${typed}`)).join('" or "') ||
      nearest(typed, [...new Set(names.map((name) => name.split(" ")[0] ?? ""))]));
  context.terminal.error(
    `There is no command "${typed}".${suggestion === undefined ? "" : ` Did you mean "${suggestion}"?`} To list all commands: strongroom help all\n`,
  );
  return EXIT.local;
}
