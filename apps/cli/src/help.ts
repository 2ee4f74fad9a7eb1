/** Help texts, generated from the definitions of the commands. */

import type { Command } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { CONNECTION_FLAGS } from "./http/connection.ts";
import { type FlagDeclaration, isOffered } from "./input/flags.ts";
import { CONNECTION_VARIABLES } from "./input/variable-descriptions.ts";

const COMMON = [
  "login",
  "kv get",
  "kv put",
  "kv patch",
  "kv list",
  "kv delete",
  "run",
  "invite",
  "kv share",
  "status",
  "setup",
  "server",
];

/** The first screen: what most people need, and the way to the rest. */
export function introduction(): string {
  const lines = COMMON.map((name) => `  ${name.padEnd(12)}${COMMANDS[name]?.summary ?? ""}`);
  return `Usage: strongroom <command> [options] [arguments]

Common commands:
${lines.join("\n")}

Examples and options of one:   strongroom kv get -help
The commands of a group:       strongroom help kv
All commands:                  strongroom help all
Address, token and TLS:        strongroom help connection
`;
}

/** The options and variables that all commands for a server share. */
export function connectionHelp(): string {
  const flags = Object.entries<FlagDeclaration>(CONNECTION_FLAGS).filter(([, flag]) => isOffered(flag));
  return `Options of the connection:\n${flags.map(flagHelp).join("\n")}\n\n${environmentHelp()}`;
}

/** Lists all commands, or those of one group such as `operator raft`. */
export function overview(group: string): string {
  const names = Object.keys(COMMANDS).filter((name) => group === "" || name.startsWith(`${group} `));
  const width = Math.max(...names.map((name) => name.length));
  const lines = names.map((name, i) => {
    const startsGroup = group === "" && i > 0 && groupOf(name) !== groupOf(names[i - 1] ?? "");
    return `${startsGroup ? "\n" : ""}  ${name.padEnd(width)}   ${COMMANDS[name]?.summary ?? ""}`;
  });
  const title =
    group === "" ? "strongroom <command> [options] [arguments]" : `strongroom ${group} <command> [options] [arguments]`;
  return `Usage: ${title}\n\nCommands:\n${lines.join("\n")}\n\nHelp for a command: strongroom ${group === "" ? "" : `${group} `}<command> -help\n`;
}

/** First word of a command that has several words; empty for the others. */
function groupOf(name: string): string {
  return name.includes(" ") ? (name.split(" ")[0] ?? "") : "";
}

const VARIABLE_NAMES = `Each VAULT_ variable can also begin with BAO_ or STRONGROOM_. STRONGROOM_ takes
precedence over BAO_, and BAO_ over VAULT_.`;

const VARIABLE_COLUMN = 25;

/** Lists the variables that have no option. */
function environmentHelp(): string {
  const entries = Object.entries(CONNECTION_VARIABLES).map(
    ([name, text]) => `  ${name}${wrapped(text, " ".repeat(VARIABLE_COLUMN)).slice(name.length + 2)}`,
  );
  return `Environment variables without an option:\n${entries.join("\n")}\n\n${VARIABLE_NAMES}\n`;
}

/** Help for one command. The examples come first. Those that a sentence introduces stay with it. */
export function commandHelp(name: string, command: Command): string {
  const connection: Readonly<Record<string, FlagDeclaration>> = CONNECTION_FLAGS;
  const flags = Object.entries(command.flags).filter(([, flag]) => isOffered(flag));
  const own = flags.filter(([flag, { help }]) => connection[flag]?.help !== help);
  const common = flags.filter(([flag, { help }]) => connection[flag]?.help === help);
  const paragraphs = command.description.trim().split(/\n{2,}/);
  const examples = paragraphs.filter((text, i) => /^ .*\bstrongroom /s.test(text) && !paragraphs[i - 1]?.endsWith(":"));
  const first = /^ {2}strongroom .*[^\\\n]$/m.exec(command.description)?.[0];
  const fallback = first ?? (["", "[options]"].includes(command.usage) ? `  strongroom ${name}` : []);
  return [
    `Usage: strongroom ${name} ${command.usage}\n`,
    ...(examples.length > 0 ? examples : [fallback].flat()).map((text) => `${text}\n`),
    `${wrapped(paragraphs.filter((text) => !examples.includes(text)).join("\n\n"))}\n`,
    ...(own.length === 0 ? [] : [`Options:\n${own.map(flagHelp).join("\n")}\n`]),
    ...(common.length === 0 ? [] : ["Options for the address, TLS and approvals: strongroom help connection\n"]),
  ].join("\n");
}

/** Returns the spellings of a flag, each with the placeholder of its value: `-namespace=PATH` and `-ns=PATH`. */
export function flagNames(flag: string, { kind, value, alias }: FlagDeclaration): string[] {
  const given = kind === "switch" ? "" : `=${value ?? (kind === "integer" ? "N" : "VALUE")}`;
  return [flag, ...(alias === undefined ? [] : [alias])].map((name) => `-${name}${given}`);
}

function flagHelp([flag, declaration]: readonly [string, FlagDeclaration]): string {
  const { help, variable } = declaration;
  const shown = flagNames(flag, declaration).join(", ");
  const text = declaration.default === undefined ? help : help.replace(/\.$/, ` (default ${declaration.default}).`);
  return `  ${shown}\n${wrapped(variable === undefined ? text : `${text} Variable: ${variable}.`, "      ")}`;
}

const WIDTH = 80;

/** Wraps paragraphs at 80 characters, each line after `indent`. Indented examples stay unchanged. */
function wrapped(text: string, indent = ""): string {
  const paragraphs = text.split(/\n{2,}/).map((paragraph) => {
    if (/^\s/m.test(paragraph)) return paragraph;
    const lines: string[] = [];
    for (const word of paragraph.split(/\s+/)) {
      const last = lines.at(-1);
      if (last === undefined || last.length + 1 + word.length > WIDTH) lines.push(indent + word);
      else lines[lines.length - 1] = `${last} ${word}`;
    }
    return lines.join("\n");
  });
  return paragraphs.join("\n\n");
}
