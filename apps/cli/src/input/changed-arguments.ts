/** Refuses a value that a shell on Windows has changed on its way to the command. The messages never repeat it. */
import { hasLostQuotes, mayBeRewritten } from "@strongroom/os";
import { LocalError } from "../errors.ts";
import type { Context } from "./context.ts";
import type { FlagDeclarations, ParsedArguments } from "./flags.ts";

/** The placeholders of flags that take any text. Other flags take files, which need Git Bash's conversion, or are parsed. */
const TEXTS = new Set(["TEXT", "VALUE", "REASON", "JSON"]);
const PAIRS = new Set(["K=V", "KEY=VALUE", "NAME=VALUE"]);

/** Checks the argument `name=value`. Throws `LocalError`. */
export function requireUnchanged({ environment }: Context, argument: Record<"name" | "value", string>): void {
  const { name } = argument;
  if (mayBeRewritten(environment, argument)) {
    throw new LocalError(
      `Git Bash rewrites text that looks like a path, and may have changed the value of ${name}. Nothing was sent. To pass it as typed, put MSYS2_ARG_CONV_EXCL='*' before the command.`,
    );
  }
  if (hasLostQuotes(argument)) {
    throw new LocalError(
      `The value of ${name} has lost its quotes, which PowerShell 5 and cmd.exe do not pass on. Nothing was sent. Write \\" for each quote, or give the value in a file.`,
    );
  }
}

/** Checks the flags that take any text. Throws `LocalError`. */
export function requireUnchangedFlags(
  context: Context,
  declarations: FlagDeclarations,
  flags: ParsedArguments["flags"],
): void {
  for (const [flag, { value: placeholder = "" }] of Object.entries(declarations)) {
    if (!TEXTS.has(placeholder) && !PAIRS.has(placeholder)) continue;
    for (const text of [flags[flag]].flat().filter((each) => typeof each === "string")) {
      const at = PAIRS.has(placeholder) ? text.indexOf("=") : -1;
      const [name, value] = at < 0 ? [`-${flag}`, text] : [`-${flag}=${text.slice(0, at)}`, text.slice(at + 1)];
      if (!value.startsWith("@")) requireUnchanged(context, { name, value });
    }
  }
}
