/** Help texts, generated from the definitions of the commands. */

import type { Command } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { CONNECTION_FLAGS } from "./http/connection.ts";
import type { FlagDeclaration } from "./input/flags.ts";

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
  const environment = group === "" ? `\n${ENVIRONMENT}` : "";
  return `Usage: ${title}\n\nCommands:\n${lines.join("\n")}\n${environment}\nHelp for a command: strongroom ${group === "" ? "" : `${group} `}<command> -help\n`;
}

/** First word of a command that has several words; empty for the others. */
function groupOf(name: string): string {
  return name.includes(" ") ? (name.split(" ")[0] ?? "") : "";
}

const VARIABLE_NAMES = `Each VAULT_ variable can also begin with BAO_ or STRONGROOM_. STRONGROOM_ takes
precedence over BAO_, and BAO_ over VAULT_.`;

/** Variables that have no option. */
const ENVIRONMENT = `Environment variables without an option:
  VAULT_TOKEN            Token (default: the one that \`login\` stored in
                         ~/.vault-token).
  VAULT_CLIENT_TIMEOUT   Time to wait for a response, in seconds or as a
                         duration such as 2m; 0 for no limit (default 60s).
  VAULT_MAX_RETRIES      Number of retries of a failed request at each address
                         (default 0). A read is retried if it may succeed later,
                         a write only if it cannot take effect twice.
  VAULT_PROXY_ADDR       Proxy for all requests, also VAULT_HTTP_PROXY.

${VARIABLE_NAMES}
`;

/** Help for one command. Its own options come first, then those of the connection, which all commands share. */
export function commandHelp(name: string, command: Command): string {
  const connection = new Set(Object.keys(CONNECTION_FLAGS));
  const flags = Object.entries(command.flags).filter(([, { unsupported }]) => unsupported === undefined);
  const own = flags.filter(([flag]) => !connection.has(flag));
  const common = flags.filter(([flag]) => connection.has(flag));
  return [
    `Usage: strongroom ${name} ${command.usage}\n\n${wrapped(command.description.trim())}\n`,
    ...(own.length === 0 ? [] : [`Options:\n${own.map(flagHelp).join("\n")}\n`]),
    ...(common.length === 0
      ? []
      : [`Options of the connection:\n${common.map(flagHelp).join("\n")}\n\n${VARIABLE_NAMES}\n`]),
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
